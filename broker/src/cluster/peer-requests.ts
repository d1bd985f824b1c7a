/**
 * Cluster-level requests between brokers, excluding controller commands and forwarded client requests.
 *
 * Bodies are JSON, because these requests are rare and people read them when debugging.
 */

import * as v from '@badrap/valita'
import type { BrokerRegistration } from '../controller/commands.ts'
import type { RegistrationResponse } from '../controller/controller-client.ts'
import { registrationSchema } from '../controller/peer-requests.ts'
import { list, profileSchema, replicaSchema, wholeNumber } from '../metadata/metadata-codec.ts'
import type { LogStart, LogStartVerdict } from '../partition/log-start-check.ts'
import type { DeletionOutcome } from '../partition/record-deletion.ts'
import type { PeerRoute } from '../peer/peer-network.ts'
import { type BodyCodec, EMPTY_BODY, jsonBody, type PeerRequestType } from '../peer/peer-requests.ts'
import type { DiskCondition } from '../replication/raft-group-types.ts'
import type { ReplicaId } from '../replication/raft-ids.ts'
import { DISK_SPACE_LEVELS, type DiskSpaceLevel } from '../storage/disk-space.ts'
import type {
  BrokerHealth,
  BrokerReport,
  DeleteRecordsRequest,
  PartitionProblemKind,
  PartitionStatus,
  QuorumStatus,
  ReplicaStatus,
  TopicIdPartition,
} from './cluster-types.ts'
import { PARTITION_PROBLEM_KINDS } from './cluster-types.ts'
import { DISK_FAULT_KINDS, type DiskReading } from './disk-assessment.ts'

export interface PeerRegistrationResponse extends RegistrationResponse {
  /**
   * The random id chosen when the cluster was first formed. It distinguishes clusters that have the same cluster id.
   * Null if the responding broker does not know it.
   */
  readonly foundingId: string | null
  /** The brokers of the cluster. */
  readonly peers: readonly (readonly [brokerId: number, address: PeerRoute])[]
}

/** What the responding broker knows about the requesting broker. */
export interface WhoAmIResponse {
  /** The responding broker's cluster; null while it has none. */
  readonly clusterId: string | null
  /** See {@link PeerRegistrationResponse.foundingId}. Null while the responding broker has no metadata. */
  readonly foundingId: string | null
  /** The data directory id registered for the requesting broker; null if it is unknown. */
  readonly directoryId: string | null
  /** The controllers known to the responding broker; empty if it has no cluster. */
  readonly controllerIds: readonly number[]
}

export interface PositionQuery extends TopicIdPartition {
  /** Requests the timestamp of the first record at or after this offset; null = not requested. */
  readonly offset: number | null
  /** Requests the offset of the first record at or after this time, in ms since 1970; null = not requested. */
  readonly timestampMs: number | null
}

/** The leader's response to a {@link PositionQuery}. */
export interface LogPosition {
  /** The open transaction that hides the records from `visibleEnd` on, as `PRODUCER:EPOCH`. */
  readonly hold?: { readonly transaction: string; readonly ageMs: number } | undefined
  /**
   * The first readable offset. If the query's offset is lower, but only control batches lay between the two, this is
   * the query's offset instead.
   */
  readonly logStartOffset: number
  /** The offset after the last committed data record. */
  readonly visibleEnd: number
  /**
   * The end of the committed log. Consumers may commit offsets up to it, because
   * only control batches follow the visible end.
   */
  readonly highWatermark: number
  /** Timestamp of the first record at or after the query's offset; null if there is none or it was not requested. */
  readonly recordTimestampMs: number | null
  /** Offset of the first record at or after the query's time; null if there is none or it was not requested. */
  readonly offsetForTimestamp: number | null
}

const number = v.number()
const count = wholeNumber(0)
const text = v.string()
const flag = v.boolean()
const nothing = v.null()
const partitionFields = { topicId: text, partition: count }
const address = v.object({ host: text, port: count })
const diskSpaceLevel = v.union(...DISK_SPACE_LEVELS.map((level) => v.literal(level)))
const logPosition = v.object({
  logStartOffset: count,
  visibleEnd: count,
  highWatermark: count,
  recordTimestampMs: number.nullable(),
  offsetForTimestamp: count.nullable(),
  hold: v.object({ transaction: text, ageMs: number }).optional(),
})
const logStartQuery = v.object({
  ...partitionFields,
  nodeId: count,
  offset: count,
  highWatermark: count,
  retentionMs: number,
  retentionBytes: number,
})

/** Registers a starting broker, through any broker that responds. */
export const REGISTER: PeerRequestType<BrokerRegistration, PeerRegistrationResponse> = {
  kind: 'register',
  timeoutMs: 5000,
  request: jsonBody(registrationSchema),
  response: jsonBody(
    v.object({
      clusterId: text,
      foundingId: text.nullable(),
      metadataOffset: count,
      metadataGeneration: count,
      storageLost: flag,
      peers: list(v.tuple([count, address.extend({ alternatives: list(address).optional() })])),
    }),
  ),
}

/** Requests a new generation (incarnation number) for a replica of the metadata log that has lost its data. */
export const RENEW_METADATA_REPLICA: PeerRequestType<ReplicaId, Pick<ReplicaId, 'generation'>> = {
  kind: 'renew-metadata-copy',
  timeoutMs: 5000,
  request: jsonBody(replicaSchema),
  response: jsonBody(v.object({ generation: count })),
}

/** Sent by a controller with an empty data directory, to learn whether the others already know it. */
export const WHO_AM_I: PeerRequestType<null, WhoAmIResponse> = {
  kind: 'who-am-i',
  timeoutMs: 1000,
  request: EMPTY_BODY,
  response: jsonBody(
    v.object({
      clusterId: text.nullable(),
      foundingId: text.nullable(),
      directoryId: text.nullable(),
      controllerIds: list(count),
    }),
  ),
}

/** Asks a partition's leader to transfer its leadership. `chosen` in the response is the next leader's broker id. */
export const TRANSFER_LEADER: PeerRequestType<
  TopicIdPartition & { readonly toBrokerId: number | null },
  { readonly chosen: number }
> = {
  kind: 'transfer-leader',
  timeoutMs: 5000,
  request: jsonBody(v.object({ ...partitionFields, toBrokerId: count.nullable() })),
  response: jsonBody(v.object({ chosen: count })),
}

/** Requests a record deletion from a partition's leader, which waits up to 10 s for the commit. */
export const DELETE_RECORDS: PeerRequestType<DeleteRecordsRequest, DeletionOutcome> = {
  kind: 'delete-records',
  timeoutMs: 12_000,
  request: jsonBody(v.object({ ...partitionFields, beforeOffset: number.nullable(), validateOnly: flag })),
  response: jsonBody(v.object({ logStartOffset: count, previousLogStartOffset: count, visibleEnd: count })),
}

/** Queries a partition's leader for the offset (exclusive) below which every replica has the log on disk. */
export const REPLICATED_END: PeerRequestType<TopicIdPartition, number> = {
  kind: 'held-end',
  timeoutMs: 2000,
  request: jsonBody(v.object(partitionFields)),
  response: jsonBody(count),
}

/** Queries a leader for positions in its partitions. The result is null for a partition that it does not lead. */
export const LOG_POSITIONS: PeerRequestType<readonly PositionQuery[], readonly (LogPosition | null)[]> = {
  kind: 'log-positions',
  timeoutMs: 2000,
  request: jsonBody(list(v.object({ ...partitionFields, offset: number.nullable(), timestampMs: number.nullable() }))),
  response: jsonBody(list(logPosition.nullable())),
}

const brokerHealth: v.Type<BrokerHealth> = v.object({
  lost: list(v.object({ brokerId: count, sinceMs: number })),
  // The state of the broker's disk space.
  room: v.object({ level: diskSpaceLevel, sinceMs: number.nullable(), fullAtMs: number.nullable() }).nullable(),
  damaged: list(v.object({ topic: text, partition: count, reason: text })),
  damagedCount: count,
  rebuild: text.nullable(),
  others: list(text),
  otherKinds: list(text),
  diskFault: v
    .object({
      kind: v.union(...DISK_FAULT_KINDS.map((kind) => v.literal(kind))),
      detail: text,
      directory: text,
      sinceMs: number,
    })
    .optional(),
})

/** Requests a broker's status report. */
export const BROKER_REPORT: PeerRequestType<null, BrokerReport> = {
  kind: 'broker-report',
  timeoutMs: 1000,
  request: jsonBody(nothing),
  response: jsonBody(
    v.object({
      isStopping: flag,
      pid: number,
      version: text,
      startedAtMs: number,
      leaderCount: number,
      replicaCount: number,
      logBytes: number,
      problems: list(text),
      disk: v.object({ freeBytes: number, totalBytes: number, brokerCount: number.optional() }).optional(),
      notices: list(text),
      health: brokerHealth,
      profile: profileSchema.optional(),
    }),
  ),
}

const replicaFields = {
  brokerId: number,
  generation: number,
  role: v.union(v.literal('leader'), v.literal('voter'), v.literal('learner'), v.literal('missing')),
  logEndOffset: number.nullable(),
  lagOffsets: number.nullable(),
  isLive: flag,
  isCaughtUp: flag,
}
const replicaStatus: v.Type<ReplicaStatus> = v.object(replicaFields)
const lag = number.nullable()
const standbyStatus = v.object({ ...replicaFields, lagBytes: lag, lagMs: lag })
const learnerStatus = v.object({ ...replicaFields, lagBytes: lag.optional(), lagMs: lag.optional() })
const PROBLEMS: ReadonlySet<string> = new Set(PARTITION_PROBLEM_KINDS)
const isPartitionProblem = (text: string): text is PartitionProblemKind => PROBLEMS.has(text)
const leaderFields = { leaderId: number.nullable(), leaderEpoch: number }
const logStatus = v.object({
  logStartOffset: number,
  readableFrom: number,
  highWatermark: number,
  visibleEnd: number,
  logBytes: number,
  segmentCount: number,
  recordCount: number,
  writtenBytesPerSecond: number,
  tiers: v.object({ localStartOffset: number, remoteEndOffset: number.nullable(), remoteBytes: number }).optional(),
})
const partitionStatus = v.object({
  ...partitionFields,
  ...leaderFields,
  topic: text,
  replicas: list(replicaStatus),
  standbys: list(standbyStatus).optional(),
  target: list(number).nullable(),
  // A later release may report other kinds.
  problems: v.array(text).map((problems) => problems.filter(isPartitionProblem)),
  log: logStatus.nullable(),
})

/** Queries a broker for the status of the partitions that it leads, in the given topics or (null) in all. */
export const LED_PARTITIONS: PeerRequestType<
  { readonly topics: readonly string[] | null },
  readonly PartitionStatus[]
> = {
  kind: 'led-partitions',
  timeoutMs: 1000,
  request: jsonBody(v.object({ topics: list(text).nullable() })),
  response: jsonBody(list(partitionStatus)),
}

/** Queries the leader of the metadata log for the status of the log's replicas. */
export const QUORUM: PeerRequestType<null, QuorumStatus> = {
  kind: 'quorum',
  timeoutMs: 1000,
  request: jsonBody(nothing),
  response: jsonBody(
    v.object({ ...leaderFields, highWatermark: number, voters: list(replicaStatus), learners: list(learnerStatus) }),
  ),
}

/** Queries a controller for the offset up to which it has applied the metadata log. */
export const METADATA_END: PeerRequestType<null, { readonly metadataOffset: number }> = {
  kind: 'metadata-end',
  timeoutMs: 1000,
  request: jsonBody(nothing),
  response: jsonBody(v.object({ metadataOffset: count })),
}

/** Reports the sender's disk space level. */
export const DISK_SPACE_REPORT: PeerRequestType<{ readonly level: DiskSpaceLevel }, null> = {
  kind: 'room',
  timeoutMs: 2000,
  request: jsonBody(v.object({ level: diskSpaceLevel })),
  response: jsonBody(nothing),
}

/** Reports the condition of the sender's disk, and has the receiver probe its own; see disk-assessment.ts. */
export const DISK_CHECK: PeerRequestType<{ readonly condition: DiskCondition }, DiskReading> = {
  kind: 'disk-check',
  timeoutMs: 2000,
  request: jsonBody(v.object({ condition: v.union(v.literal('good'), v.literal('poor'), v.literal('blocked')) })),
  response: jsonBody(v.object({ latencyMs: number.nullable(), hasErrors: flag })),
}

/** Reports that the sender has an expired TLS certificate. */
export const CERTIFICATE_EXPIRED: PeerRequestType<null, null> = {
  kind: 'certificate-expired',
  timeoutMs: 2000,
  request: jsonBody(nothing),
  response: jsonBody(nothing),
}

export interface ClockReading {
  /** By the clock of the broker's host, in ms since 1970. */
  readonly nowMs: number
}

/** Reads a broker's clock. The timeout is short, because a reading is behind by up to the round-trip time. */
export const CLOCK: PeerRequestType<null, ClockReading> = {
  kind: 'clock',
  timeoutMs: 1000,
  request: EMPTY_BODY,
  response: jsonBody(v.object({ nowMs: v.number() })),
}

export type LogStartQuery = TopicIdPartition & LogStart

/** Asks whether the receiver retains records that the sender's replicas have removed; see short-replicas.ts. */
export const CHECK_LOG_STARTS: PeerRequestType<readonly LogStartQuery[], readonly LogStartVerdict[]> = {
  kind: 'check-log-starts',
  timeoutMs: 10_000,
  request: jsonBody(list(logStartQuery)),
  response: jsonBody(list(v.union(v.literal('justified'), v.literal('too-late'), v.literal('unknown')))),
}

export type LaggingRow = readonly [topicId: string, partition: number, brokerIds: readonly number[]]

/** Requests the replicas that are not in sync, of the partitions that a broker leads. */
export const LAGGING_REPLICAS: PeerRequestType<null, readonly LaggingRow[]> = {
  kind: 'lagging-replicas',
  timeoutMs: 2000,
  request: EMPTY_BODY,
  response: jsonBody(list(v.tuple([text, count, list(count)]))),
}

export type LeaderRow = readonly [topicId: string, partition: number, leaderEpoch: number]

/** Announces the partitions that the sender leads. */
export const LEADERS: { readonly kind: string; readonly body: BodyCodec<readonly LeaderRow[]> } = {
  kind: 'leaders',
  body: jsonBody(list(v.tuple([text, count, count]))),
}
