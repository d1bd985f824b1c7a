/**
 * A simulated Kafka consumer of the classic protocol. It joins, assigns partitions when it leads, reads, commits, and
 * rejoins on request. It uses one connection, so its requests arrive in order unless the connection breaks.
 *
 * An eager member releases everything before it joins. A cooperative one keeps reading, releases the revoked
 * partitions, and then rejoins.
 */
import { StratalogError } from '@stratalog/proto'
import type { Random, Timeline } from 'raft-ts/testing'
import { type Assignment, assignmentOf, EMPTY_ASSIGNMENT, hasPartition } from '../../consumer-groups/assignment.ts'
import type { GroupShard } from '../../consumer-groups/group-shard.ts'
import type { CommittedOffset, OffsetCommit, Result } from '../../consumer-groups/group-types.ts'
import type { TransactionalWorld } from '../../consumer-groups/test/sim-transactions.ts'
import type { TopicCatalog } from '../../consumer-groups/topic-catalog.ts'
import type { TransactionId } from '../../transactions/transaction-types.ts'
import type { ClassicIdentity, JoinResponse, SyncResponse } from '../classic-types.ts'
import { CONSUMER_PROTOCOL, readAssignment, writeSubscription } from '../consumer-protocol.ts'
import { assignAsLeader } from './sim-leader.ts'

export interface ClassicWorld extends TransactionalWorld {
  readonly timeline: Timeline
  readonly random: Random
  readonly topics: TopicCatalog
  /** Whether connections may break. */
  readonly isFaulty: boolean
  /** Sends a request to the coordinator. `onResponse` runs when all earlier records are committed. */
  sendRequest<Response>(
    request: (shard: GroupShard, nowMs: number) => Result<Response>,
    onResponse: (response: Response | StratalogError) => void,
  ): void
  /** Like `sendRequest`, for JoinGroup and SyncGroup, whose response may come much later. */
  exchange(
    request: (shard: GroupShard, requestId: number, nowMs: number) => Result<null>,
    onResponse: (response: JoinResponse | SyncResponse | StratalogError) => void,
  ): void
  /** Records that a member has processed the record at this offset. */
  onProcessed(topicId: string, partition: number, offset: number): void
}

interface OwnedPartition {
  readonly topicId: string
  readonly partition: number
  /** Null until the committed offset is known. */
  position: number | null
}

const TOPIC_NAMES = ['t-1', 't-2', 't-3', 't-4', 't-5', 't-6']
const SESSION_TIMEOUT_MS = 6000
const REBALANCE_TIMEOUT_MS = 5000
const REQUEST_TIMEOUT_MS = 12_000
const HEARTBEAT_MS = 500

export class SimClassicMember {
  readonly groupId: string
  readonly name: string
  readonly instanceId: string | null
  readonly #world: ClassicWorld
  readonly #isCooperative: boolean
  readonly #ownedPartitions = new Map<string, OwnedPartition>()
  memberId = ''
  generation = -1
  isDead = false
  /** Whether the member has missed a generation. It then keeps reading, unaware that its partitions were reassigned. */
  hasMissedGeneration = false
  /** Whether the member's application hangs after its next JoinGroup, so that only its heartbeats continue. */
  hangsAfterJoin = false
  /**
   * The version of the topic catalog from which this member computed the last assignment; -1 unless it is the leader.
   * The member rejoins when the version changes.
   */
  #assignedVersion = -1
  #joinCount = 0
  #isJoining = false
  #pausedUntilMs = 0
  /** The time at which the last request arrives at the coordinator. */
  #lastArrivalMs = 0

  constructor(world: ClassicWorld, groupId: string, name: string, instanceId: string | null, isCooperative: boolean) {
    this.#world = world
    this.groupId = groupId
    this.name = name
    this.instanceId = instanceId
    this.#isCooperative = isCooperative
    this.#join()
    this.#heartbeat()
    this.#processRecords()
  }

  get owned(): Assignment {
    return assignmentOf(
      [...this.#ownedPartitions.values()].map(({ topicId, partition }) => [topicId, [partition]] as const),
    )
  }

  holds(topicId: string, partition: number): boolean {
    return this.#ownedPartitions.has(keyOf(topicId, partition))
  }

  reads(topicName: string): boolean {
    return TOPIC_NAMES.includes(topicName)
  }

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

  leave(): void {
    this.#commit()
    const leaves = [{ memberId: this.memberId, instanceId: this.instanceId }]
    this.die()
    this.#sendRequest(
      (shard, nowMs) => shard.classic.leave(this.groupId, leaves, nowMs),
      () => undefined,
    )
  }

  #join(): void {
    if (!this.#isCooperative) this.#release(() => false)
    const joinNumber = ++this.#joinCount
    this.#isJoining = true
    const metadata = writeSubscription(
      {
        version: 2,
        topics: TOPIC_NAMES,
        generation: this.generation,
        rack: '',
        owned: this.#isCooperative ? this.owned : EMPTY_ASSIGNMENT,
      },
      this.#world.topics,
    )
    const request = {
      groupId: this.groupId,
      memberId: this.memberId,
      newMemberId: `${this.name}-${joinNumber}`,
      instanceId: this.instanceId,
      clientId: this.name,
      address: '10.0.0.3:1',
      sessionTimeoutMs: SESSION_TIMEOUT_MS,
      rebalanceTimeoutMs: REBALANCE_TIMEOUT_MS,
      protocolType: CONSUMER_PROTOCOL,
      protocols: [{ name: 'sim', metadata }],
      requiresMemberId: true,
      canSkipAssignment: true,
    }
    this.#sendJoinOrSync<JoinResponse>(
      (shard, id, nowMs) => shard.classic.join(request, id, nowMs),
      joinNumber,
      (response) => {
        if (!(response instanceof StratalogError)) this.#onJoined(response, joinNumber)
        else if (response.code === 'MEMBER_ID_REQUIRED') {
          this.memberId = response.metadata['memberId']!
          this.#join()
        } else this.#onError(response)
      },
    )
  }

  #onJoined(response: JoinResponse, joinNumber: number): void {
    const { memberId, generation, leaderId, skipsAssignment, members } = response
    this.memberId = memberId
    // With server-side assignment (no leader id), each member has its own epoch, so a gap in generations means nothing.
    // The flag stays set until a SyncGroup response arrives, because that response may be lost.
    this.hasMissedGeneration ||= leaderId !== '' && generation > this.generation + 1
    this.generation = generation
    if (this.hangsAfterJoin) {
      this.die()
      this.#heartbeatUntilRejected()
      return
    }
    const { topics, isFaulty, random } = this.#world
    // An interrupted client joins again, and still has the partitions that SyncGroup would have revoked.
    if (isFaulty && leaderId === '' && random.chance(0.2)) {
      this.#join()
      return
    }
    const isLeader = leaderId === memberId
    this.#assignedVersion = isLeader ? topics.version : -1
    const assignments = isLeader && !skipsAssignment ? assignAsLeader(members, topics) : new Map<string, Buffer>()
    const request = { groupId: this.groupId, ...this.#identity, protocolType: null, protocol: null, assignments }
    this.#sendJoinOrSync<SyncResponse>(
      (shard, id, nowMs) => shard.classic.sync(request, id, nowMs),
      joinNumber,
      (synced) => {
        if (synced instanceof StratalogError) this.#onError(synced)
        else this.#onAssigned(readAssignment(synced.assignment, topics))
      },
    )
  }

  #onAssigned(assignment: Assignment): void {
    this.#isJoining = false
    // Other members may have advanced these partitions.
    if (this.hasMissedGeneration) this.#ownedPartitions.clear()
    this.hasMissedGeneration = false
    const hasRevoked = this.#release((topicId, partition) => hasPartition(assignment, topicId, partition))
    for (const [topicId, partitions] of assignment) {
      for (const partition of partitions) {
        const key = keyOf(topicId, partition)
        if (!this.#ownedPartitions.has(key)) this.#ownedPartitions.set(key, { topicId, partition, position: null })
      }
    }
    this.#fetchOffsets()
    if (hasRevoked) this.#join()
  }

  #onError({ code }: StratalogError): void {
    if (code === 'FENCED_INSTANCE_ID') {
      this.die()
      return
    }
    if (code === 'UNKNOWN_MEMBER_ID' || code === 'ILLEGAL_GENERATION') {
      this.#ownedPartitions.clear()
      this.generation = -1
      if (code === 'UNKNOWN_MEMBER_ID') this.memberId = ''
    }
    this.#isJoining = true
    const joinNumber = this.#joinCount
    this.#schedule(code === 'REBALANCE_IN_PROGRESS' ? 0 : 100, () => {
      if (joinNumber === this.#joinCount) this.#join()
    })
  }

  #heartbeat(): void {
    const { generation, memberId } = this
    if (!this.#isJoining && generation >= 0) {
      const identity = this.#identity
      this.#sendRequest(
        (shard, nowMs) => shard.classic.heartbeat(this.groupId, identity, nowMs),
        (response) => {
          if (this.#isJoining || generation !== this.generation || memberId !== this.memberId) return
          if (response instanceof StratalogError && response.code !== 'NOT_COORDINATOR') this.#onError(response)
        },
      )
      if (this.#assignedVersion >= 0 && this.#assignedVersion !== this.#world.topics.version) this.#join()
    }
    this.#schedule(HEARTBEAT_MS, () => this.#heartbeat())
  }

  #heartbeatUntilRejected(): void {
    this.#world.sendRequest(
      (shard, nowMs) => shard.classic.heartbeat(this.groupId, this.#identity, nowMs),
      (response) => {
        if (response instanceof StratalogError && response.code !== 'REBALANCE_IN_PROGRESS') return
        this.#world.timeline.after(HEARTBEAT_MS, () => this.#heartbeatUntilRejected())
      },
    )
  }

  #processRecords(): void {
    const { random } = this.#world
    for (const held of this.#ownedPartitions.values()) {
      if (held.position === null || random.chance(0.3)) continue
      this.#world.onProcessed(held.topicId, held.partition, held.position)
      held.position++
    }
    if (random.chance(0.3)) this.#commit()
    this.#fetchOffsets()
    this.#schedule(50 + random.below(200), () => this.#processRecords())
  }

  /** Commits, then releases the partitions that are not kept. Returns whether there were any. */
  #release(isKept: (topicId: string, partition: number) => boolean): boolean {
    const released = [...this.#ownedPartitions].filter(([, { topicId, partition }]) => !isKept(topicId, partition))
    if (released.length > 0) this.#commit()
    for (const [key] of released) this.#ownedPartitions.delete(key)
    return released.length > 0
  }

  #commit(): void {
    const commits = [...this.#ownedPartitions.values()].flatMap(({ topicId, partition, position }) => {
      return position === null ? [] : [{ topicId, partition, offset: position, leaderEpoch: 1, metadata: '' }]
    })
    if (commits.length === 0 || this.generation < 0 || this.hasMissedGeneration) return
    const identity = this.#identity
    const commit = (
      transaction: TransactionId | null,
      offsets: readonly OffsetCommit[],
      onResponse: (response: readonly CommittedOffset[] | StratalogError) => void,
    ): void => {
      this.#sendRequest(
        (shard, nowMs) => shard.classic.commit(this.groupId, identity, offsets, nowMs, transaction),
        onResponse,
      )
    }
    if (this.#world.random.chance(0.15)) this.#world.transact(this, commits, commit)
    else commit(null, commits, () => undefined)
  }

  #fetchOffsets(): void {
    const withoutPosition = [...this.#ownedPartitions.values()].filter(({ position }) => position === null)
    if (withoutPosition.length === 0) return
    const wanted = assignmentOf(withoutPosition.map(({ topicId, partition }) => [topicId, [partition]] as const))
    this.#sendRequest(
      (shard) => shard.offsets.fetch(this.groupId, null, wanted, true),
      (response) => {
        if (response instanceof StratalogError) return
        for (const { topicId, partition, offset, error } of response) {
          const held = this.#ownedPartitions.get(keyOf(topicId, partition))
          if (error === null && held !== undefined && withoutPosition.includes(held))
            held.position ??= Math.max(offset, 0)
        }
      },
    )
  }

  get #identity(): ClassicIdentity {
    return { memberId: this.memberId, instanceId: this.instanceId, generation: this.generation }
  }

  #sendRequest<Response>(
    request: (shard: GroupShard, nowMs: number) => Result<Response>,
    onResponse: (response: Response | StratalogError) => void,
  ): void {
    this.#send(() => this.#world.sendRequest(request, (response) => this.#receive(() => onResponse(response))))
  }

  /** Sends a JoinGroup or SyncGroup. Ignores the response to an outdated join, and rejoins if no response arrives. */
  #sendJoinOrSync<Response extends JoinResponse | SyncResponse>(
    request: (shard: GroupShard, requestId: number, nowMs: number) => Result<null>,
    joinNumber: number,
    onResponse: (response: Response | StratalogError) => void,
  ): void {
    let hasResponse = false
    this.#send(() =>
      this.#world.exchange(request, (response) =>
        this.#receive(() => {
          if (hasResponse || joinNumber !== this.#joinCount) return
          hasResponse = true
          onResponse(response as Response | StratalogError)
        }),
      ),
    )
    this.#schedule(REQUEST_TIMEOUT_MS, () => {
      if (!hasResponse && joinNumber === this.#joinCount) this.#join()
    })
  }

  /** Delivers a request after a delay, in order. With faults enabled, it may be lost, as if the connection broke. */
  #send(deliver: () => void): void {
    const { timeline, random, isFaulty } = this.#world
    this.#lastArrivalMs = Math.max(this.#lastArrivalMs, timeline.now + 1 + random.below(isFaulty ? 200 : 5))
    if (!isFaulty || !random.chance(0.03)) timeline.after(this.#lastArrivalMs - timeline.now, deliver)
  }

  #receive(handleResponse: () => void): void {
    const { random, isFaulty } = this.#world
    if (!isFaulty || !random.chance(0.03)) this.#schedule(1 + random.below(5), handleResponse)
  }

  #schedule(delayMs: number, step: () => void): void {
    const { timeline } = this.#world
    timeline.after(delayMs, () => {
      if (this.isDead) return
      if (this.#pausedUntilMs > timeline.now) this.#schedule(this.#pausedUntilMs - timeline.now, step)
      else step()
    })
  }
}

function keyOf(topicId: string, partition: number): string {
  return `${topicId}/${partition}`
}
