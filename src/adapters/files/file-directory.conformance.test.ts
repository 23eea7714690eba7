import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileStoreConformance } from "../../../test/conformance/file-store.ts";
import { FileDirectory } from "./file-directory.ts";

fileStoreConformance("FileDirectory", () => {
  const path = mkdtempSync(join(tmpdir(), "files-"));
  const incoming = (name: string) => join(path, "copies", name);
  const open = () => new FileDirectory(join(path, "files"), incoming);
  mkdirSync(join(path, "copies"));
  return {
    fileStore: open(),
    leave: (name, content) => writeFileSync(incoming(name), content),
    reopen: open,
    dispose: () => rmSync(path, { recursive: true }),
  };
});
