/**
 * `@stratalog/consumer/output`: atomic writing of files into a directory, and the comparison of a copy with its log, for
 * other tools that export records from a cluster.
 */

export { compareBatch } from '@stratalog/proto/records'
export { hasCurrentValues, hasMovedKeysIn } from '../moved-keys.ts'
export { compareLog } from './ancestry/compare-log.ts'
export { sourceLog } from './ancestry/source-log.ts'
export { decodeTrail, encodeTrail, joinTrails, type Trail, TrailRecorder } from './ancestry/trail.ts'
export { checkLock, lockDirectory, NODE_PROCESSES } from './engine/directory-lock.ts'
export { createRateLimit, RateLimiter } from './engine/rate-limiter.ts'
export { wholeSplit } from './manifest.ts'
export { NODE_OUTPUT_FILES, withOutputErrors } from './sinks/output-files.ts'
