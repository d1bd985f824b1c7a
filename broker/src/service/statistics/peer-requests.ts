/**
 * Peer requests for topic statistics.
 *
 * Bodies are JSON. Rows are arrays of numbers, because there may be 10,000 of them.
 */
import * as v from '@badrap/valita'
import { list, wholeNumber } from '../../metadata/metadata-codec.ts'
import type { LogDetails } from '../../partition/log-details.ts'
import { EMPTY_BODY, jsonBody, type PeerRequestType } from '../../peer/peer-requests.ts'
import type { MinuteRow } from './minute-ring.ts'
import type { Rates } from './traffic-rates.ts'

const count = wholeNumber(0)
const number = v.number()
const text = v.string()
const partitionFields = { topicId: text, partition: count }
const timeoutMs = 2000

export type RateRow = readonly [recordsIn: number, bytesIn: number, bytesOut: number]

export type TopicRow = readonly [
  topicId: string,
  /** The number of the topic's partitions that the broker leads. */
  leaderCount: number,
  /** The total size of those partitions. */
  logBytes: number,
  /** The number of those partitions that lack a replica or free disk space. */
  faultyCount: number,
  ...rates: RateRow,
]

export interface BrokerStatistics {
  /** Client traffic, excluding internal topics. */
  readonly rates: RateRow
  /** One row for each topic in which the broker leads a partition or serves client traffic. */
  readonly topics: readonly TopicRow[]
  /** By topic id, the bytes in the bucket of the tiered partitions that it leads. */
  readonly remoteBytes: Readonly<Record<string, number>>
  /** For each row of `topics`, the records in the partitions that it leads. */
  readonly recordCounts: readonly number[]
}

const rateRow: v.Type<RateRow> = v.tuple([number, number, number])

/** Requests a broker's statistics for each topic. */
export const TOPIC_STATISTICS: PeerRequestType<null, BrokerStatistics> = {
  kind: 'topic-figures',
  timeoutMs,
  request: EMPTY_BODY,
  response: jsonBody(
    v.object({
      rates: rateRow,
      topics: list(v.tuple([text, count, count, count, number, number, number])),
      remoteBytes: v.record(count),
      recordCounts: list(count),
    }),
  ),
}

export type PartitionRow = readonly [partition: number, ...rates: RateRow]

/** Requests the traffic rates of a topic's partitions on a broker. */
export const PARTITION_RATES: PeerRequestType<{ readonly topicId: string }, readonly PartitionRow[]> = {
  kind: 'partition-rates',
  timeoutMs,
  request: jsonBody(v.object({ topicId: text })),
  response: jsonBody(list(v.tuple([count, number, number, number]))),
}

export interface LeaderLogDetails extends LogDetails {
  /** The time at which the broker became the leader, ms since 1970. */
  readonly leaderSinceMs: number
}

/** Requests the details of a partition's log from its leader. */
export const LEADER_LOG: PeerRequestType<{ readonly topicId: string; readonly partition: number }, LeaderLogDetails> = {
  kind: 'leader-log',
  timeoutMs: 5000,
  request: jsonBody(v.object(partitionFields)),
  response: jsonBody(
    v.object({
      flushedEndOffset: count,
      leaders: list(v.object({ leaderId: count.nullable(), leaderEpoch: count, startOffset: count })),
      segments: list(v.object({ baseOffset: count, bytes: count, newestAtMs: number.nullable() })),
      segmentCount: count,
      leaderSinceMs: number,
    }),
  ),
}

export interface RetentionQuery {
  readonly topicId: string
  /** The proposed settings of the topic. */
  readonly configs: Readonly<Record<string, string>>
}

/** Requests how many more bytes retention would delete from a broker's replicas of a topic under proposed settings. */
export const EXPIRING_BYTES: PeerRequestType<RetentionQuery, number> = {
  kind: 'expiring-bytes',
  timeoutMs,
  request: jsonBody(v.object({ topicId: text, configs: v.record(text) })),
  response: jsonBody(count),
}

/** A broker's statistics, one row per minute from `fromMinute` on, as encoded by MinuteRing.encode. */
export interface EncodedMinutes {
  readonly brokerId: number
  readonly fromMinute: number
  readonly rows: Buffer
}

const encodedMinutes: v.Type<EncodedMinutes> = v.object({
  brokerId: count,
  fromMinute: count,
  rows: text.map((base64) => Buffer.from(base64, 'base64')),
})

/** Requests a broker's recent per-minute statistics; with `all`, also its copy of the other brokers' statistics. */
export const BROKER_MINUTES: PeerRequestType<
  { readonly fromMinute: number; readonly all: boolean },
  readonly EncodedMinutes[]
> = {
  kind: 'broker-minutes',
  timeoutMs: 5000,
  request: jsonBody(v.object({ fromMinute: count, all: v.boolean() })),
  response: {
    encode: (brokers) =>
      Buffer.from(JSON.stringify(brokers.map((each) => ({ ...each, rows: each.rows.toString('base64') })))),
    decode: jsonBody(list(encodedMinutes)).decode,
  },
}

export interface MinutesQuery {
  readonly kind: 'topics' | 'groups'
  readonly names: readonly string[]
  readonly fromMinute: number
  /** Exclusive. */
  readonly toMinute: number
}

/** Requests a broker's recent per-minute rows for topics or groups. The response is indexed by name, then minute. */
export const MINUTE_ROWS_BY_NAME: PeerRequestType<MinutesQuery, readonly (readonly MinuteRow[])[]> = {
  kind: 'named-minutes',
  timeoutMs,
  request: jsonBody(
    v.object({
      kind: v.union(v.literal('topics'), v.literal('groups')),
      names: list(text),
      fromMinute: count,
      toMinute: count,
    }),
  ),
  response: jsonBody(list(list(list(number.nullable())))),
}

export function toRateRow({ recordsIn, bytesIn, bytesOut }: Rates): RateRow {
  return [roundForDisplay(recordsIn), roundForDisplay(bytesIn), roundForDisplay(bytesOut)]
}

/** Rounds to four significant digits, which is precise enough for display. */
export function roundForDisplay(rate: number): number {
  return rate === 0 ? 0 : Number(rate.toPrecision(4))
}
