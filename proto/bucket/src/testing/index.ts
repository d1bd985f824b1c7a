/** `@stratalog/bucket/testing`: stores for tests and simulations. */

export { FakeLeader, KEEP_ALL, RECORDS_PER_BATCH, SMALL_LIMITS } from './fake-leader.ts'
export { MemoryStore, type MemoryStoreOptions, type StoredObject } from './memory-store.ts'
