export { runService } from "./service-main.ts";
export { ConfinedServices } from "./service-process.ts";
export { runServices } from "./shared-main.ts";
