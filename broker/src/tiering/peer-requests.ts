/** The requests between brokers for tiered storage. A broker without a bucket does not serve them. */

import * as v from '@badrap/valita'
import type { LostObject, Pointer } from '@stratalog/bucket'
import type { TopicIdPartition } from '../cluster/cluster-types.ts'
import { list, wholeNumber } from '../metadata/metadata-codec.ts'
import { partitionOriginSchema } from '../metadata/topic-origin.ts'
import type { PartitionOrigin } from '../partition/partition-types.ts'
import { jsonBody, type PeerRequestType } from '../peer/peer-requests.ts'
import { pointerSchema } from '../replication/snapshot-data.ts'

export interface PartitionPointer extends TopicIdPartition {
  readonly pointer: Pointer
}

const partition = v.object({ topicId: v.string(), partition: wholeNumber(0) })
const lostObject = v.object({
  key: v.string(),
  startOffset: wholeNumber(0),
  endOffset: wholeNumber(0),
  sha256: v.string(),
})

/** Sends a leader's pointers to a follower. The response has, for each, whether the follower has stored it. */
export const BUCKET_POINTERS: PeerRequestType<readonly PartitionPointer[], readonly boolean[]> = {
  kind: 'bucket-pointers',
  timeoutMs: 5000,
  request: jsonBody(list(partition.extend({ pointer: pointerSchema }))),
  response: jsonBody(list(v.boolean())),
}

/**
 * Makes a broker test its bucket, and read the object that the sender has written under this id. It responds with the
 * store's error if either fails. Unless `repeatsChecks` is set, a broker whose store has passed once only reads.
 */
export const BUCKET_PROBE: PeerRequestType<{ readonly probeId: string; readonly repeatsChecks: boolean }, null> = {
  kind: 'bucket-probe',
  timeoutMs: 10_000,
  request: jsonBody(
    v.object({ probeId: v.string().assert((id) => /^[0-9a-f]{32}$/.test(id)), repeatsChecks: v.boolean() }),
  ),
  response: jsonBody(v.null()),
}

/** Makes a leader upload its committed records, and describe the history for a fork. Null if it has none. */
export const BUCKET_ORIGIN: PeerRequestType<TopicIdPartition, PartitionOrigin | null> = {
  kind: 'bucket-origin',
  timeoutMs: 60_000,
  request: jsonBody(partition),
  response: jsonBody(partitionOriginSchema),
}

/** Makes a replica upload a missing or corrupt object again. The response is whether its log had the records. */
export const BUCKET_REPAIR: PeerRequestType<TopicIdPartition & { readonly object: LostObject }, boolean> = {
  kind: 'bucket-repair',
  timeoutMs: 60_000,
  request: jsonBody(partition.extend({ object: lostObject })),
  response: jsonBody(v.boolean()),
}
