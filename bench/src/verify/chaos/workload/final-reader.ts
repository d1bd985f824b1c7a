/**
 * The consumer that reads all data at the end of a fault-injection test. It queries each partition's end offset, and
 * then reads everything up to that offset.
 *
 * A partition is complete when the consumer's position reaches its end, even if no record has the last offset. The read
 * fails if it does not finish in time.
 */
import { createConsumer, StratalogError } from '@stratalog/consumer'
import { HistoryFile } from './history-file.ts'
import type { FinalReadWorkload, RunningClient } from './job.ts'
import { appendBatch } from './value-runs.ts'

/** Starts the final read. The returned client's `ended` promise resolves when everything is read. */
export function finalRead(job: FinalReadWorkload): RunningClient {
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

async function readAll(job: FinalReadWorkload, history: HistoryFile, counts: { records: number }): Promise<void> {
  const { bootstrap, consumer: consumerId, timeoutMs, partitions } = job
  const signal = AbortSignal.timeout(timeoutMs)
  await using consumer = createConsumer({ bootstrap, clientId: 'chaos-final' }, { stallTimeoutMs: 5000 })
  const queries = partitions.map(({ topic, partition }) => ({ topic, partition, position: 'latest' as const }))
  const ends = await consumer.client.admin.listOffsets(queries, { timeoutMs, signal })
  const assignments = partitions.map(({ topic, partition }) => ({ topic, partition, offset: 0 }))
  const subscription = await consumer.assign({ partitions: assignments, until: 'end' }, { signal })
  for (const { number: partition } of partitions) {
    // A `place` event records the offset at which a consumer starts reading.
    history.append({ kind: 'place', consumer: consumerId, partition, offset: 0 })
  }
  for await (const batch of subscription.batches()) {
    const { number: partition } = partitions.find(
      (each) => each.topic === batch.topic && each.partition === batch.partition,
    )!
    counts.records += appendBatch(history, consumerId, partition, batch)
  }
  for (const [index, { number: partition, topic }] of partitions.entries()) {
    const { error, visibleEnd, highWatermark } = ends[index]!
    if (error !== null) {
      throw new StratalogError(error.code, `the end of ${topic} is unknown: ${error.message}`, { cause: error })
    }
    history.append({ kind: 'final', partition, visibleEnd, highWatermark })
  }
}
