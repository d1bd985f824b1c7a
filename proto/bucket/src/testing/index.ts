/** `@stratalog/bucket/testing`: stores for tests and simulations. */
export { MemoryStore, type MemoryStoreOptions, type StoredObject } from './memory-store.ts'
