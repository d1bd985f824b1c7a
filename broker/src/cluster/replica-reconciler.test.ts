import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { confStateOf } from 'raft-ts'
import { DecisionCluster } from '../testing/decision-cluster.ts'
import { type ReconciledPartition, ReplicaReconciler } from './replica-reconciler.ts'

const unexpected = (_: object, message: string): never => assert.fail(message)

/** The leader of t-0, which is on brokers 1 and 2. Its Raft group needs one step for any change. */
class Leader {
  readonly cluster = new DecisionCluster(['a', 'b', 'c'])
  readonly events: string[] = []
  leaderEpoch = 1
  isDeposed = false
  readonly #clock = new ManualClock()
  readonly #topicId = this.cluster.createOn('t', [[1, 2]])
  readonly #partition: ReconciledPartition = {
    topic: 't',
    topicId: Buffer.from(this.#topicId, 'hex'),
    partition: 0,
    isServing: true,
    bounds: () => ({ leaderEpoch: this.leaderEpoch }),
    members: () => confStateOf([1, 2]),
    confirmLeadership: (confirmed) => void (this.isDeposed || confirmed()),
    reconcile: (_voters, _learners, unapproved = []) => {
      this.events.push(`unapproved: [${unapproved.map(({ brokerId }) => brokerId)}]`)
      return unapproved.length > 0 ? 'unapproved' : 'done'
    },
  }
  readonly #reconciler = new ReplicaReconciler(
    {
      clock: this.#clock,
      image: () => this.cluster.image,
      logger: { info: unexpected, warn: unexpected, error: unexpected },
    },
    () => ({
      catchUp: async () => void this.events.push('catch up'),
      approvePromotion: async (topicId, partition, target) => {
        this.events.push('approve')
        this.cluster.run({ type: 'approve-promotion', topicId, partition, target })
      },
      completeReassignment: async (topicId, partition, target, metadataOffset) => {
        this.events.push(`complete at ${this.cluster.image.metadataOffset - metadataOffset!} behind`)
        this.cluster.run({ type: 'complete-reassignment', topicId, partition, target })
        return true
      },
    }),
  )

  moveTo(brokerIds: readonly number[]): this {
    this.cluster.run({ type: 'move-partition', topic: 't', partition: 0, brokerIds })
    return this
  }

  /** Returns the events of that many rounds. */
  async run(roundCount: number): Promise<string[]> {
    this.#reconciler.schedule(this.#partition)
    for (let count = 0; count < roundCount; count++) await this.#clock.advance(200)
    return this.events.splice(0)
  }
}

test('a leader catches up, promotes a new replica only after the approval, and then completes the move', async () => {
  const events = await new Leader().moveTo([1, 3]).run(3)
  assert.deepEqual(events, ['catch up', 'unapproved: [3]', 'approve', 'unapproved: []', 'complete at 0 behind'])
})

test('a leader whose group matches the metadata sends no request', async () => {
  assert.deepEqual(await new Leader().run(3), [])
})

test('a leader catches up again in each term, and reports no completion once it is deposed', async () => {
  const leader = new Leader().moveTo([1])
  leader.isDeposed = true
  assert.deepEqual(await leader.run(3), ['catch up', 'unapproved: []', 'unapproved: []'])
  leader.leaderEpoch++
  leader.isDeposed = false
  assert.deepEqual(await leader.run(2), ['catch up', 'unapproved: []', 'complete at 0 behind'])
})
