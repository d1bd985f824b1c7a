/**
 * A consumer group member for fault-injection runs. It uses the real consumer library, commits offsets after
 * processing, and records every event in the history.
 *
 * If its subscription fails with a transient error, it subscribes again, as a supervised application would.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import {
  type ConsumerRecord,
  createConsumer,
  type GroupSubscription,
  type HandlerContext,
  isStratalogError,
  type TopicPartition,
} from '@stratalog/consumer'
import type { GroupMemberWorkload, RunningClient } from '../workload/job.ts'
import { type GroupHistory, openGroupHistory } from './group-history.ts'

const RETRY_MS = 200
/** Probability that processing a record takes longer than one turn of the event loop. */
const SLOW_CHANCE = 0.05
const SLOW_MS_MAX = 5
/** Idle time after which a connection is closed. This detects a paused broker, which keeps connections open. */
const STALL_TIMEOUT_MS = 3000
const FENCING_ERROR_CODES: ReadonlySet<string> = new Set(['UNKNOWN_MEMBER_ID', 'FENCED_MEMBER_EPOCH'])

export function startGroupMember(job: GroupMemberWorkload): RunningClient {
  const member = new Member(job)
  const running = member.run()
  // The member finishes by itself only if it fails.
  return {
    ended: running,
    stop: async () => {
      await member.stop()
      await running
      return member.counts
    },
  }
}

class Member {
  readonly counts = { processed: 0, subscriptions: 0, commitFailures: 0 }
  readonly #job: GroupMemberWorkload
  readonly #history: GroupHistory
  readonly #stopping = new AbortController()
  #subscription: GroupSubscription | null = null

  constructor(job: GroupMemberWorkload) {
    this.#job = job
    this.#history = openGroupHistory(job.historyPath)
  }

  async run(): Promise<void> {
    while (!this.#stopping.signal.aborted) {
      try {
        await this.#subscribe()
      } catch (error) {
        if (!isStratalogError(error)) throw error
        if (this.#stopping.signal.aborted) break
        console.error(new Date().toISOString(), error.code, error.message)
        if (!error.retriable && error.code !== 'UNRELEASED_INSTANCE_ID') throw error
        await sleep(RETRY_MS)
      }
    }
    this.#history.close()
  }

  async stop(): Promise<void> {
    this.#stopping.abort()
    await this.#subscription?.close()
  }

  async #subscribe(): Promise<void> {
    const { bootstrap, name, group, topic, instanceId, sessionTimeoutMs, autoCommitIntervalMs } = this.#job
    await using consumer = createConsumer(
      { bootstrap, clientId: name, requestTimeoutMs: 15_000 },
      { stallTimeoutMs: STALL_TIMEOUT_MS },
    )
    const signal = this.#stopping.signal
    const subscribed: Promise<GroupSubscription> = consumer.subscribe({
      group,
      topics: [topic],
      from: 'earliest',
      instanceId: instanceId ?? undefined,
      sessionTimeoutMs,
      rebalanceTimeoutMs: 2 * sessionTimeoutMs,
      autoCommitIntervalMs,
      onAssigned: async (partitions) => {
        const { memberEpoch } = await subscribed
        this.#history.append({ kind: 'assigned', partitions: partitionNumbersOf(partitions), memberEpoch })
      },
      onRevoked: (partitions) => {
        this.#history.append({ kind: 'revoked', partitions: partitionNumbersOf(partitions) })
      },
      onLost: (partitions, { code }) => {
        this.#history.append({ kind: 'lost', partitions: partitionNumbersOf(partitions), code })
      },
    })
    const subscription = await subscribed
    this.#subscription = subscription
    this.counts.subscriptions++
    this.#history.append({ kind: 'joined', memberId: subscription.memberId })
    subscription.on('committed', (offsets) => {
      this.#history.append({ kind: 'committed', offsets: offsets.map((each) => [each.partition, each.offset]) })
    })
    subscription.on('commitFailed', ({ error }) => {
      this.counts.commitFailures++
      if (FENCING_ERROR_CODES.has(error.code)) this.#history.append({ kind: 'fenced', code: error.code })
    })
    if (signal.aborted) await subscription.close()
    await subscription.run({
      handler: (record, context) => this.#process(record, context),
      concurrency: 8,
      order: 'partition',
    })
    await subscription.close()
  }

  async #process({ partition, offset }: ConsumerRecord, context: HandlerContext): Promise<void> {
    if (Math.random() < SLOW_CHANCE) await sleep(Math.random() * SLOW_MS_MAX)
    // A record is late if its partition was lost while it was being processed.
    const isLate = context.signal.aborted ? { isLate: true as const } : {}
    this.#history.append({ kind: 'processed', partition, offset, ...isLate })
    this.counts.processed++
  }
}

function partitionNumbersOf(partitions: readonly TopicPartition[]): number[] {
  return partitions.map(({ partition }) => partition)
}
