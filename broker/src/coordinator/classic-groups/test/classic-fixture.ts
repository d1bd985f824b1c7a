/** A group coordinator with a manual clock, to which tests send requests of Kafka's classic group protocol. */
import assert from 'node:assert/strict'
import { type ErrorName, StratalogError } from '@stratalog/proto'
import { type Assignment, EMPTY_ASSIGNMENT } from '../../consumer-groups/assignment.ts'
import type { GroupRecord } from '../../consumer-groups/group-records.ts'
import { GroupShard } from '../../consumer-groups/group-shard.ts'
import type {
  GroupConfig,
  GroupDescription,
  HeartbeatResponse,
  Outcome,
  Result,
} from '../../consumer-groups/group-types.ts'
import { decodeRecord, encodeRecord } from '../../consumer-groups/record-codec.ts'
import { CONFIG, subscriptionTo, topic } from '../../consumer-groups/test/shard-fixture.ts'
import { type TopicCatalog, topicCatalogOf, topicsDelta } from '../../consumer-groups/topic-catalog.ts'
import type { TransactionId } from '../../transactions/transaction-types.ts'
import type { ClassicDescription } from '../classic-description.ts'
import type { ClassicJoin, ClassicLeave, ClassicResponse, JoinResponse, SyncResponse } from '../classic-types.ts'
import { readAssignment, writeSubscription } from '../consumer-protocol.ts'

/** Holds the response to a request once it arrives. */
export interface Reply<Answer> {
  readonly response: Answer | StratalogError | null
}

export const TOPICS: TopicCatalog = topicCatalogOf(1, [topic('orders', 1, 4)])
const FIRST_REQUEST_ID = 1

export class ClassicFixture {
  readonly groupId = 'g'
  readonly config: GroupConfig
  shard: GroupShard
  nowMs = 1_700_000_000_000
  readonly log: GroupRecord[] = []
  #requestId = FIRST_REQUEST_ID
  #memberCount = 0
  #replies = new Map<number, { response: ClassicResponse['response'] | null }>()

  constructor(config: Partial<GroupConfig> = {}) {
    this.config = { ...CONFIG, initialRebalanceDelayMs: 0, ...config }
    this.shard = new GroupShard(this.config)
    this.shard.becomeLeader(TOPICS, this.nowMs)
  }

  /** Sends a JoinGroup, by default for a new member that skips the MEMBER_ID_REQUIRED step. */
  join(memberId = '', overrides: Partial<ClassicJoin> = {}): Reply<JoinResponse> {
    const request: ClassicJoin = {
      groupId: this.groupId,
      memberId,
      newMemberId: `m-${++this.#memberCount}`,
      instanceId: null,
      clientId: 'client',
      address: '10.0.0.1:1000',
      sessionTimeoutMs: 10_000,
      rebalanceTimeoutMs: 60_000,
      protocolType: 'consumer',
      protocols: protocols('range'),
      requiresMemberId: false,
      canSkipAssignment: true,
      ...overrides,
    }
    return this.#sendRequest((requestId) => this.shard.classic.join(request, requestId, this.nowMs))
  }

  /**
   * Sends a SyncGroup.
   * @param assignments by member id; only the leader sends them.
   */
  sync(
    memberId: string,
    generation: number,
    assignments: Readonly<Record<string, string | Buffer>> = {},
    instanceId: string | null = null,
  ): Reply<SyncResponse> {
    const bytes = new Map(Object.entries(assignments).map(([id, each]) => [id, Buffer.from(each as string)]))
    const request = { groupId: this.groupId, memberId, instanceId, generation, protocolType: null, protocol: null }
    return this.#sendRequest((requestId) => {
      return this.shard.classic.sync({ ...request, assignments: bytes }, requestId, this.nowMs)
    })
  }

  /** Sends a heartbeat and returns its error, or null. */
  heartbeat(memberId: string, generation: number, instanceId: string | null = null): ErrorName | null {
    return codeOf(
      this.#recordResult(this.shard.classic.heartbeat(this.groupId, { memberId, instanceId, generation }, this.nowMs)),
    )
  }

  leave(...leaves: readonly (string | ClassicLeave)[]): (ErrorName | null)[] {
    const members = leaves.map((each) => (typeof each === 'string' ? { memberId: each, instanceId: null } : each))
    const result = this.#recordResult(this.shard.classic.leave(this.groupId, members, this.nowMs))
    if (result instanceof StratalogError) return [result.code]
    return result.response.map((error) => error?.code ?? null)
  }

  /**
   * Commits one offset and returns the error, or null.
   * @param memberId null = a caller outside the group.
   * @param transaction null = commit immediately.
   */
  commit(
    memberId: string | null,
    generation: number,
    offset = 1,
    transaction: TransactionId | null = null,
  ): ErrorName | null {
    const identity = memberId === null ? null : { memberId, instanceId: null, generation }
    const commits = [
      { topicId: TOPICS.byName.get('orders')!.topicId, partition: 0, offset, leaderEpoch: 1, metadata: '' },
    ]
    const result = this.#recordResult(
      this.shard.classic.commit(this.groupId, identity, commits, this.nowMs, transaction),
    )
    return result instanceof StratalogError ? result.code : (result.response[0]?.error?.code ?? null)
  }

  /** Sends a heartbeat for a member that uses server-side assignment. Without an epoch, the member joins. */
  consumerHeartbeat(
    memberId: string,
    memberEpoch = 0,
    owned: Assignment = EMPTY_ASSIGNMENT,
  ): Result<HeartbeatResponse> {
    const subscription = memberEpoch === 0 ? subscriptionTo(['orders']) : null
    const request = { groupId: this.groupId, memberId, memberEpoch, instanceId: '', subscription, owned }
    return this.#recordResult(this.shard.heartbeat({ ...request, stalls: [], address: '10.0.0.2:1000' }, this.nowMs))
  }

  describeGroup(): GroupDescription {
    const description = this.shard.describe(this.groupId, this.nowMs)
    if (description instanceof StratalogError) assert.fail(description.message)
    return description
  }

  /** Advances the clock, and ticks the coordinator at each of its deadlines on the way. */
  advanceTime(ms: number): void {
    const endMs = this.nowMs + ms
    for (let next = this.shard.nextDeadlineMs(); next !== null && next <= endMs; next = this.shard.nextDeadlineMs()) {
      this.nowMs = Math.max(this.nowMs, next)
      for (const change of this.shard.tick(this.nowMs)) this.#applyOutcome(change)
      this.shard.checkInvariants()
    }
    this.nowMs = endMs
  }

  /** Adds partitions to `orders`. */
  growTopic(partitionCount: number): void {
    const delta = topicsDelta(TOPICS, topicCatalogOf(2, [topic('orders', 1, partitionCount)]))
    for (const change of this.shard.topicsChanged(delta, this.nowMs)) this.#applyOutcome(change)
  }

  /** Fails over to another broker, which loads the written records. Requests that await a response are lost. */
  failOver(): void {
    this.shard = new GroupShard(this.config)
    for (const record of this.log) {
      const { key, value } = encodeRecord(record)
      this.shard.apply(decodeRecord(key, value) as GroupRecord)
    }
    this.#replies.clear()
    for (const change of this.shard.becomeLeader(TOPICS, this.nowMs)) this.#applyOutcome(change)
  }

  /**
   * Creates a stable group of `count` members.
   * @returns their ids, leader first, and the generation.
   */
  createStableGroup(
    count: number,
    overrides: (i: number) => Partial<ClassicJoin> = () => ({}),
  ): { ids: string[]; generation: number } {
    const first = Array.from({ length: count }, (_, i) => this.join('', overrides(i)))
    // A member whose join completed before the others arrived must rejoin, so that all are in the same generation.
    const replies = first.map((reply, i) => {
      if (reply.response === null || reply.response instanceof StratalogError) return reply
      return count === 1 ? reply : this.join(reply.response.memberId, overrides(i))
    })
    const joined = replies.map((reply) => expectJoined(reply))
    const { generation, leaderId, members } = joined.find((each) => each.memberId === each.leaderId)!
    assert.equal(members.length, count)
    const assignments = Object.fromEntries(members.map(({ memberId }) => [memberId, `for ${memberId}`]))
    const ids = [leaderId, ...joined.map(({ memberId }) => memberId).filter((id) => id !== leaderId)]
    for (const { memberId } of joined) {
      const instanceId = members.find((each) => each.memberId === memberId)!.instanceId
      this.sync(memberId, generation, memberId === leaderId ? assignments : {}, instanceId)
    }
    assert.equal(this.state, 'stable')
    return { ids, generation }
  }

  describe(): ClassicDescription {
    const description = this.shard.classic.describe(this.groupId)
    if (description instanceof StratalogError) assert.fail(description.message)
    return description
  }

  get state(): string {
    const description = this.shard.classic.describe(this.groupId)
    return description instanceof StratalogError ? 'gone' : description.state
  }

  #sendRequest<Response>(command: (requestId: number) => Result<null>): Reply<Response> {
    const requestId = this.#requestId++
    const reply: { response: ClassicResponse['response'] | null } = { response: null }
    this.#replies.set(requestId, reply)
    const result = this.#recordResult(command(requestId))
    if (result instanceof StratalogError) reply.response = result
    return reply as Reply<Response>
  }

  #recordResult<Response>(result: Result<Response>): Result<Response> {
    if (!(result instanceof StratalogError)) this.#applyOutcome(result)
    this.shard.checkInvariants()
    return result
  }

  #applyOutcome({ records, classicResponses = [] }: Pick<Outcome<unknown>, 'records' | 'classicResponses'>): void {
    this.log.push(...records)
    for (const { requestId, response } of classicResponses) {
      const reply = this.#replies.get(requestId)
      if (reply === undefined) continue
      assert.equal(reply.response, null, 'a request must get exactly one response')
      reply.response = response
    }
  }
}

export function protocols(...names: readonly string[]): ClassicJoin['protocols'] {
  return names.map((name) => ({ name, metadata: Buffer.from(`${name} metadata`) }))
}

/**
 * The join fields of a consumer.
 * @param owned the partitions that it keeps during the rebalance, as cooperative members do.
 */
export function consumerJoinFields(
  owned: Assignment = EMPTY_ASSIGNMENT,
  ...names: readonly string[]
): Partial<ClassicJoin> {
  const metadata = writeSubscription({ version: 1, topics: ['orders'], owned, generation: -1, rack: '' }, TOPICS)
  return { protocols: (names.length === 0 ? ['range'] : names).map((name) => ({ name, metadata })) }
}

/** The partitions of `orders` in a SyncGroup response. */
export function partitionsOf({ response }: Reply<SyncResponse>): readonly number[] {
  if (response === null || response instanceof StratalogError)
    assert.fail(`not assigned: ${response?.message ?? 'it waits'}`)
  return [...readAssignment(response.assignment, TOPICS).values()].flat()
}

/** The error code of a result or reply; null if it has none. */
export function codeOf(outcome: unknown): ErrorName | null {
  const response = typeof outcome === 'object' && outcome !== null && 'response' in outcome ? outcome.response : outcome
  return response instanceof StratalogError ? response.code : null
}

export function expectJoined({ response }: Reply<JoinResponse>): JoinResponse {
  if (response === null || response instanceof StratalogError)
    assert.fail(`not joined: ${response?.message ?? 'it waits'}`)
  return response
}

export function assignmentTextOf({ response }: Reply<SyncResponse>): string {
  if (response === null || response instanceof StratalogError)
    assert.fail(`not assigned: ${response?.message ?? 'it waits'}`)
  return response.assignment.toString()
}
