import assert from 'node:assert/strict'
import { test } from 'node:test'
import { iterateBatches } from '@stratalog/proto/records'
import { fixedSeeds } from '@stratalog/test-support'
import { seededRandom } from '@stratalog/test-support/seeded-random'
import { CompactedLog, type RoundOptions } from '../../testing/compacted-log.ts'
import { FakeFileSystem } from '../../testing/disk/fake-file-system.ts'
import { readAll } from '../../testing/log-model.ts'
import { LogTransactions } from '../log-transactions.ts'

/** Closes the active segment after a record that stays, and compacts. */
async function round(subject: CompactedLog, options: RoundOptions = {}, epoch = 1): Promise<void> {
  subject.push([{ key: 'the last one', value: 'x' }], epoch)
  await subject.log.flush()
  await subject.log.roll()
  await subject.compact(options)
}

/** `from..last`, `e` for an empty batch, `m` for a marker or Raft's own. */
async function layout(subject: CompactedLog): Promise<string> {
  const batches = [...iterateBatches(await readAll(subject.log))]
  return batches
    .map(({ header: { baseOffset, lastOffset, control, recordCount } }) => {
      const kind = control ? 'm' : recordCount === 0 ? 'e' : ''
      return baseOffset === lastOffset ? `${baseOffset}${kind}` : `${baseOffset}..${lastOffset}${kind}`
    })
    .join(' ')
}

function transaction(subject: CompactedLog, producerEpoch: number, key: string, isCommit = true): void {
  const firstOffset = subject.log.logEndOffset
  subject.pushTransactional(7, producerEpoch, [{ key, value: `${producerEpoch}` }])
  subject.pushMarker({ producerId: 7, producerEpoch: producerEpoch + 1, isCommit, firstOffset })
}

const BIG = { segmentBytesMax: 100_000 }

test('emptied transactions are merged into one batch, and markers that are still needed are kept', async () => {
  const subject = await CompactedLog.open(new FakeFileSystem(), undefined, BIG)
  for (let epoch = 0; epoch < 5; epoch++) transaction(subject, epoch, 'k', epoch !== 2)
  await round(subject)
  assert.equal(await layout(subject), '0e 1m 2e 3m 4e 5m 6e 7m 8 9m 10', 'an earlier round has emptied them')
  await round(subject)
  assert.equal(await layout(subject), '0..7e 8 9m 10e 11')
  await round(subject)
  assert.equal(await layout(subject), '0..7e 8 9m 10e 11e 12', 'segments are not merged')
  await subject.check()
})

test('a run ends at an epoch boundary, at batches in the producer state, and at the replicated end', async () => {
  const subject = await CompactedLog.open(new FakeFileSystem(), undefined, BIG)
  for (let index = 0; index < 4; index++) subject.push([{ key: 'k', value: `${index}` }])
  for (let index = 0; index < 8; index++) subject.push([{ key: 'k', value: `${index}` }], 2)
  await round(subject, {}, 2)
  await round(subject, { trackedBaseOffsets: null }, 2)
  assert.equal(await layout(subject), '0e 1e 2e 3e 4e 5e 6e 7e 8e 9e 10e 11 12e 13')
  await round(subject, { trackedBaseOffsets: new Set([6]), replicatedEnd: 10 }, 2)
  assert.equal(await layout(subject), '0..3e 4..5e 6e 7..9e 10e 11 12e 13e 14')
  const epochs = [...iterateBatches(await readAll(subject.log))].map(({ header }) => header.leaderEpoch)
  assert.deepEqual(epochs.slice(0, 2), [1, 2])
  await subject.check()
})

test('a round fails rather than remove data that a newly joined replica needs', async () => {
  const subject = await CompactedLog.open(new FakeFileSystem(), undefined, BIG)
  for (let epoch = 0; epoch < 5; epoch++) transaction(subject, epoch, 'k')
  await round(subject)
  const before = await layout(subject)
  const requested: number[] = []
  const isReplicated = (end: number): boolean => requested.push(end) === 0
  await assert.rejects(round(subject, { isReplicated }), { code: 'LOG_COMPACTION_OVERTAKEN' })
  assert.deepEqual([await layout(subject), requested], [`${before} 11`, [11]])
})

test('after any producer history the log has all records, a marker for each transaction, and a bounded size', async () => {
  for (const seed of fixedSeeds(30)) {
    const random = seededRandom(seed)
    const pick = (count: number): number => Math.floor(random() * count)
    const disk = new FakeFileSystem()
    const subject = await CompactedLog.open(disk, undefined, { segmentBytesMax: 600 + pick(3_000) })
    const open = new Map<number, number>()
    const epochs = [0, 0, 0, 0]
    let epoch = 1
    for (let step = 0; step < 400; step++) {
      const producerId = pick(epochs.length)
      const firstOffset = open.get(producerId)
      const records = Array.from({ length: 1 + pick(2) }, () => ({ key: `${pick(6)}`, value: `${step}` }))
      if (random() < 0.02) subject.pushLeaderChange(++epoch)
      else if (random() < 0.2) subject.push(records, epoch)
      else if (firstOffset !== undefined && random() < 0.5) {
        const end = { producerId, producerEpoch: ++epochs[producerId]!, isCommit: random() < 0.7, firstOffset }
        subject.pushMarker(end, epoch)
        open.delete(producerId)
      } else {
        if (firstOffset === undefined) open.set(producerId, subject.log.logEndOffset)
        subject.pushTransactional(producerId, epochs[producerId]!, records, epoch)
      }
      if (random() > 0.05) continue
      await subject.log.flush()
      const decidedEnd = Math.min(subject.log.flushedEndOffset, ...open.values())
      await subject.compact({ committedEnd: decidedEnd, replicatedEnd: decidedEnd - pick(3) })
      await subject.check()
      assert.deepEqual(openIn(await readAll(subject.log)), [...open.keys()].sort(), `seed ${seed}, step ${step}`)
    }
    for (const [producerId, firstOffset] of open) {
      subject.pushMarker({ producerId, producerEpoch: 1000, isCommit: true, firstOffset }, epoch)
    }
    for (let rounds = 0; rounds < 3; rounds++) await round(subject, {}, epoch)
    const { emptyBatchCount, recordCount } = await subject.check()
    const limit = recordCount + epoch + subject.log.segments.length
    assert.ok(emptyBatchCount <= limit, `seed ${seed}: ${await layout(subject)}`)
  }
})

/** Producers whose transaction is open at the end of these batches. */
function openIn(bytes: Buffer): number[] {
  const transactions = new LogTransactions()
  for (const { position, header } of iterateBatches(bytes)) {
    if (header.transactional) transactions.append(bytes, position)
  }
  return Array.from(transactions.open, ({ producerId }) => producerId).sort()
}
