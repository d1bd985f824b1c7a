/**
 * The share sessions of a connection (KIP-932): which partitions a member reads from this broker, and which records it
 * was sent.
 *
 * Sessions end with their connection, and their records are then released immediately. This module does no I/O: a
 * listener receives each ended session with the records that it still held.
 */
import { KAFKA_ERRORS } from '@stratalog/kafka'
import { reportCapacity } from '../../runtime/capacities.ts'
import type { ShareRecord } from './share-settlement.ts'

export interface SharePartition {
  /** 32 hexadecimal digits. */
  readonly topicId: string
  readonly partition: number
}

export interface HeldRecord {
  /** Epoch of the coordinator that delivered the record. */
  readonly epoch: number
  readonly attempt: number
  /** When the lock expires, on the broker's monotonic clock. */
  readonly lockedUntilMs: number
}

interface SessionPartition extends SharePartition {
  /** Whether the member still fetches the partition. If not, it only acknowledges the records that it holds. */
  isFetched: boolean
  /** The records that the member holds, by offset, in order of lock expiry. */
  readonly held: Map<number, HeldRecord>
}

export const CLOSING_EPOCH = -1
const EPOCH_MAX = 0x7fffffff
/** Maximum number of sessions per connection. Consumers use one. */
const SESSIONS_MAX = 100

export class ShareSession {
  readonly groupId: string
  readonly memberId: string
  /** The epoch expected in the next request. */
  epoch = 1
  isClosed = false
  /** Lock duration, as last reported by the coordinator. */
  lockMs = 30_000
  /** Whether the member may renew its locks, as the coordinator reported last. */
  allowsRenew = true
  /**
   * Maximum number of records to acquire for one response. It adapts to the number that fit into recent responses,
   * because acquired records that do not fit must be released again.
   */
  countMax: number = Number.POSITIVE_INFINITY
  /**
   * Resolves when the records that did not fit into the last response are released at the coordinator, so that newer
   * ones do not overtake them.
   */
  pendingRelease: Promise<unknown> = Promise.resolve()
  /** Response counter, used to rotate which partition comes first. */
  responseCount = 0
  readonly #partitions = new Map<string, SessionPartition>()

  constructor(groupId: string, memberId: string) {
    this.groupId = groupId
    this.memberId = memberId
  }

  /** Returns the partitions that the member fetches. */
  partitions(): readonly SharePartition[] {
    return [...this.#partitions.values()].filter(({ isFetched }) => isFetched)
  }

  /** Adds a partition to those that the member fetches. */
  startFetching(topicPartition: SharePartition): void {
    this.#getOrAddPartition(topicPartition).isFetched = true
  }

  /** Stops fetching a partition. The member can still acknowledge the records that it holds. */
  forget(topicPartition: SharePartition): void {
    const partition = this.#partitions.get(keyOf(topicPartition))
    if (partition === undefined) return
    partition.isFetched = false
    if (partition.held.size === 0) this.#partitions.delete(keyOf(topicPartition))
  }

  /** Tracks a record that is being sent. */
  add(topicPartition: SharePartition, offset: number, record: HeldRecord): void {
    const { held } = this.#getOrAddPartition(topicPartition)
    held.delete(offset)
    held.set(offset, record)
  }

  /**
   * Adapts {@link countMax} after a response in which `sentCount` of `acquiredCount` records fit; the others are
   * released. The new limit covers all released records. If the next fetch acquired only some of them and released
   * those again, they would be reordered, because the coordinator queues records in the order of their release.
   */
  adaptCountMax(acquiredCount: number, sentCount: number): void {
    if (sentCount === acquiredCount) this.countMax *= 2
    else this.countMax = Math.max(2 * sentCount, acquiredCount - sentCount)
  }

  /** Returns null if the member does not hold the record. */
  find(topicPartition: SharePartition, offset: number): HeldRecord | null {
    return this.#partitions.get(keyOf(topicPartition))?.held.get(offset) ?? null
  }

  heldCount(topicPartition: SharePartition): number {
    return this.#partitions.get(keyOf(topicPartition))?.held.size ?? 0
  }

  /** Extends the lock of a record. */
  extend(topicPartition: SharePartition, offset: number, lockedUntilMs: number): void {
    const held = this.#partitions.get(keyOf(topicPartition))?.held
    const record = held?.get(offset)
    if (held === undefined || record === undefined) return
    held.delete(offset)
    held.set(offset, { ...record, lockedUntilMs })
  }

  drop(topicPartition: SharePartition, offsets: Iterable<number>): void {
    const partition = this.#partitions.get(keyOf(topicPartition))
    if (partition === undefined) return
    for (const offset of offsets) partition.held.delete(offset)
    if (!partition.isFetched && partition.held.size === 0) this.#partitions.delete(keyOf(topicPartition))
  }

  /** Drops records whose locks have expired, because other members may hold them now. */
  expire(nowMs: number): void {
    for (const partition of this.#partitions.values()) {
      const expired: number[] = []
      for (const [offset, { lockedUntilMs }] of partition.held) {
        if (lockedUntilMs > nowMs) break
        expired.push(offset)
      }
      if (expired.length > 0) this.drop(partition, expired)
    }
  }

  /** Removes all held records from the session and returns them. */
  release(): readonly ShareRecord[] {
    const released = [...this.#partitions.values()].flatMap(({ topicId, partition, held }) => {
      return [...held].map(([offset, { epoch, attempt }]) => ({ topicId, partition, offset, epoch, attempt }))
    })
    this.#partitions.clear()
    return released
  }

  #getOrAddPartition(topicPartition: SharePartition): SessionPartition {
    const key = keyOf(topicPartition)
    const known = this.#partitions.get(key)
    if (known !== undefined) return known
    const { topicId, partition } = topicPartition
    const added: SessionPartition = { topicId, partition, isFetched: false, held: new Map() }
    this.#partitions.set(key, added)
    return added
  }
}

/** @param isDisconnected true if the connection has ended, false if the member has replaced the session. */
type SessionEndListener = (session: ShareSession, isDisconnected: boolean) => void

export class ShareSessions {
  readonly #sessions = new Map<string, ShareSession>()
  #onEnd: SessionEndListener = () => undefined
  #isClosed = false

  /** @param listener is called when a session ends without being closed by its member. */
  onEnd(listener: SessionEndListener): void {
    this.#onEnd = listener
  }

  /**
   * Opens a session, replacing the member's previous one.
   * @returns a Kafka error code if there are too many.
   */
  open(groupId: string, memberId: string): ShareSession | number {
    const key = JSON.stringify([groupId, memberId])
    const former = this.#sessions.get(key)
    if (former !== undefined) this.#end(key, former)
    if (this.#sessions.size >= SESSIONS_MAX) {
      reportCapacity('share-sessions', `group ${groupId}`)
      return KAFKA_ERRORS.SHARE_SESSION_LIMIT_REACHED
    }
    const session = new ShareSession(groupId, memberId)
    session.isClosed = this.#isClosed
    if (!this.#isClosed) this.#sessions.set(key, session)
    return session
  }

  /**
   * Finds the session that a request continues or closes.
   * @returns a Kafka error code if there is none.
   */
  find(groupId: string, memberId: string, epoch: number): ShareSession | number {
    const key = JSON.stringify([groupId, memberId])
    const session = this.#sessions.get(key)
    if (session === undefined) return KAFKA_ERRORS.SHARE_SESSION_NOT_FOUND
    if (epoch === CLOSING_EPOCH) {
      this.#sessions.delete(key)
      session.isClosed = true
      return session
    }
    if (epoch !== session.epoch) return KAFKA_ERRORS.INVALID_SHARE_SESSION_EPOCH
    session.epoch = epoch === EPOCH_MAX ? 1 : epoch + 1
    return session
  }

  /** Called when the connection has closed. */
  close(): void {
    this.#isClosed = true
    for (const [key, session] of this.#sessions) this.#end(key, session)
  }

  #end(key: string, session: ShareSession): void {
    this.#sessions.delete(key)
    session.isClosed = true
    this.#onEnd(session, this.#isClosed)
  }
}

function keyOf({ topicId, partition }: SharePartition): string {
  return `${topicId}/${partition}`
}
