/**
 * The job that a load process (a child process that generates benchmark traffic) receives, and the result that it
 * returns. Both are plain data, because they are sent over the IPC channel. A field comment that begins with load
 * kinds, such as "Produce:", applies only to those kinds.
 */
import type { Batching } from '../clients/client.ts'
import type { ClientName } from '../clients/load-client.ts'
import type { Audit } from './arrival-counter.ts'
import type { LatencySummary } from './latency-histogram.ts'
import type { Placement } from './numbering.ts'
import type { Outage } from './outage-watch.ts'
import type { ValueKind } from './payload.ts'

export interface LoadJob {
  /**
   * The kind of load. Among the less obvious ones, `probe` measures write outages while servers fail,
   * and `audit` checks which records arrived. `bare-write` (plain file writes) and
   * `floor` (the machine's lowest latency) are baselines that use no server.
   */
  readonly kind:
    | 'produce'
    | 'consume'
    | 'paced-produce'
    | 'timed-consume'
    | 'single-produce'
    | 'round-trip'
    | 'probe'
    | 'audit'
    | 'bare-write'
    | 'floor'
    | 'keys'
  /** The client library. Default: Stratalog's own. */
  readonly client?: ClientName
  /** The address that the client connects to; unused by bare-write and floor. */
  readonly address: string
  readonly topic: string
  readonly partitionCount: number
  /** For bare-write and floor: an empty directory on the brokers' disk. */
  readonly directory: string
  readonly valueBytes: number
  /** Default `half-random`. */
  readonly valueKind?: ValueKind
  /** Number of records, including those of the warm-up. */
  readonly recordCount: number
  /** Records at the beginning that are written and read like all others but not measured; default 0. */
  readonly warmUpCount?: number
  /** Produce: time limit for the warm-up and, separately, for the measurement. Default: no limit. */
  readonly secondsMax?: number
  /** Single-produce, round-trip and keys: duration of the warm-up; default 0. */
  readonly warmUpSeconds?: number
  /** Single-produce: number of producers, each with its own connections; default 1. */
  readonly producerCount?: number
  /** Timed-consume: number of consumer groups, which all read every record. Default: one consumer without a group. */
  readonly groupCount?: number
  /** Consume: whether each writer's records must be in the order of their numbers; default true. */
  readonly isOrdered?: boolean
  /** Produce: number of the first record; default 0. */
  readonly firstRecord?: number
  /**
   * Produce: number of clients in this process, each with its own connections. They write in rotation.
   * Consume: number of clients that wrote the topic. Default 1.
   */
  readonly writerCount?: number
  /** Consume: number of warm-up passes over the whole topic before the measured pass; default 0. */
  readonly uncountedReadings?: number
  /** Number of keys, which decide the partition; default 0: no keys. */
  readonly keyCount?: number
  /** How partitions are chosen for records without keys; default: round robin. */
  readonly placement?: Placement
  /** Default {@link DEFAULT_BATCHING}. */
  readonly batching?: Batching
  /** If given, Kafka's Java client runs with these settings and otherwise its own defaults, instead of `batching`. */
  readonly kafkaSettings?: Readonly<Record<string, string>>
  /** Bare-write and floor: number of replicas; default 1. */
  readonly copyCount?: number
  /** Bare-write and floor: whether each write is synced; default true. */
  readonly isSynced?: boolean
  /** Paced-produce and probe: records per second. */
  readonly ratePerSecond?: number
  /** Probe: a file that the load creates once every partition has a record. Its schedule starts then. */
  readonly readyPath?: string
  readonly keys?: {
    readonly operation: 'get' | 'append'
    /** Number of calls in flight, on one client. */
    readonly concurrency: number
    /** Whether the topic has its `keyCount` keys already. Otherwise the load writes them first. */
    readonly isPopulated: boolean
  }
  /** Server processes whose CPU time is measured too, by name. */
  readonly serverPids?: Readonly<Record<string, number>>
}

/** The defaults of Stratalog's producer. */
export const DEFAULT_BATCHING: Batching = {
  batchBytesMax: 1024 * 1024,
  lingerMs: 0,
  inFlightMax: 5,
  compression: 'none',
}

/** The result of a load, measured from the end of the warm-up to the last acknowledgement or record. */
export interface LoadResult {
  readonly records: number
  /** Bytes of values, without framing. */
  readonly valueBytes: number
  readonly seconds: number
  /** User and system time of the load process. */
  readonly cpuSeconds: number
  readonly peakRssBytes: number
  /** User and system time of each server process, by name. */
  readonly serverCpuSeconds: Readonly<Record<string, number>>
  /** The latencies that this kind of load measures, by name. */
  readonly latencies: Readonly<Record<string, LatencySummary>>
  /** Produce: total number of records, including the warm-up. */
  readonly writtenCount?: number
  /** Keys: total number of gets, including the warm-up. */
  readonly getCount?: number
  readonly outage?: Outage
  readonly audit?: Audit
}
