import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isStratalogError, StratalogError } from '@stratalog/proto'
import { ManualClock, settled } from '@stratalog/test-support/manual-clock'
import { partition, TestCoordinator } from '../../coordinator/transactions/test/shard-fixture.ts'
import type { Marker } from '../../coordinator/transactions/transaction-types.ts'
import { type DecidingCoordinator, MarkerSender } from './marker-sender.ts'

/** A coordinator whose view of a partition is controlled by the test. */
class Bench {
  readonly clock = new ManualClock()
  readonly coordinator = new TestCoordinator()
  leaderId: number | null = 2
  isMissing = false
  isResponding = true
  /** The brokers that received a request. */
  readonly asked: number[] = []

  /** Runs {@link commit} while the coordinator's metadata lacks the topic. */
  static async withoutTopic(): Promise<Bench> {
    const bench = new Bench()
    bench.leaderId = null
    bench.isMissing = true
    await bench.commit()
    return bench
  }

  /** Commits a transaction, whose marker the partition has yet to receive. */
  async commit(): Promise<void> {
    const sender = new MarkerSender({
      clock: this.clock,
      transactionLocator: { brokerOf: () => this.leaderId, isMissing: () => this.isMissing },
      requests: {
        send: async (brokerId, _type, request) => {
          this.asked.push(brokerId)
          if (!this.isResponding) throw new StratalogError('BROKER_NOT_AVAILABLE')
          return (request as { markers: readonly Marker[] }).markers.map(() => true) as never
        },
      },
    })
    const source: DecidingCoordinator = {
      epoch: 1,
      isOver: false,
      batched: (work) => work(),
      run: async (command) => {
        const result = command(this.coordinator.shard, this.coordinator.nowMs)
        if (isStratalogError(result)) throw result
        return this.coordinator.commitResult(result)
      },
    }
    this.coordinator.end(this.coordinator.init(), 'commit', partition(0))
    sender.send(this.coordinator.markers, source)
    await settled()
  }

  /** Whether the coordinator knows that the partition has the marker. */
  get isConfirmed(): boolean {
    return this.coordinator.log.at(-1)!.value!.commits.length === 0
  }
}

test('a coordinator with stale metadata waits for the partition instead of treating it as deleted', async () => {
  const bench = await Bench.withoutTopic()
  await bench.clock.advance(59_000)
  assert.deepEqual([bench.asked, bench.isConfirmed], [[], false])
  bench.leaderId = 3
  bench.isMissing = false
  await bench.clock.advance(2_000)
  assert.deepEqual([bench.asked, bench.isConfirmed], [[3], true])
})

test('a marker for a deleted topic counts as written', async () => {
  const bench = await Bench.withoutTopic()
  await bench.clock.advance(63_000)
  assert.deepEqual([bench.asked, bench.isConfirmed], [[], true])
})

test('a commit marker is retried at the current leader until it is written', async () => {
  const bench = new Bench()
  bench.isResponding = false
  await bench.commit()
  await bench.clock.advance(600_000)
  assert.ok(bench.asked.length > 100)
  bench.leaderId = 1
  bench.isResponding = true
  await bench.clock.advance(2_000)
  assert.deepEqual([bench.asked.at(-1), bench.isConfirmed], [1, true])
})
