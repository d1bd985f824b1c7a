/** Handlers for consumer groups. Any broker can describe and change a group. */

import type { Group, GroupDetails, GroupsOperations, Stall } from '@stratalog/proto/http-api'
import type { GroupDetails as Details } from '../../../service/groups/group-descriptions.ts'
import type { GroupProgress } from '../../../service/groups/group-progress.ts'
import { type JudgedStall, stallsOf } from '../../../service/groups/group-stalls.ts'
import type { ResetTarget } from '../../../service/groups/offset-resets.ts'
import { invalidField } from '../../../service/invalid-field.ts'
import { QUEUE_PROTOCOL } from '../../../service/queues/queue-groups.ts'
import { apiErrorOf } from '../error-response.ts'
import type { HandlerOptions, Handlers } from '../handlers.ts'
import { roundedOrNull } from './cluster.ts'
import { parseTime } from './records/read-position.ts'

const GROUP_PREFIX = 'group:'

export function groupHandlers({ services, clock }: HandlerOptions): Handlers<GroupsOperations> {
  const { groups, configs, access } = services
  return {
    listGroups: async (call) => {
      const list = await groups.listProgress(call)
      return {
        groups: list.groups.map((each) => groupAsJson(each, clock.nowMs())),
        errors: list.errors.map(apiErrorOf),
      }
    },
    describeGroup: async (call, { group }) => {
      const [details, { groups: allGroups }] = await Promise.all([
        groups.describe(call, group),
        groups.listProgress(call),
      ])
      const stalls = allGroups.flatMap((each) => (each.groupId === group ? stallsOf(each, clock.nowMs()) : []))
      const rights = (['read', 'delete'] as const).filter((right) => access.allows(call, right, 'group', group))
      const description = { ...detailsAsJson(details, stalls), rights }
      const settings = await configs.visibleGroupSettings(call, group)
      return Object.keys(settings).length === 0 ? description : { ...description, settings }
    },
    deleteGroup: (call, { group }) => groups.changes.delete(call, group),
    resetOffsets: async (call, { group, dryRun }, { to, partitions = null }) => {
      const topics = partitions?.map((each) => ({ topic: each.topic, partitions: each.partitions ?? null })) ?? null
      const offsets = await groups.changes.reset(call, group, topics, readResetTarget(to), dryRun)
      return {
        offsets: offsets.map(({ error, ...change }) =>
          error === null ? change : { ...change, error: apiErrorOf(error) },
        ),
      }
    },
    deleteOffsets: (call, { group, topic, partition }) =>
      groups.changes.deleteOffsets(call, group, { topic, partitions: partition === undefined ? null : [partition] }),
  }
}

export function groupAsJson(progress: GroupProgress, nowMs: number): Group {
  const { groupId, state, memberCount, topics, lagRecords, lagMs, emptySinceMs } = progress
  const [longestStall] = stallsOf(progress, nowMs)
  return {
    group: groupId,
    state,
    memberCount,
    topics: topics.map(({ topic }) => topic),
    queues: progress.isForQueues ? topics.map(({ topic }) => topic) : [],
    lagRecords,
    lagMs: roundedOrNull(lagMs),
    stall: longestStall === undefined ? null : stallAsJson(longestStall),
    // The time at which the group became empty. In the HTTP API, the names of timestamps end in `AtMs`.
    emptySinceAtMs: roundedOrNull(emptySinceMs),
  }
}

function stallAsJson({ transaction, sinceAtMs, ...stall }: JudgedStall): Stall {
  return { ...stall, ...(transaction && { transaction }), sinceAtMs: Math.round(sinceAtMs) }
}

function detailsAsJson(details: Details, stalls: readonly JudgedStall[]): Omit<GroupDetails, 'rights'> {
  const { groupId, state, coordinator, groupEpoch, assignor, members, partitions, reasons } = details
  return {
    group: groupId,
    state,
    coordinatorId: coordinator?.leaderId ?? null,
    groupEpoch,
    assignor,
    members: members.map(({ memberId, instanceId, clientId, address, silentMs }) => {
      // `silentMs` is the time since the member's last heartbeat.
      return { memberId, instanceId, clientId, address, silentMs: Math.round(silentMs) }
    }),
    queues: details.protocolType === QUEUE_PROTOCOL ? [...new Set(partitions.map(({ topic }) => topic))] : [],
    workerCount: details.workerCount,
    partitions: partitions.map((each) => ({
      topic: each.topic,
      partition: each.partition,
      ownerMemberId: each.ownerMemberId === '' ? null : each.ownerMemberId,
      committedOffset: knownOrNull(each.committedOffset),
      committedAtMs: knownOrNull(each.committedAtMs),
      logStartOffset: knownOrNull(each.logStartOffset),
      // The offset after the last record that consumers can read.
      endOffset: knownOrNull(each.visibleEnd),
      lagRecords: knownOrNull(each.lagRecords),
      lagMs: knownOrNull(each.lagMs),
    })),
    stalls: stalls.map(stallAsJson),
    // Sentences that explain why the group makes no progress.
    reasons: [...reasons],
  }
}

/** Converts the service layer's -1 for unknown values to null. */
function knownOrNull(value: number): number | null {
  return value < 0 ? null : Math.round(value)
}

/** Parses the target of an offset reset. Errors: INVALID_REQUEST. */
function readResetTarget(text: string): ResetTarget {
  if (text === 'earliest' || text === 'latest') return { kind: text }
  if (text.startsWith(GROUP_PREFIX)) return { kind: 'group', groupId: text.slice(GROUP_PREFIX.length) }
  if (/^[+-]?\d+$/.test(text)) {
    const number = Number(text)
    if (!Number.isSafeInteger(number)) throw invalidField('to', `to is ${text}; offsets are below 2^53`)
    return /^\d/.test(text) ? { kind: 'offset', offset: number } : { kind: 'shift', by: number }
  }
  return {
    kind: 'timestamp',
    timestampMs: parseTime('to', text, 'an offset, earliest, latest, +N, -N, group:NAME, or '),
  }
}
