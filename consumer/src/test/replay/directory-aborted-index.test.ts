/** A replay of a data directory returns exactly the committed records, whatever a `.txnindex` contains. */
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { crc32c } from '@stratalog/proto/records'
import { ABORTED_INDEX_ENTRY_BYTES, encodeAbortedIndex } from '@stratalog/proto/segment-files'
import { directorySource, planReplay } from '../../index.ts'
import { LogDirectoryBuilder } from './log-directory-builder.ts'
import { readAll } from './replay-reading.ts'
import { checkpoint, TOPICS } from './simple-directory.ts'

const INDEX = encodeAbortedIndex([
  { producerId: 7, firstOffset: 2, lastOffset: 3 },
  { producerId: 7, firstOffset: 4, lastOffset: 5 },
])
/** The last bytes of the producer id, the first offset and the marker's offset. */
const FLIPPED = [9, 17, 25].map((at) => Buffer.from(INDEX.with(at, INDEX[at]! ^ 2)))
const FILES = [INDEX, ...FLIPPED, INDEX.subarray(0, ABORTED_INDEX_ENTRY_BYTES), Buffer.alloc(0)]

for (const state of ['sealed', 'active', 'without a CRC', 'without a checkpoint'] as const) {
  test(`a corrupt .txnindex does not change the records of a replay (${state})`, async () => {
    await using log = await LogDirectoryBuilder.create()
    for (const isCommit of [true, false, false, true]) log.appendTransaction(7, isCommit)
    const { path, position, sizeBytes: lastBytes } = log.batches.at(-1)!
    const sizeBytes = position + lastBytes
    if (state !== 'active') log.roll()
    log.appendNumbers(1)
    await log.finish()
    const crc = state === 'without a CRC' ? {} : { abortedIndexCount: 2, abortedIndexCrc: crc32c(INDEX) }
    const summary = { abortedFrom: 2, ...crc }
    const stored =
      state === 'active'
        ? { scan: { segmentBaseOffset: 0, offset: 8, position: sizeBytes, ...summary } }
        : {
            sealed: [{ baseOffset: 0, endOffset: 8, sizeBytes, maxTimestamp: 6_000, ...summary }],
            scan: { segmentBaseOffset: 8, offset: 8, position: 0 },
          }
    if (state !== 'without a checkpoint') await writeFile(join(log.directory, 'log-checkpoint'), checkpoint(stored))
    const source = directorySource(log.dataDir)
    const manifest = await planReplay(source, { ...TOPICS, splits: 1 })
    for (const file of FILES) {
      await writeFile(path.replace(/log$/, 'txnindex'), file)
      assert.deepEqual((await readAll(source, manifest)).records, log.records, file.toString('hex'))
    }
  })
}
