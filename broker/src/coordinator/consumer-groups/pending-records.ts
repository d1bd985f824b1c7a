/**
 * Collects the state records that a group produces while it handles one request or one expired deadline. Records are
 * applied as they are added and cannot be rolled back, so all validation must happen before the first one is added.
 */

import type { DateOffsets } from '../../runtime/clock.ts'
import type { ClassicResponse } from '../classic-groups/classic-types.ts'
import type { Group } from './group.ts'
import type { CurrentAssignmentValue, GroupRecord, OffsetValue } from './group-records.ts'
import type { GroupConfig } from './group-types.ts'
import type { Member } from './member.ts'
import type { TopicCatalog } from './topic-catalog.ts'
import type { TopicPatterns } from './topic-patterns.ts'

/** The dependencies of group requests, apart from the group itself. */
export interface GroupContext {
  readonly topics: TopicCatalog
  readonly patterns: TopicPatterns
  readonly config: GroupConfig
  /** The date and the expiry time, relative to the time of requests. */
  readonly dateOffsets: DateOffsets
}

export class PendingRecords {
  readonly group: Group
  readonly context: GroupContext
  readonly nowMs: number
  readonly records: GroupRecord[] = []
  /** Messages for the broker's logger, such as `member m-1 of group g joined`. */
  readonly events: string[] = []
  /** Responses to requests of classic members. */
  readonly classicResponses: ClassicResponse[] = []
  /** The group's state size before this change. */
  readonly stateBytesBefore: number

  constructor(group: Group, context: GroupContext, nowMs: number) {
    this.group = group
    this.context = context
    this.nowMs = nowMs
    this.stateBytesBefore = group.stateBytes
  }

  /** The date to store with whatever expires later. */
  get dateMs(): number {
    return this.nowMs + this.context.dateOffsets.dateMs
  }

  put(record: GroupRecord): void {
    this.records.push(record)
    this.group.apply(record)
  }

  putCurrentAssignment(memberId: string, value: CurrentAssignmentValue): void {
    this.put({ type: 'current', groupId: this.group.groupId, memberId, value })
  }

  /** Removes a member with its target and current assignments. */
  removeMember({ groupId, memberId, target }: Member): void {
    const removal = { groupId, memberId, value: null } as const
    this.put({ type: 'member', ...removal })
    if (target.size > 0) this.put({ type: 'target', ...removal })
    this.put({ type: 'current', ...removal })
  }

  putOffset(topicId: string, partition: number, value: OffsetValue | null): void {
    const partitionCount = this.context.topics.byId.get(topicId)?.partitionCount
    const stored = value === null || partitionCount === undefined ? value : { ...value, partitionCount }
    this.put({ type: 'offset', groupId: this.group.groupId, topicId, partition, value: stored })
  }
}
