/**
 * A chaos-test client that copies records from one topic to another with Kafka's Java client. It reads as a member of a
 * consumer group, and commits its offsets in the same transactions as its writes. A *lane* is a sequence of
 * transactions that run one after another; this client has one.
 */
import { HistoryFile } from '../workload/history-file.ts'
import type { CopyRecordsWorkload, RunningClient } from '../workload/job.ts'
import { BatchCopier } from './batch-copier.ts'
import { CommitPause } from './commit-pause.ts'
import { type ProgramTransaction, ProgramTransactions } from './program-transactions.ts'
import { laneNumber, TRANSACTION_TIMEOUT_MS, TransactionLane } from './transaction-lane.ts'

const DELIVERY_TIMEOUT_MS = 120_000

export async function copyRecordsWithJavaClient(job: CopyRecordsWorkload): Promise<RunningClient> {
  const { bootstrap, name, group, from: sourceTopic, sessionTimeoutMs, historyPath } = job
  const laneId = laneNumber(job.client, job.startCount, 0)
  const history = new HistoryFile(historyPath, 0)
  const pause = new CommitPause()
  const stopping = new AbortController()
  const { signal } = stopping
  const client = await ProgramTransactions.start({
    program: 'java',
    bootstrap,
    name,
    transactionTimeoutMs: TRANSACTION_TIMEOUT_MS,
    deliveryTimeoutMs: DELIVERY_TIMEOUT_MS,
    member: { group, topic: sourceTopic, sessionTimeoutMs },
  })
  const lane = new TransactionLane({ producer: client.lane(0), number: laneId, history, pause, signal })
  const copier = new BatchCopier({ job, number: laneId, history, lane })
  const ended = copyAll(client, copier, signal)
  return {
    ended,
    pauseAtCommit: () => pause.request(),
    stop: async () => {
      stopping.abort()
      await ended
      await client.close()
      history.close()
      return copier.counts
    },
  }
}

async function copyAll(
  client: ProgramTransactions,
  copier: BatchCopier<ProgramTransaction>,
  stopping: AbortSignal,
): Promise<void> {
  while (!stopping.aborted) {
    const { assigned, batches } = await client.poll()
    for (const partition of assigned) copier.recordSeek(partition)
    for (const batch of batches) {
      const { firstOffset, nextOffset } = batch
      const commitOffset = (tx: ProgramTransaction): void => tx.commitOffset(batch, nextOffset)
      if (await copier.copy(batch, [firstOffset, nextOffset], commitOffset)) continue
      // All uncommitted records are redelivered, including those of other partitions.
      client.rewind()
      for (const each of batches) copier.recordSeek(each)
      break
    }
  }
}
