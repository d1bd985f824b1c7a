/**
 * Opens the transaction series (a sequence of consecutive transactions) for `run`. Each record's offset is committed in
 * the same transaction as the records that its handler produces.
 */
import type { SeriesInput, SeriesOptions, TransactionSeries } from '@stratalog/producer'
import type { GroupSession } from '../group-session.ts'
import { type HandledRecord, offsetsAfter } from '../transaction-offsets.ts'
import type { TransactionSource } from './run-options.ts'

export type RecordSeries<Task> = TransactionSeries<unknown, unknown, Task>
/** The handle through which one record's outputs join the transaction series. */
export type RecordOutputs = SeriesInput<unknown, unknown>

/** Opens a series of consecutive transactions for one `run` call. Errors: CLIENT_CLOSED if the producer is closed. */
export function openRecordSeries<K, V, Task extends HandledRecord>(
  source: TransactionSource<unknown, unknown>,
  session: GroupSession<K, V>,
  options: Omit<SeriesOptions<Task>, 'offsetsOf'>,
): Promise<RecordSeries<Task>> {
  return source.transaction((tx) => tx.series<Task>({ ...options, offsetsOf: (tasks) => offsetsAfter(session, tasks) }))
}
