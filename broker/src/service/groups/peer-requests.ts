/**
 * Peer requests about the groups that another broker coordinates. Those that list and describe groups
 * reuse the client protocol's protobuf messages.
 *
 * The broker that receives a client request authorizes it. Brokers trust each other, so these requests carry no user.
 */

import * as v from '@badrap/valita'
import { ERRORS, stratalog } from '@stratalog/proto'
import type { GroupStateName } from '../../coordinator/consumer-groups/group-types.ts'
import { list } from '../../metadata/metadata-codec.ts'
import { type BodyCodec, EMPTY_BODY, jsonBody, type PeerRequestType } from '../../peer/peer-requests.ts'
import { protobufCodec } from '../protobuf-codec.ts'
import type { GroupDetails, GroupList } from './group-descriptions.ts'
import { groupDetailsMessage, groupListMessage, groupStateName, offsetMessage } from './group-messages.ts'
import type { GroupProgress } from './group-progress.ts'
import type { OffsetResult } from './group-topics.ts'

const number = v.number()
const text = v.string()
const lagFields = { lagRecords: number.nullable(), lagMs: number.nullable() }
const locationFields = { topic: text, partition: number, offset: number, sinceAtMs: number }

const groupProgress: v.Type<GroupProgress> = v.object({
  groupId: text,
  isForQueues: v.boolean().optional(),
  state: v.union(v.literal('empty'), v.literal('reconciling'), v.literal('stable')),
  memberCount: number,
  ...lagFields,
  topics: list(v.object({ topic: text, ...lagFields })),
  stalls: list(v.object({ memberId: text, ...locationFields })),
  // The position at which the group has gone longest without progress; null if it has no lag.
  stop: v.object(locationFields).nullable(),
  holds: list(v.object({ transaction: text, ...locationFields })).optional(),
  emptySinceMs: number.nullable(),
})

/** The progress of the groups that a broker coordinates. */
export const GROUP_PROGRESS: PeerRequestType<null, readonly GroupProgress[]> = {
  kind: 'group-progress',
  timeoutMs: 5000,
  request: EMPTY_BODY,
  response: jsonBody(list(groupProgress)),
}

export type ResetTarget =
  | { readonly kind: 'earliest' }
  | { readonly kind: 'latest' }
  | { readonly kind: 'offset'; readonly offset: number }
  /** The first record at this time or later, ms since 1970; the end of the log when there is none. */
  | { readonly kind: 'timestamp'; readonly timestampMs: number }
  /** The offsets of another group. */
  | { readonly kind: 'group'; readonly groupId: string }
  /** Moves by this many records, backward if negative, within the bounds of the log. */
  | { readonly kind: 'shift'; readonly by: number }

export interface GroupChange {
  readonly kind: 'delete' | 'delete-offsets' | 'reset'
  readonly groupId: string
  /** Partitions by topic id; empty for the kind `delete`. */
  readonly partitions: ReadonlyArray<readonly [topicId: string, partitions: readonly number[]]>
  /** The target of a `reset`; null for other kinds. */
  readonly to: ResetTarget | null
  readonly dryRun: boolean
}

/** The result for one partition: its committed offset before and after the change. -1 means no offset. */
export interface GroupChangeResult {
  readonly topicId: string
  readonly partition: number
  readonly fromOffset: number
  readonly toOffset: number
  /** The error that left the partition's offset unchanged. */
  readonly error: { readonly code: string; readonly text: string } | null
}

const target: v.Type<ResetTarget> = v.union(
  v.object({ kind: v.literal('earliest') }),
  v.object({ kind: v.literal('latest') }),
  v.object({ kind: v.literal('offset'), offset: number }),
  v.object({ kind: v.literal('timestamp'), timestampMs: number }),
  v.object({ kind: v.literal('group'), groupId: text }),
  v.object({ kind: v.literal('shift'), by: number }),
)
/** Maps error codes that only a later release knows to UNKNOWN_SERVER_ERROR. */
const code = text.map((name) => (Object.hasOwn(ERRORS, name) ? name : 'UNKNOWN_SERVER_ERROR'))

/** Makes a group's coordinator delete the group, or delete or reset its offsets. */
export const CHANGE_GROUP: PeerRequestType<GroupChange, readonly GroupChangeResult[]> = {
  kind: 'change-group',
  timeoutMs: 10_000,
  request: jsonBody(
    v.object({
      kind: v.union(v.literal('delete'), v.literal('delete-offsets'), v.literal('reset')),
      groupId: text,
      partitions: list(v.tuple([text, list(number)])),
      to: target.nullable(),
      dryRun: v.boolean(),
    }),
  ),
  response: jsonBody(
    list(
      v.object({
        topicId: text,
        partition: number,
        fromOffset: number,
        toOffset: number,
        error: v.object({ code, text }).nullable(),
      }),
    ),
  ),
}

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
