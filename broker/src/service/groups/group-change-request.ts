/** The peer request that makes a group's coordinator delete the group, or delete or reset its offsets. */
import * as v from '@badrap/valita'
import { ERRORS } from '@stratalog/proto'
import { list } from '../../metadata/metadata-codec.ts'
import { jsonBody, type PeerRequestType } from '../../peer/peer-requests.ts'
import type { ResetTarget } from './offset-resets.ts'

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

const text = v.string()
const number = v.number()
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
