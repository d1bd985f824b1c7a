/** The shared context that a simulated producer or consumer needs. */
import type { ClientLink } from './client-link.ts'
import type { ClientEvent } from './history.ts'
import type { Observer } from './observer.ts'
import type { World } from './world.ts'

/** A partition as clients know it. */
export interface ClientPartition {
  readonly topic: string
  readonly topicId: Buffer
  readonly partition: number
  /** Identifies the partition in the history (the recorded client events). It is unique across topics. */
  readonly number: number
  /** Whether its events are recorded in the history. False for temporary and compacted topics. */
  readonly isRecordedInHistory: boolean
  /** Whether the partition is written and read only occasionally. */
  readonly isIdle: boolean
  /** Whether the partition belongs to a compacted topic. */
  readonly isCompacted: boolean
  /** Whether producers delete each key soon after they have written it. */
  readonly deletesKeys?: boolean
  /** The keys that clients use, if the topic has a key index. */
  readonly indexedKeys?: readonly string[] | undefined
}

export interface ClientHost {
  readonly world: World
  readonly observer: Observer
  readonly link: ClientLink
  /** Whether records may be removed before they are read. Consumers then continue at the log start. */
  readonly removesRecords: boolean
  /** The number of records that were acknowledged to producers. */
  acknowledgedCount: number
  /** The number of runs of consecutive records that consumers have read. */
  readCount: number
  /** Adds an event to the history. */
  record(partition: ClientPartition, event: ClientEvent): void
  /** Counts an error by its code. */
  countError(error: string): void
  /** Whether the topic was deleted. */
  isDeleted(partition: ClientPartition): boolean
  randomBrokerId(): number
  /** Whether clients must not send requests to the broker. */
  isAvoided(brokerId: number): boolean
  leaderOf(partition: ClientPartition): number | null
  /** Returns a random delay before a retry. */
  backoffMs(): number
  /** Returns a random delay before the next read of the partition. */
  readPauseMs(partition: ClientPartition): number
}
