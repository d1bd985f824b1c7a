/** Summarizes a group's progress for group listings: its committed offsets, and records that take long to process. */
import { CONSUMER_PROTOCOL } from '../classic-groups/consumer-protocol.ts'
import type { Group } from './group.ts'
import type { GroupStateName } from './group-types.ts'
import { hasOnlyRetainedState, withoutRetained } from './retained-state.ts'
import type { TopicCatalog } from './topic-catalog.ts'

export interface GroupOffset {
  readonly topicId: string
  readonly partition: number
  readonly offset: number
  /** The time of the commit, ms since 1970. */
  readonly committedAtMs: number
}

export interface MemberStall extends Pick<GroupOffset, 'topicId' | 'partition' | 'offset'> {
  readonly memberId: string
  /** When the member began to process the record, ms since 1970. */
  readonly sinceAtMs: number
}

export interface GroupPosition {
  readonly groupId: string
  readonly state: GroupStateName
  readonly memberCount: number
  /** The time at which the group became empty, ms since 1970; null if it has members or never had any. */
  readonly emptySinceMs: number | null
  readonly offsets: readonly GroupOffset[]
  /** Topics with partitions assigned to a member, whether or not they have committed offsets. */
  readonly topicIds: ReadonlySet<string>
  /** Records that members have been processing for a long time, the longest-running first. */
  readonly stalls: readonly MemberStall[]
}

/** Returns a group's progress; null for a queue group, and for a classic group whose members are not consumers. */
export function progressOf(group: Group, topics: TopicCatalog): GroupPosition | null {
  const { groupId, state, memberCount, classic, value } = group
  if (group.queues.size > 0 || hasOnlyRetainedState(group, topics)) return null
  if (classic !== null && classic.members.size > 0 && classic.protocolType !== CONSUMER_PROTOCOL) return null
  const members = [...group.members.values()]
  const stalls = members.flatMap(({ memberId, lastHeartbeatMs, stalls }) =>
    stalls.map(({ forMs, ...position }) => ({ memberId, ...position, sinceAtMs: lastHeartbeatMs - forMs })),
  )
  const offsets = Array.from(group.offsets, ([topicId, partition, { offset, committedAtMs }]) => {
    return { topicId, partition, offset, committedAtMs }
  })
  const topicIds = [...group.offsets.topicIds(), ...members.flatMap(({ current }) => [...current.assigned.keys()])]
  return {
    groupId,
    state,
    memberCount,
    emptySinceMs: memberCount === 0 ? value.emptySinceMs : null,
    offsets: withoutRetained(offsets, topics),
    topicIds: new Set(topicIds.filter((topicId) => !topics.retainedIds.has(topicId))),
    stalls: stalls.sort((a, b) => a.sinceAtMs - b.sinceAtMs),
  }
}
