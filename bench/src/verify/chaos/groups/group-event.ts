/**
 * Events of a consumer group fault-injection run. The member processes, the producer and the test driver each write
 * their own NDJSON file. Times are milliseconds of the host's monotonic clock, which all processes share.
 */
import type { FaultEvent } from '../../history/index.ts'

/** A partition and the next offset to read from it. */
export type PartitionOffset = readonly [partition: number, offset: number]

interface Timed {
  readonly at: number
}

export type MemberEvent = Timed &
  (
    | { readonly kind: 'joined'; readonly memberId: string }
    /** Written before the first record of these partitions. */
    | { readonly kind: 'assigned'; readonly partitions: readonly number[]; readonly memberEpoch: number }
    /** Written after the last record of these partitions, before another member can get them. */
    | { readonly kind: 'revoked'; readonly partitions: readonly number[] }
    /** The member lost these partitions. Another member may already own them. */
    | { readonly kind: 'lost'; readonly partitions: readonly number[]; readonly code: string }
    /** `isLate`: the partition was lost while the record was being processed. */
    | { readonly kind: 'processed'; readonly partition: number; readonly offset: number; readonly isLate?: true }
    /** A commit that the coordinator acknowledged. */
    | { readonly kind: 'committed'; readonly offsets: readonly PartitionOffset[] }
    /** The coordinator rejected a commit because the member was no longer in the group. */
    | { readonly kind: 'fenced'; readonly code: string }
  )

/** Consecutive records whose write was acknowledged. */
export interface WrittenEvent extends Timed {
  readonly kind: 'written'
  readonly partition: number
  /** The offset of the first record. */
  readonly first: number
  readonly count: number
}

export type ProcessChange = 'started' | 'killed' | 'stopped' | 'paused' | 'resumed'

/** The coordinator's description of the group at one point in time. */
export interface GroupDescriptionEvent extends Timed {
  readonly kind: 'seen'
  readonly state: string
  readonly groupEpoch: number
  /** The partitions of each member, including those that it has yet to release. */
  readonly owned: readonly (readonly [memberId: string, partitions: readonly number[]])[]
  /** Committed offsets; partitions without one are missing. */
  readonly offsets: readonly PartitionOffset[]
}

export type RunEvent =
  /** A member process changed state. `source` is the name of that process's history file. */
  | (Timed & { readonly kind: 'process'; readonly source: string; readonly what: ProcessChange })
  | FaultEvent
  | GroupDescriptionEvent

export type GroupEvent = MemberEvent | WrittenEvent | RunEvent
