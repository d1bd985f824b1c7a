/** Decides where a group is stuck, and why. Health, the HTTP API, the console and the CLI all use this judgement. */
import { formatDuration } from '@stratalog/proto/duration'
import type { GroupProgress, RecordLocation } from './group-progress.ts'

export interface JudgedStall extends RecordLocation {
  /** A member is processing the record; nothing is committed, for an unknown reason; or a transaction hides the record. */
  readonly cause: 'record' | 'no-progress' | 'transaction'
  /** Empty unless a member reports the record. */
  readonly memberId: string
  /** `PRODUCER:EPOCH`. */
  readonly transaction?: string | undefined
  /** False while a record is only slow. */
  readonly isStuck: boolean
}

/** Consumers report slow records much earlier, after 5 s. It is also Kafka's default timeout of a transaction. */
const STUCK_MS = 60_000
/** Kafka clients do not report slow records, and some commit rarely. */
const NO_PROGRESS_MS = 10 * 60_000

/** The stuck partitions come first, each kind with the longest first. */
export function stallsOf({ stalls, stop, holds = [], memberCount }: GroupProgress, nowMs: number): JudgedStall[] {
  const judge = <Stall extends RecordLocation>(stall: Stall, cause: JudgedStall['cause'], limitMs: number) => {
    return { memberId: '', ...stall, cause, isStuck: nowMs - stall.sinceAtMs >= limitMs }
  }
  const reported = stalls.map((stall) => judge(stall, 'record', STUCK_MS))
  const isReported = ({ topic, partition }: RecordLocation): boolean =>
    reported.some((each) => each.isStuck && each.topic === topic && each.partition === partition)
  const inferred = [
    ...(stop === null || memberCount === 0 || isReported(stop) ? [] : [judge(stop, 'no-progress', NO_PROGRESS_MS)]),
    ...holds.map((hold) => judge(hold, 'transaction', STUCK_MS)),
  ]
  return [...reported, ...inferred.filter(({ isStuck }) => isStuck)].sort(
    (a, b) => Number(b.isStuck) - Number(a.isStuck),
  )
}

export function stallText(stall: JudgedStall, nowMs: number): string {
  const { cause, topic, partition, offset, memberId, transaction, sinceAtMs } = stall
  const [place, duration] = [`offset ${offset} of ${topic}-${partition}`, formatDuration(nowMs - sinceAtMs)]
  switch (cause) {
    case 'record':
      return `Member ${memberId} has been processing the record at offset ${offset} for ${duration}.`
    case 'no-progress':
      return `The group has members and unread records, but has stayed at ${place} for ${duration}.`
    case 'transaction':
      return `The open transaction ${transaction} has held back the records from ${place} on for ${duration}.`
  }
}
