/** Fixtures for replay tests: a small partition log on disk, and its recovery checkpoint. */
import { type CompressionName, crc32c } from '@stratalog/proto/records'
import type { ReplaySplit } from '../../index.ts'
import { LogDirectoryBuilder } from './log-directory-builder.ts'

export const CODECS: readonly CompressionName[] = ['none', 'gzip', 'snappy', 'lz4', 'zstd']
export const TOPICS: { readonly topics: string[] } = { topics: ['t'] }

/** Creates a log of `batchCount` batches of ten records. A segment holds a control batch and then ten data batches. */
export async function simpleLogDirectory(batchCount = 30): Promise<LogDirectoryBuilder> {
  const directory = await LogDirectoryBuilder.create()
  for (let index = 0; index < batchCount; index++) {
    if (index % 10 === 0) {
      directory.roll()
      directory.appendControl()
    }
    directory.appendNumbers(10, CODECS[index % CODECS.length])
  }
  await directory.finish()
  return directory
}

/** Returns the split without its leader epoch, so that reading accepts any epoch. */
export function withoutLeaderEpoch(split: ReplaySplit): ReplaySplit {
  return { ...split, leaderEpoch: null }
}

/** A recovery checkpoint as brokers write it. */
export function checkpoint(overrides: object): Buffer {
  const content = {
    version: 1,
    logStartOffset: 0,
    flushedEndOffset: 0,
    sealed: [],
    generation: 1,
    scan: { segmentBaseOffset: 0, offset: 0 },
    epochs: [],
    ...overrides,
  }
  const body = Buffer.from(`\n${JSON.stringify(content)}\n`)
  return Buffer.concat([Buffer.from(crc32c(body).toString(16).padStart(8, '0')), body])
}
