import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toOffset } from '@stratalog/proto'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import type { Partition } from '../partition/partition.ts'
import type { ReplicaState } from '../replication/group-members.ts'
import { transferAllLeaderships } from './controlled-shutdown.ts'

/** Partitions with three replicas. `leads` determines which of them broker 1 leads. */
class Led {
  isLed = true
  leaderEpoch = 1
  readonly askedOf: number[] = []
  readonly #onTransfer: (led: Led) => void

  constructor(onTransfer: (led: Led) => void) {
    this.#onTransfer = onTransfer
  }

  bounds(): { leaderEpoch: number } {
    return { leaderEpoch: this.leaderEpoch }
  }

  replicaStates(): ReplicaState[] {
    return [1, 2, 3].map((nodeId) => {
      return { nodeId, role: 'voter', matchOffset: toOffset(5), isLive: true, isCaughtUp: true }
    })
  }

  setPriority(): void {}

  transferLeadership(to: number): void {
    this.askedOf.push(to)
    this.#onTransfer(this)
  }
}

async function handOverAll(clock: ManualClock, led: readonly Led[]): Promise<number> {
  const begunMs = clock.nowMs()
  const served = (): Partition[] => led.filter(({ isLed }) => isLed) as unknown as Partition[]
  const done = transferAllLeaderships({ brokerId: 1, clock }, served, () => true, 3000).then(() => clock.nowMs())
  await clock.advance(5000)
  return (await done) - begunMs
}

test('a stopping broker waits until its leaderships are transferred', async () => {
  const clock = new ManualClock()
  const led = Array.from({ length: 10 }, () => {
    return new Led((each) => clock.schedule(50, () => Object.assign(each, { isLed: false })))
  })
  assert.equal(await handOverAll(clock, led), 60)
})

test('brokers that stop together do not keep transferring leadership back and forth', async () => {
  const clock = new ManualClock()
  const led = Array.from({ length: 10 }, () => new Led((each) => void each.leaderEpoch++))
  assert.ok((await handOverAll(clock, led)) <= 60)
  for (const { askedOf } of led) assert.deepEqual([...new Set(askedOf)].sort(), [2, 3])
})
