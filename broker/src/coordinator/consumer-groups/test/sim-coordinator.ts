/**
 * A simulated group coordinator. It has the leader's state machine (a GroupShard) and a log whose records are committed
 * after a delay. A failover truncates the log at any uncommitted record.
 *
 * Every record is encoded and decoded. The leader's state must equal that of a follower that applies the same records
 * (`mirror`). This is checked for the changed groups after each event, and for all groups before a failover and at the
 * end. After a failover, the state must equal the result of replaying the whole log, and of replaying its checkpoint.
 */
import assert from 'node:assert/strict'
import { StratalogError } from '@stratalog/proto'
import type { Random, Timeline } from 'raft-ts/testing'
import type { ClassicResponse } from '../../classic-groups/classic-types.ts'
import { hasPartition } from '../assignment.ts'
import type { GroupRecord } from '../group-records.ts'
import { GroupShard } from '../group-shard.ts'
import type { GroupChange, GroupConfig, GroupDescription, Outcome, Result } from '../group-types.ts'
import { decodeRecord, encodeRecord } from '../record-codec.ts'
import { NO_TOPICS, type TopicCatalog, topicsDelta } from '../topic-catalog.ts'

/** A response that is sent when all records before `end` are committed. */
interface PendingResponse {
  readonly end: number
  readonly release: () => void
}

type ClassicReply = (response: ClassicResponse['response']) => void

export class SimCoordinator {
  readonly config: GroupConfig
  readonly #timeline: Timeline
  readonly #random: Random
  /** Called with each record once it is committed. */
  readonly #onCommitted: (record: GroupRecord) => void
  shard: GroupShard
  /** Increases with every failover. Messages for an earlier coordinator may be dropped. */
  failoverCount = 0
  #mirror: GroupShard
  #log: GroupRecord[] = []
  #committedEnd = 0
  #pendingResponses: PendingResponse[] = []
  /** Pending JoinGroup and SyncGroup requests, by id. */
  readonly #classicReplies = new Map<number, ClassicReply>()
  #lastRequestId = 0
  #changeCount = 0
  #topics: TopicCatalog = NO_TOPICS
  /** Groups with records since the last check. */
  readonly #changedGroupIds = new Set<string>()
  /**
   * Members that the shard has woken: it has requested that their long-poll heartbeat be handled again, because
   * something changed for them. After a failover, all members count as woken.
   */
  readonly #woken = new Set<string>()

  constructor(config: GroupConfig, timeline: Timeline, random: Random, onCommitted: (record: GroupRecord) => void) {
    this.config = config
    this.#timeline = timeline
    this.#random = random
    this.#onCommitted = onCommitted
    this.shard = new GroupShard(config)
    this.#mirror = new GroupShard(config)
    this.#applyChanges(this.shard.becomeLeader(this.#topics, this.nowMs))
  }

  /** Changes whenever the state of a group changes. */
  get version(): number {
    return this.failoverCount * 1_000_000 + this.#changeCount
  }

  get nowMs(): number {
    return 1_700_000_000_000 + this.#timeline.now
  }

  /** Runs a request on the leader. `onResponse` runs once its records, and all before them, are committed. */
  handle<Response>(
    event: (shard: GroupShard) => Result<Response>,
    onResponse: (response: Response | StratalogError) => void,
  ): Response | StratalogError {
    const result = event(this.shard)
    const isError = result instanceof StratalogError
    if (!isError && result.records.length + (result.classicResponses?.length ?? 0) > 0) {
      this.#append(result)
      this.check()
    }
    const response = isError ? result : result.response
    this.#respondAfterCommit(() => onResponse(response))
    return response
  }

  /** Runs a JoinGroup or SyncGroup, whose response may wait for other members. */
  handleClassic(event: (shard: GroupShard, requestId: number) => Result<null>, response: ClassicReply): void {
    const requestId = ++this.#lastRequestId
    this.#classicReplies.set(requestId, response)
    const result = event(this.shard, requestId)
    if (result instanceof StratalogError) {
      this.#classicReplies.delete(requestId)
      this.#respondAfterCommit(() => response(result))
      return
    }
    this.#append(result)
    this.check()
  }

  setTopics(topics: TopicCatalog): void {
    const delta = topicsDelta(this.#topics, topics)
    this.#topics = topics
    this.#applyChanges(this.shard.topicsChanged(delta, this.nowMs))
  }

  tick(): void {
    this.#applyChanges(this.shard.tick(this.nowMs))
  }

  /** Fails over. The next leader keeps an arbitrary prefix of the uncommitted records. */
  failOver(nextLeaderTopics: TopicCatalog): void {
    this.checkFollower()
    const kept = this.#random.between(this.#committedEnd, this.#log.length)
    this.#log = this.#log.slice(0, kept)
    this.failoverCount++
    this.#pendingResponses = []
    const waiting = [...this.#classicReplies.values()]
    this.#classicReplies.clear()
    this.#timeline.after(1, () => {
      for (const response of waiting) response(new StratalogError('NOT_COORDINATOR'))
    })
    this.#commitUpTo(kept)
    const checkpointed = replayedShard(this.config, [...replayedShard(this.config, this.#log).checkpoint()])
    this.shard = replayedShard(this.config, this.#log)
    assertSame(this.shard, checkpointed, 'the checkpoint applied')
    this.#mirror = replayedShard(this.config, this.#log)
    this.#topics = nextLeaderTopics
    this.#woken.clear()
    const changes = this.shard.becomeLeader(nextLeaderTopics, this.nowMs)
    for (const { groupId } of this.shard.list()) {
      for (const { memberId } of this.describe(groupId)?.members ?? []) this.#woken.add(memberId)
    }
    this.#applyChanges(changes)
  }

  describe(groupId: string): GroupDescription | null {
    const description = this.shard.describe(groupId, this.nowMs)
    return description instanceof StratalogError ? null : description
  }

  /** Throws if a follower's state of any group differs from the leader's. */
  checkFollower(): void {
    assertSame(this.shard, this.#mirror, 'what a follower applied')
  }

  /** Throws if an invariant is violated. */
  check(): void {
    this.shard.checkInvariants()
    assert.equal(this.shard.stateBytes, this.#mirror.stateBytes, "the leader's state size differs from a follower's")
    for (const groupId of this.#changedGroupIds) {
      const [leaderRecords, followerRecords] = [this.shard, this.#mirror].map((shard) =>
        encodedRecords(shard.recordsOf(groupId)),
      )
      assert.deepEqual(
        leaderRecords,
        followerRecords,
        `the leader's state of group ${groupId} differs from a follower's`,
      )
    }
    this.#changedGroupIds.clear()
    for (const { groupId } of this.shard.list()) {
      const group = this.describe(groupId)!
      for (const member of group.members) {
        if (!hasPendingChange(group, member)) this.#woken.delete(member.memberId)
        else
          assert.ok(
            this.#woken.has(member.memberId),
            `member ${member.memberId} has a pending change, but was not woken`,
          )
      }
    }
  }

  #applyChanges(changes: readonly GroupChange[]): void {
    for (const change of changes) this.#append(change)
    if (changes.length > 0) this.check()
  }

  #append({
    records,
    wakes,
    classicResponses = [],
  }: Pick<Outcome<unknown>, 'records' | 'wakes' | 'classicResponses'>): void {
    for (const record of records) {
      const { key, value } = encodeRecord(record)
      const decoded = decodeRecord(key, value)
      assert.ok('groupId' in decoded)
      this.#log.push(decoded)
      this.#mirror.apply(decoded)
      this.#changedGroupIds.add(decoded.groupId)
    }
    for (const memberId of wakes) this.#woken.add(memberId)
    this.#changeCount++
    for (const { requestId, response } of classicResponses) {
      const reply = this.#classicReplies.get(requestId)
      assert.ok(reply !== undefined, 'a request must get exactly one response')
      this.#classicReplies.delete(requestId)
      this.#respondAfterCommit(() => reply(response))
    }
    if (records.length === 0) return
    const { failoverCount } = this
    const end = this.#log.length
    this.#timeline.after(this.#random.chance(0.05) ? this.#random.below(3000) : this.#random.below(20), () => {
      if (this.failoverCount === failoverCount) this.#commitUpTo(end)
    })
  }

  #respondAfterCommit(release: () => void): void {
    if (this.#committedEnd === this.#log.length) release()
    else this.#pendingResponses.push({ end: this.#log.length, release })
  }

  #commitUpTo(end: number): void {
    for (; this.#committedEnd < end; this.#committedEnd++) this.#onCommitted(this.#log[this.#committedEnd]!)
    const due = this.#pendingResponses.filter((parked) => parked.end <= this.#committedEnd)
    this.#pendingResponses = this.#pendingResponses.filter((parked) => parked.end > this.#committedEnd)
    for (const { release } of due) release()
  }
}

/** A follower that has applied these records. */
function replayedShard(config: GroupConfig, records: readonly GroupRecord[]): GroupShard {
  const shard = new GroupShard(config)
  for (const record of records) shard.apply(record)
  return shard
}

function assertSame(left: GroupShard, right: GroupShard, what: string): void {
  assert.deepEqual(
    encodedRecords(left.checkpoint()),
    encodedRecords(right.checkpoint()),
    `the leader's state is not ${what}`,
  )
  assert.equal(left.stateBytes, right.stateBytes, `the leader's size is not that of ${what}`)
}

function encodedRecords(records: Iterable<GroupRecord>): string[] {
  return [...records]
    .map((record) => {
      const { key, value } = encodeRecord(withSortedMaps(record))
      return `${record.type} ${key.toString('hex')} ${value?.toString('hex')}`
    })
    .sort()
}

/** Sorts the record's maps, so that equal sets have equal bytes. */
function withSortedMaps(record: GroupRecord): GroupRecord {
  const inOrder = <Value>(map: ReadonlyMap<string, Value>) => new Map([...map].sort())
  if (record.type === 'target' && record.value !== null) {
    return { ...record, value: { partitions: inOrder(record.value.partitions) } }
  }
  if (record.type !== 'current' || record.value === null) return record
  const { assigned, revoking } = record.value
  return { ...record, value: { ...record.value, assigned: inOrder(assigned), revoking: inOrder(revoking) } }
}

/** Whether the member's next heartbeat would report a change, judging by the description alone. */
function hasPendingChange(group: GroupDescription, member: GroupDescription['members'][number]): boolean {
  if (member.away) return false
  const isOwned = (topicId: string, partition: number): boolean =>
    group.members.some(
      (m) => hasPartition(m.assigned, topicId, partition) || hasPartition(m.revoking, topicId, partition),
    )
  for (const [topicId, partitions] of member.assigned) {
    if (member.revoking.size > 0) break
    if (partitions.some((partition) => !hasPartition(member.target, topicId, partition))) return true
  }
  for (const [topicId, partitions] of member.target) {
    if (partitions.some((partition) => !isOwned(topicId, partition))) return true
  }
  return false
}
