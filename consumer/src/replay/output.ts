/**
 * `@stratalog/consumer/output`: atomic writing of files into a directory, for other tools that export records from a
 * cluster.
 */
export { lockDirectory, NODE_PROCESSES } from './engine/directory-lock.ts'
export { createRateLimit, RateLimiter } from './engine/rate-limiter.ts'
export { LOCK_FILE, TEMPORARY_SUFFIX } from './sinks/file-names.ts'
export { NODE_OUTPUT_FILES, type OutputFiles, withOutputErrors, writeWholeFile } from './sinks/output-files.ts'

// Names from earlier releases, kept for compatibility.

export {
  /** @deprecated Use lockDirectory. */
  lockDirectory as lockFolder,
} from './engine/directory-lock.ts'
export {
  /** @deprecated Use TEMPORARY_SUFFIX. */
  TEMPORARY_SUFFIX as TEMPORARY_ENDING,
} from './sinks/file-names.ts'
