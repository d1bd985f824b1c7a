/** The groups of one partition of the offsets topic by id, with their deadlines and the size of their records. */
import { invariant, StratalogError } from '@stratalog/proto'
import { DeadlineQueue } from './deadline-queue.ts'
import { Group } from './group.ts'
import { checkGroupId, checkOptionalGroupId } from './group-limits.ts'
import type { GroupRecord } from './group-records.ts'
import type { GroupChange, Result } from './group-types.ts'
import type { Member } from './member.ts'
import { type GroupContext, PendingRecords } from './pending-records.ts'
import { hasAssignmentChange } from './reconciliation.ts'
import { dropDisplacedState, hasVisibleTopic } from './retained-state.ts'
import type { TopicCatalog } from './topic-catalog.ts'

export class GroupTable {
  readonly deadlines: DeadlineQueue<Member | Group> = new DeadlineQueue()
  readonly #groups = new Map<string, Group>()
  readonly #groupsWithStagedOffsets = new Set<Group>()
  /** Null while another broker leads the partition. */
  #context: GroupContext | null = null
  #stateBytes = 0

  get context(): GroupContext {
    invariant(this.#context !== null, 'only a leader may handle requests')
    return this.#context
  }

  set context(context: GroupContext) {
    this.#context = context
  }

  get isLeading(): boolean {
    return this.#context !== null
  }

  /** Estimated size of all live records in bytes. */
  get stateBytes(): number {
    return this.#stateBytes
  }

  get groups(): ReadonlyMap<string, Group> {
    return this.#groups
  }

  /** Groups with staged offsets: offsets that an open transaction has sent but not yet committed. */
  get groupsWithStagedOffsets(): ReadonlySet<Group> {
    return this.#groupsWithStagedOffsets
  }

  /** Applies a committed record while another broker leads the partition. */
  apply(record: GroupRecord): void {
    const group = this.#groups.get(record.groupId) ?? new Group(record.groupId)
    const before = group.stateBytes
    group.apply(record)
    this.#updateIndexes(group, before)
  }

  /** Returns an existing group. Errors: INVALID_GROUP_ID, GROUP_ID_NOT_FOUND. */
  find(groupId: string): Group | StratalogError {
    return this.#groups.get(groupId) ?? checkOptionalGroupId(groupId) ?? groupNotFound(groupId)
  }

  /** Like {@link getOrCreate}, but returns INCONSISTENT_GROUP_PROTOCOL for a queue group. */
  getOrCreateConsumerGroup(groupId: string, allowsEmptyId = false): Group | StratalogError {
    const group = this.getOrCreate(groupId, allowsEmptyId)
    return group instanceof StratalogError ? group : (checkNotQueueGroup(group, this.context.topics) ?? group)
  }

  /** Returns the group, or creates one that is added to the table once it has records. Errors: INVALID_GROUP_ID. */
  getOrCreate(groupId: string, allowsEmptyId = false): Group | StratalogError {
    if (groupId === '' && !allowsEmptyId) return checkGroupId(groupId)!
    const groupOrError = this.#groups.get(groupId) ?? checkOptionalGroupId(groupId)
    if (groupOrError !== null) return groupOrError
    const group = new Group(groupId)
    group.becomeLeader(0)
    return group
  }

  /** Creates the record collector for one request or timer of the group. */
  createPendingRecords(group: Group, nowMs: number): PendingRecords {
    return new PendingRecords(group, this.context, nowMs)
  }

  /**
   * Completes a request: updates the table, and returns the response together with the records to write and the members
   * to wake (those whose waiting long-poll heartbeat must be handled again).
   * @param callerId the member that receives the response, and so need not be woken.
   */
  finish<Response>(
    pending: PendingRecords,
    response: Response | StratalogError,
    callerId: string | null = null,
  ): Result<Response> {
    if (response instanceof StratalogError) {
      invariant(pending.records.length === 0, 'a rejected request has produced records')
      return response
    }
    const { records, classicResponses, group } = pending
    // If nothing has changed, skip the bookkeeping. Having no records does not prove that, because `retainGroup` (which
    // keeps a group without records for a while) can require adding the group to the table or removing it.
    const isTableCurrent = group.retainedUntilMs === null && group.hasNoState !== this.#groups.has(group.groupId)
    if (records.length === 0 && classicResponses.length === 0 && group.classic === null && isTableCurrent) {
      return { records: [], response, wakes: [], events: [] }
    }
    return { ...this.#completeChange(pending, callerId), response }
  }

  /**
   * Applies `change` to each group.
   * @returns the resulting changes.
   */
  changeEach(groups: Iterable<Group>, nowMs: number, change: (pending: PendingRecords) => void): GroupChange[] {
    const { context } = this
    const changes: GroupChange[] = []
    for (const group of [...groups]) {
      const pending = new PendingRecords(group, context, nowMs)
      change(pending)
      const groupChange = this.#completeChange(pending, null)
      if (pending.records.length > 0 || pending.events.length > 0 || pending.classicResponses.length > 0)
        changes.push(groupChange)
    }
    return changes
  }

  /** Throws InvariantError when the state is malformed. O(state). */
  checkInvariants(): void {
    let bytes = 0
    let stagingCount = 0
    for (const group of this.#groups.values()) {
      group.checkInvariants()
      bytes += group.stateBytes
      if (group.staged === null) continue
      invariant(
        this.#groupsWithStagedOffsets.has(group),
        () => `the staged offsets of group ${group.groupId} are not listed`,
      )
      stagingCount++
    }
    invariant(stagingCount === this.#groupsWithStagedOffsets.size, 'groups without staged offsets are listed')
    invariant(bytes === this.#stateBytes, () => `state is ${bytes} bytes, ${this.#stateBytes} are counted`)
  }

  /** Keeps or drops the group, schedules its deadline, and lists the members that have a change to receive. */
  #completeChange(pending: PendingRecords, callerId: string | null): GroupChange {
    const { group, context, nowMs, records, events, classicResponses, stateBytesBefore } = pending
    dropDisplacedState(pending)
    this.#updateIndexes(group, stateBytesBefore)
    if (group.memberCount === 0 && !group.hasNoState && group.expiryDeadlineMs === Number.POSITIVE_INFINITY) {
      group.expiryDeadlineMs = nowMs + context.config.offsetsRetentionMs
    }
    if (!group.hasNoState) this.deadlines.schedule(group)
    const wakes: string[] = []
    for (const record of records) {
      if (record.type !== 'member') continue
      const member = group.members.get(record.memberId)
      if (member !== undefined) this.deadlines.schedule(member)
      else if (record.memberId !== callerId) wakes.push(record.memberId)
    }
    if (group.takeAssignmentChangedFlag()) {
      for (const member of group.reconcilingMembers) {
        if (member.memberId !== callerId && hasAssignmentChange(group, member)) wakes.push(member.memberId)
      }
    }
    return { groupId: group.groupId, records, wakes, events, classicResponses }
  }

  #updateIndexes(group: Group, bytesBefore: number): void {
    this.#stateBytes += group.stateBytes - bytesBefore
    if (group.staged === null) this.#groupsWithStagedOffsets.delete(group)
    else this.#groupsWithStagedOffsets.add(group)
    if (group.hasNoState) {
      this.#groups.delete(group.groupId)
      this.deadlines.remove(group)
    } else {
      this.#groups.set(group.groupId, group)
    }
  }
}

/** Returns an error for a queue group; null for a group that may commit offsets. */
export function checkNotQueueGroup({ groupId, queues }: Group, topics: TopicCatalog): StratalogError | null {
  if (!hasVisibleTopic(queues, topics)) return null
  const text = `group ${groupId} is a queue group, so it cannot have members or commit offsets`
  return new StratalogError('INCONSISTENT_GROUP_PROTOCOL', text, { hint: 'Choose another group to read the topic.' })
}

export function groupNotFound(groupId: string): StratalogError {
  return StratalogError.withoutStack('GROUP_ID_NOT_FOUND', `there is no group ${JSON.stringify(groupId)}`)
}
