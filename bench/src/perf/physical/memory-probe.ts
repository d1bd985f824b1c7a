/** Measures operations that need no disk or network: memory copies, checksums, and page cache writes and reads. */
import { open, unlink } from 'node:fs/promises'
import { join } from 'node:path'
import { crc32c } from '@stratalog/proto/records'
import { measureThroughput, type Probe } from './probe.ts'

const CHUNK_BYTES = 896 * 1024
const TOTAL_BYTES = 1e9

export const memoryProbe: Probe = async ({ directory, scale }) => {
  const chunkCount = Math.ceil((TOTAL_BYTES * scale) / CHUNK_BYTES)
  const bytes = chunkCount * CHUNK_BYTES
  const source = Buffer.alloc(CHUNK_BYTES, 'x')
  const target = Buffer.alloc(CHUNK_BYTES)
  const path = join(directory, 'page-cache.log')
  const file = await open(path, 'w+')
  const repeat = async (step: (index: number) => unknown): Promise<void> => {
    for (let index = 0; index < chunkCount; index++) await step(index)
  }
  try {
    return [
      await measureThroughput('copy in memory', bytes, () => repeat(() => source.copy(target))),
      await measureThroughput('CRC-32C', bytes, () => repeat(() => crc32c(source))),
      await measureThroughput('write into the page cache', bytes, () =>
        repeat((index) => file.write(source, 0, CHUNK_BYTES, index * CHUNK_BYTES)),
      ),
      await measureThroughput('read from the page cache', bytes, () =>
        repeat((index) => file.read(target, 0, CHUNK_BYTES, index * CHUNK_BYTES)),
      ),
    ]
  } finally {
    await file.close()
    await unlink(path)
  }
}
