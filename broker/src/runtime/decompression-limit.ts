/**
 * Limits how many batches this process decompresses at a time for reads. The limit counts batches instead of bytes,
 * because the decompressed size (up to 256 MiB) is not known in advance.
 */
import type { BatchHeader } from '@stratalog/proto/records'
import { Semaphore } from './semaphore.ts'

const DECOMPRESSION_PERMITS = new Semaphore(2)

/**
 * Runs `use`, after waiting for a permit if the batch is compressed.
 *
 * @param use decodes the batch. It must not retain the records after it resolves, and must not wait for the network.
 */
export function withDecompressionLimit<Result>(
  { codec }: Pick<BatchHeader, 'codec'>,
  use: () => Promise<Result>,
): Promise<Result> {
  return codec === 'none' ? use() : DECOMPRESSION_PERMITS.run(use)
}
