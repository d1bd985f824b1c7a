/**
 * A simulated member process: a well-behaved client on an unreliable network.
 *
 * It sends the epoch that it last received. After receiving a new epoch, it sends a full heartbeat, which includes its
 * subscription and owned partitions. It releases revoked partitions once the current record is processed. It commits as
 * it goes, sometimes in a transaction. When fenced, it drops everything and rejoins. It may be paused at any moment,
 * and its requests in flight then arrive late.
 */
import { StratalogError } from '@stratalog/proto'
import type { Random, Timeline } from 'raft-ts/testing'
import type { TransactionId } from '../../transactions/transaction-types.ts'
import { type Assignment, assignmentOf, EMPTY_ASSIGNMENT, hasPartition } from '../assignment.ts'
import type {
  CommittedOffset,
  HeartbeatRequest,
  HeartbeatResponse,
  OffsetCommit,
  Subscription,
} from '../group-types.ts'
import type { TransactionalWorld } from './sim-transactions.ts'

/** The simulation services that a member uses. */
export interface SimWorld extends TransactionalWorld {
  readonly timeline: Timeline
  readonly random: Random
  /** Sends a heartbeat. `onResponse` may run late, never, or once for each duplicate of the request. */
  heartbeat(request: HeartbeatRequest, onResponse: (response: HeartbeatResponse | StratalogError) => void): void
  commit(
    sender: SimMember,
    memberEpoch: number,
    commits: readonly OffsetCommit[],
    transaction: TransactionId | null,
    onResponse: (response: readonly CommittedOffset[] | StratalogError) => void,
  ): void
  fetch(
    sender: SimMember,
    partitions: Assignment,
    onResponse: (response: readonly CommittedOffset[] | StratalogError) => void,
  ): void
  /** Called when the member has processed the record at `offset`. */
  onProcessed(topicId: string, partition: number, offset: number): void
}

/** A partition that the member holds. */
interface OwnedPartition {
  readonly topicId: string
  readonly partition: number
  /** The offset of the next record; null until the committed offset is known. */
  position: number | null
  isRevoked: boolean
}

/** A simulated consumer group member, as described in the file's header. */
export class SimMember {
  readonly groupId: string
  readonly memberId: string
  readonly instanceId: string
  readonly #world: SimWorld
  #subscription: Subscription
  readonly #ownedPartitions = new Map<string, OwnedPartition>()
  memberEpoch = 0
  /** Whether it has exited, and so neither sends nor receives. */
  isDead = false
  isLeaving = false
  #pausedUntilMs = 0
  #needsFullHeartbeat = true
  /** The number of the pending request. Responses to other requests are stale. */
  #requestNumber = 0
  #isAwaitingResponse = false
  #heartbeatIntervalMs = 100

  constructor(world: SimWorld, groupId: string, memberId: string, instanceId: string, subscription: Subscription) {
    this.#world = world
    this.groupId = groupId
    this.memberId = memberId
    this.instanceId = instanceId
    this.#subscription = subscription
    this.#heartbeat()
    this.#work()
  }

  /** The partitions that it may be reading. */
  get owned(): Assignment {
    return assignmentOf(
      [...this.#ownedPartitions.values()].map(({ topicId, partition }) => [topicId, [partition]] as const),
    )
  }

  holds(topicId: string, partition: number): boolean {
    return this.#ownedPartitions.has(keyOf(topicId, partition))
  }

  get subscription(): Subscription {
    return this.#subscription
  }

  resubscribe(subscription: Subscription): void {
    this.#subscription = subscription
    this.#needsFullHeartbeat = true
  }

  /** Pauses the member, like a process that gets no CPU time. */
  pause(ms: number): void {
    this.#pausedUntilMs = Math.max(this.#pausedUntilMs, this.#world.timeline.now + ms)
  }

  resume(): void {
    this.#pausedUntilMs = 0
  }

  die(): void {
    this.isDead = true
    this.#ownedPartitions.clear()
  }

  /**
   * Shuts down cleanly: releases its partitions, commits and leaves.
   * @param epoch -1, or -2 for a static member that will return.
   */
  leave(epoch: number): void {
    this.#commit()
    this.die()
    this.isLeaving = true
    this.#world.heartbeat({ ...this.#buildHeartbeat(true), memberEpoch: epoch }, () => {})
  }

  #buildHeartbeat(isFull: boolean): HeartbeatRequest {
    return {
      groupId: this.groupId,
      memberId: this.memberId,
      memberEpoch: this.memberEpoch,
      instanceId: this.instanceId,
      subscription: isFull ? this.#subscription : null,
      owned: isFull || this.#world.random.chance(0.5) ? this.owned : null,
      stalls: [],
      address: '10.0.0.1',
    }
  }

  /** Runs `step` when the process is next scheduled; never if it is dead. */
  #schedule(delayMs: number, step: () => void): void {
    const { timeline } = this.#world
    timeline.after(delayMs, () => {
      if (this.isDead) return
      if (this.#pausedUntilMs > timeline.now) this.#schedule(this.#pausedUntilMs - timeline.now, step)
      else step()
    })
  }

  #heartbeat(): void {
    const requestNumber = ++this.#requestNumber
    const isFull = this.#needsFullHeartbeat || this.memberEpoch === 0
    const subscription = this.#subscription
    this.#isAwaitingResponse = true
    this.#world.heartbeat(this.#buildHeartbeat(isFull), (response) =>
      this.#schedule(0, () => {
        if (requestNumber !== this.#requestNumber || !this.#isAwaitingResponse) return
        this.#isAwaitingResponse = false
        this.#onHeartbeatResponse(response)
        if (this.#subscription !== subscription) this.#needsFullHeartbeat = true
        this.#schedule(this.#needsFullHeartbeat ? 1 : this.#heartbeatIntervalMs, () =>
          this.#heartbeatIfDue(requestNumber),
        )
      }),
    )
    this.#schedule(2000, () => {
      if (requestNumber === this.#requestNumber && this.#isAwaitingResponse) this.#heartbeat()
    })
  }

  #heartbeatIfDue(requestNumber: number): void {
    if (requestNumber === this.#requestNumber && !this.#isAwaitingResponse) this.#heartbeat()
  }

  #onHeartbeatResponse(response: HeartbeatResponse | StratalogError): void {
    if (response instanceof StratalogError) {
      if (response.code === 'UNKNOWN_MEMBER_ID' || response.code === 'FENCED_MEMBER_EPOCH') {
        this.#ownedPartitions.clear()
        this.memberEpoch = 0
      }
      this.#needsFullHeartbeat = true
      this.#heartbeatIntervalMs = 500
      return
    }
    this.#needsFullHeartbeat = response.memberEpoch !== this.memberEpoch
    this.memberEpoch = response.memberEpoch
    this.#heartbeatIntervalMs = response.heartbeatIntervalMs
    if (response.assignment !== null) this.#onAssigned(response.assignment)
  }

  #onAssigned(assignment: Assignment): void {
    for (const held of this.#ownedPartitions.values()) {
      if (hasPartition(assignment, held.topicId, held.partition) || held.isRevoked) continue
      held.isRevoked = true
      const slow = this.#world.random.chance(0.2)
      this.#schedule(this.#world.random.below(slow ? 8000 : 200), () => this.#release(held))
    }
    // Some members start immediately, others after their rebalance hooks. Until then they do not report the new
    // partitions as owned.
    const { memberEpoch } = this
    this.#schedule(this.#world.random.chance(0.8) ? 0 : this.#world.random.below(1500), () => {
      if (this.memberEpoch === memberEpoch) this.#acquirePartitions(assignment)
    })
  }

  #acquirePartitions(assignment: Assignment): void {
    for (const [topicId, partitions] of assignment) {
      for (const partition of partitions) {
        if (this.#ownedPartitions.has(keyOf(topicId, partition))) continue
        this.#ownedPartitions.set(keyOf(topicId, partition), { topicId, partition, position: null, isRevoked: false })
      }
    }
    this.#fetchOffsets()
  }

  #release(held: OwnedPartition): void {
    if (this.#ownedPartitions.get(keyOf(held.topicId, held.partition)) !== held) return
    this.#commit()
    this.#ownedPartitions.delete(keyOf(held.topicId, held.partition))
    this.#needsFullHeartbeat = true
    if (!this.#isAwaitingResponse) this.#heartbeat()
  }

  #fetchOffsets(): void {
    const withoutPosition = [...this.#ownedPartitions.values()].filter(({ position }) => position === null)
    if (withoutPosition.length === 0 || this.memberEpoch === 0) return
    const wanted = assignmentOf(withoutPosition.map(({ topicId, partition }) => [topicId, [partition]] as const))
    this.#world.fetch(this, wanted, (response) =>
      this.#schedule(0, () => {
        if (response instanceof StratalogError) return
        for (const { topicId, partition, offset, error } of response) {
          const held = this.#ownedPartitions.get(keyOf(topicId, partition))
          if (error === null && held !== undefined && withoutPosition.includes(held))
            held.position ??= Math.max(offset, 0)
        }
      }),
    )
  }

  /** Processes its partitions and commits occasionally. */
  #work(): void {
    const { random } = this.#world
    for (const held of this.#ownedPartitions.values()) {
      if (held.position === null || held.isRevoked || random.chance(0.3)) continue
      this.#world.onProcessed(held.topicId, held.partition, held.position)
      held.position++
    }
    if (random.chance(0.3)) this.#commit()
    this.#fetchOffsets()
    this.#schedule(50 + random.below(200), () => this.#work())
  }

  #commit(): void {
    const commits = [...this.#ownedPartitions.values()]
      .filter(({ position }) => position !== null)
      .map(({ topicId, partition, position }) => ({
        topicId,
        partition,
        offset: position!,
        leaderEpoch: 1,
        metadata: '',
      }))
    const { memberEpoch } = this
    if (commits.length === 0 || memberEpoch === 0) return
    if (this.#world.random.chance(0.75)) this.#world.commit(this, memberEpoch, commits, null, () => {})
    else {
      this.#world.transact(this, commits, (transaction, transactionCommits, onResponse) =>
        this.#world.commit(this, memberEpoch, transactionCommits, transaction, onResponse),
      )
    }
  }
}

/** The empty assignment that a joining member reports. */
export const JOINING_ASSIGNMENT: Assignment = EMPTY_ASSIGNMENT

function keyOf(topicId: string, partition: number): string {
  return `${topicId}/${partition}`
}
