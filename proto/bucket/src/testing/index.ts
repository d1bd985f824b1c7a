/** `@stratalog/bucket/testing`: stores for tests and simulations. */

export { encodeManifest, encodePage } from '../format/manifest-codec.ts'
export { FakeLeader, KEEP_ALL } from './fake-leader.ts'
export { MemoryStore } from './memory-store.ts'
export { assumeRole, createBucket, listEncryption } from './s3-admin.ts'
export type { FaultFilter, S3Fault } from './s3-faults.ts'
export { S3_TEST_ENV, type S3TestServer, startS3TestServer } from './s3-test-server.ts'
export { STORE_CONFORMANCE } from './store-conformance.ts'
