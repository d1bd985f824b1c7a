/** Limits the batches that this process holds decompressed for reads. Their size, up to 256 MiB each, is not known in advance. */
import type { BatchHeader } from '@stratalog/proto/records'
import { Semaphore } from './semaphore.ts'

const DECOMPRESSED = new Semaphore(2)

/**
 * @param use decodes the batch, and must not retain its records after it resolves. It must not wait for I/O or clients.
 */
export function withDecompressionLimit<Result>(
  { codec }: Pick<BatchHeader, 'codec'>,
  use: () => Promise<Result>,
): Promise<Result> {
  return codec === 'none' ? use() : DECOMPRESSED.run(use)
}
