/**
 * Commits the work of a run with state. The work of a partition is a lane of *chunks* in a transaction series. A chunk
 * has the changes of consecutive handler calls, of which only the last may have sent records.
 */
import type { SeriesInput, SeriesRecord, TransactionOffsets } from '@stratalog/producer'
import { commitOf, type PartitionCommit } from '../group-commits.ts'
import type { GroupPartition } from '../group-partition.ts'
import type { GroupSession } from '../group-session.ts'
import type { CommitPosition, DeliveredEntry } from '../offset-tracker.ts'
import { stagedOffsets } from '../transaction-offsets.ts'
import { CHECKPOINT_HEADER, type Checkpoint, encodeCheckpoint } from './checkpoint.ts'
import type { Scope, Writes } from './state-store.ts'

export class Chunk {
  /** The partitions with the same number of all input topics. */
  readonly inputs: readonly GroupPartition[]
  readonly seriesInput: SeriesInput<unknown, unknown>
  readonly writes: Map<Scope, Writes> = new Map()
  /** The memory that it holds until it is committed. */
  bytes = 0
  /** The batch that its records belong to, and the offset after them. */
  handled: { readonly entry: DeliveredEntry; readonly nextOffset: number } | null = null
  /** Set when it is finished. The positions are those of the inputs. */
  end!: { readonly positions: readonly CommitPosition[]; readonly checkpoint: () => Checkpoint }

  constructor(inputs: readonly GroupPartition[], add: (chunk: Chunk) => SeriesInput<unknown, unknown>) {
    this.inputs = inputs
    this.seriesInput = add(this)
  }
}

/** Returns one record for each key that the chunks have changed. */
export function stateRecordsOf(topic: string, chunks: readonly Chunk[]): SeriesRecord[] {
  return [...Map.groupBy(chunks, ({ inputs }) => inputs)].flatMap(([inputs, lane]) => {
    const { partition } = inputs[0]!.topicPartition
    const merged = new Map<Scope, Writes>()
    for (const [scope, writes] of lane.flatMap((chunk) => [...chunk.writes])) {
      const all = merged.getOrInsertComputed(scope, () => new Map())
      for (const [key, value] of writes) all.set(key, value)
    }
    const records: SeriesRecord[] = []
    for (const [{ prefix }, writes] of merged)
      for (const [key, value] of writes) records.push({ topic, partition, key: prefix + key, value })
    const last = records.pop()
    if (last === undefined) return []
    records.push({
      ...last,
      headers: [{ key: CHECKPOINT_HEADER, value: encodeCheckpoint(lane.at(-1)!.end.checkpoint()) }],
    })
    return records
  })
}

/** The offsets of all inputs are committed, so that a member that has lost any of them is fenced. */
export function stateOffsetsOf<K, V>(session: GroupSession<K, V>, chunks: readonly Chunk[]): TransactionOffsets {
  const offsets = new Map<GroupPartition, PartitionCommit>()
  for (const { inputs, end } of new Map(chunks.map((chunk) => [chunk.inputs, chunk])).values()) {
    const metadata = encodeCheckpoint(end.checkpoint())
    for (const [index, input] of inputs.entries())
      offsets.set(input, { ...commitOf(input, end.positions[index]!), metadata })
  }
  return stagedOffsets(session, offsets, () => {
    for (const [input, { metadata }] of offsets) input.metadata = metadata
    for (const { handled } of chunks) handled?.entry.finishBelow(handled.nextOffset)
  })
}
