/** The requests between the surviving brokers during a disaster recovery. */
import * as v from '@badrap/valita'
import type { TopicLocation } from '@stratalog/bucket'
import type { HistorySurvey, MetadataSurvey } from '../../controller/recovery/recovery-types.ts'
import { list, wholeNumber } from '../../metadata/metadata-codec.ts'
import type { ReplicaSurvey } from '../../partition/replica-survey.ts'
import { EMPTY_BODY, jsonBody, type PeerRequestType } from '../../peer/peer-requests.ts'

/** A topic as the broker that plans the recovery knows it. The receiver's own metadata may be older. */
export interface SurveyedTopic {
  readonly topic: string
  readonly topicId: string
  readonly configs: Readonly<Record<string, string>>
  /** The partitions to describe. */
  readonly partitions: readonly number[]
}

const count = wholeNumber(0)
const text = v.string()

const replicaSurvey: v.Type<ReplicaSurvey> = v.object({
  topicId: text,
  partition: count,
  generation: count,
  condition: v.union(v.literal('intact'), v.literal('corrupt'), v.literal('unusable')),
  endOffset: count,
  lastEpoch: count,
  term: count,
  knownCommit: count,
  highWatermark: count,
  lastTimestampMs: v.number(),
  voters: list(count),
  votersOutgoing: list(count),
  mayLackRecords: v.boolean(),
  hasHistory: v.boolean(),
  hasLostVotes: v.literal(true).optional(),
  startOffset: count,
  isCaughtUp: v.boolean().optional(),
  isCompacted: v.boolean().optional(),
  staleGeneration: count.optional(),
  longerCopy: v
    .object({ generation: count, endOffset: count, lastEpoch: count, lastTimestampMs: v.number() })
    .optional(),
})

/** Describes a broker's replica of the metadata log. The broker may still be starting. */
export const SURVEY_METADATA: PeerRequestType<null, MetadataSurvey> = {
  kind: 'survey-metadata',
  timeoutMs: 5000,
  request: EMPTY_BODY,
  response: jsonBody(
    v.object({
      generation: count,
      replica: replicaSurvey.nullable(),
      appliedEnd: count,
      appliedEpoch: count.nullable(),
    }),
  ),
}

/** Describes a broker's stored replicas. The timeout is long, because a starting broker must first open their logs. */
export const SURVEY_REPLICAS: PeerRequestType<readonly SurveyedTopic[], readonly ReplicaSurvey[]> = {
  kind: 'survey-replicas',
  timeoutMs: 300_000,
  request: jsonBody(list(v.object({ topic: text, topicId: text, configs: v.record(text), partitions: list(count) }))),
  response: jsonBody(list(replicaSurvey)),
}

/** A partition's directory in the bucket, as the broker that plans the recovery knows it. */
export interface SurveyedHistory extends TopicLocation {
  readonly partition: number
  /** Set for a fork: the manifest with which it began. */
  readonly origin?: (TopicLocation & { readonly stamp: string }) | undefined
}

const location = v.object({ clusterId: text, directoryName: text, topicId: text })
const historySurvey = v.object({
  endOffset: count,
  endEpoch: count,
  writerEpoch: count,
  lastTimestampMs: v.number(),
  contradictsLog: v.boolean().optional(),
})

/** Describes a partition's history in the bucket; null if it has none. Only brokers with a bucket serve it. */
export const SURVEY_HISTORY: PeerRequestType<SurveyedHistory, HistorySurvey | null> = {
  kind: 'survey-history',
  timeoutMs: 60_000,
  request: jsonBody(location.extend({ partition: count, origin: location.extend({ stamp: text }).optional() })),
  response: jsonBody(historySurvey.nullable()),
}

/** Stops the lost brokers from changing the bucket. The broker that runs a recovery sends it to itself. */
export const FENCE_BUCKET: PeerRequestType<null, null> = {
  kind: 'fence-bucket',
  timeoutMs: 60_000,
  request: EMPTY_BODY,
  response: EMPTY_BODY,
}

/**
 * Reports the current generation of the receiver's replica of the metadata log. A replica that was replaced, by a
 * recovery or because it lost records, is no member of the Raft group and cannot learn this from the log.
 */
export const METADATA_GENERATION: PeerRequestType<number, null> = {
  kind: 'metadata-generation',
  timeoutMs: 5000,
  request: jsonBody(count),
  response: EMPTY_BODY,
}
