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
  /** The partition's number in the history, unique across topics. */
  readonly number: number
  /** Whether its events are recorded in the history. False for temporary and compacted topics. */
  readonly recorded: boolean
  /** Whether the partition is written and read only occasionally. */
  readonly isIdle: boolean
  /** Whether the partition belongs to a compacted topic. */
  readonly isCompacted: boolean
}

export interface ClientHost {
  readonly world: World
  readonly observer: Observer
  readonly link: ClientLink
  acknowledgedCount: number
  readCount: number
  /** Adds an event to the history. */
  record(partition: ClientPartition, event: ClientEvent): void
  /** Counts an error by its code. */
  countError(error: string): void
  /** Whether the topic was deleted. */
  isDeleted(partition: ClientPartition): boolean
  anyBroker(): number
  leaderOf(partition: ClientPartition): number | null
  backoffMs(): number
  readPauseMs(partition: ClientPartition): number
}
