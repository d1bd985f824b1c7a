/**
 * Defines how the group coordinator stores one partition of the offsets topic in the key-value store. There is one row
 * for each live record, and one for the log position up to which records were applied.
 *
 * ```
 *  groups/<topic id>-<partition>/folded                        AppliedPosition, JSON
 *  groups/<topic id>-<partition>/g/<group>/0                   the group
 *  groups/<topic id>-<partition>/g/<group>/{1,2,3}/<member>    a member, its target and its current assignment
 *  groups/<topic id>-<partition>/g/<group>/4/<topic>-<n>       a committed offset
 *  groups/<topic id>-<partition>/g/<group>/5/<topic>-<n>       the end offset of a queue partition's delivered jobs
 *  groups/<topic id>-<partition>/g/<group>/5/<topic>-<n>/<p>   the unfinished jobs in one page (a range of offsets)
 *  groups/<topic id>-<partition>/g/<group>/6                   the group's settings
 *  groups/<topic id>-<partition>/g/<group>/7/<id>-<epoch>      uncommitted transaction data, by producer id and epoch
 *  groups/<topic id>-<partition>/g/<group>/8/<topic>           the group's pause, rate limit and bindings on a queue
 *  groups/<topic id>-<partition>/s/<group>/<due>/<job>         a delayed job, ordered by due time
 *  groups/<topic id>-<partition>/s/<group>/<due>/~<n>/<job>    the same with a sequence number
 *  groups/<topic id>-<partition>/i/<group>/<job>               its index entry: `<due>[#<n>][ put| schedule]`
 *  groups/<topic id>-<partition>/d/<group>                     delayed jobs that are being enqueued
 * ```
 * The rows below `g/` can be applied to an empty GroupShard in key order. Group and member ids are hex-encoded, so that
 * no id can collide with another row's key. A value holds the record's key and value as in the log:
 * `keyBytes uint32 | key | value`.
 */
import { invariant } from '@stratalog/proto'
import type { DelayedJob, GroupRecord } from '../consumer-groups/group-records.ts'

export const GROUPS_PREFIX = 'groups/'
const KEY_LENGTH_BYTES = 4

export function partitionPrefix(topicId: string, partition: number): string {
  return `${GROUPS_PREFIX}${topicId}-${partition}/`
}

export function recordsPrefix(prefix: string): string {
  return `${prefix}g/`
}

export function positionKey(prefix: string): string {
  return `${prefix}folded`
}

/** Whether the key holds an applied position. No other key has this suffix, because ids are hex-encoded. */
export function isPositionKey(key: string): boolean {
  return key.endsWith('/folded')
}

export function groupPrefix(prefix: string, groupId: string): string {
  return `${recordsPrefix(prefix)}${groupHex(groupId)}/`
}

const DUE_DIGITS = 15
const SEQUENCE_DIGITS = 16

export function delayedPrefix(prefix: string): string {
  return `${prefix}s/`
}

/** The first row key of a queue's delayed jobs that are due at or after `dueMs`. */
export function delayedStartKey(prefix: string, groupId: string, dueMs: number): string {
  return `${delayedPrefix(prefix)}${groupHex(groupId)}/${String(Math.max(0, dueMs)).padStart(DUE_DIGITS, '0')}`
}

/** The key that follows all delayed jobs of a queue. */
export function delayedEndKey(prefix: string, groupId: string): string {
  return `${delayedPrefix(prefix)}${groupHex(groupId)}0`
}

export function delayedKey(prefix: string, { groupId, jobId, dueMs, sequence }: DelayedJobTime): string {
  const order = sequence === undefined ? '' : `~${String(sequence).padStart(SEQUENCE_DIGITS, '0')}/`
  return `${delayedStartKey(prefix, groupId, dueMs)}/${order}${hex(jobId)}`
}

/** The key prefix of a queue's index entries, which map each delayed job's id to its due time. */
export function dueTimesPrefix(prefix: string, groupId: string): string {
  return `${prefix}i/${groupHex(groupId)}/`
}

export function dueTimeKey(prefix: string, { groupId, jobId }: DelayedJobName): string {
  return `${dueTimesPrefix(prefix, groupId)}${hex(jobId)}`
}

export function dispatchesPrefix(prefix: string): string {
  return `${prefix}d/`
}

export interface DelayedJobName {
  readonly groupId: string
  readonly jobId: string
}

export interface DelayedJobTime extends DelayedJobName {
  /** ms since 1970. */
  readonly dueMs: number
  /** Orders jobs with the same due time. Jobs without a sequence number come first, ordered by id. */
  readonly sequence?: number
}

/** The index entry of a delayed job, which is available without reading its contents. */
export interface DelayedJobEntry extends DelayedJobTime {
  /** Whether the job was enqueued, so that only its id is still stored. */
  readonly isPut: boolean
  /** Whether the job repeats. Null = unknown: entries without a sequence number (0.2.0 format) omit this. */
  readonly isSchedule: boolean | null
}

export function encodeIndexEntry(
  { dueMs, sequence }: DelayedJobTime,
  { isPut: isEnqueued, everyMs, cron }: DelayedJob,
): Buffer {
  const isMarkedSchedule = sequence !== undefined && (everyMs !== 0 || cron !== '')
  const kind = isEnqueued ? ' put' : isMarkedSchedule ? ' schedule' : ''
  return Buffer.from(`${dueMs}${sequence === undefined ? '' : `#${sequence}`}${kind}`)
}

export function decodeIndexEntry({ groupId, jobId }: DelayedJobName, row: Buffer): DelayedJobEntry {
  const [time, kind] = row.toString().split(' ')
  const [due, sequence] = time!.split('#')
  const entry = { groupId, jobId, dueMs: Number(due), isPut: kind === 'put' }
  if (sequence === undefined) return { ...entry, isSchedule: null }
  return { ...entry, sequence: Number(sequence), isSchedule: kind === 'schedule' }
}

export function rowKey(prefix: string, record: Exclude<GroupRecord, { readonly type: 'delayed-job' }>): string {
  const group = groupPrefix(prefix, record.groupId)
  switch (record.type) {
    case 'group':
      return `${group}0`
    case 'member':
      return `${group}1/${hex(record.memberId)}`
    case 'target':
      return `${group}2/${hex(record.memberId)}`
    case 'current':
      return `${group}3/${hex(record.memberId)}`
    case 'offset':
      return `${group}4/${record.topicId}-${record.partition}`
    case 'queue-end':
      return `${group}5/${record.topicId}-${record.partition}`
    case 'queue-page':
      return `${group}5/${record.topicId}-${record.partition}/${record.page}`
    case 'group-settings':
      return `${group}6`
    case 'staged-offsets':
      return `${group}7/${record.producerId}-${record.producerEpoch}`
    case 'queue-controls':
      return `${group}8/${record.topicId}`
    case 'job-dispatch':
      return `${dispatchesPrefix(prefix)}${hex(record.groupId)}`
  }
}

/** The rows that a tombstone removes. A group tombstone removes all rows with {@link groupPrefix}. */
export function rowsDeletedBy(
  prefix: string,
  record: Exclude<GroupRecord, { readonly type: 'delayed-job' }>,
): readonly string[] {
  if (record.type !== 'member') return [rowKey(prefix, record)]
  const { groupId, memberId } = record
  const kinds = ['member', 'target', 'current'] as const
  return kinds.map((type) => rowKey(prefix, { type, groupId, memberId, value: null }))
}

export function encodeRow({ key, value }: { readonly key: Buffer; readonly value: Buffer }): Buffer {
  const row = Buffer.allocUnsafe(KEY_LENGTH_BYTES + key.length + value.length)
  row.writeUInt32BE(key.length, 0)
  key.copy(row, KEY_LENGTH_BYTES)
  value.copy(row, KEY_LENGTH_BYTES + key.length)
  return row
}

export function decodeRow(row: Buffer): { readonly key: Buffer; readonly value: Buffer } {
  const valueStart = KEY_LENGTH_BYTES + row.readUInt32BE(0)
  invariant(valueStart <= row.length, 'a group row is shorter than its key length')
  return { key: row.subarray(KEY_LENGTH_BYTES, valueStart), value: row.subarray(valueStart) }
}

function hex(id: string): string {
  return Buffer.from(id).toString('hex')
}

/** The rows of a batch mostly belong to one group. */
let lastGroup = { groupId: '', hex: '' }

function groupHex(groupId: string): string {
  if (lastGroup.groupId !== groupId) lastGroup = { groupId, hex: hex(groupId) }
  return lastGroup.hex
}
