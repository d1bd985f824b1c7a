/** Node's thread pool, which is shared by writes, flushes and the metadata store; see docs/config.md. */

const NODE_DEFAULT = 4

export function threadPoolSize(): number {
  return Number(process.env['UV_THREADPOOL_SIZE'] ?? NODE_DEFAULT)
}
