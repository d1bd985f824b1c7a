/**
 * Writes checkpoints: appends all live records again, so that the log before them can be trimmed.
 *
 * A checkpoint is enclosed by a begin mark and an end mark (applied-position.ts). Groups are written in chunks
 * while requests continue. Changes made in the meantime also follow the begin mark, so replaying from that mark yields
 * the whole state. Each chunk commits before the next is written, which keeps request latency low.
 *
 * Delayed jobs are not in memory, so they are read from the store. A job that has changed since the checkpoint began is
 * skipped, because its latest record already follows the begin mark.
 *
 * The partition's leader has one instance per term. A checkpoint interrupted by the end of the term is ignored.
 */

import type { ReplicatedLog } from '../replication/replicated-log.ts'
import type { Clock } from '../runtime/clock.ts'
import type { AppliedPosition } from './applied-position.ts'
import type { CoordinatorRecord, DelayedJob, DelayedRecord } from './consumer-groups/group-records.ts'
import type { GroupShard } from './consumer-groups/group-shard.ts'
import type { GroupRecordStore } from './group-host/group-record-store.ts'

export interface CheckpointWriterOptions {
  readonly shard: GroupShard
  readonly log: ReplicatedLog
  readonly store: Pick<GroupRecordStore, 'delayedRecords'>
  /** Resolves when all records appended before the call are applied to the store. */
  readonly whenApplied: () => Promise<void>
  readonly clock: Clock
  /** Appends records and resolves when they are committed. Rejects when the term ends. */
  readonly append: (records: readonly CoordinatorRecord[]) => Promise<void>
  /** Minimum log growth between checkpoints, in bytes. */
  readonly bytesMin: number
}

/** A checkpoint begins when the log has grown by this multiple of the size of the live state. */
const LOG_GROWTH_FACTOR = 4
/** A chunk ends at this size or at its count limit. It must stay far below a partition's limit on uncommitted bytes. */
const CHUNK_BYTES_MAX = 1024 * 1024
const CHUNK_RECORDS_MAX = 2000
const CHUNK_JOBS_MAX = 200
const JOB_OVERHEAD_BYTES = 100

export class CheckpointWriter {
  readonly #options: CheckpointWriterOptions
  /**
   * The end offset of the last checkpoint; null while one is being written. The next checkpoint waits until this offset
   * is applied.
   */
  #lastCheckpointEnd: number | null = 0
  #lastId = 0
  /** The delayed jobs that changed since the current checkpoint began; null while none is being written. */
  #changedJobs: Set<string> | null = null
  /** Size of the delayed jobs in the last checkpoint. */
  #delayedJobBytes = 0

  constructor(options: CheckpointWriterOptions) {
    this.#options = options
  }

  /**
   * Begins a checkpoint if the log has grown enough, or must lose removed jobs. `foldedEnd` is the offset up to which the log is applied.
   * @returns whether a checkpoint was begun.
   */
  maybeBegin({ foldedEnd, bytesSinceCheckpoint, erasure }: AppliedPosition): boolean {
    const { shard, bytesMin, clock } = this.#options
    if (this.#lastCheckpointEnd === null || foldedEnd < this.#lastCheckpointEnd) return false
    const bytesMax = Math.max(bytesMin, LOG_GROWTH_FACTOR * (shard.stateBytes + this.#delayedJobBytes))
    if (bytesSinceCheckpoint <= bytesMax && !(erasure && clock.nowMs() >= erasure.dueMs)) return false
    this.#lastCheckpointEnd = null
    this.#changedJobs = new Set()
    // The end of the term aborts the checkpoint; the next leader starts another.
    this.#write().catch(() => undefined)
    return true
  }

  /** Tracks which delayed jobs change during a checkpoint. Must be called with every record as it is appended. */
  onAppended(records: readonly CoordinatorRecord[]): void {
    if (this.#changedJobs === null) return
    for (const record of records) if (isDelayed(record)) this.#changedJobs.add(changeKeyOf(record))
  }

  async #write(): Promise<void> {
    const { shard, append, clock, log, store, whenApplied } = this.#options
    const checkpointId = Math.max(this.#lastId + 1, clock.nowMs())
    this.#lastId = checkpointId
    let chunk: CoordinatorRecord[] = [{ type: 'checkpoint-begin', checkpointId }]
    let chunkBytes = 0
    for (const groupId of shard.groupIds()) {
      for (const record of shard.recordsOf(groupId)) chunk.push(record)
      chunkBytes += shard.stateBytesOf(groupId)
      if (chunk.length < CHUNK_RECORDS_MAX && chunkBytes < CHUNK_BYTES_MAX) continue
      await append(chunk)
      chunk = []
      chunkBytes = 0
    }
    await append(chunk)
    // Wait for the store to catch up, because the log before this checkpoint will be trimmed.
    await whenApplied()
    const jobs = { pending: [] as DelayedRecord[], bytes: 0, appendedBytes: 0 }
    // Jobs may have changed while earlier chunks were being committed or read.
    const takeUnchanged = (): DelayedRecord[] => {
      jobs.appendedBytes = jobs.bytes
      return jobs.pending.splice(0).filter((record) => !this.#changedJobs!.has(changeKeyOf(record)))
    }
    for await (const record of store.delayedRecords()) {
      jobs.pending.push(record)
      if (record.type === 'delayed-job' && record.value !== null) jobs.bytes += bytesOf(record.value)
      if (record.type === 'job-dispatch') for (const { value } of record.value?.jobs ?? []) jobs.bytes += bytesOf(value)
      if (jobs.pending.length >= CHUNK_JOBS_MAX || jobs.bytes - jobs.appendedBytes >= CHUNK_BYTES_MAX)
        await append(takeUnchanged())
    }
    await append([...takeUnchanged(), { type: 'checkpoint-end', checkpointId }])
    this.#changedJobs = null
    this.#delayedJobBytes = jobs.bytes
    this.#lastCheckpointEnd = log.logEndOffset
  }
}

function bytesOf({ key, value, headers }: DelayedJob): number {
  const headerBytes = headers.reduce((sum, header) => sum + header.key.length + (header.value?.length ?? 0), 0)
  return JOB_OVERHEAD_BYTES + (key?.length ?? 0) + (value?.length ?? 0) + headerBytes
}

function isDelayed(record: CoordinatorRecord): record is DelayedRecord {
  return record.type === 'delayed-job' || record.type === 'job-dispatch'
}

function changeKeyOf(record: DelayedRecord): string {
  return record.type === 'delayed-job' ? `${record.groupId}/${record.jobId}` : record.groupId
}
