/** Converts group descriptions and offsets to the protobuf messages that gRPC clients and peers use. */
import { nameOfCode, stratalog, toErrorDetail } from '@stratalog/proto'
import type { GroupStateName } from '../../coordinator/consumer-groups/group-types.ts'
import type { GroupDetails, GroupList } from './group-descriptions.ts'
import type { OffsetResult } from './group-topics.ts'

const { GroupState } = stratalog.v1

const GROUP_STATES: Readonly<Record<GroupStateName, stratalog.v1.GroupState>> = {
  empty: GroupState.GROUP_STATE_EMPTY,
  reconciling: GroupState.GROUP_STATE_RECONCILING,
  stable: GroupState.GROUP_STATE_STABLE,
}

/** Null for a protobuf state that has no Stratalog equivalent. */
export function groupStateName(state: stratalog.v1.GroupState): GroupStateName | null {
  return nameOfCode(GROUP_STATES, state)
}

export function groupListMessage({ groups, errors }: GroupList): stratalog.v1.ListGroupsResponse.$Properties {
  return {
    groups: groups.map((group) => ({ ...group, state: GROUP_STATES[group.state] })),
    errors: errors.map((error) => toErrorDetail(error)),
  }
}

export function groupDetailsMessage(details: GroupDetails): stratalog.v1.DescribeGroupResponse.$Properties {
  return { ...details, state: GROUP_STATES[details.state] }
}

export function offsetMessage(result: OffsetResult): stratalog.v1.CommittedOffset.$Properties {
  const { error, ...fields } = result
  return error === null ? fields : { ...fields, error: toErrorDetail(error) }
}
