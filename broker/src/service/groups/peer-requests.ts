/**
 * Peer requests about the groups that another broker coordinates. They reuse the client protocol's protobuf messages.
 *
 * The broker that receives a client request authorizes it. Brokers trust each other, so these requests carry no user.
 */

import { stratalog } from '@stratalog/proto'
import type { GroupStateName } from '../../coordinator/consumer-groups/group-types.ts'
import { type BodyCodec, EMPTY_BODY, type PeerRequestType } from '../../peer/peer-requests.ts'
import { protobufCodec } from '../protobuf-codec.ts'
import type { GroupDetails, GroupList } from './group-descriptions.ts'
import { groupDetailsMessage, groupListMessage, groupStateName, offsetMessage } from './group-messages.ts'
import type { OffsetResult } from './group-topics.ts'

const { DescribeGroupResponse, FetchOffsetsResponse, ListGroupsResponse } = stratalog.v1

const GROUP_TIMEOUT_MS = 3000
const GROUP_ID_CODEC: BodyCodec<string> = {
  encode: (groupId) => Buffer.from(groupId),
  decode: (bytes) => bytes.toString(),
}

/** The groups that a broker coordinates. */
export const LIST_GROUPS: PeerRequestType<null, GroupList['groups']> = {
  kind: 'list-groups',
  timeoutMs: GROUP_TIMEOUT_MS,
  request: EMPTY_BODY,
  response: protobufCodec(
    ListGroupsResponse,
    (groups) => groupListMessage({ groups, errors: [] }),
    ({ groups }) =>
      groups.map((group) => {
        return { ...group, state: stateNameOf(group.state), classicState: group.classicState || null }
      }) as GroupList['groups'],
  ),
}

/** Asks a group's coordinator for the group's state. */
export const DESCRIBE_GROUP: PeerRequestType<string, GroupDetails> = {
  kind: 'describe-group',
  timeoutMs: GROUP_TIMEOUT_MS,
  request: GROUP_ID_CODEC,
  response: protobufCodec(DescribeGroupResponse, groupDetailsMessage, (details) => {
    return { ...details, state: stateNameOf(details.state) } as unknown as GroupDetails
  }),
}

/** All offsets that a group has committed. */
export const GROUP_OFFSETS: PeerRequestType<string, readonly OffsetResult[]> = {
  kind: 'group-offsets',
  timeoutMs: GROUP_TIMEOUT_MS,
  request: GROUP_ID_CODEC,
  response: protobufCodec(
    FetchOffsetsResponse,
    (offsets) => ({ offsets: offsets.map(offsetMessage) }),
    ({ offsets }) => offsets.map((each) => ({ ...each, error: null }) as OffsetResult),
  ),
}

function stateNameOf(state: stratalog.v1.GroupState): GroupStateName {
  return groupStateName(state) ?? 'reconciling'
}
