/** What the command line runs and shows a store on this machine by. */
export type { PlanInput } from "./plan/observation.ts";
export type { Plan } from "./plan/plan.ts";
export type { Step } from "./plan/step.ts";
export { removeDeletedClaims } from "./platform/process/claim.ts";
export {
  DirectoryHeldError,
  type DirectoryLock,
  lockDirectory,
  lockFilePath,
} from "./platform/process/directory-lock.ts";
export { writingInto } from "./platform/process/folder-error.ts";
export { isSettled } from "./platform/process/is-settled.ts";
export { keeperFilePath, readKeeperFile } from "./platform/process/keeper-file.ts";
export { tlsFiles } from "./platform/process/local-certificates.ts";
export { LocalError } from "./platform/process/local-error.ts";
export { LocalStore, type LocalStoreEvents } from "./platform/process/local-store.ts";
export {
  type AskedSettings,
  type OpenedStore,
  openStore,
  storeFiles,
} from "./platform/process/open-store.ts";
export { checkPortRanges } from "./platform/process/ports.ts";
export { type Ports, type SlotAddress, slotAddress, slotAddresses } from "./platform/process/slot-address.ts";
export { readStatusFile, type StoredResource } from "./platform/process/status-file.ts";
export { readStoreFile, storeFilePath, writeReplicas } from "./platform/process/store-file.ts";
export { localCommand, storeFolder } from "./platform/process/store-folder.ts";
export { droppedOrigins } from "./platform/process/template.ts";
