/**
 * Queries the per-minute history of the cluster, brokers, topics and groups. See history-recorder.ts for how it is
 * recorded.
 */

import type { ClusterView } from '../../cluster/cluster-view.ts'
import type { PeerRequests } from '../../peer/peer-requests.ts'
import type { Clock } from '../../runtime/clock.ts'
import { queryLiveBrokers } from '../live-brokers.ts'
import {
  BROKER_LAG_COLUMN,
  BYTES_IN_COLUMN,
  BYTES_OUT_COLUMN,
  GROUP_LAG_COLUMN,
  type HistoryRecorder,
  MINUTE_MS,
  maxOrNull,
  RECORDS_IN_COLUMN,
  TOPIC_LAG_COLUMN,
  TOPIC_OR_GROUP_MINUTES_MAX,
  WRITE_P99_COLUMN,
} from './history-recorder.ts'
import type { MinuteRing, MinuteRow } from './minute-ring.ts'
import { MINUTE_ROWS_BY_NAME, type MinutesQuery, roundForDisplay } from './peer-requests.ts'

/** One value per minute, oldest first; null where unknown. */
export type MinuteValues = readonly (number | null)[]

export interface MinuteHistory {
  /** End of the last minute in the history, ms since 1970. */
  readonly endAtMs: number
  /** Rates are per second. This list and the following ones are empty if the metric does not apply. */
  readonly recordsIn: MinuteValues
  readonly bytesIn: MinuteValues
  readonly bytesOut: MinuteValues
  /** The p99 write latency of the slowest broker. */
  readonly writeP99Ms: MinuteValues
  /** The lag of the group that is furthest behind. */
  readonly lagMs: MinuteValues
  readonly lagRecords: MinuteValues
}

export interface HistoryOptions {
  readonly recorder: Pick<HistoryRecorder, 'brokers'>
  readonly cluster: Pick<ClusterView, 'liveness'>
  readonly requests: PeerRequests
  readonly clock: Pick<Clock, 'nowMs'>
}

type Kind = MinutesQuery['kind']

export class History {
  readonly #options: HistoryOptions

  constructor(options: HistoryOptions) {
    this.#options = options
  }

  /** End of the last minute that can be reported, ms since 1970. */
  get endAtMs(): number {
    return this.#endMinute() * MINUTE_MS
  }

  /** @param brokerId null = the whole cluster. */
  ofBrokers(minuteCount: number, brokerId: number | null): MinuteHistory {
    const { recorder } = this.#options
    const rings = brokerId === null ? [...recorder.brokers.values()] : [recorder.brokers.get(brokerId)]
    const end = this.#endMinute()
    const read = (column: number, combine: (values: MinuteValues) => number | null): MinuteValues =>
      minutesBefore(end, minuteCount).map((minute) => {
        const value = combine(rings.map((ring) => ring?.at(minute, column) ?? null))
        return value === null ? null : roundForDisplay(value)
      })
    return {
      endAtMs: end * MINUTE_MS,
      recordsIn: read(RECORDS_IN_COLUMN, total),
      bytesIn: read(BYTES_IN_COLUMN, total),
      bytesOut: read(BYTES_OUT_COLUMN, total),
      writeP99Ms: read(WRITE_P99_COLUMN, maxOrNull),
      lagMs: read(BROKER_LAG_COLUMN, maxOrNull),
      // The column after each lag in ms holds the lag in records.
      lagRecords: read(BROKER_LAG_COLUMN + 1, maxOrNull),
    }
  }

  /** Returns one history per name, in order. Each covers at most the last hour. */
  async ofTopics(names: readonly string[], minuteCount: number): Promise<readonly MinuteHistory[]> {
    return await this.#queryByName('topics', names, minuteCount, (rowsOf, minutes) => {
      const traffic = (column: number): MinuteValues =>
        minutes.map((minute, index) =>
          this.#isTrafficIncomplete(minute, rowsOf(index)) ? null : total(valuesIn(rowsOf(index), column)),
        )
      return {
        recordsIn: traffic(RECORDS_IN_COLUMN),
        bytesIn: traffic(BYTES_IN_COLUMN),
        bytesOut: traffic(BYTES_OUT_COLUMN),
        lagMs: minutes.map((_, index) => maxOrNull(valuesIn(rowsOf(index), TOPIC_LAG_COLUMN))),
        lagRecords: minutes.map((_, index) => maxOrNull(valuesIn(rowsOf(index), TOPIC_LAG_COLUMN + 1))),
      }
    })
  }

  /** As {@link ofTopics}. */
  async ofGroups(names: readonly string[], minuteCount: number): Promise<readonly MinuteHistory[]> {
    return await this.#queryByName('groups', names, minuteCount, (rowsOf, minutes) => ({
      recordsIn: [],
      bytesIn: [],
      bytesOut: [],
      lagMs: minutes.map((_, index) => maxOrNull(valuesIn(rowsOf(index), GROUP_LAG_COLUMN))),
      lagRecords: minutes.map((_, index) => maxOrNull(valuesIn(rowsOf(index), GROUP_LAG_COLUMN + 1))),
    }))
  }

  /**
   * Queries all brokers for the rows of the named topics or groups, and builds one history per name.
   * @param buildHistory builds a history. Its `rowsOf` returns each broker's row for the minute at an index of
   * `minutes`.
   */
  async #queryByName(
    kind: Kind,
    names: readonly string[],
    minuteCount: number,
    buildHistory: (
      rowsOf: (index: number) => BrokerRows,
      minutes: readonly number[],
    ) => Omit<MinuteHistory, 'endAtMs' | 'writeP99Ms'>,
  ): Promise<readonly MinuteHistory[]> {
    if (names.length === 0) return []
    const end = this.#endMinute()
    const minutes = minutesBefore(end, Math.min(minuteCount, TOPIC_OR_GROUP_MINUTES_MAX))
    const query = { kind, names, fromMinute: minutes[0] ?? end, toMinute: end }
    const responses = await queryLiveBrokers(this.#options, MINUTE_ROWS_BY_NAME, query)
    return names.map((_, nameIndex) => {
      const rowsOf = (index: number): BrokerRows =>
        new Map(Array.from(responses, ([brokerId, rows]) => [brokerId, rows?.[nameIndex]?.[index] ?? null]))
      return { endAtMs: end * MINUTE_MS, writeP99Ms: [], ...buildHistory(rowsOf, minutes) }
    })
  }

  /** Whether a broker served clients in that minute but did not report which topics. */
  #isTrafficIncomplete(minute: number, rows: BrokerRows): boolean {
    for (const [brokerId, ring] of this.#options.recorder.brokers) {
      const known = rows.get(brokerId)?.[RECORDS_IN_COLUMN] ?? null
      if (known === null && hasServedClients(ring, minute)) return true
    }
    return false
  }

  /** One past the last minute that every broker has reported. */
  #endMinute(): number {
    const { recorder, cluster, clock } = this.#options
    const currentMinute = Math.floor(clock.nowMs() / MINUTE_MS)
    const isAnyReportPending = [...cluster.liveness()].some(
      ([id, { isUp }]) => isUp && recorder.brokers.get(id)?.end === currentMinute - 1,
    )
    return isAnyReportPending ? currentMinute - 1 : currentMinute
  }
}

/** Each broker's row for a minute; null for a broker that does not respond. */
type BrokerRows = ReadonlyMap<number, MinuteRow | null>

function valuesIn(rows: BrokerRows, column: number): MinuteValues {
  return Array.from(rows.values(), (row) => row?.[column] ?? null)
}

function hasServedClients(ring: MinuteRing, minute: number): boolean {
  return (ring.at(minute, RECORDS_IN_COLUMN) ?? 0) > 0 || (ring.at(minute, BYTES_OUT_COLUMN) ?? 0) > 0
}

function minutesBefore(end: number, count: number): number[] {
  return Array.from({ length: count }, (_, index) => end - count + index)
}

/** Sums the known values; null if no value is known. */
function total(values: MinuteValues): number | null {
  return values.reduce((sum, value) => (value === null ? sum : (sum ?? 0) + value), null)
}
