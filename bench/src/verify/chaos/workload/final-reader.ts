/**
 * The final reads: queries each partition's end offset, then reads everything up to it.
 *
 * Completion is detected by position, not by the last record. Fails if the partitions cannot be read in time.
 */
import { createConsumer, StratalogError } from '@stratalog/consumer'
import { HistoryFile } from './history-file.ts'
import type { FinalReadJob, RunningClient } from './job.ts'
import { appendBatch } from './value-runs.ts'

/** Starts the final read. The returned client's `ended` promise resolves when everything is read. */
export function finalRead(job: FinalReadJob): RunningClient {
  const history = new HistoryFile(job.historyPath)
  const counts = { records: 0 }
  const ended = readAll(job, history, counts)
  return {
    ended,
    stop: async () => {
      await ended
      history.close()
      return counts
    },
  }
}

async function readAll(job: FinalReadJob, history: HistoryFile, counts: { records: number }): Promise<void> {
  const { bootstrap, consumer: number, timeoutMs, partitions } = job
  const signal = AbortSignal.timeout(timeoutMs)
  await using consumer = createConsumer({ bootstrap, clientId: 'chaos-final' }, { stallTimeoutMs: 5000 })
  const queries = partitions.map(({ topic, partition }) => ({ topic, partition, position: 'latest' as const }))
  const ends = await consumer.client.admin.listOffsets(queries, { timeoutMs, signal })
  const assignments = partitions.map(({ topic, partition }) => ({ topic, partition, offset: 0 }))
  const subscription = await consumer.assign({ partitions: assignments, until: 'end' }, { signal })
  for (const { number: partition } of partitions) {
    history.append({ kind: 'place', consumer: number, partition, offset: 0 })
  }
  for await (const batch of subscription.batches()) {
    const { number: partition } = partitions.find(
      (each) => each.topic === batch.topic && each.partition === batch.partition,
    )!
    counts.records += appendBatch(history, number, partition, batch)
  }
  for (const [index, { number: partition, topic }] of partitions.entries()) {
    const { error, visibleEnd, highWatermark } = ends[index]!
    if (error !== null) {
      throw new StratalogError(error.code, `the end of ${topic} is unknown: ${error.message}`, { cause: error })
    }
    history.append({ kind: 'final', partition, visibleEnd, highWatermark })
  }
}
