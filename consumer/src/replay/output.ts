/**
 * `@stratalog/consumer/output`: atomic writing of files into a directory, for other tools that export records from a
 * cluster.
 */
export { lockFolder, NODE_PROCESSES } from './engine/folder-lock.ts'
export { createRateLimit, RateLimiter } from './engine/rate-limiter.ts'
export { LOCK_FILE, TEMPORARY_ENDING } from './sinks/file-names.ts'
export { NODE_OUTPUT_FILES, type OutputFiles, withOutputErrors, writeWholeFile } from './sinks/output-files.ts'
