/**
 * Counts client reads and writes, per partition and per broker, since the replica was opened.
 *
 * The counters only increase; callers derive rates from earlier values. Replication and the broker's own reads are not
 * counted. A batch is counted when the leader appends it, even if its producer must resend it after an election.
 */
import { Histogram } from '../runtime/histogram.ts'

export interface TrafficCounts {
  readonly recordsIn: number
  /** Batch bytes as sent, that is, compressed. */
  readonly bytesIn: number
  readonly bytesOut: number
}

/** Counters with earlier samples, for computing rates: see service/statistics/traffic-rates.ts. */
export interface SampledCounts extends TrafficCounts {
  /** Earlier samples of the counters; null while nothing was counted. */
  samples: number[] | null
}

/** The total traffic of all partitions of a broker. */
export class BrokerTraffic implements SampledCounts {
  recordsIn = 0
  bytesIn = 0
  bytesOut = 0
  samples: number[] | null = null
  /** Latency from the append of a batch to its acknowledgement or timeout. */
  readonly produceLatency: Histogram = new Histogram()
  /** Latency of batch reads from memory or disk, excluding time spent waiting for new batches. */
  readonly readLatency: Histogram = new Histogram()
}

export class PartitionTraffic implements SampledCounts {
  recordsIn = 0
  bytesIn = 0
  bytesOut = 0
  samples: number[] | null = null
  readonly #total: BrokerTraffic

  constructor(total: BrokerTraffic) {
    this.#total = total
  }

  recordWrite(recordCount: number, bytes: number): void {
    this.recordsIn += recordCount
    this.bytesIn += bytes
    this.#total.recordsIn += recordCount
    this.#total.bytesIn += bytes
  }

  recordRead(bytes: number): void {
    this.bytesOut += bytes
    this.#total.bytesOut += bytes
  }
}
