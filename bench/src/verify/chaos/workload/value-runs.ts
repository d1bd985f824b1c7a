/**
 * Converts a consumed batch into events of the test's history. Valid records are grouped into runs: values from one
 * producer with consecutive sequence numbers and offsets, as `[offset, producer, first sequence, count]`. Records that
 * no producer sent to this partition are reported as invalid.
 */
import { decodeValue, type ValueRun } from '../../history/index.ts'
import type { ReadBatch } from '../libraries/client-library.ts'
import type { HistoryFile } from './history-file.ts'

export interface BatchContent {
  readonly runs: readonly ValueRun[]
  readonly invalidRecords: readonly { readonly offset: number; readonly reason: string }[]
}

/** Appends a batch to the history and returns its value count. `partition` is the number used in the history. */
export function appendBatch(history: HistoryFile, consumer: number, partition: number, batch: ReadBatch): number {
  const { runs, invalidRecords } = batchContent(partition, batch)
  const source = { consumer, partition }
  const { leaderEpoch: epoch, servingEpoch: leader } = batch
  if (runs.length > 0)
    history.append({ kind: 'poll', ...source, epoch, ...(leader === undefined ? {} : { leader }), runs })
  for (const each of invalidRecords) history.append({ kind: 'strange', ...source, ...each })
  return runs.reduce((sum, run) => sum + run[3], 0)
}

/** @param partition the partition's number in the history */
export function batchContent(
  partition: number,
  records: Iterable<{ readonly offset: number; readonly rawValue: Uint8Array | null }>,
): BatchContent {
  const runs: [number, number, number, number][] = []
  const invalidRecords: { offset: number; reason: string }[] = []
  for (const { offset, rawValue } of records) {
    const decoded = decodeValue(rawValue)
    if (typeof decoded === 'string') invalidRecords.push({ offset, reason: decoded })
    else if (decoded.partition !== partition)
      invalidRecords.push({ offset, reason: `a value of partition ${decoded.partition}` })
    else {
      const run = runs.at(-1)
      const continuesRun =
        run !== undefined &&
        run[1] === decoded.producer &&
        run[2] + run[3] === decoded.sequence &&
        run[0] + run[3] === offset
      if (continuesRun) run[3]++
      else runs.push([offset, decoded.producer, decoded.sequence, 1])
    }
  }
  return { runs, invalidRecords }
}
