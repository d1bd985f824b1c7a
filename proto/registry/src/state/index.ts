/** `@stratalog/registry/state`: the registry's entries and state machine, for brokers, backups and offline readers. */
export {
  ChangeFeed,
  type FeedCursor,
  type FeedLimits,
  type FeedPage,
  RegistryCopy,
  START_CURSOR,
} from './change-feed.ts'
export type { CommandResult, DecisionContext, RegisterCommand, RegistryCommand } from './commands.ts'
export { decide } from './decide.ts'
export { assertRegistrable, findRegistered, RECOVERY_ID_GAP, registrationBasis } from './decide-registration.ts'
export { inRestoreOrder } from './decide-restore.ts'
export {
  checkedEntry,
  decodeEntry,
  encodeEntry,
  INT32_MAX,
  isPositiveInt32,
  keyOfEntry,
  type RegistryConfig,
  type RegistryEntry,
  type StoredSchema,
} from './entries.ts'
export {
  existingVersion,
  existingVersions,
  findVersion,
  hasSameMetadata,
  isUsedBySubject,
  subjectNotFound,
  versionNotFound,
} from './queries.ts'
export { RegistryState, type VersionInfo, type VersionName } from './registry-state.ts'
export { entriesOfVersions } from './select-entries.ts'
export { storedSchemaOf } from './stored-schema.ts'
