/**
 * Queries the per-minute history of the cluster, brokers, topics and groups. See history-recorder.ts for how it is
 * recorded.
 */
import type { ClusterView } from '../../cluster/cluster-view.ts'
import { nullOnError } from '../../cluster/leader-requests.ts'
import type { PeerRequests } from '../../peer/peer-requests.ts'
import type { Clock } from '../../runtime/clock.ts'
import {
  BROKER_LAG,
  BYTES_IN,
  BYTES_OUT,
  GROUP_LAG,
  greatest,
  type HistoryRecorder,
  MINUTE_MS,
  NAMED_MINUTES_MAX,
  RECORDS_IN,
  TOPIC_LAG,
  WRITE_P99_MS,
} from './history-recorder.ts'
import type { MinuteRing, MinuteRow } from './minute-ring.ts'
import { type MinutesQuery, NAMED_MINUTES, rounded } from './peer-requests.ts'

/** One value per minute, oldest first; null where unknown. */
export type Values = readonly (number | null)[]

export interface MinuteHistory {
  /** End of the last minute, ms since 1970. */
  readonly endAtMs: number
  /** Rates are per second. A list is empty if its value does not apply. */
  readonly recordsIn: Values
  readonly bytesIn: Values
  readonly bytesOut: Values
  /** The p99 write latency of the slowest broker. */
  readonly writeP99Ms: Values
  /** The lag of the group that is furthest behind. */
  readonly lagMs: Values
  readonly lagRecords: Values
}

export interface HistoryOptions {
  readonly recorder: Pick<HistoryRecorder, 'brokers'>
  readonly cluster: Pick<ClusterView, 'liveness'>
  readonly requests: PeerRequests
  readonly clock: Pick<Clock, 'nowMs'>
}

type Kind = MinutesQuery['kind']

/** One broker's rows, indexed by name, then minute. */
type NamedRows = readonly (readonly MinuteRow[])[]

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
    const read = (column: number, combine: (values: Values) => number | null): Values =>
      minutesBefore(end, minuteCount).map((minute) => {
        const value = combine(rings.map((ring) => ring?.at(minute, column) ?? null))
        return value === null ? null : rounded(value)
      })
    return {
      endAtMs: end * MINUTE_MS,
      recordsIn: read(RECORDS_IN, total),
      bytesIn: read(BYTES_IN, total),
      bytesOut: read(BYTES_OUT, total),
      writeP99Ms: read(WRITE_P99_MS, greatest),
      lagMs: read(BROKER_LAG, greatest),
      lagRecords: read(BROKER_LAG + 1, greatest),
    }
  }

  /** Returns one history per name, in order. Each covers at most the last hour. */
  async ofTopics(names: readonly string[], minuteCount: number): Promise<readonly MinuteHistory[]> {
    return await this.#ofNamed('topics', names, minuteCount, (rowsOf, minutes) => {
      const traffic = (column: number): Values =>
        minutes.map((minute, index) =>
          this.#isTrafficIncomplete(minute, rowsOf(index)) ? null : total(valuesIn(rowsOf(index), column)),
        )
      return {
        recordsIn: traffic(RECORDS_IN),
        bytesIn: traffic(BYTES_IN),
        bytesOut: traffic(BYTES_OUT),
        lagMs: minutes.map((_, index) => greatest(valuesIn(rowsOf(index), TOPIC_LAG))),
        lagRecords: minutes.map((_, index) => greatest(valuesIn(rowsOf(index), TOPIC_LAG + 1))),
      }
    })
  }

  /** As {@link ofTopics}. */
  async ofGroups(names: readonly string[], minuteCount: number): Promise<readonly MinuteHistory[]> {
    return await this.#ofNamed('groups', names, minuteCount, (rowsOf, minutes) => ({
      recordsIn: [],
      bytesIn: [],
      bytesOut: [],
      lagMs: minutes.map((_, index) => greatest(valuesIn(rowsOf(index), GROUP_LAG))),
      lagRecords: minutes.map((_, index) => greatest(valuesIn(rowsOf(index), GROUP_LAG + 1))),
    }))
  }

  /**
   * Queries all brokers for the rows of the named topics or groups, and builds one history per name.
   * @param read builds a history. Its `rowsOf` returns each broker's row for the minute at an index of `minutes`.
   */
  async #ofNamed(
    kind: Kind,
    names: readonly string[],
    minuteCount: number,
    read: (
      rowsOf: (index: number) => BrokerRows,
      minutes: readonly number[],
    ) => Omit<MinuteHistory, 'endAtMs' | 'writeP99Ms'>,
  ): Promise<readonly MinuteHistory[]> {
    const end = this.#endMinute()
    const minutes = minutesBefore(end, Math.min(minuteCount, NAMED_MINUTES_MAX))
    const responses = await this.#queryBrokers({ kind, names, fromMinute: minutes[0] ?? end, toMinute: end })
    return names.map((_, name) => {
      const rowsOf = (index: number): BrokerRows =>
        new Map(Array.from(responses, ([brokerId, rows]) => [brokerId, rows?.[name]?.[index] ?? null]))
      return { endAtMs: end * MINUTE_MS, writeP99Ms: [], ...read(rowsOf, minutes) }
    })
  }

  async #queryBrokers(query: MinutesQuery): Promise<ReadonlyMap<number, NamedRows | null>> {
    if (query.names.length === 0) return new Map()
    const { cluster, requests } = this.#options
    const up = [...cluster.liveness()].flatMap(([brokerId, { isUp }]) => (isUp ? [brokerId] : []))
    const responses = await Promise.all(up.map((id) => nullOnError(requests.send(id, NAMED_MINUTES, query))))
    return new Map(up.map((id, index) => [id, responses[index]!]))
  }

  /** Whether a broker served clients in that minute but did not report which topics. */
  #isTrafficIncomplete(minute: number, rows: BrokerRows): boolean {
    for (const [brokerId, ring] of this.#options.recorder.brokers) {
      const known = rows.get(brokerId)?.[RECORDS_IN] ?? null
      if (known === null && hasServed(ring, minute)) return true
    }
    return false
  }

  /** One past the last minute that every broker has reported. */
  #endMinute(): number {
    const { recorder, cluster, clock } = this.#options
    const now = Math.floor(clock.nowMs() / MINUTE_MS)
    const isLate = [...cluster.liveness()].some(([id, { isUp }]) => isUp && recorder.brokers.get(id)?.end === now - 1)
    return isLate ? now - 1 : now
  }
}

/** Each broker's row for a minute; null for a broker that does not respond. */
type BrokerRows = ReadonlyMap<number, MinuteRow | null>

function valuesIn(rows: BrokerRows, column: number): Values {
  return Array.from(rows.values(), (row) => row?.[column] ?? null)
}

function hasServed(ring: MinuteRing, minute: number): boolean {
  return (ring.at(minute, RECORDS_IN) ?? 0) > 0 || (ring.at(minute, BYTES_OUT) ?? 0) > 0
}

function minutesBefore(end: number, count: number): number[] {
  return Array.from({ length: count }, (_, index) => end - count + index)
}

/** Null if no value is known. */
function total(values: Values): number | null {
  return values.reduce((sum, value) => (value === null ? sum : (sum ?? 0) + value), null)
}
