/**
 * The share sessions of a connection (KIP-932): which partitions a member reads from this broker, and which records it was sent.
 *
 * Sessions end with their connection, and then others get the records at once. Without I/O: whoever opens a session is told what it still
 * held when it ends.
 */
import { KAFKA_ERRORS } from '@stratalog/kafka'
import type { ShareRecord } from './share-settlement.ts'

export interface SharePlace {
  /** 32 hexadecimal digits. */
  readonly topicId: string
  readonly partition: number
}

export interface HeldRecord {
  /** Of the coordinator that has given it. */
  readonly epoch: number
  readonly attempt: number
  /** On the broker's monotonic clock. */
  readonly lockedUntilMs: number
}

interface SessionPartition extends SharePlace {
  /** Whether its records are wanted; else only those that it has left are acknowledged. */
  isRead: boolean
  /** By offset, those whose locks end first at the beginning. */
  readonly held: Map<number, HeldRecord>
}

export const CLOSING_EPOCH = -1
const EPOCH_MAX = 0x7fffffff
/** Of a connection. Consumers have one. */
const SESSIONS_MAX = 100

export class ShareSession {
  readonly groupId: string
  readonly memberId: string
  /** Of the next request. */
  epoch = 1
  isClosed = false
  /** How long records are the member's own, as the coordinator said last. */
  lockMs = 30_000
  /** Whether the member may renew its locks, as the coordinator reported last. */
  allowsRenew = true
  /** The most records to acquire for one response. It follows what fits, because records that do not fit must be given back. */
  countMax: number = Number.POSITIVE_INFINITY
  /** Resolves when the coordinator has the records that the last response gave back, so that newer ones do not overtake them. */
  givingBack: Promise<unknown> = Promise.resolve()
  /** Counts responses: the partitions take turns at being the first. */
  turn = 0
  readonly #partitions = new Map<string, SessionPartition>()

  constructor(groupId: string, memberId: string) {
    this.groupId = groupId
    this.memberId = memberId
  }

  /** Those whose records are wanted. */
  partitions(): readonly SharePlace[] {
    return [...this.#partitions.values()].filter(({ isRead }) => isRead)
  }

  want(place: SharePlace): void {
    this.#partition(place).isRead = true
  }

  forget(place: SharePlace): void {
    const partition = this.#partitions.get(keyOf(place))
    if (partition === undefined) return
    partition.isRead = false
    if (partition.held.size === 0) this.#partitions.delete(keyOf(place))
  }

  /** The record is being sent. */
  add(place: SharePlace, offset: number, record: HeldRecord): void {
    const { held } = this.#partition(place)
    held.delete(offset)
    held.set(offset, record)
  }

  /**
   * Adapts {@link countMax} to a response that had capacity for `sentCount` of `acquiredCount` records. It covers all that were given back:
   * the coordinator queues them behind earlier ones, so acquiring only a part would reorder them.
   */
  noteResponse(acquiredCount: number, sentCount: number): void {
    if (sentCount === acquiredCount) this.countMax *= 2
    else this.countMax = Math.max(2 * sentCount, acquiredCount - sentCount)
  }

  /** Null for a record that the member does not have. */
  find(place: SharePlace, offset: number): HeldRecord | null {
    return this.#partitions.get(keyOf(place))?.held.get(offset) ?? null
  }

  heldCount(place: SharePlace): number {
    return this.#partitions.get(keyOf(place))?.held.size ?? 0
  }

  /** The member has its record for longer. */
  extend(place: SharePlace, offset: number, lockedUntilMs: number): void {
    const held = this.#partitions.get(keyOf(place))?.held
    const record = held?.get(offset)
    if (held === undefined || record === undefined) return
    held.delete(offset)
    held.set(offset, { ...record, lockedUntilMs })
  }

  drop(place: SharePlace, offsets: Iterable<number>): void {
    const partition = this.#partitions.get(keyOf(place))
    if (partition === undefined) return
    for (const offset of offsets) partition.held.delete(offset)
    if (!partition.isRead && partition.held.size === 0) this.#partitions.delete(keyOf(place))
  }

  /** Forgets records whose locks are over: others may have them. */
  expire(nowMs: number): void {
    for (const partition of this.#partitions.values()) {
      const over: number[] = []
      for (const [offset, { lockedUntilMs }] of partition.held) {
        if (lockedUntilMs > nowMs) break
        over.push(offset)
      }
      if (over.length > 0) this.drop(partition, over)
    }
  }

  /** Forgets all records. @returns them. */
  release(): readonly ShareRecord[] {
    const released = [...this.#partitions.values()].flatMap(({ topicId, partition, held }) => {
      return [...held].map(([offset, { epoch, attempt }]) => ({ topicId, partition, offset, epoch, attempt }))
    })
    this.#partitions.clear()
    return released
  }

  #partition(place: SharePlace): SessionPartition {
    const key = keyOf(place)
    const known = this.#partitions.get(key)
    if (known !== undefined) return known
    const { topicId, partition } = place
    const added: SessionPartition = { topicId, partition, isRead: false, held: new Map() }
    this.#partitions.set(key, added)
    return added
  }
}

/** @param isLost true if the connection has ended, false if the member has replaced the session. */
type SessionEndListener = (session: ShareSession, isLost: boolean) => void

export class ShareSessions {
  readonly #sessions = new Map<string, ShareSession>()
  #onEnd: SessionEndListener = () => undefined
  #isClosed = false

  /** @param listener is called with each session that its member has not closed itself. */
  onEnd(listener: SessionEndListener): void {
    this.#onEnd = listener
  }

  /** Ends the one before. @returns a code of Kafka's errors if there are too many. */
  open(groupId: string, memberId: string): ShareSession | number {
    const key = JSON.stringify([groupId, memberId])
    const former = this.#sessions.get(key)
    if (former !== undefined) this.#end(key, former)
    if (this.#sessions.size >= SESSIONS_MAX) return KAFKA_ERRORS.SHARE_SESSION_LIMIT_REACHED
    const session = new ShareSession(groupId, memberId)
    session.isClosed = this.#isClosed
    if (!this.#isClosed) this.#sessions.set(key, session)
    return session
  }

  /** The session of a request that continues or closes it. @returns a code of Kafka's errors if there is none. */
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

  /** The connection has ended. */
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

function keyOf({ topicId, partition }: SharePlace): string {
  return `${topicId}/${partition}`
}
