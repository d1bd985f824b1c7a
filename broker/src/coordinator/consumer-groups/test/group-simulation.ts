/**
 * A seeded simulation of groups under faults. Members join, leave, crash, pause and return; requests and responses are
 * lost, duplicated and delayed; the coordinator fails over and its log is truncated at any record; topics are created,
 * grown and deleted. Some groups mix classic-protocol members with others, and one has only classic members.
 *
 * After every event:
 * - No two unfenced members hold the same partition, according to the members' own state.
 * - A committed offset never moves back while its topic exists, except by a reset. Acknowledged commits are not lost.
 * - A commit is accepted only for a partition that no other member of the group holds.
 * - No record is skipped: a member starts at an offset below which everything was processed.
 * - Transactional offsets are visible if and only if their transaction is committed (sim-transactions.ts).
 * - The leader's state equals the result of replaying its records (sim-coordinator.ts).
 * At the end faults stop. Within a bounded time every group is stable, and every partition has exactly one owner.
 */
import assert from 'node:assert/strict'
import { StratalogError } from '@stratalog/proto'
import { Random, Timeline } from 'raft-ts/testing'
import type { JoinResponse, SyncResponse } from '../../classic-groups/classic-types.ts'
import { type ClassicWorld, SimClassicMember } from '../../classic-groups/test/sim-classic-member.ts'
import type { TransactionId } from '../../transactions/transaction-types.ts'
import { type Assignment, hasPartition } from '../assignment.ts'
import type { GroupRecord } from '../group-records.ts'
import type { GroupShard } from '../group-shard.ts'
import {
  type CommittedOffset,
  type GroupConfig,
  type HeartbeatRequest,
  type HeartbeatResponse,
  LEAVE_EPOCH,
  type MemberDescription,
  type OffsetCommit,
  type Result,
  type Subscription,
  TEMPORARY_LEAVE_EPOCH,
} from '../group-types.ts'
import { type TopicCatalog, type TopicSummary, topicCatalogOf } from '../topic-catalog.ts'
import { CONFIG, topicId } from './shard-fixture.ts'
import { SimCoordinator } from './sim-coordinator.ts'
import { SimMember, type SimWorld } from './sim-member.ts'
import { SimTransactions, type StageOffsets, type TransactionalMember } from './sim-transactions.ts'

/** How long faults are injected. */
const FAULTY_MS = 60_000
/** How long the groups may take to recover afterwards: a session timeout, a rebalance and some heartbeats. */
const HEALING_MS = 40_000
const SETTINGS: GroupConfig = {
  ...CONFIG,
  heartbeatIntervalMs: 500,
  sessionTimeoutMs: 6000,
  rebalanceTimeoutMs: 5000,
  offsetsRetentionMs: 20_000,
  initialRebalanceDelayMs: 300,
}
const GROUP_IDS = ['g', 'h']
const CLASSIC_GROUP_ID = 'k'
const ALL_GROUP_IDS = [...GROUP_IDS, CLASSIC_GROUP_ID]
const CLASSIC_MEMBERS_MAX = 8

/** See the file's header. */
export class GroupSimulation implements SimWorld, ClassicWorld {
  readonly timeline: Timeline = new Timeline()
  readonly random: Random
  readonly #coordinator: SimCoordinator
  readonly #transactions: SimTransactions
  readonly #members: SimMember[] = []
  readonly #classicMembers: SimClassicMember[] = []
  /** Whether classic members keep their partitions while a group rebalances. It applies to all of them alike. */
  readonly #isCooperative: boolean
  #topics: TopicCatalog = topicCatalogOf(1, [])
  #topicCount = 0
  #memberCount = 0
  #isFaulty = true
  /** Set while topic changes are withheld from the coordinator, because it is about to fail over. */
  #skipsTopicUpdates = false
  /** The committed offset of each group and partition, according to the committed log. */
  readonly #committed = new Map<string, number>()
  readonly #membersByGroupCache = new Map<string, ReadonlyMap<string, MemberDescription>>()
  #cacheVersion = -1
  /** By member id: the epoch with which it was last added. A delayed join may add a member again after its removal. */
  readonly #joinEpochs = new Map<string, number>()
  /** The end of the contiguous range of processed offsets, by topic id and partition. */
  readonly #processedEnd = new Map<string, number>()

  constructor(seed: number) {
    this.random = new Random(seed)
    this.#isCooperative = this.random.chance(0.5)
    const config = { ...SETTINGS, assignor: this.random.chance(0.7) ? 'uniform' : 'range' } as const
    this.#coordinator = new SimCoordinator(config, this.timeline, this.random, (record) => this.#onCommitted(record))
    this.#transactions = new SimTransactions({
      timeline: this.timeline,
      random: this.random,
      coordinator: this.#coordinator,
      send: (response, deliver) => this.#send(response, deliver),
      committedOffset: (key) => this.#committed.get(key),
      hasTopic: (id) => this.#topics.byId.has(id),
    })
  }

  /**
   * Runs to the end, and throws at the first violation.
   * @returns the number of events.
   */
  run(): number {
    for (let i = 0; i < 3; i++) this.#createTopic()
    for (let i = 0; i < 5; i++) this.#addMember()
    for (let i = 0; i < 4; i++) this.#addClassicMember()
    this.#every(150, () => this.#coordinator.tick())
    this.#every(200, () => this.#transactions.queryOpenTransactions())
    this.#every(400, () => this.#isFaulty && this.#injectFault())
    this.#runUntil(FAULTY_MS)
    this.#heal()
    this.#runUntil(FAULTY_MS + HEALING_MS)
    this.#checkHealed()
    return this.timeline.eventCount
  }

  get topics(): TopicCatalog {
    return this.#topics
  }

  get isFaulty(): boolean {
    return this.#isFaulty
  }

  sendRequest<Response>(
    request: (shard: GroupShard, nowMs: number) => Result<Response>,
    onResponse: (response: Response | StratalogError) => void,
  ): void {
    this.#coordinator.handle((shard) => request(shard, this.#coordinator.nowMs), onResponse)
    this.#checkOwners()
  }

  exchange(
    request: (shard: GroupShard, requestId: number, nowMs: number) => Result<null>,
    onResponse: (response: JoinResponse | SyncResponse | StratalogError) => void,
  ): void {
    this.#coordinator.handleClassic(
      (shard, requestId) => request(shard, requestId, this.#coordinator.nowMs),
      onResponse,
    )
    this.#checkOwners()
  }

  heartbeat(request: HeartbeatRequest, onResponse: (response: HeartbeatResponse | StratalogError) => void): void {
    const { groupId, memberId, memberEpoch } = request
    this.#send(onResponse, (reply) => {
      const isNew = memberEpoch === 0 && !this.#membersOf(groupId).has(memberId)
      const response = this.#coordinator.handle((shard) => shard.heartbeat(request, this.#coordinator.nowMs), reply)
      if (isNew && !(response instanceof StratalogError)) this.#joinEpochs.set(memberId, response.memberEpoch)
    })
  }

  commit(
    sender: SimMember,
    memberEpoch: number,
    commits: readonly OffsetCommit[],
    transaction: TransactionId | null,
    onResponse: (response: readonly CommittedOffset[] | StratalogError) => void,
  ): void {
    const { groupId, memberId } = sender
    const caller = { memberId, memberEpoch }
    this.#send(onResponse, (reply) => {
      const checkAndReply = (response: readonly CommittedOffset[] | StratalogError): void => {
        const isCommitted = transaction === null && !(response instanceof StratalogError)
        if (isCommitted) this.#checkAcknowledged(groupId, commits, response)
        reply(response)
      }
      const response = this.#coordinator.handle(
        (shard) => shard.offsets.commit(groupId, caller, commits, this.#coordinator.nowMs, transaction),
        checkAndReply,
      )
      if (response instanceof StratalogError) return
      for (const { topicId: id, partition, error } of response) {
        if (error === null) this.#checkNoOtherOwner(sender, id, partition)
      }
    })
  }

  fetch(
    sender: SimMember,
    partitions: Assignment,
    onResponse: (response: readonly CommittedOffset[] | StratalogError) => void,
  ): void {
    const { groupId, memberId, memberEpoch } = sender
    this.#send(onResponse, (reply) => {
      const checkStart = this.#transactions.startOffsetChecker(groupId)
      const checkAndReply = (response: readonly CommittedOffset[] | StratalogError): void => {
        if (!(response instanceof StratalogError)) checkStart(response)
        reply(response)
      }
      this.#coordinator.handle(
        (shard) => shard.offsets.fetch(groupId, { memberId, memberEpoch }, partitions, true),
        checkAndReply,
      )
    })
  }

  transact(member: TransactionalMember, commits: readonly OffsetCommit[], stage: StageOffsets): void {
    this.#transactions.transact(member, commits, stage)
  }

  /** Records that a member has processed an offset, and checks that no earlier offset was skipped. */
  onProcessed(id: string, partition: number, offset: number): void {
    const key = `${id}/${partition}`
    const end = this.#processedEnd.get(key) ?? 0
    assert.ok(offset <= end, `offset ${offset} of ${key} was processed, but offset ${end} was skipped`)
    this.#processedEnd.set(key, Math.max(end, offset + 1))
  }

  /**
   * Sends a request and its response over the network. Either may be delayed or lost, and a request may be duplicated.
   */
  #send<Response>(
    onResponse: (response: Response) => void,
    deliver: (reply: (response: Response) => void) => void,
  ): void {
    const copies = this.#isFaulty && this.random.chance(0.15) ? 2 : 1
    for (let copy = 0; copy < copies; copy++) {
      const delayMs = copy === 0 ? this.#delayMs() : this.random.below(6000)
      if (this.#isFaulty && this.random.chance(0.05)) continue
      const { failoverCount } = this.#coordinator
      this.timeline.after(delayMs, () => {
        if (this.#coordinator.failoverCount !== failoverCount && this.random.chance(0.5)) return
        deliver((response) => {
          if (this.#isFaulty && this.random.chance(0.05)) return
          this.timeline.after(this.#delayMs(), () => onResponse(response))
        })
        this.#checkOwners()
      })
    }
  }

  #delayMs(): number {
    return this.#isFaulty && this.random.chance(0.05) ? this.random.below(9000) : 1 + this.random.below(10)
  }

  #injectFault(): void {
    const { random } = this
    const living = this.#members.filter(({ isDead }) => !isDead)
    const member = living.length === 0 ? null : random.pick(living)
    const roll = random.below(100)
    if (roll < 14) this.#addMember()
    else if (roll < 20) member?.die()
    else if (roll < 28) member?.leave(LEAVE_EPOCH)
    else if (roll < 40) this.#restart(member)
    else if (roll < 52) member?.pause(random.below(9000))
    else if (roll < 60) member?.resubscribe(this.#subscription())
    else if (roll < 72) this.#failOver()
    else if (roll < 78) this.#growTopic()
    else if (roll < 81) this.#createTopic()
    else if (roll < 84) this.#deleteTopic()
    else this.#injectClassicFault()
  }

  #injectClassicFault(): void {
    const { random } = this
    const living = this.#classicMembers.filter(({ isDead }) => !isDead)
    const member = living.length === 0 ? null : random.pick(living)
    const roll = random.below(100)
    if (roll < 35 || member === null) this.#addClassicMember()
    else if (roll < 50) member.die()
    else if (roll < 65) member.leave()
    else if (roll < 80) member.pause(random.below(9000))
    else {
      member.die()
      this.timeline.after(random.below(3000), () => this.#addClassicMember(member.groupId, member.instanceId))
    }
  }

  /** Replaces the coordinator. The next leader's topic catalog may be newer or older than the previous leader's. */
  #failOver(): void {
    const former = this.#topics
    const isNextLeaderAhead = this.random.chance(0.4)
    this.#skipsTopicUpdates = isNextLeaderAhead
    if (this.random.chance(0.4)) this.#growTopic()
    if (this.random.chance(0.2)) this.#deleteTopic()
    this.#skipsTopicUpdates = false
    this.#coordinator.failOver(isNextLeaderAhead ? this.#topics : former)
    this.timeline.after(this.random.below(2000), () => this.#coordinator.setTopics(this.#topics))
  }

  /** A static member is replaced by its next process; a dynamic one leaves and a new one joins. */
  #restart(member: SimMember | null): void {
    if (member === null) return
    if (this.random.chance(0.3)) member.die()
    else member.leave(member.instanceId === '' ? LEAVE_EPOCH : TEMPORARY_LEAVE_EPOCH)
    this.timeline.after(this.random.below(3000), () => this.#addMember(member.groupId, member.instanceId))
  }

  #addMember(groupId: string = this.random.pick(GROUP_IDS), instanceId: string | null = null): void {
    if (this.#members.filter(({ isDead }) => !isDead).length >= 12) return
    const number = ++this.#memberCount
    const instance = instanceId ?? (this.random.chance(0.3) ? `i-${number}` : '')
    this.#members.push(new SimMember(this, groupId, `m-${number}`, instance, this.#subscription()))
  }

  #addClassicMember(groupId: string = this.random.pick(ALL_GROUP_IDS), instanceId: string | null = null): void {
    if (this.#classicMembers.filter(({ isDead }) => !isDead).length >= CLASSIC_MEMBERS_MAX) return
    const name = `c-${++this.#memberCount}`
    const instance = instanceId ?? (this.random.chance(0.3) ? `i-${name}` : null)
    this.#classicMembers.push(new SimClassicMember(this, groupId, name, instance, this.#isCooperative))
  }

  #subscription(): Subscription {
    const { random } = this
    const names = random.chance(0.5) ? [] : [...this.#topics.byName.keys()].filter(() => random.chance(0.7))
    return {
      topics: names,
      topicPattern: names.length === 0 || random.chance(0.2) ? 't-.*' : '',
      rack: random.pick(['', 'r1', 'r2']),
      clientId: `c-${random.below(3)}`,
      rebalanceTimeoutMs: 0,
      sessionTimeoutMs: 0,
      assignor: random.pick(['', '', 'uniform', 'range']),
    }
  }

  #createTopic(): void {
    if (this.#topics.byName.size >= 6) return
    const number = ++this.#topicCount
    // A name may be reused with a new id.
    const taken = [...this.#topics.byName.keys()]
    const name = this.random.pick(['t-1', 't-2', 't-3', 't-4', 't-5', 't-6', 'other'].filter((n) => !taken.includes(n)))
    const partitionCount = 1 + this.random.below(6)
    this.#setTopics([...this.#topics.byId.values(), this.#newTopicSummary(name, topicId(number), partitionCount)])
  }

  #growTopic(): void {
    const all = [...this.#topics.byId.values()]
    if (all.length === 0) return
    const grown = this.random.pick(all)
    const partitionCount = Math.min(10, grown.partitionCount + 1 + this.random.below(3))
    this.#setTopics(
      all.map((each) => (each === grown ? this.#newTopicSummary(grown.name, grown.topicId, partitionCount) : each)),
    )
  }

  #deleteTopic(): void {
    const all = [...this.#topics.byId.values()]
    if (all.length < 2) return
    const deleted = this.random.pick(all)
    for (const key of [...this.#committed.keys()]) if (key.includes(deleted.topicId)) this.#committed.delete(key)
    this.#setTopics(all.filter((each) => each !== deleted))
  }

  #newTopicSummary(name: string, id: string, partitionCount: number): TopicSummary {
    const racks = this.random.chance(0.5)
      ? null
      : Array.from({ length: partitionCount }, () => [this.random.pick(['r1', 'r2', 'r3'])])
    return { name, topicId: id, partitionCount, racks }
  }

  #setTopics(topics: readonly TopicSummary[]): void {
    this.#topics = topicCatalogOf(this.#topics.version + 1, topics)
    if (!this.#skipsTopicUpdates) this.#coordinator.setTopics(this.#topics)
  }

  #onCommitted(record: GroupRecord): void {
    this.#transactions.onCommitted(record)
    if (record.type !== 'offset') return
    const key = `${record.groupId}/${record.topicId}/${record.partition}`
    if (record.value === null) {
      this.#committed.delete(key)
      return
    }
    const before = this.#committed.get(key) ?? 0
    assert.ok(
      record.value.offset >= before,
      `the committed offset of ${key} changed from ${before} to ${record.value.offset}`,
    )
    this.#committed.set(key, record.value.offset)
  }

  #checkAcknowledged(groupId: string, commits: readonly OffsetCommit[], results: readonly CommittedOffset[]): void {
    for (const [i, { error, offset }] of results.entries()) {
      const { topicId: id, partition, offset: requestedOffset } = commits[i]!
      if (error !== null || !this.#topics.byId.has(id)) continue
      assert.ok(offset >= requestedOffset, 'an acknowledged offset is not committed')
      assert.ok(
        (this.#committed.get(`${groupId}/${id}/${partition}`) ?? -1) >= offset,
        'an acknowledged offset is lost',
      )
    }
  }

  /** Whether the coordinator would now reject the member's requests. */
  #isFenced(holder: SimMember | SimClassicMember): boolean {
    const { groupId, memberId } = holder
    const member = this.#membersOf(groupId).get(memberId)
    if (member === undefined || member.away) return true
    if (holder instanceof SimClassicMember)
      return holder.generation !== member.memberEpoch || holder.hasMissedGeneration
    const joinEpoch = this.#joinEpochs.get(memberId) ?? 0
    const hasEpochFromBeforeRemoval = holder.memberEpoch < joinEpoch && joinEpoch <= member.memberEpoch
    return hasEpochFromBeforeRemoval || holder.memberEpoch > member.memberEpoch
  }

  /** Returns the coordinator's view of a group's members, which is cached until the coordinator's state changes. */
  #membersOf(groupId: string): ReadonlyMap<string, MemberDescription> {
    const { version } = this.#coordinator
    if (version !== this.#cacheVersion) this.#membersByGroupCache.clear()
    this.#cacheVersion = version
    const members = this.#membersByGroupCache.get(groupId) ?? this.#describeMembers(groupId)
    this.#membersByGroupCache.set(groupId, members)
    return members
  }

  #describeMembers(groupId: string): ReadonlyMap<string, MemberDescription> {
    return new Map(this.#coordinator.describe(groupId)?.members.map((member) => [member.memberId, member]))
  }

  #checkOwners(): void {
    const owners = new Map<string, SimMember | SimClassicMember>()
    for (const member of [...this.#members, ...this.#classicMembers]) {
      if (member.isDead) continue
      const { owned } = member
      if (owned.size === 0 || this.#isFenced(member)) continue
      for (const [id, partitions] of owned) {
        // Classic members identify topics by name, and a deleted topic has none.
        if (member instanceof SimClassicMember && !this.#topics.byId.has(id)) continue
        for (const partition of partitions) {
          const key = `${member.groupId}/${id}/${partition}`
          const other = owners.get(key)
          assert.ok(other === undefined, `${key} is owned by both ${member.memberId} and ${other?.memberId}`)
          owners.set(key, member)
        }
      }
    }
  }

  #checkNoOtherOwner(sender: SimMember, id: string, partition: number): void {
    for (const other of [...this.#members, ...this.#classicMembers]) {
      if (other === sender || other.isDead || other.groupId !== sender.groupId || this.#isFenced(other)) continue
      // A classic member cannot report a deleted topic as owned, and the coordinator may not know of the deletion yet.
      if (other instanceof SimClassicMember && !this.#topics.byId.has(id)) continue
      assert.ok(
        !other.holds(id, partition),
        `${sender.memberId} committed an offset for a partition that ${other.memberId} owns`,
      )
    }
  }

  #heal(): void {
    this.#isFaulty = false
    this.#coordinator.failOver(this.#topics)
    for (const member of [...this.#members, ...this.#classicMembers]) member.resume()
    // It joins after the other rebalances, which would remove it too.
    this.timeline.after(HEALING_MS / 2, () => {
      const hanging = new SimClassicMember(this, CLASSIC_GROUP_ID, 'hanging', null, this.#isCooperative)
      hanging.hangsAfterJoin = true
      this.#classicMembers.push(hanging)
    })
    for (const groupId of GROUP_IDS) {
      const roll = this.random.below(4)
      if (roll < 2) this.#addMember(groupId)
      if (roll !== 2) continue
      // Make all other members leave, to test a group in which only classic members remain.
      for (const member of this.#members) if (member.groupId === groupId && !member.isDead) member.leave(LEAVE_EPOCH)
    }
  }

  #checkHealed(): void {
    this.#coordinator.checkFollower()
    this.#transactions.checkHealed()
    for (const groupId of ALL_GROUP_IDS) {
      const isLiveGroupMember = (each: SimMember | SimClassicMember): boolean =>
        !each.isDead && each.groupId === groupId
      const serverAssignedMembers = this.#members.filter(isLiveGroupMember)
      const members = [...serverAssignedMembers, ...this.#classicMembers.filter(isLiveGroupMember)]
      if (members.length === 0) continue
      const group = this.#coordinator.describe(groupId)
      assert.equal(group?.state, 'stable', `group ${groupId} is stuck`)
      assert.deepEqual(group?.members.map((each) => each.memberId).sort(), members.map((each) => each.memberId).sort())
      assert.equal(group?.isClassic, serverAssignedMembers.length === 0, `group ${groupId} is of the wrong kind`)
      for (const member of serverAssignedMembers) this.#checkMember(member)
      for (const { name, topicId: id, partitionCount } of this.#topics.byId.values()) {
        if (!members.some((member) => readsTopic(member, name))) continue
        for (let partition = 0; partition < partitionCount; partition++) {
          const holders = members.filter((member) => hasPartition(member.owned, id, partition))
          assert.equal(holders.length, 1, `${name}-${partition} of group ${groupId} has ${holders.length} owners`)
          assert.ok(readsTopic(holders[0]!, name), 'the owner of a partition does not subscribe to its topic')
        }
      }
    }
  }

  /** Checks that the coordinator's view of a member matches the member's own. */
  #checkMember(member: SimMember): void {
    const known = this.#coordinator.describe(member.groupId)!.members.find((each) => each.memberId === member.memberId)!
    assert.deepEqual(
      known.assigned,
      member.owned,
      `${member.memberId} does not own the partitions that it was assigned`,
    )
    assert.deepEqual([...known.subscription.topics], [...member.subscription.topics].sort())
    assert.equal(known.subscription.topicPattern, member.subscription.topicPattern)
    assert.equal(known.subscription.clientId, member.subscription.clientId)
    for (const id of member.owned.keys())
      assert.ok(this.#topics.byId.has(id), `${member.memberId} owns partitions of a deleted topic`)
  }

  #every(ms: number, run: () => void): void {
    this.timeline.after(ms, () => {
      run()
      this.#every(ms, run)
    })
  }

  #runUntil(ms: number): void {
    while (this.timeline.now < ms) {
      this.timeline.step()
      if (this.timeline.eventCount % 32 === 0) this.#checkOwners()
    }
  }
}

function readsTopic(member: SimMember | SimClassicMember, name: string): boolean {
  return member instanceof SimClassicMember ? member.reads(name) : isSubscribed(member.subscription, name)
}

function isSubscribed({ topics, topicPattern }: Subscription, name: string): boolean {
  return topics.includes(name) || (topicPattern !== '' && name.startsWith('t-'))
}
