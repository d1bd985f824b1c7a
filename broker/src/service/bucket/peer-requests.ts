/**
 * Peer requests with which operators inspect and drive tiered storage. Brokers serve them with or without a bucket.
 * None carries the location of a bucket.
 */
import * as v from '@badrap/valita'
import type { TopicIdPartition } from '../../cluster/cluster-types.ts'
import { list, wholeNumber } from '../../metadata/metadata-codec.ts'
import { EMPTY_BODY, jsonBody, type PeerRequestType } from '../../peer/peer-requests.ts'
import type { TieredReplicaStatus } from '../../tiering/tiering-types.ts'
import type { RetentionQuery } from '../statistics/peer-requests.ts'

const count = wholeNumber(0)
const text = v.string()

/** The attempts of one kind of request with one outcome, since the broker started. */
export interface BucketRequestCount {
  readonly kind: string
  readonly outcome: string
  readonly count: number
  readonly bytes: number
}

/** A broker's use of its bucket. */
export interface BucketUsage {
  readonly url: string
  readonly memoryBytes: number
  readonly requests: readonly BucketRequestCount[]
  /** Failures that do not belong to one replica. */
  readonly problems: readonly string[]
}

export type ReportedReplica = Omit<TieredReplicaStatus, 'topic' | 'mode' | 'problemKind'>

export interface BucketReport {
  /** Null if the broker has no bucket. */
  readonly usage: BucketUsage | null
  /** The tiered replicas that lead or have a problem. */
  readonly replicas: readonly ReportedReplica[]
}

/** Requests a broker's use of its bucket, and the status of its replicas of these topics. */
export const BUCKET_STATUS: PeerRequestType<{ readonly topicIds: readonly string[] }, BucketReport> = {
  kind: 'bucket-status',
  timeoutMs: 2000,
  request: jsonBody(v.object({ topicIds: list(text) })),
  response: jsonBody(
    v.object({
      usage: v
        .object({
          url: text,
          memoryBytes: v.number(),
          requests: list(v.object({ kind: text, outcome: text, count, bytes: count })),
          problems: list(text),
        })
        .nullable(),
      replicas: list(
        v.object({
          topicId: text,
          partition: count,
          isLeader: v.boolean(),
          logStartOffset: count,
          localStartOffset: count,
          remoteEndOffset: count.nullable(),
          remoteBytes: count,
          objectCount: count,
          pendingBytes: count,
          pendingAgeMs: count,
          uploadIntervalMs: count,
          problem: text.nullable(),
        }),
      ),
    }),
  ),
}

export interface ProbeResult {
  readonly brokerId: number
  /** Null if the broker can use the bucket. `reason` is the error's name. */
  readonly error: { readonly reason: string; readonly message: string; readonly hint: string } | null
}

/** Makes a broker write an object, which every live broker then reads before it tests the store. */
export const BUCKET_CHECK: PeerRequestType<null, readonly ProbeResult[]> = {
  kind: 'bucket-check',
  timeoutMs: 28_000,
  request: EMPTY_BODY,
  response: jsonBody(
    list(v.object({ brokerId: count, error: v.object({ reason: text, message: text, hint: text }).nullable() })),
  ),
}

export interface SyncResult {
  /** The end of the history in the bucket (exclusive). */
  readonly remoteEndOffset: number
  /** Whether an open transaction has kept later records from being uploaded. */
  readonly hasOpenTransaction: boolean
}

/** Makes a partition's leader upload its committed records. The sender sets the timeout. */
export const BUCKET_SYNC: PeerRequestType<TopicIdPartition, SyncResult> = {
  kind: 'bucket-sync',
  timeoutMs: 600_000,
  request: jsonBody(v.object({ topicId: text, partition: count })),
  response: jsonBody(v.object({ remoteEndOffset: count, hasOpenTransaction: v.boolean() })),
}

/** Makes the active controller write the cluster manifest. The sender sets the timeout. */
export const BUCKET_SYNC_CLUSTER: PeerRequestType<null, null> = {
  kind: 'bucket-sync-cluster',
  timeoutMs: 600_000,
  request: EMPTY_BODY,
  response: EMPTY_BODY,
}

/** Like {@link BUCKET_SYNC}, but the log replaces the records in the bucket that contradict it. */
export const BUCKET_OVERWRITE: typeof BUCKET_SYNC = { ...BUCKET_SYNC, kind: 'bucket-overwrite' }

/** Like {@link BUCKET_SYNC_CLUSTER}, even if a later controller has written a manifest. */
export const BUCKET_OVERWRITE_CLUSTER: typeof BUCKET_SYNC_CLUSTER = {
  ...BUCKET_SYNC_CLUSTER,
  kind: 'bucket-overwrite-cluster',
}

/** Makes a broker check histories in the bucket. It continues after the timeout. */
export const BUCKET_CHECK_HISTORIES: PeerRequestType<null, null> = {
  kind: 'bucket-check-histories',
  timeoutMs: 5000,
  request: EMPTY_BODY,
  response: EMPTY_BODY,
}

/** Requests how many more bytes each partition that a broker leads would delete from the bucket under new settings. */
export const BUCKET_EXPIRING_BYTES: PeerRequestType<
  RetentionQuery,
  readonly (readonly [partition: number, bytes: number])[]
> = {
  kind: 'bucket-expiring-bytes',
  timeoutMs: 5000,
  request: jsonBody(v.object({ topicId: text, configs: v.record(text) })),
  response: jsonBody(list(v.tuple([count, count]))),
}
