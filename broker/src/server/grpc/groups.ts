/** The Groups service: consumer groups. */

import { GroupsService, StratalogError, type stratalog } from '@stratalog/proto'
import type { ClientServices } from '../../service/client-services.ts'
import type { GroupApi } from '../../service/groups/group-api.ts'
import {
  groupDetailsMessage,
  groupListMessage,
  groupStateName,
  offsetMessage,
} from '../../service/groups/group-messages.ts'
import type { GroupProgress } from '../../service/groups/group-progress.ts'
import type { GroupCommit } from '../../service/groups/offset-commits.ts'
import type { ResetTarget } from '../../service/groups/offset-resets.ts'
import { invalidField } from '../../service/invalid-field.ts'
import { type RequestContext, whileAuthorized } from '../../service/request-context.ts'
import { errorDetailFor } from './call-status.ts'
import { withErrorDetail } from './description-messages.ts'
import type { GrpcServer } from './grpc-server.ts'
import type { RequestLimits } from './request-limits.ts'

/** Large enough for the offsets and names of large groups. */
const GROUP_REQUEST_LIMITS: RequestLimits = { bytesMax: 4 * 1024 * 1024, entriesMax: 200_000 }

export function bindGroups(server: GrpcServer, services: ClientServices): void {
  const { groups, cluster } = services
  server.unary(GroupsService.findCoordinator, async ({ groupId }, context) => ({
    ...(await groups.findCoordinator(context, groupId)),
    history: cluster.history,
  }))
  server.unary(
    GroupsService.heartbeat,
    (request, context) => whileAuthorized(context, groups.heartbeat(context, request)),
    GROUP_REQUEST_LIMITS,
  )
  server.unary(
    GroupsService.commitOffsets,
    async (request, context) => {
      const results = await groups.commitOffsets(context, groupCommitOf(request))
      return { offsets: results.map(offsetMessage) }
    },
    GROUP_REQUEST_LIMITS,
  )
  server.unary(
    GroupsService.commitGroups,
    async ({ commits }, context) => {
      const results = await groups.commitGroups(context, commits.map(groupCommitOf))
      return {
        results: results.map((result) => {
          if (!(result instanceof StratalogError)) return { offsets: result.map(offsetMessage) }
          return { error: errorDetailFor(context.connection, result) }
        }),
      }
    },
    GROUP_REQUEST_LIMITS,
  )
  server.unary(
    GroupsService.fetchOffsets,
    async (request, context) => {
      const fetching = groups.fetchOffsets(context, request.groupId, memberOf(request), request.partitions)
      return { offsets: (await whileAuthorized(context, fetching)).map(offsetMessage) }
    },
    GROUP_REQUEST_LIMITS,
  )
  bindAdministration(server, services)
}

function bindAdministration(server: GrpcServer, { groups, configs }: ClientServices): void {
  server.unary(
    GroupsService.deleteOffsets,
    async ({ groupId, partitions }, context) => {
      const results = await groups.deleteOffsets(context, groupId, partitions)
      return { offsets: results.map(offsetMessage) }
    },
    GROUP_REQUEST_LIMITS,
  )
  server.unary(
    GroupsService.resetOffsets,
    async (request, context) => {
      const { groupId, partitions, dryRun } = request
      const results = await groups.resetOffsets(context, { groupId, partitions, to: targetOf(request), dryRun })
      return { resets: results.map(withErrorDetail) }
    },
    GROUP_REQUEST_LIMITS,
  )
  server.unary(GroupsService.deleteGroup, ({ groupId }, context) => groups.delete(context, groupId))
  server.unary(GroupsService.listGroups, async ({ states, withProgress }, context) => {
    const names = states.length === 0 ? null : new Set(states.map(groupStateName))
    const list = groupListMessage(await groups.list(context, names))
    return withProgress ? await addProgress(list, groups, context) : list
  })
  server.unary(GroupsService.describeGroup, async ({ groupId }, context) => {
    const details = await groups.describe(context, groupId)
    return { ...groupDetailsMessage(details), settings: await configs.visibleGroupSettings(context, groupId) }
  })
}

async function addProgress(
  list: stratalog.v1.ListGroupsResponse.$Properties,
  groups: GroupApi,
  context: RequestContext,
): Promise<stratalog.v1.ListGroupsResponse.$Properties> {
  const progress = new Map((await groups.listProgress(context)).groups.map((each) => [each.groupId, each]))
  return {
    ...list,
    groups: (list.groups ?? []).map((group) => {
      const known = progress.get(group.groupId ?? '')
      return known === undefined ? group : { ...group, progress: progressMessage(known) }
    }),
  }
}

function progressMessage(progress: GroupProgress): stratalog.v1.GroupProgress.$Properties {
  const { topics, stalls, emptySinceMs } = progress
  return {
    ...lagMessage(progress),
    topics: topics.map((each) => ({ topic: each.topic, ...lagMessage(each) })),
    stalls: stalls.map((stall) => ({ ...stall, sinceAtMs: Math.round(stall.sinceAtMs) })),
    emptySinceMs: Math.round(emptySinceMs ?? -1),
  }
}

function lagMessage({ lagRecords, lagMs }: Pick<GroupProgress, 'lagRecords' | 'lagMs'>) {
  return { lagRecords: lagRecords ?? -1, lagMs: Math.round(lagMs ?? -1) }
}

function groupCommitOf(request: stratalog.v1.CommitOffsetsRequest): GroupCommit {
  const { groupId, offsets, transaction } = request
  return { groupId, member: memberOf(request), offsets, transaction }
}

/** Returns the caller's member id and epoch; null if the caller is not a member of the group. */
function memberOf({ memberId, memberEpoch }: { readonly memberId: string; readonly memberEpoch: number }) {
  return memberId === '' ? null : { memberId, memberEpoch }
}

function targetOf(request: stratalog.v1.ResetOffsetsRequest): ResetTarget {
  const { earliest, latest, offset, timestampMs, group, shift } = request
  if (earliest) return { kind: 'earliest' }
  if (latest) return { kind: 'latest' }
  if (offset !== null) return { kind: 'offset', offset }
  if (timestampMs !== null) return { kind: 'timestamp', timestampMs }
  if (group) return { kind: 'group', groupId: group }
  if (shift !== null) return { kind: 'shift', by: shift }
  const text = 'a reset needs one of earliest, latest, offset, timestamp_ms, group, shift'
  throw invalidField('to', text)
}
