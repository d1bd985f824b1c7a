/**
 * Records per-minute statistics: one day for every broker of the cluster, and one hour for this broker's topics and
 * groups.
 *
 * ```
 *  minute ends ─> counters, group lag ─> local ring buffers ─> query the other brokers ─> one ring buffer per broker
 * ```
 * Every broker keeps the history of all brokers. The history therefore survives the loss of a broker, and survives
 * restarts as long as one broker stays up. It is held only in memory: 40 KB per broker, and at most 2 MB for topics and
 * groups. An idle minute costs one check of each partition and one small request to each broker.
 */

import type { BrokerContext } from '../../cluster/broker-context.ts'
import type { ClusterView } from '../../cluster/cluster-view.ts'
import { nullOnError } from '../../cluster/leader-requests.ts'
import type { BrokerTraffic } from '../../partition/traffic.ts'
import type { Histogram } from '../../runtime/histogram.ts'
import type { GroupProgress, TopicLag } from '../groups/group-progress.ts'
import { liveBrokerIds } from '../live-brokers.ts'
import { MinuteRing, type MinuteRow } from './minute-ring.ts'
import { MinuteRings } from './minute-rings.ts'
import {
  BROKER_MINUTES,
  type EncodedMinutes,
  MINUTE_ROWS_BY_NAME,
  type MinutesQuery,
  roundForDisplay,
} from './peer-requests.ts'
import { type Rates, sumOfRates, type TrafficRates } from './traffic-rates.ts'

export interface HistoryRecorderOptions
  extends Pick<BrokerContext, 'brokerId' | 'registry' | 'requests' | 'image' | 'clock'> {
  readonly cluster: Pick<ClusterView, 'liveness'>
  /** Client traffic, excluding internal topics. */
  readonly traffic: BrokerTraffic
  readonly rates: TrafficRates
  /** Snapshots the counters as the baseline for the next minute's rates. */
  readonly resetRateBaseline: (nowMs: number) => void
  /** The groups that this broker coordinates. */
  readonly groups: { localProgress(): Promise<readonly GroupProgress[]> }
}

/** Column indexes that broker rows and topic rows share. */
export const RECORDS_IN_COLUMN = 0
export const BYTES_IN_COLUMN = 1
export const BYTES_OUT_COLUMN = 2
/** Column indexes of broker rows. Each `*_LAG` index is the lag in ms; the next column is the lag in records. */
export const WRITE_P99_COLUMN = 3
export const BROKER_LAG_COLUMN = 4
const BROKER_COLUMN_COUNT = 6
/** The index of the lag in ms in topic rows. */
export const TOPIC_LAG_COLUMN = 3
/** The index of the lag in ms in group rows. */
export const GROUP_LAG_COLUMN = 0

export const MINUTE_MS = 60_000
export const BROKER_MINUTES_MAX: number = 24 * 60
/** The minutes of history kept for each topic and group. */
export const TOPIC_OR_GROUP_MINUTES_MAX = 60
/** The delay before peers are queried, so that a broker whose clock is behind can finish its minute first. */
const PEER_QUERY_DELAY_MS = 5_000
/** The rows for a minute without activity. */
const IDLE_TOPIC: MinuteRow = [0, 0, 0, null, null]
const IDLE_GROUP: MinuteRow = [null, null]
const TOPICS_MAX = 800
const GROUPS_MAX = 800

export class HistoryRecorder {
  readonly #options: HistoryRecorderOptions
  readonly #brokers = new Map<number, MinuteRing>()
  readonly #ringsByKind = {
    topics: new MinuteRings({ idleRow: IDLE_TOPIC, length: TOPIC_OR_GROUP_MINUTES_MAX, countMax: TOPICS_MAX }),
    groups: new MinuteRings({ idleRow: IDLE_GROUP, length: TOPIC_OR_GROUP_MINUTES_MAX, countMax: GROUPS_MAX }),
  }
  #ackLatencyBaseline: Histogram
  /** Whether a peer has supplied the full history of all brokers since this broker started. */
  #hasFetchedAll = false
  #cancelMinute: () => void = () => undefined
  #cancelPeerQuery: () => void = () => undefined

  constructor(options: HistoryRecorderOptions) {
    this.#options = options
    this.#ackLatencyBaseline = options.traffic.produceLatency.copy()
    options.requests.serve(BROKER_MINUTES, ({ fromMinute, all }) => this.#encodeBrokerHistory(fromMinute, all))
    options.requests.serve(MINUTE_ROWS_BY_NAME, (query) => this.#rowsOf(query))
  }

  /** The history of each broker, merged from all reports. */
  get brokers(): ReadonlyMap<number, MinuteRing> {
    return this.#brokers
  }

  /** Starts recording. */
  begin(): void {
    const { clock } = this.#options
    // The current minute, rounded down, except that the last 6 s of a minute count as the next one. This tolerates
    // timers that fire early, and lets a broker that starts in those seconds begin with the next minute.
    const minute = Math.round(clock.nowMs() / MINUTE_MS - 0.4)
    this.#cancelMinute = clock.schedule((minute + 1) * MINUTE_MS - clock.nowMs(), () => {
      this.begin()
      void this.#endMinute(minute)
      this.#cancelPeerQuery = clock.schedule(PEER_QUERY_DELAY_MS, () => void this.#queryPeers(minute))
    })
  }

  close(): void {
    this.#cancelMinute()
    this.#cancelPeerQuery()
  }

  async #endMinute(minute: number): Promise<void> {
    const { clock, traffic, rates, resetRateBaseline, groups, brokerId } = this.#options
    const nowMs = clock.monotonicMs()
    const { recordsIn, bytesIn, bytesOut } = rates.ratesSince('minute', traffic, nowMs)
    const p99 = traffic.produceLatency.since(this.#ackLatencyBaseline).quantile(0.99)
    const topics = this.#activeTopics(nowMs)
    this.#ackLatencyBaseline = traffic.produceLatency.copy()
    resetRateBaseline(nowMs)
    const lags = (await nullOnError(groups.localProgress())) ?? []
    const row = [recordsIn, bytesIn, bytesOut, p99 === null ? null : p99 * 1000, ...worstLagOf(lags)]
    this.#ringOf(brokerId).put(minute, row)
    this.#ringsByKind.topics.put(minute, topicRows(topics, lags))
    this.#ringsByKind.groups.put(
      minute,
      new Map(lags.filter(isActive).map((group) => [group.groupId, worstLagOf([group])])),
    )
  }

  #activeTopics(nowMs: number): Map<string, Rates> {
    const topics = new Map<string, Rates>()
    for (const { topic, traffic } of this.#options.registry.all()) {
      const rates = this.#options.rates.ratesSince('minute', traffic, nowMs)
      if (rates.recordsIn === 0 && rates.bytesOut === 0) continue
      const known = topics.get(topic)
      topics.set(topic, known === undefined ? rates : sumOfRates([known, rates]))
    }
    return topics
  }

  /** Queries the other brokers. After startup, the first one that responds supplies the history of all brokers. */
  async #queryPeers(minute: number): Promise<void> {
    const { cluster, requests, brokerId, image } = this.#options
    const others = liveBrokerIds(cluster).filter((id) => id !== brokerId)
    for (const id of others) {
      const all = !this.#hasFetchedAll
      const oldest = minute + 1 - BROKER_MINUTES_MAX
      const fromMinute = all ? oldest : Math.max(oldest, this.#ringOf(id).end)
      const responses = await nullOnError(requests.send(id, BROKER_MINUTES, { fromMinute, all }))
      if (responses !== null) this.#hasFetchedAll = true
      for (const { brokerId: reportedBrokerId, fromMinute: from, rows } of responses ?? []) {
        const ring = this.#ringOf(reportedBrokerId)
        ring.fillFrom(ring.decode(from, rows))
      }
    }
    for (const id of this.#brokers.keys()) if (!image().brokers.has(id)) this.#brokers.delete(id)
  }

  #ringOf(brokerId: number): MinuteRing {
    return this.#brokers.getOrInsertComputed(brokerId, () => new MinuteRing(BROKER_COLUMN_COUNT, BROKER_MINUTES_MAX))
  }

  #encodeBrokerHistory(fromMinute: number, all: boolean): EncodedMinutes[] {
    const included = [...this.#brokers].filter(([id]) => all || id === this.#options.brokerId)
    return included.map(([brokerId, ring]) => ({ brokerId, ...ring.encode(fromMinute) }))
  }

  #rowsOf({ kind, names, fromMinute, toMinute }: MinutesQuery): MinuteRow[][] {
    const rings = this.#ringsByKind[kind]
    const from = Math.max(fromMinute, toMinute - TOPIC_OR_GROUP_MINUTES_MAX)
    return names.map((name) =>
      Array.from({ length: Math.max(0, toMinute - from) }, (_, index) =>
        rings.row(name, from + index).map((value) => (value === null ? null : roundForDisplay(value))),
      ),
    )
  }
}

function isActive({ memberCount, lagRecords }: GroupProgress): boolean {
  return memberCount > 0 || (lagRecords ?? 0) > 0
}

/** The largest lag in ms and in records; null where no lag is known. */
function worstLagOf(
  lags: readonly Pick<TopicLag, 'lagMs' | 'lagRecords'>[],
): [lagMs: number | null, lagRecords: number | null] {
  return [maxOrNull(lags.map(({ lagMs }) => lagMs)), maxOrNull(lags.map(({ lagRecords }) => lagRecords))]
}

export function maxOrNull(values: readonly (number | null)[]): number | null {
  return values.reduce((a, b) => (a === null || (b !== null && b > a) ? b : a), null)
}

/** Builds a row of rates and worst lag for each topic that has traffic or an active group. */
function topicRows(topics: ReadonlyMap<string, Rates>, groups: readonly GroupProgress[]): Map<string, MinuteRow> {
  const topicLags = groups.filter(isActive).flatMap((group) => group.topics)
  const lags = Map.groupBy(topicLags, ({ topic }) => topic)
  const names = new Set([...topics.keys(), ...lags.keys()])
  return new Map(
    Array.from(names, (name) => {
      const { recordsIn = 0, bytesIn = 0, bytesOut = 0 } = topics.get(name) ?? {}
      return [name, [recordsIn, bytesIn, bytesOut, ...worstLagOf(lags.get(name) ?? [])]]
    }),
  )
}
