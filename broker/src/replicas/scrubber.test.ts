import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock, turn } from '@stratalog/test-support/manual-clock'
import type { ScrubCursor, ScrubStep } from '../log/log-scrub.ts'
import { TokenBucket } from '../runtime/token-bucket.ts'
import { clientBatch } from '../testing/client-batches.ts'
import { REPLICA_DIRECTORY, ReplicaSet } from '../testing/replica-set.ts'
import { Scrubber } from './scrubber.ts'

/** A fake replica whose log takes a given number of buffer-sized chunks to check. */
class PiecedReplica {
  readonly inspection = { openedEmptyAtMs: null }
  stepCount = 0
  readonly #pieces: number

  constructor(pieces: number) {
    this.#pieces = pieces
  }

  async scrub(from: ScrubCursor | null, buffer: Buffer): Promise<ScrubStep> {
    this.stepCount++
    const offset = (from?.offset ?? 0) + 1
    const next = { segmentBaseOffset: 0, offset, position: 0, truncationCount: 0, revision: 0 }
    return { readBytes: buffer.length, next: offset < this.#pieces ? next : null }
  }
}

test('replicas are checked one after another, each once per interval, within the rate', async () => {
  const clock = new ManualClock()
  const replicas = [new PiecedReplica(40), new PiecedReplica(40)]
  const rate = new TokenBucket(clock, 1024 * 1024)
  const scrubber = new Scrubber({ replicas: () => replicas, clock, rate, intervalMs: 60_000 })
  const counts = (): number[] => replicas.map(({ stepCount }) => stepCount)
  await clock.advance(10_000, turn)
  // Each chunk is a quarter of the rate: four per second, plus a small initial burst.
  assert.ok(counts()[0]! >= 18 && counts()[0]! <= 22, counts().join())
  assert.equal(counts()[1], 0)
  await clock.advance(20_000, turn)
  assert.deepEqual(counts(), [40, 40])
  await clock.advance(30_000, turn)
  assert.deepEqual(counts(), [40, 40])
  await clock.advance(40_000, turn)
  assert.deepEqual(counts(), [80, 80])
  await scrubber.stop()
  assert.equal(clock.timerCount, 0)
})

test('closed replicas are not checked any more, new ones are', async () => {
  const clock = new ManualClock()
  const replicas = [new PiecedReplica(1)]
  const rate = new TokenBucket(clock, 0)
  const scrubber = new Scrubber({ replicas: () => replicas, clock, rate, intervalMs: 10_000 })
  await clock.advance(6000, turn)
  const [gone] = replicas.splice(0, 1, new PiecedReplica(3))
  await clock.advance(20_000, turn)
  assert.equal(gone!.stepCount, 1)
  assert.equal(replicas[0]!.stepCount, 6)
  await scrubber.stop()
})

test('a flipped bit in an unread replica is found, and only that replica is reported as lost', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1, 2, 3] })
  await set.awaitLeader()
  for (let i = 0; i < 50; i++) await set.produce(clientBatch(`b${i}`, { valueBytes: 100 }))
  await set.runUntilCaughtUp()
  const host = set.host(3)
  host.fileSystem.flipBit(`${REPLICA_DIRECTORY}/00000000000000000000.log`, 300)
  const scrubbers = [1, 2, 3].map((id) => {
    const rate = new TokenBucket(set.clock, 1024 * 1024)
    return new Scrubber({ replicas: () => [set.at(id)], clock: set.clock, rate, intervalMs: 1000 })
  })
  await set.until(() => host.lost.length > 0, 'the damage is found', 5000)
  assert.equal(host.lost[0]!.error.code, 'PARTITION_DAMAGED')
  assert.match(host.lost[0]!.error.message, /orders-0.*00000000000000000000\.log is damaged at offset \d+/)
  assert.equal(set.at(3).problem()?.code, 'PARTITION_DAMAGED')
  await set.run(5000)
  assert.deepEqual(
    [1, 2, 3].map((id) => set.host(id).lost.length),
    [0, 0, 1],
  )
  for (const scrubber of scrubbers) await scrubber.stop()
  await set.close()
})
