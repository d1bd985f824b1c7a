/** A corrupt index file never changes the result of a read. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toOffset } from '@stratalog/proto'
import { type AbortedTransaction, RecordBatchBuilder, stampBatch } from '@stratalog/proto/records'
import {
  ABORTED_INDEX_ENTRY_BYTES,
  AbortMarkerCollector,
  decodeLogCheckpoint,
  encodeAbortedIndex,
  encodeLogCheckpoint,
} from '@stratalog/proto/segment-files'
import { dataBatch, markerBatch } from '../testing/batches.ts'
import { appendBatches, DIRECTORY, errorCodeOf, LOG_FILE, type LogFixture, logFixture } from '../testing/test-log.ts'
import type { PartitionLog } from './partition-log.ts'
import { verifySegment } from './segment-verify.ts'

const INDEX_FILE = LOG_FILE.replace(/log$/, 'txnindex')
const CHECKPOINT_FILE = `${DIRECTORY}/log-checkpoint`
const CONFIG = { closeWithoutCheckpointBytes: 0, indexIntervalBytes: 100 }
const ABORTED: readonly AbortedTransaction[] = [
  { producerId: 7, firstOffset: 2, lastOffset: 3 },
  { producerId: 7, firstOffset: 4, lastOffset: 5 },
]

function appendTransaction(log: PartitionLog, isCommit: boolean): void {
  const firstOffset = log.logEndOffset
  log.append([dataBatch({ baseOffset: firstOffset, producerId: 7, transactional: true })])
  log.append([markerBatch({ baseOffset: firstOffset + 1, epoch: 1, producerId: 7, isCommit, firstOffset })])
}

/** A closed log whose first segment has the transactions of {@link ABORTED}, and then offsets 6 to 9. */
async function written(state: 'sealed' | 'active'): Promise<LogFixture> {
  const subject = await logFixture()
  const log = await subject.open(CONFIG)
  for (const isCommit of [true, false, false]) appendTransaction(log, isCommit)
  appendBatches(log, 4)
  await log.flush()
  if (state === 'sealed') await log.roll()
  await log.close()
  return subject
}

function abortedIn(log: PartitionLog): Promise<readonly AbortedTransaction[]> {
  return log.transactions.abortedTransactions(toOffset(0), log.logEndOffset)
}

async function corruptPaths({ fileSystem }: LogFixture): Promise<string[]> {
  return (await verifySegment(DIRECTORY, { fileSystem })).problems.map(({ path }) => path)
}

async function assertRebuilt(subject: LogFixture, where: string): Promise<void> {
  assert.deepEqual(await corruptPaths(subject), [INDEX_FILE], where)
  const log = await subject.open(CONFIG)
  assert.deepEqual(await Promise.all([abortedIn(log), abortedIn(log)]), [ABORTED, ABORTED], where)
  await log.close()
  assert.deepEqual(subject.fileSystem.contentOf(INDEX_FILE), encodeAbortedIndex(ABORTED), where)
}

for (const state of ['sealed', 'active'] as const) {
  test(`a .txnindex with a flipped bit or lost entries is reported and rebuilt (${state})`, async () => {
    const subject = await written(state)
    assert.deepEqual(await corruptPaths(subject), [])
    for (let byte = 0; byte < ABORTED.length * ABORTED_INDEX_ENTRY_BYTES; byte++) {
      subject.fileSystem.flipBit(INDEX_FILE, byte, byte % 8)
      await assertRebuilt(subject, `byte ${byte}`)
    }
    for (const length of [0, ABORTED_INDEX_ENTRY_BYTES, ABORTED_INDEX_ENTRY_BYTES + 1]) {
      subject.fileSystem.truncateDurably(INDEX_FILE, length)
      await assertRebuilt(subject, `${length} bytes`)
    }
  })

  test(`a truncation and a checkpoint do not make a corrupt .txnindex valid (${state})`, async () => {
    const subject = await written(state)
    subject.fileSystem.flipBit(INDEX_FILE, 9)
    const log = await subject.open(CONFIG)
    await log.truncateTo(toOffset(9))
    appendTransaction(log, false)
    await log.close()
    const expected = [...ABORTED, { producerId: 7, firstOffset: 9, lastOffset: 10 }]
    assert.deepEqual(await abortedIn(await subject.open(CONFIG)), expected)
  })

  test(`a .txnindex without a CRC is not trusted (${state})`, async () => {
    const subject = await written(state)
    const { fileSystem } = subject
    const stored = JSON.stringify(decodeLogCheckpoint(fileSystem.contentOf(CHECKPOINT_FILE)))
    const old = JSON.parse(stored, (key, value) => (key === 'abortedIndexCrc' ? undefined : value))
    await fileSystem.writeFileAtomic(CHECKPOINT_FILE, encodeLogCheckpoint(old))
    fileSystem.flipBit(INDEX_FILE, 9)
    await assertRebuilt(subject, 'an earlier release')
    await fileSystem.remove(CHECKPOINT_FILE)
    fileSystem.flipBit(INDEX_FILE, 16)
    await assertRebuilt(subject, 'no checkpoint')
  })
}

test('transactions that are aborted and checkpointed during a rebuild are kept', async () => {
  const subject = await written('active')
  subject.fileSystem.flipBit(INDEX_FILE, 9)
  const log = await subject.open({ ...CONFIG, checkpointIntervalBytes: 1 })
  const reading = abortedIn(log)
  appendTransaction(log, false)
  await Promise.all([reading, log.flush()])
  await log.close()
  assert.equal((await abortedIn(await subject.open(CONFIG))).length, ABORTED.length + 1)
  assert.deepEqual(await corruptPaths(subject), [])
})

test('the log is scanned only for a corrupt .txnindex, and the read fails if it is corrupt too', async () => {
  const subject = await written('sealed')
  subject.fileSystem.flipBit(LOG_FILE, 70)
  const log = await subject.open(CONFIG)
  assert.deepEqual(await abortedIn(log), ABORTED)
  await log.close()
  subject.fileSystem.flipBit(INDEX_FILE, 9)
  assert.equal(await errorCodeOf(abortedIn(await subject.open(CONFIG))), 'LOG_SEGMENT_CORRUPT')
})

test('a rebuild takes the first offset from the file only for a marker that Kafka wrote', () => {
  const withoutRecords = markerBatch({ baseOffset: 3, epoch: 1, producerId: 7, isCommit: false, firstOffset: null })
  const builder = new RecordBatchBuilder({ codec: 'none' })
  builder.append({ key: Buffer.alloc(4), value: Buffer.alloc(6), timestamp: 1 })
  const ofKafka = builder.buildSync({ control: true })
  // The attributes, and the producer's id and epoch.
  withoutRecords.copy(ofKafka, 21, 21, 23)
  withoutRecords.copy(ofKafka, 43, 43, 53)
  stampBatch(ofKafka, 0, 5, 1)
  const markers = new AbortMarkerCollector(encodeAbortedIndex(ABORTED))
  for (const batch of [withoutRecords, ofKafka]) markers.visit(batch, 0)
  assert.deepEqual(markers.found, [ABORTED[1]])
})

for (const kind of ['index', 'timeindex']) {
  test(`a flipped bit in a .${kind} does not change reads or searches by time`, async () => {
    const subject = await written('sealed')
    const intact = subject.fileSystem
    const path = LOG_FILE.replace(/log$/, kind)
    const results = async (): Promise<unknown[]> => {
      const log = await subject.open(CONFIG)
      const found: unknown[] = []
      for (const offset of [9, 6, 2]) {
        found.push(await log.offsetForTimestamp(1_000 + offset, log.logEndOffset))
        found.push((await log.read(toOffset(offset), log.logEndOffset, 1)).bytes)
      }
      return found
    }
    const expected = await results()
    for (let byte = 0; byte < intact.contentOf(path).length; byte++) {
      subject.fileSystem = intact.kill()
      subject.fileSystem.flipBit(path, byte, byte % 4 === 0 ? 7 : 0)
      assert.deepEqual(await results(), expected, `byte ${byte}`)
    }
  })
}
