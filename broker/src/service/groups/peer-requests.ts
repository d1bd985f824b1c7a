/**
 * Peer requests about the groups that another broker coordinates. They reuse the client protocol's protobuf messages.
 *
 * The broker that receives a client request authorizes it. Brokers trust each other, so these requests carry no user.
 */
import { stratalog } from '@stratalog/proto'
import type { GroupStateName } from '../../coordinator/consumer-groups/group-types.ts'
import { type BodyCodec, EMPTY_BODY, type PeerRequestType } from '../../peer/peer-requests.ts'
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
  response: {
    encode: (groups) => bytesOf(ListGroupsResponse.encode(groupListMessage({ groups, errors: [] }))),
    decode: (bytes) =>
      ListGroupsResponse.decode(bytes).groups.map((group) => {
        return { ...group, state: stateNameOf(group.state), classicState: group.classicState || null }
      }) as GroupList['groups'],
  },
}

/** Asks a group's coordinator for the group's state. */
export const DESCRIBE_GROUP: PeerRequestType<string, GroupDetails> = {
  kind: 'describe-group',
  timeoutMs: GROUP_TIMEOUT_MS,
  request: GROUP_ID_CODEC,
  response: {
    encode: (details) => bytesOf(DescribeGroupResponse.encode(groupDetailsMessage(details))),
    decode: (bytes) => {
      const details = DescribeGroupResponse.decode(bytes)
      return { ...details, state: stateNameOf(details.state) } as unknown as GroupDetails
    },
  },
}

/** All offsets that a group has committed. */
export const GROUP_OFFSETS: PeerRequestType<string, readonly OffsetResult[]> = {
  kind: 'group-offsets',
  timeoutMs: GROUP_TIMEOUT_MS,
  request: GROUP_ID_CODEC,
  response: {
    encode: (offsets) => bytesOf(FetchOffsetsResponse.encode({ offsets: offsets.map(offsetMessage) })),
    decode: (bytes) =>
      FetchOffsetsResponse.decode(bytes).offsets.map((each) => ({ ...each, error: null }) as OffsetResult),
  },
}

function stateNameOf(state: stratalog.v1.GroupState): GroupStateName {
  return groupStateName(state) ?? 'reconciling'
}

function bytesOf(writer: { finish(): Uint8Array }): Buffer {
  return Buffer.from(writer.finish())
}
