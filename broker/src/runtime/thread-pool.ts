/** Node's thread pool, which is shared by writes, flushes and the metadata store; see docs/config.md. */

const DEFAULT_THREAD_COUNT = 4

export function threadPoolSize(): number {
  return Number(process.env['UV_THREADPOOL_SIZE'] ?? DEFAULT_THREAD_COUNT)
}
