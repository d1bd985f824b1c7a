/**
 * A group member that reads one topic and writes to another, committing its records and its consumed offsets together.
 *
 * When a transaction fails, spontaneously or on purpose, its records are redelivered. When the subscription fails with
 * a transient error, the member subscribes again, like an application under a supervisor.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { createConsumer, type GroupSubscription, isStratalogError } from '@stratalog/consumer'
import { createProducer, type Producer, type Transaction } from '@stratalog/producer'
import { HistoryFile } from '../workload/history-file.ts'
import type { CopyRecordsWorkload, RunningClient } from '../workload/job.ts'
import { BatchCopier } from './batch-copier.ts'
import { CommitPause } from './commit-pause.ts'
import { laneNumber, TransactionLane } from './transaction-lane.ts'

const RETRY_MS = 200
/** Idle time after which a connection is closed. This detects a paused broker, which keeps connections open. */
const STALL_TIMEOUT_MS = 3000
const REQUEST_TIMEOUT_MS = 10_000

export function copyRecords(job: CopyRecordsWorkload): RunningClient {
  const member = new StratalogCopier(job)
  const ended = member.run()
  return {
    ended,
    pauseAtCommit: () => member.commitPause.request(),
    stop: async () => {
      await member.stop()
      await ended
      return member.copier.counts
    },
  }
}

class StratalogCopier {
  readonly copier: BatchCopier<Transaction>
  readonly commitPause = new CommitPause()
  readonly #job: CopyRecordsWorkload
  readonly #history: HistoryFile
  readonly #producer: Producer
  readonly #stopping = new AbortController()
  #subscription: GroupSubscription | null = null

  constructor(job: CopyRecordsWorkload) {
    const { bootstrap, historyPath, name, client, startCount } = job
    this.#job = job
    // This number identifies the member in the history, both as a producer and as a consumer.
    const memberNumber = laneNumber(client, startCount, 0)
    this.#history = new HistoryFile(historyPath, 0)
    this.#producer = createProducer({ bootstrap, clientId: name }, { requestTimeoutMs: REQUEST_TIMEOUT_MS })
    const { signal } = this.#stopping
    const history = this.#history
    const lane = new TransactionLane({
      producer: this.#producer,
      number: memberNumber,
      history,
      pause: this.commitPause,
      signal,
    })
    this.copier = new BatchCopier({ job, number: memberNumber, history, lane })
  }

  async run(): Promise<void> {
    while (!this.#stopping.signal.aborted) {
      try {
        await this.#subscribeAndCopy()
      } catch (error) {
        if (!isStratalogError(error)) throw error
        console.error(new Date().toISOString(), error.code, error.message)
      }
      await sleep(RETRY_MS)
    }
    await this.#producer.close()
    this.#history.close()
  }

  async stop(): Promise<void> {
    this.#stopping.abort()
    await this.#subscription?.close()
  }

  async #subscribeAndCopy(): Promise<void> {
    const { bootstrap, name, group, from, sessionTimeoutMs } = this.#job
    await using reader = createConsumer(
      { bootstrap, clientId: name, requestTimeoutMs: REQUEST_TIMEOUT_MS },
      { stallTimeoutMs: STALL_TIMEOUT_MS },
    )
    const subscription = await reader.subscribe({
      group,
      topics: [from],
      from: 'earliest',
      sessionTimeoutMs,
      autoCommit: false,
      onAssigned: (partitions) => {
        for (const each of partitions) this.copier.recordSeek(each)
      },
    })
    this.#subscription = subscription
    this.copier.counts.subscriptions++
    if (this.#stopping.signal.aborted) await subscription.close()
    while (!subscription.closed) {
      for await (const batch of subscription.batches()) {
        const commitOffsets = (tx: Transaction): Promise<void> => tx.commitOffsets(subscription, batch)
        if (await this.copier.copy(batch, [batch.baseOffset, batch.lastOffset + 1], commitOffsets)) continue
        this.copier.recordSeek(batch)
        break
      }
      await sleep(RETRY_MS)
    }
  }
}
