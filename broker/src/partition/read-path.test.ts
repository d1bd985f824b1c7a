import assert from 'node:assert/strict'
import { test } from 'node:test'
import { addOffset, type Offset, toOffset } from '@stratalog/proto'
import { baseOffsetOf, decodeBatchSync, iterateBatches, lastOffsetOf } from '@stratalog/proto/records'
import * as fc from '@stratalog/test-support/fast-check'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { DEFAULT_LOG_CONFIG } from '../log/log-config.ts'
import { OpenFileCache } from '../log/open-file-cache.ts'
import { PartitionLog } from '../log/partition-log.ts'
import { Semaphore } from '../runtime/semaphore.ts'
import { dataBatch, leaderChangeBatch } from '../testing/batches.ts'
import { FakeFileSystem } from '../testing/disk/fake-file-system.ts'
import type { ReplicaParts } from './partition-types.ts'
import { ReadPath, readData } from './read-path.ts'

/** A log of data (`d`) and control (`c`) batches; each control batch starts an epoch. */
async function logOf(plan: readonly ('d' | 'c')[]): Promise<PartitionLog> {
  const fileSystem = new FakeFileSystem()
  const log = await PartitionLog.open({
    directory: '/t-0',
    fileSystem,
    config: DEFAULT_LOG_CONFIG,
    flusher: new Semaphore(8),
    openFiles: new OpenFileCache({ fileSystem }),
    clock: new ManualClock(),
  })
  let epoch = 1
  let next = 0
  for (const kind of plan) {
    if (kind === 'c') epoch++
    const batch = kind === 'c' ? leaderChangeBatch(next, epoch) : dataBatch({ baseOffset: next, epoch, recordCount: 2 })
    log.append([batch])
    next = lastOffsetOf(batch, 0) + 1
  }
  await log.flush()
  return log
}

test('property: a reader gets all data batches once, in order, no control batch, and reaches the end', async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.constantFrom('d' as const, 'd' as const, 'c' as const), { maxLength: 20 }),
      fc.integer({ min: 1, max: 600 }),
      async (plan, maxBytes) => {
        const log = await logOf(plan)
        const expected: number[] = []
        let offset = 0
        for (const kind of plan) {
          if (kind === 'd') expected.push(offset)
          offset += kind === 'd' ? 2 : 1
        }
        const seen: number[] = []
        let next: Offset = toOffset(0)
        for (;;) {
          const read = await readData(log, next, log.logEndOffset, maxBytes)
          assert.ok(read.sizeBytes <= maxBytes || [...iterateBatches(read.bytes!)].length === 1)
          for (const chunk of read.chunks) {
            for (const { position, header } of iterateBatches(chunk)) {
              assert.equal(header.control, false)
              seen.push(baseOffsetOf(chunk, position))
            }
          }
          if (read.bytes === null) {
            assert.equal(read.nextOffset, log.logEndOffset)
            break
          }
          assert.ok(read.nextOffset > next)
          next = toOffset(read.nextOffset)
        }
        assert.deepEqual(seen, expected)
        await log.close()
      },
    ),
    { numRuns: 60 },
  )
})

test('a range is split whole although its start moves to the bucket while it waits for a permit', async () => {
  const log = await logOf(['d'])
  await log.roll()
  log.append([dataBatch({ baseOffset: 2, epoch: 1, recordCount: 2 })])
  await log.flush()
  const lookups = new Semaphore(1)
  const cold = {
    has: (offset: number) => offset < log.localStartOffset,
    splits: async (startOffset: number, endOffset: number) => [{ startOffset, endOffset, sizeBytes: 1 }],
  }
  const parts = { log, cold, group: { highWatermark: 4 }, context: { lookups }, errors: { current: () => null } }
  const gate = Promise.withResolvers<void>()
  void lookups.run(() => gate.promise)
  const splits = new ReadPath(parts as unknown as ReplicaParts).splits(0, 4, 1)
  await log.deleteTo(toOffset(2))
  gate.resolve()
  assert.deepEqual(
    (await splits).map(({ startOffset, endOffset }) => `${startOffset}..${endOffset}`),
    ['0..2', '2..4'],
  )
  await log.close()
})

test('nothing at or beyond the end is returned', async () => {
  const log = await logOf(['d', 'd', 'd'])
  const read = await readData(log, toOffset(0), addOffset(toOffset(0), 4), 10_000)
  assert.equal(read.nextOffset, 4)
  await log.close()
})

test('deleted records are removed from a batch that has others', async () => {
  const log = await logOf(['d', 'd', 'c', 'd'])
  log.deleteRecords(1)
  const offsetsFrom = async (from: number): Promise<number[]> => {
    const { bytes } = await readData(log, toOffset(from), log.logEndOffset, 10_000)
    return [...iterateBatches(bytes!)].flatMap(({ position }) => {
      return [...decodeBatchSync(bytes!, position)].map(({ offset }) => offset)
    })
  }
  assert.deepEqual(await offsetsFrom(1), [1, 2, 3, 5, 6])
  log.deleteRecords(3)
  assert.deepEqual(await offsetsFrom(3), [3, 5, 6])
  assert.deepEqual(await offsetsFrom(4), [5, 6])
  await log.close()
})
