/**
 * The state of one consumer group, built by applying its records. Only {@link Group.apply} changes durable state,
 * whether on the leader, on a follower or during a restart, so a failover preserves the state. "Leader" means the
 * broker that coordinates the group, not a group member. A "target" is a member's target assignment (KIP-848).
 *
 * Invariant (leader): a partition has at most one owner, the member that was assigned it and has not released it.
 * Invariant: `epoch` is at least the epoch in the group's record and that of every member; it only grows.
 */

import { invariant } from '@stratalog/proto'
import { ClassicGroup } from '../classic-groups/classic-group.ts'
import { checkAssignment, EMPTY_ASSIGNMENT, hasMatchingPartition, hasPartition, sameItems } from './assignment.ts'
import { GroupQueues } from './group-queues.ts'
import type {
  CurrentAssignmentValue,
  GroupRecord,
  GroupValue,
  InterruptedOffset,
  MemberValue,
  OffsetValue,
} from './group-records.ts'
import type { GroupStateName } from './group-types.ts'
import { Member } from './member.ts'
import { PartitionMap } from './partition-map.ts'
import { estimatedBytesOf } from './record-bytes.ts'
import { StagedOffsets } from './staged-offsets.ts'

const NO_VALUE: GroupValue = { epoch: 0, targetEpoch: 0, assignor: '', topicsVersion: 0, emptySinceMs: null }

type RecordOf<Type extends GroupRecord['type']> = Extract<GroupRecord, { type: Type }>

export class Group {
  readonly groupId: string
  readonly members: Map<string, Member> = new Map()
  /** Static members: instance id to member id. */
  readonly instances: Map<string, string> = new Map()
  readonly offsets: PartitionMap<OffsetValue> = new PartitionMap()
  /** Queue state. A queue group has neither members nor offsets. */
  readonly queues: GroupQueues
  /** Offsets that are pending in open transactions; null while there are none. */
  staged: StagedOffsets | null = null
  /**
   * Not durable. By member id, the offsets that were marked as possible poison records (interruptions.ts) when that
   * member was removed for missing heartbeats. The marks are withdrawn if the member rejoins.
   */
  readonly interruptionsByMember: Map<string, readonly InterruptedOffset[]> = new Map()
  /** Members that have partitions to take or to release. */
  readonly reconcilingMembers: Set<Member> = new Set()
  /** The member that may be reading each partition; null while another broker leads. */
  owners: PartitionMap<Member> | null = null
  /** Leader only. Set if the group uses client-side assignment, in which case `members` is empty. */
  classic: ClassicGroup | null = null
  /**
   * Not durable. Whether the targets still need recomputing. That is postponed while this broker's topic catalog is
   * older than the catalog that the current targets were computed from.
   */
  needsTargetUpdate = false
  /** Not durable. A lower bound on the next offset expiry. */
  expiryDeadlineMs: number = Number.POSITIVE_INFINITY

  /** Not durable. The group exists until this time even without records; null = not retained. See `retainGroup`. */
  retainedUntilMs: number | null = null

  #value: GroupValue | null = null
  #settings: Readonly<Record<string, string>> | null = null
  #epoch = 0
  #stateBytes = 0
  /** Whether a partition was released or a target changed since {@link takeAssignmentChangedFlag} was called. */
  #hasChanged = false

  constructor(groupId: string) {
    this.groupId = groupId
    this.queues = new GroupQueues(groupId)
  }

  get value(): GroupValue {
    return this.#value ?? NO_VALUE
  }

  /** The highest epoch that the group or a member was given. */
  get epoch(): number {
    return this.#epoch
  }

  /** Estimated size of the group's records in bytes. */
  get stateBytes(): number {
    return this.#stateBytes + this.queues.stateBytes + (this.staged?.stateBytes ?? 0)
  }

  /** Whether the group has no `group` record, members, committed or staged offsets, jobs or settings. */
  get hasNoState(): boolean {
    return !this.isUsed && this.#settings === null && this.staged === null
  }

  /** Whether the group has any state other than settings and staged offsets. */
  get isUsed(): boolean {
    const hasMembers = this.members.size > 0 || !(this.classic?.isUnused ?? true)
    const hasProgress = this.offsets.size > 0 || this.queues.size > 0
    return this.#value !== null || hasMembers || hasProgress || this.retainedUntilMs !== null
  }

  /** Null if the group has no settings of its own. */
  get settings(): Readonly<Record<string, string>> | null {
    return this.#settings
  }

  /** The number of members, classic ones included. Leader only. */
  get memberCount(): number {
    return this.members.size + (this.classic?.members.size ?? 0)
  }

  /** Whether a `group` record exists. A group with only offsets has none. */
  get hasRecord(): boolean {
    return this.#value !== null
  }

  /** Whether the group uses server-side assignment, or did so before it became empty. Leader only. */
  get usesServerAssignment(): boolean {
    return this.classic === null && (this.hasRecord || this.members.size > 0)
  }

  get state(): GroupStateName {
    if (this.classic !== null) return this.classic.summaryState
    if (this.members.size === 0) return 'empty'
    return this.reconcilingMembers.size === 0 ? 'stable' : 'reconciling'
  }

  /** The group's earliest deadline; see {@link DeadlineQueue}. */
  get deadlineMs(): number {
    const never = Number.POSITIVE_INFINITY
    return Math.min(this.expiryDeadlineMs, this.classic?.deadlineMs ?? never, this.retainedUntilMs ?? never)
  }

  nextEpoch(): number {
    invariant(this.#epoch < 0x7fffffff, 'the group epoch would overflow')
    return this.#epoch + 1
  }

  /** The member that may be reading the partition. Leader only. */
  ownerOf(topicId: string, partition: number): Member | undefined {
    invariant(this.owners !== null, 'only the leader tracks partition owners')
    return this.owners.get(topicId, partition)
  }

  becomeLeader(nowMs: number): void {
    this.owners = new PartitionMap()
    const { classic } = this.value
    // Ignore classic state if there are also server-assigned members: the final record of a conversion was lost.
    this.classic = classic === undefined || this.members.size > 0 ? null : ClassicGroup.of(classic, nowMs)
    for (const member of this.members.values()) this.#addOwner(this.owners, member)
  }

  /** Whether a partition was released or a target changed since the last call. Clears the flag. */
  takeAssignmentChangedFlag(): boolean {
    const hadChanged = this.#hasChanged
    this.#hasChanged = false
    return hadChanged
  }

  apply(record: GroupRecord): void {
    switch (record.type) {
      case 'group':
        this.#applyGroup(record)
        break
      case 'member':
        this.#applyMember(record)
        break
      case 'target':
        this.#applyTarget(record)
        break
      case 'current':
        this.#applyCurrent(record)
        break
      case 'offset':
        this.#putOffset(record.topicId, record.partition, record.value)
        break
      case 'staged-offsets':
        this.staged ??= new StagedOffsets(this.groupId)
        this.staged.apply(record)
        if (this.staged.size === 0) this.staged = null
        break
      case 'queue-end':
      case 'queue-page':
      case 'queue-controls':
        this.queues.apply(record)
        break
      case 'group-settings':
        this.#putSettings(record.value?.settings ?? null)
        break
      case 'delayed-job':
      case 'job-dispatch':
        // These are kept only in the key-value store, not in memory.
        break
    }
  }

  /** The live records, in replay order. */
  *records(): Generator<GroupRecord> {
    const { groupId } = this
    if (this.#value !== null) yield { type: 'group', groupId, value: { ...this.#value, epoch: this.#epoch } }
    for (const { memberId, value, target, current } of this.members.values()) {
      yield { type: 'member', groupId, memberId, value }
      if (target.size > 0) yield { type: 'target', groupId, memberId, value: { partitions: target } }
      if (current.memberEpoch !== 0) yield { type: 'current', groupId, memberId, value: current }
    }
    for (const [topicId, partition, value] of this.offsets) yield { type: 'offset', groupId, topicId, partition, value }
    if (this.staged !== null) yield* this.staged.records()
    if (this.#settings !== null) yield { type: 'group-settings', groupId, value: { settings: this.#settings } }
    yield* this.queues.records()
  }

  /** Throws InvariantError when the state is malformed. O(state). */
  checkInvariants(): void {
    invariant(!this.hasNoState, () => `group ${this.groupId} has no state but was not removed`)
    const owners = new PartitionMap<Member>()
    for (const member of this.members.values()) {
      const { memberId, current, target } = member
      invariant(current.memberEpoch <= this.#epoch, () => `member ${memberId} is ahead of its group`)
      invariant(
        current.previousEpoch < current.memberEpoch || current.memberEpoch === 0,
        'a member epoch has decreased',
      )
      invariant(
        this.reconcilingMembers.has(member) !== member.isReconciled(),
        () => `reconcilingMembers is wrong for ${memberId}`,
      )
      for (const set of [target, current.assigned, current.revoking]) checkAssignment(set)
      this.#addOwner(owners, member)
    }
    invariant(this.classic === null || this.members.size === 0, 'a classic group has server-assigned members')
    if (this.owners === null) return
    invariant(
      this.owners.size === owners.size,
      () => `${owners.size} partitions are owned, ${this.owners!.size} counted`,
    )
  }

  #applyGroup({ value }: RecordOf<'group'>): void {
    this.#stateBytes += estimatedBytesOf.group(this.groupId, value) - estimatedBytesOf.group(this.groupId, this.#value)
    this.#value = value
    if (value !== null) {
      this.#epoch = Math.max(this.#epoch, value.epoch)
      return
    }
    for (const memberId of [...this.members.keys()]) this.#removeMember(memberId)
    for (const [topicId, partition] of [...this.offsets]) this.#putOffset(topicId, partition, null)
    for (const record of this.staged?.removals(() => true) ?? []) this.apply(record)
    for (const record of this.queues.removals(null)) this.queues.apply(record)
    this.#putSettings(null)
  }

  #applyMember({ memberId, value }: RecordOf<'member'>): void {
    if (value === null) {
      this.#removeMember(memberId)
      return
    }
    const shared = { ...value, topics: this.#sharedTopics(value) }
    const member = this.members.get(memberId)
    this.#stateBytes += estimatedBytesOf.member(this.groupId, memberId, value)
    if (member === undefined) {
      this.members.set(memberId, new Member(this.groupId, memberId, shared))
    } else {
      this.#stateBytes -= estimatedBytesOf.member(this.groupId, memberId, member.value)
      this.#forgetInstance(member)
      member.value = shared
    }
    if (value.instanceId !== null) this.instances.set(value.instanceId, memberId)
  }

  #applyTarget({ memberId, value }: RecordOf<'target'>): void {
    const member = this.members.get(memberId)
    if (member === undefined) return
    const target = value?.partitions ?? EMPTY_ASSIGNMENT
    this.#stateBytes += estimatedBytesOf.target(this.groupId, memberId, target)
    this.#stateBytes -= estimatedBytesOf.target(this.groupId, memberId, member.target)
    member.target = target
    this.#updateReconcilingMembers(member)
    this.#hasChanged = true
  }

  #applyCurrent({ memberId, value }: RecordOf<'current'>): void {
    const member = this.members.get(memberId)
    if (member === undefined || value === null) return
    this.#stateBytes += estimatedBytesOf.current(this.groupId, memberId, value)
    this.#stateBytes -= estimatedBytesOf.current(this.groupId, memberId, member.current)
    const previous = member.current
    this.#removeOwner(member)
    member.current = value
    if (this.owners !== null) this.#addOwner(this.owners, member)
    if (releasesAnyPartition(previous, value)) this.#hasChanged = true
    this.#epoch = Math.max(this.#epoch, value.memberEpoch)
    this.#updateReconcilingMembers(member)
  }

  #putOffset(topicId: string, partition: number, value: OffsetValue | null): void {
    const previous = this.offsets.get(topicId, partition) ?? null
    this.#stateBytes += estimatedBytesOf.offset(this.groupId, value) - estimatedBytesOf.offset(this.groupId, previous)
    if (value === null) this.offsets.delete(topicId, partition)
    else this.offsets.set(topicId, partition, value)
  }

  #putSettings(settings: Readonly<Record<string, string>> | null): void {
    this.#stateBytes +=
      estimatedBytesOf.settings(this.groupId, settings) - estimatedBytesOf.settings(this.groupId, this.#settings)
    this.#settings = settings
  }

  #removeMember(memberId: string): void {
    const member = this.members.get(memberId)
    if (member === undefined) return
    const { value, target, current } = member
    this.#stateBytes -= estimatedBytesOf.member(this.groupId, memberId, value)
    this.#stateBytes -=
      estimatedBytesOf.target(this.groupId, memberId, target) +
      estimatedBytesOf.current(this.groupId, memberId, current)
    this.#removeOwner(member)
    this.#hasChanged = true
    this.#forgetInstance(member)
    this.reconcilingMembers.delete(member)
    this.members.delete(memberId)
  }

  #forgetInstance({ memberId, value }: Member): void {
    const { instanceId } = value
    if (instanceId !== null && this.instances.get(instanceId) === memberId) this.instances.delete(instanceId)
  }

  #updateReconcilingMembers(member: Member): void {
    if (member.isReconciled()) this.reconcilingMembers.delete(member)
    else this.reconcilingMembers.add(member)
  }

  #addOwner(owners: PartitionMap<Member>, member: Member): void {
    for (const [topicId, partition] of ownedPartitions(member.current)) {
      const other = owners.get(topicId, partition)?.memberId
      invariant(other === undefined, () => {
        const subject = `partition ${partition} of ${topicId} in group ${this.groupId}`
        return `${subject} would belong to ${member.memberId} and ${other}`
      })
      owners.set(topicId, partition, member)
    }
  }

  #removeOwner({ current }: Member): void {
    if (this.owners === null) return
    for (const [topicId, partition] of ownedPartitions(current)) this.owners.delete(topicId, partition)
  }

  /**
   * Reuses the topic array of another member with the same subscription, if any. This saves memory and lets equal
   * subscriptions be compared by identity.
   */
  #sharedTopics({ topics }: MemberValue): readonly string[] {
    let compared: readonly string[] | null = null
    for (const { value } of this.members.values()) {
      if (value.topics === compared) continue
      compared = value.topics
      if (sameItems(compared, topics)) return compared
    }
    return topics
  }
}

function* ownedPartitions({ assigned, revoking }: CurrentAssignmentValue): Generator<readonly [string, number]> {
  for (const set of [assigned, revoking]) {
    for (const [topicId, partitions] of set) for (const partition of partitions) yield [topicId, partition]
  }
}

/** Whether the change frees any partition of the member. A revoked partition is free only once it is released. */
function releasesAnyPartition({ assigned, revoking }: CurrentAssignmentValue, after: CurrentAssignmentValue): boolean {
  const isReleased = (topicId: string, partition: number): boolean =>
    !hasPartition(after.assigned, topicId, partition) && !hasPartition(after.revoking, topicId, partition)
  return hasMatchingPartition(assigned, isReleased) || hasMatchingPartition(revoking, isReleased)
}
