/** The peer request for the progress of the groups that a broker coordinates. */
import * as v from '@badrap/valita'
import { list } from '../../metadata/metadata-codec.ts'
import { EMPTY_BODY, jsonBody, type PeerRequestType } from '../../peer/peer-requests.ts'
import type { GroupProgress } from './group-progress.ts'

const count = v.number()
const text = v.string()
const lagFields = { lagRecords: count.nullable(), lagMs: count.nullable() }
const locationFields = { topic: text, partition: count, offset: count, sinceAtMs: count }

const groupProgress: v.Type<GroupProgress> = v.object({
  groupId: text,
  isForQueues: v.boolean().optional(),
  state: v.union(v.literal('empty'), v.literal('reconciling'), v.literal('stable')),
  memberCount: count,
  ...lagFields,
  topics: list(v.object({ topic: text, ...lagFields })),
  stalls: list(v.object({ memberId: text, ...locationFields })),
  // The position at which the group has gone longest without progress; null if it has no lag.
  stop: v.object(locationFields).nullable(),
  emptySinceMs: count.nullable(),
})

export const GROUP_PROGRESS: PeerRequestType<null, readonly GroupProgress[]> = {
  kind: 'group-progress',
  timeoutMs: 5000,
  request: EMPTY_BODY,
  response: jsonBody(list(groupProgress)),
}
