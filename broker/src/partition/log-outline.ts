/** What a follower and its leader exchange in order to compare their logs; see log-comparison.ts. */
import type { Fingerprint } from '@stratalog/proto/records'

/** What a follower tells its leader about its log. End offsets are exclusive. */
export interface LogOutline {
  readonly startOffset: number
  /** The end of what the leader must have: the committed entries, and those of its own epoch. */
  readonly committedEnd: number
  /** From that of the last committed batch on, ascending. */
  readonly epochs: readonly { readonly epoch: number; readonly startOffset: number; readonly endOffset: number }[]
}

export interface LogMatch {
  /** Whether the leader's log lacks offsets that the follower has committed, or has them in another epoch. */
  readonly lacksCommitted: boolean
  /** Of the leader's batches that Raft assumes the follower to have: the last with records, and the last after it. */
  readonly batches: readonly Fingerprint[]
}

export interface OutlineRequest {
  readonly topic: string
  /** In hexadecimal digits. */
  readonly topicId: string
  readonly partition: number
  readonly leaderEpoch: number
  readonly outline: LogOutline
}

/** Resolves with null if the leader cannot respond now. Never rejects. */
export type MatchOutline = (leaderId: number, request: OutlineRequest) => Promise<LogMatch | null>
