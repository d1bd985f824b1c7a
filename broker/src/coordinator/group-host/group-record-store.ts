/**
 * Stores the current records of one group coordinator partition as rows of the key-value store (see group-rows.ts).
 *
 * Records are written atomically with the applied log position, so a crash never causes a record to be applied twice or
 * skipped. Writes are not synced, because lost writes are replayed from the log. If a crash may have kept a later write
 * but lost an earlier one, {@link appliedPositionRemovals} must be written first. Calls must not overlap.
 */
import { invariant } from '@stratalog/proto'
import type { KeyValueStore, StoreOperation } from '../../storage/key-value-store.ts'
import { keysWithPrefix } from '../../storage/key-value-store.ts'
import {
  type AppliedPosition,
  decodeAppliedPosition,
  encodeAppliedPosition,
  isCheckpointMark,
} from '../applied-position.ts'
import type { DelayedJob, DelayedRecord, GroupRecord, JobDispatch } from '../consumer-groups/group-records.ts'
import { decodeRecord, type EncodedRecord } from '../consumer-groups/record-codec.ts'
import {
  type DelayedJobEntry,
  type DelayedJobName,
  type DelayedJobTime,
  decodeIndexEntry,
  decodeRow,
  delayedEndKey,
  delayedKey,
  delayedPrefix,
  delayedStartKey,
  dispatchesPrefix,
  dueTimeKey,
  dueTimesPrefix,
  encodeIndexEntry,
  encodeRow,
  GROUPS_PREFIX,
  groupPrefix,
  isPositionKey,
  partitionPrefix,
  positionKey,
  recordsPrefix,
  rowKey,
  rowsDeletedBy,
} from './group-rows.ts'

/**
 * Returns the operations that make all coordinator partitions replay their logs from the start. Needed if the store may
 * lack records below the applied position. Errors: StoreError.
 */
export async function appliedPositionRemovals(store: KeyValueStore): Promise<StoreOperation[]> {
  const positions: StoreOperation[] = []
  for await (const [key] of store.iterate(keysWithPrefix(GROUPS_PREFIX))) {
    if (isPositionKey(key)) positions.push({ kind: 'delete', key })
  }
  return positions
}

const DELETE_BATCH_COUNT_MAX = 10_000
/** A query for due jobs stops adding jobs once their total size has reached this limit. */
const DUE_BYTES_MAX = 8 * 1024 * 1024
/** A scan reads up to `count` jobs at once, but only one after it has met jobs of `bytes` in one read. */
const READ_AHEAD = { count: 32, bytes: 1024 * 1024 }

/** A committed record, in both decoded and encoded form. */
export interface AppliedRecord {
  readonly record: GroupRecord
  readonly encoded: EncodedRecord
}

export interface DueJob extends DelayedJobTime {
  readonly value: DelayedJob
}

export interface DueQuery {
  readonly groupId: string
  readonly untilMs: number
  readonly countMax: number
  /** The key at which an earlier query ended. Starting there avoids a slow scan over deleted rows. */
  readonly from: string | null
  /** Whether to skip the job because it is about to be removed. */
  readonly isBeingRemoved: (job: DelayedJobTime) => boolean
}

export interface DueJobs {
  readonly jobs: readonly DueJob[]
  /** The start key for the next query, valid unless a job with an earlier due time is added. */
  readonly from: string
  /** The due time of the next job that was not returned. */
  readonly nextDueMs: number | null
}

export class GroupRecordStore {
  readonly #store: KeyValueStore
  readonly #prefix: string
  /** The key that names the log of the rows. It is outside the prefix, so that {@link clear} keeps it. */
  readonly #sourceKey: string

  constructor(store: KeyValueStore, topicId: string, partition: number) {
    this.#store = store
    this.#prefix = partitionPrefix(topicId, partition)
    this.#sourceKey = `local/group-recovery/${topicId}-${partition}`
  }

  /**
   * Removes the rows if they predate the log's last disaster recovery or this replica, whose predecessor may have
   * diverged. They may then reflect records that the log has lost. Errors: StoreError.
   * @param recoveryEpoch see Partition.recoveryEpoch.
   */
  async clearIfReplaced(recoveryEpoch: number, generation: number): Promise<void> {
    const source = generation === 0 ? String(recoveryEpoch) : `${recoveryEpoch}/${generation}`
    if (source === ((await this.#store.get(this.#sourceKey))?.toString() ?? '0')) return
    await this.clear()
    const value = Buffer.from(source)
    await this.#store.batch([{ kind: 'put', key: this.#sourceKey, value }], { sync: true })
  }

  /** Returns the applied log position; null when nothing is applied. Errors: StoreError. */
  async position(): Promise<AppliedPosition | null> {
    const row = await this.#store.get(positionKey(this.#prefix))
    return row === null ? null : decodeAppliedPosition(row)
  }

  /** Yields all stored records except delayed jobs, in replay order. Errors: StoreError, GroupRecordError. */
  async *records(): AsyncGenerator<GroupRecord> {
    for await (const [, row] of this.#store.iterate(keysWithPrefix(recordsPrefix(this.#prefix)))) {
      const { key, value } = decodeRow(row)
      const record = decodeRecord(key, value)
      if (!isCheckpointMark(record)) yield record
    }
  }

  /** Stores the records and the new position atomically. Errors: StoreError. */
  async apply(records: readonly AppliedRecord[], position: AppliedPosition): Promise<void> {
    const rows = new Map<string, Buffer | null>()
    for (const { record, encoded } of records) {
      const { key, value } = encoded
      if (record.type === 'delayed-job') this.#applyDelayed(record, encoded, rows)
      else if (value !== null) rows.set(rowKey(this.#prefix, record), encodeRow({ key, value }))
      else if (record.type === 'group') await this.#deleteGroup(record.groupId, rows)
      else for (const row of rowsDeletedBy(this.#prefix, record)) rows.set(row, null)
    }
    const operations: StoreOperation[] = [...rows].map(([key, value]) =>
      value === null ? { kind: 'delete', key } : { kind: 'put', key, value },
    )
    operations.push({ kind: 'put', key: positionKey(this.#prefix), value: encodeAppliedPosition(position) })
    await this.#store.batch(operations, { sync: false })
  }

  /** The groups that have delayed jobs, whether waiting or being enqueued. Errors: StoreError, GroupRecordError. */
  async delayedGroups(): Promise<ReadonlySet<string>> {
    const groups = new Set<string>()
    const { from: first, to } = keysWithPrefix(delayedPrefix(this.#prefix))
    for (let from: string | null = first; from !== null;) {
      let next: string | null = null
      for await (const [, row] of this.#store.iterate({ from, to })) {
        const { groupId } = decodeDelayedRecord(row)
        groups.add(groupId)
        next = delayedEndKey(this.#prefix, groupId)
        break
      }
      from = next
    }
    for await (const [, row] of this.#store.iterate(keysWithPrefix(dispatchesPrefix(this.#prefix)))) {
      groups.add(decodeDelayedRecord(row).groupId)
    }
    return groups
  }

  /** Returns a queue's jobs that are due by `untilMs`, earliest first. Errors: StoreError, GroupRecordError. */
  async dueJobs({ groupId, untilMs, countMax, from, isBeingRemoved }: DueQuery): Promise<DueJobs> {
    const jobs: DueJob[] = []
    const range = { from: from ?? delayedStartKey(this.#prefix, groupId, 0), to: delayedEndKey(this.#prefix, groupId) }
    let first: string | null = null
    let nextDueMs: number | null = null
    let bytes = 0
    for await (const [rowKey, row] of this.#store.iterate(range)) {
      const job = decodeDueJob(row)
      if (isBeingRemoved(job)) continue
      nextDueMs = job.dueMs
      if (job.dueMs > untilMs) break
      first ??= rowKey
      if (jobs.length >= countMax || bytes >= DUE_BYTES_MAX) break
      bytes += row.length
      jobs.push(job)
      nextDueMs = null
    }
    return { jobs, from: first ?? delayedStartKey(this.#prefix, groupId, untilMs + 1), nextDueMs }
  }

  /**
   * The ids of a queue's delayed jobs, excluding entries kept only for deduplication.
   * Errors: StoreError, GroupRecordError.
   */
  async *delayedJobIds(groupId: string): AsyncGenerator<string> {
    for await (const { jobId, isPut } of this.delayedEntries(groupId, '')) if (!isPut) yield jobId
  }

  /** Whether a queue has delayed jobs, counting entries kept only for deduplication. Errors: StoreError. */
  async hasDelayedJobs(groupId: string): Promise<boolean> {
    for await (const _ of this.delayedEntries(groupId, '')) return true
    return false
  }

  /**
   * Yields the index entries of a queue's delayed jobs whose ids follow `afterId`, in UTF-8 byte order of the ids.
   * Errors: StoreError.
   */
  async *delayedEntries(groupId: string, afterId: string): AsyncGenerator<DelayedJobEntry> {
    const prefix = dueTimesPrefix(this.#prefix, groupId)
    const afterKey = dueTimeKey(this.#prefix, { groupId, jobId: afterId })
    for await (const [key, row] of this.#store.iterate({ ...keysWithPrefix(prefix), from: afterKey })) {
      if (key === afterKey) continue
      yield decodeIndexEntry({ groupId, jobId: Buffer.from(key.slice(prefix.length), 'hex').toString() }, row)
    }
  }

  /**
   * Like {@link delayedEntries}, with the job of each entry; null if it is not wanted or was removed meanwhile. Jobs are
   * read ahead, because each read takes a turn of the event loop, which is long on a busy broker.
   */
  async *scanDelayedJobs(
    groupId: string,
    afterId: string,
    isWanted: (entry: DelayedJobEntry) => boolean,
  ): AsyncGenerator<readonly [DelayedJobEntry, DueJob | null]> {
    const entries: DelayedJobEntry[] = []
    let countMax = 1
    const read = async () => {
      const wanted = entries.filter(isWanted)
      const { jobs, bytes } = await this.#jobsOf(wanted)
      countMax = bytes >= READ_AHEAD.bytes ? 1 : Math.min(READ_AHEAD.count, countMax + wanted.length)
      return entries.splice(0).map((entry) => [entry, jobs[wanted.indexOf(entry)] ?? null] as const)
    }
    for await (const entry of this.delayedEntries(groupId, afterId))
      if (entries.push(entry) >= countMax) yield* await read()
    yield* await read()
  }

  /** Returns one delayed job; null if it was enqueued or cancelled. Errors: StoreError, GroupRecordError. */
  async delayedJob(name: DelayedJobName): Promise<DueJob | null> {
    for (let previousEntry: Buffer | null = null; ;) {
      const entry = await this.#store.get(dueTimeKey(this.#prefix, name))
      if (entry === null || previousEntry?.equals(entry)) return null
      const row = await this.#store.get(delayedKey(this.#prefix, decodeIndexEntry(name, entry)))
      if (row !== null) return decodeDueJob(row)
      // The job was rescheduled or removed between the two reads.
      previousEntry = entry
    }
  }

  /** Like {@link delayedJob}, for many ids of which most are not stored. */
  async delayedJobs(groupId: string, jobIds: readonly string[]): Promise<DueJob[]> {
    const rows = await this.#store.getMany(jobIds.map((jobId) => dueTimeKey(this.#prefix, { groupId, jobId })))
    const entries = rows.flatMap((row, index) => (row ? decodeIndexEntry({ groupId, jobId: jobIds[index]! }, row) : []))
    return (await this.#jobsOf(entries)).jobs.filter((job) => job !== null)
  }

  async #jobsOf(entries: readonly DelayedJobEntry[]): Promise<{ jobs: (DueJob | null)[]; bytes: number }> {
    const keys = entries.map((entry) => delayedKey(this.#prefix, entry))
    const rows = keys.length === 0 ? [] : await this.#store.getMany(keys)
    // A job without a row was rescheduled or removed after its entry was read.
    const jobs = await Promise.all(rows.map((row, at) => (row ? decodeDueJob(row) : this.delayedJob(entries[at]!))))
    return { jobs, bytes: rows.reduce((sum, row) => sum + (row?.length ?? 0), 0) }
  }

  /** Rewrites the store's files, so that they contain no removed job of this partition. Errors: StoreError. */
  eraseRemovedJobs(): Promise<void> {
    return this.#store.compact(keysWithPrefix(this.#prefix))
  }

  /** The delayed jobs that are currently being enqueued. Errors: StoreError, GroupRecordError. */
  async dispatchInProgress(groupId: string): Promise<JobDispatch | null> {
    const row = await this.#store.get(rowKey(this.#prefix, { type: 'job-dispatch', groupId, value: null }))
    const record = row === null ? null : decodeDelayedRecord(row)
    return record?.type === 'job-dispatch' ? record.value : null
  }

  /** Yields the records of all delayed jobs, waiting or being enqueued. Errors: StoreError, GroupRecordError. */
  async *delayedRecords(): AsyncGenerator<DelayedRecord> {
    for (const prefix of [delayedPrefix(this.#prefix), dispatchesPrefix(this.#prefix)]) {
      for await (const [, row] of this.#store.iterate(keysWithPrefix(prefix))) yield decodeDelayedRecord(row)
    }
  }

  /** Removes all rows. The position is removed first, so that rows left by a crash are ignored. Errors: StoreError. */
  async clear(): Promise<void> {
    await this.#store.batch([{ kind: 'delete', key: positionKey(this.#prefix) }], { sync: false })
    let deletions: StoreOperation[] = []
    for await (const [key] of this.#store.iterate(keysWithPrefix(this.#prefix))) {
      deletions.push({ kind: 'delete', key })
      if (deletions.length < DELETE_BATCH_COUNT_MAX) continue
      await this.#store.batch(deletions, { sync: false })
      deletions = []
    }
    if (deletions.length > 0) await this.#store.batch(deletions, { sync: false })
  }

  #applyDelayed(
    record: Extract<GroupRecord, { type: 'delayed-job' }>,
    { key, value }: EncodedRecord,
    rows: Map<string, Buffer | null>,
  ): void {
    rows.set(dueTimeKey(this.#prefix, record), record.value === null ? null : encodeIndexEntry(record, record.value))
    rows.set(delayedKey(this.#prefix, record), value === null ? null : encodeRow({ key, value }))
  }

  async #deleteGroup(groupId: string, rows: Map<string, Buffer | null>): Promise<void> {
    const prefix = groupPrefix(this.#prefix, groupId)
    for (const key of rows.keys()) if (key.startsWith(prefix)) rows.set(key, null)
    for await (const [key] of this.#store.iterate(keysWithPrefix(prefix))) rows.set(key, null)
  }
}

function decodeDelayedRecord(row: Buffer): DelayedRecord {
  const { key, value } = decodeRow(row)
  return decodeRecord(key, value) as DelayedRecord
}

function decodeDueJob(row: Buffer): DueJob {
  const record = decodeDelayedRecord(row)
  invariant(record.type === 'delayed-job' && record.value !== null, 'unexpected record in a delayed-job row')
  const { type: _, ...job } = record
  return { ...job, value: record.value }
}
