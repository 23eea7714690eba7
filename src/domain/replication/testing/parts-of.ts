/** Turns requests into the parts of a bundle, for tests of databases. */

import { type BundlePart, encodeBundle, type Request } from "../batch.ts";

export function partsOf(...requests: readonly Request[]): BundlePart[] {
  return [{ payload: encodeBundle(requests), positions: null }];
}
