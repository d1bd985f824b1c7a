/** A test fixture with a GroupShard (a coordinator's group state), a manual clock and scripted members. */
import assert from 'node:assert/strict'
import { type ErrorName, StratalogError } from '@stratalog/proto'
import type { Outcome as TransactionOutcome } from '../../transactions/transaction-types.ts'
import { type Assignment, assignmentOf } from '../assignment.ts'
import type { GroupRecord } from '../group-records.ts'
import { GroupShard } from '../group-shard.ts'
import type {
  CommittedOffset,
  GroupChange,
  GroupConfig,
  GroupDescription,
  HeartbeatRequest,
  HeartbeatResponse,
  MemberIdentity,
  OffsetCommit,
  Outcome,
  Result,
  Subscription,
} from '../group-types.ts'
import { type TopicCatalog, type TopicSummary, topicCatalogOf, topicsDelta } from '../topic-catalog.ts'

/** Settings of the tests. */
export const CONFIG: GroupConfig = {
  heartbeatIntervalMs: 3000,
  sessionTimeoutMs: 45_000,
  sessionTimeoutMinMs: 1000,
  sessionTimeoutMaxMs: 1_800_000,
  rebalanceTimeoutMs: 60_000,
  groupSizeMax: 1000,
  assignor: 'uniform',
  offsetsRetentionMs: 604_800_000,
  initialRebalanceDelayMs: 3000,
}

/** The topic id for a small number. */
export function topicId(n: number): string {
  return n.toString(16).padStart(32, '0')
}

/**
 * Builds a topic summary.
 * @param racks the racks of each partition's replicas.
 */
export function topic(
  name: string,
  id: number,
  partitionCount: number,
  racks: readonly (readonly string[])[] | null = null,
): TopicSummary {
  return { name, topicId: topicId(id), partitionCount, racks }
}

/** Builds an assignment with these partitions of the topic `topicId(id)`. */
export function topicAssignment(id: number, ...partitions: number[]): Assignment {
  return assignmentOf([[topicId(id), partitions]])
}

/** A subscription to these topics. */
export function subscriptionTo(topics: readonly string[], overrides: Partial<Subscription> = {}): Subscription {
  return {
    topics,
    topicPattern: '',
    rack: '',
    clientId: 'test',
    rebalanceTimeoutMs: 0,
    sessionTimeoutMs: 0,
    assignor: '',
    ...overrides,
  }
}

/** Asserts that the request succeeded. */
export function ok<Response>(result: Result<Response>): Outcome<Response> {
  if (result instanceof StratalogError) assert.fail(`refused: ${result.message}`)
  return result
}

/** Asserts that the request was rejected with this error. */
export function assertRejected(result: unknown, code: ErrorName, message?: RegExp): StratalogError {
  assert.ok(result instanceof StratalogError, 'the request was not rejected')
  assert.equal(result.code, code)
  if (message !== undefined) assert.match(result.message, message)
  return result
}

/** One group and its shard, with a manual clock. */
export class ShardFixture {
  readonly groupId = 'g'
  readonly config: GroupConfig
  shard: GroupShard
  topics: TopicCatalog
  nowMs = 1_700_000_000_000
  /** All records so far, as the log would have them. */
  readonly log: GroupRecord[] = []

  constructor(topics: readonly TopicSummary[], config: Partial<GroupConfig> = {}) {
    this.config = { ...CONFIG, ...config }
    this.topics = topicCatalogOf(1, topics)
    this.shard = new GroupShard(this.config)
    this.shard.becomeLeader(this.topics, this.nowMs)
  }

  /** Sends a heartbeat, by default with the join epoch. */
  heartbeat(memberId: string, overrides: Partial<HeartbeatRequest> = {}): Result<HeartbeatResponse> {
    const request: HeartbeatRequest = {
      groupId: this.groupId,
      memberId,
      memberEpoch: 0,
      instanceId: '',
      subscription: null,
      owned: null,
      stalls: [],
      address: '127.0.0.1',
      ...overrides,
    }
    return this.#recordResult(this.shard.heartbeat(request, this.nowMs))
  }

  /** Joins, and asserts that the join succeeded. */
  join(
    memberId: string,
    topics: readonly string[],
    overrides: Partial<Subscription> = {},
    instanceId = '',
  ): HeartbeatResponse {
    const owned = assignmentOf([])
    return ok(this.heartbeat(memberId, { subscription: subscriptionTo(topics, overrides), instanceId, owned })).response
  }

  /** Sends the heartbeat of an existing member, and asserts that it succeeded. */
  heartbeatOk(memberId: string, memberEpoch: number, owned: Assignment | null = null): HeartbeatResponse {
    return ok(this.heartbeat(memberId, { memberEpoch, owned })).response
  }

  leave(memberId: string, memberEpoch = -1): Outcome<HeartbeatResponse> {
    return ok(this.heartbeat(memberId, { memberEpoch }))
  }

  commit(caller: MemberIdentity | null, ...commits: OffsetCommit[]): Result<readonly CommittedOffset[]> {
    return this.#recordResult(this.shard.offsets.commit(this.groupId, caller, commits, this.nowMs))
  }

  /** Commits offsets within a transaction. The transaction is identified by producer id 7 and `producerEpoch`. */
  commitInTransaction(
    caller: MemberIdentity | null,
    producerEpoch: number,
    ...commits: OffsetCommit[]
  ): Result<readonly CommittedOffset[]> {
    const transaction = { producerId: 7, producerEpoch }
    return this.#recordResult(this.shard.offsets.commit(this.groupId, caller, commits, this.nowMs, transaction))
  }

  /** Ends the transaction that is identified by producer id 7 and `producerEpoch`. */
  endTransaction(producerEpoch: number, outcome: TransactionOutcome): readonly GroupRecord[] {
    return ok(this.#recordResult(this.shard.offsets.endStaged(this.groupId, 7, producerEpoch + 1, outcome, this.nowMs)))
      .records
  }

  /** Advances the clock and handles expired deadlines. */
  advanceTime(ms: number): GroupChange[] {
    this.nowMs += ms
    return this.#recordChanges(this.shard.tick(this.nowMs))
  }

  setTopics(...topics: TopicSummary[]): GroupChange[] {
    return this.setCatalog(topics, [])
  }

  setCatalog(topics: readonly TopicSummary[], retainedIds: readonly string[]): GroupChange[] {
    const after = topicCatalogOf(this.topics.version + 1, topics, retainedIds)
    const delta = topicsDelta(this.topics, after)
    this.topics = after
    return this.#recordChanges(this.shard.topicsChanged(delta, this.nowMs))
  }

  dropUnknownTopics(): GroupChange[] {
    return this.#recordChanges(this.shard.dropUnknownTopics(this.nowMs))
  }

  /** Fails over to another coordinator with the same log. */
  failOver(records: readonly GroupRecord[] = this.log): GroupChange[] {
    this.shard = new GroupShard(this.config)
    for (const record of records) this.shard.apply(record)
    return this.#recordChanges(this.shard.becomeLeader(this.topics, this.nowMs))
  }

  /** Sends heartbeats for every member, as a well-behaved client does, until no response reports a change. */
  heartbeatUntilStable(members: Map<string, HeartbeatResponse>): void {
    const owned = new Map([...members].map(([id, { assignment }]) => [id, assignment!]))
    for (let round = 0; round < 20; round++) {
      let hasChange = false
      for (const [id, { memberEpoch }] of members) {
        const response = this.heartbeatOk(id, memberEpoch, owned.get(id)!)
        if (response.assignment === null) continue
        hasChange = true
        owned.set(id, response.assignment)
        members.set(id, response)
      }
      if (!hasChange) break
    }
    for (const [id, response] of members) members.set(id, { ...response, assignment: owned.get(id)! })
    assert.equal(this.state, 'stable')
  }

  describe(): GroupDescription {
    const description = this.shard.describe(this.groupId, this.nowMs)
    if (description instanceof StratalogError) assert.fail(description.message)
    return description
  }

  get state(): string {
    return this.shard.list().find((group) => group.groupId === this.groupId)?.state ?? 'gone'
  }

  #recordChanges(changes: GroupChange[]): GroupChange[] {
    for (const { records } of changes) this.log.push(...records)
    this.shard.checkInvariants()
    return changes
  }

  #recordResult<Response>(result: Result<Response>): Result<Response> {
    if (!(result instanceof StratalogError)) this.log.push(...result.records)
    this.shard.checkInvariants()
    return result
  }
}

/** An offset commit for a partition. */
export function commitAt(
  id: number,
  partition: number,
  offset: number,
  overrides: Partial<OffsetCommit> = {},
): OffsetCommit {
  return { topicId: topicId(id), partition, offset, leaderEpoch: 1, metadata: '', ...overrides }
}
