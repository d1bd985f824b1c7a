/** The progress of each group for group listings: committed offsets and stalled records. */
import { CONSUMER_PROTOCOL } from '../classic-groups/consumer-protocol.ts'
import type { Group } from './group.ts'
import type { GroupStateName } from './group-types.ts'

export interface GroupOffset {
  readonly topicId: string
  readonly partition: number
  readonly offset: number
  /** ms since 1970. */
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
  /** Since when a group that had members has none, ms since 1970; null for all others. */
  readonly emptySinceMs: number | null
  readonly offsets: readonly GroupOffset[]
  /** Topics that members have partitions of, whether or not anything is committed. */
  readonly topicIds: ReadonlySet<string>
  /** The longest first. */
  readonly stalls: readonly MemberStall[]
}

/** Null for groups that read no topics, or work on queues. */
export function positionOf(group: Group): GroupPosition | null {
  const { groupId, state, memberCount, classic, value } = group
  if (group.queues.size > 0) return null
  if (classic !== null && classic.members.size > 0 && classic.protocolType !== CONSUMER_PROTOCOL) return null
  const members = [...group.members.values()]
  const stalls = members.flatMap(({ memberId, lastHeartbeatMs, stalls }) =>
    stalls.map(({ forMs, ...place }) => ({ memberId, ...place, sinceAtMs: lastHeartbeatMs - forMs })),
  )
  return {
    groupId,
    state,
    memberCount,
    emptySinceMs: memberCount === 0 ? value.emptySinceMs : null,
    offsets: Array.from(group.offsets, ([topicId, partition, { offset, committedAtMs }]) => {
      return { topicId, partition, offset, committedAtMs }
    }),
    topicIds: new Set([...group.offsets.topicIds(), ...members.flatMap(({ current }) => [...current.assigned.keys()])]),
    stalls: stalls.sort((a, b) => a.sinceAtMs - b.sinceAtMs),
  }
}
