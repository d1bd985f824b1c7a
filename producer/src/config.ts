/** Producer options: defaults and validation. */
import {
  BYTES_SERDE,
  type ClientWarning,
  checkCloseTimeout,
  checkedChoice,
  checkedIntegers,
  invalidOption,
  type Serialize,
} from '@stratalog/client'
import { checkOptions, type OptionHints, type OptionNames } from '@stratalog/proto'
import { Compression, type CompressionName } from '@stratalog/proto/records'
import type { ProducerRecord } from './record.ts'
import type { DeliveryFailure } from './record-ack.ts'

/** The acknowledgement that a batch requires: from a majority of replicas (`all`), from the leader, or none. */
export type AcksName = 'all' | 'leader' | 'none'

/**
 * Chooses a record's partition.
 * @returns 0..partitionCount-1, or `null` for the built-in choice: by key, or the sticky partition if there is no key.
 */
export type Partitioner<K, V> = (record: ProducerRecord<K, V>, partitionCount: number) => number | null

export interface ProducerOptions<K, V> {
  /** Key and value serializers. By default, a `Uint8Array` or string is sent unchanged. */
  readonly keySerde?: Serialize<K>
  readonly valueSerde?: Serialize<V>
  /** Default `all`. */
  readonly acks?: AcksName
  /** Prevents duplicates from retries and preserves order. Default true, but false with `acks: 'none'`. */
  readonly idempotent?: boolean
  /** How long a batch may wait for more records; 0..60,000 ms. The default, 0, waits only for the current tick. */
  readonly lingerMs?: number
  /** Maximum size of a batch; 1 KiB..16 MiB, default 1 MiB. */
  readonly batchBytesMax?: number
  /** Maximum size of a record; 1 KiB..48 MiB, default 8 MiB. A record above `batchBytesMax` gets its own batch. */
  readonly recordBytesMax?: number
  /** Default `none`. */
  readonly compression?: CompressionName
  /** Level for the codec of `compression`; default: the codec's own. */
  readonly compressionLevel?: number
  /** Maximum batches in flight per partition; 1..5 (1..100 when not idempotent), default 5. */
  readonly maxInFlight?: number
  /** Maximum bytes of unacknowledged records; 64 KiB..16 GiB, default 64 MiB. At the limit, `send` waits. */
  readonly bufferMemoryBytes?: number
  /** Time limit from `send` to the acknowledgement, including retries; 1..86,400,000 ms, default 120,000. */
  readonly deliveryTimeoutMs?: number
  /** How long one attempt may take; 1..3,600,000 ms, default 30,000. */
  readonly requestTimeoutMs?: number
  /**
   * How long `close` waits unless the call gives a timeout; 0..3,600,000 ms. Default: the client's `closeTimeoutMs`.
   */
  readonly closeTimeoutMs?: number
  readonly partitioner?: Partitioner<K, V>
  /**
   * Called for failures that no promise reports: batches with records from `enqueue`, and, with `acks: 'none'`, records
   * that counted as sent but were rejected or not confirmed. By default they are logged as errors, or emitted as
   * process warnings if there is no logger.
   */
  readonly onError?: (failure: DeliveryFailure) => void
  /**
   * Accepts timestamps that look like seconds or microseconds, and is called for the first. By default, such a record
   * fails with INVALID_TIMESTAMP, unless it has an `offset`, as a consumed record does.
   */
  readonly onWarning?: (warning: ClientWarning) => void
}

const OPTION_NAMES: OptionNames<ProducerOptions<unknown, unknown>> = {
  keySerde: true,
  valueSerde: true,
  acks: true,
  idempotent: true,
  lingerMs: true,
  batchBytesMax: true,
  recordBytesMax: true,
  compression: true,
  compressionLevel: true,
  maxInFlight: true,
  bufferMemoryBytes: true,
  deliveryTimeoutMs: true,
  requestTimeoutMs: true,
  closeTimeoutMs: true,
  partitioner: true,
  onError: true,
  onWarning: true,
}

/** Error hints for producer options that were mistakenly passed as client options. */
export const PRODUCER_OPTIONS_ADVICE: OptionHints = Object.fromEntries(
  Object.keys(OPTION_NAMES).map((name) => [
    name,
    `it is a producer option: createProducer(clientOrOptions, { ${name} })`,
  ]),
)

/** The resolved options, except those that are functions. */
export interface ProducerConfig {
  readonly acks: AcksName
  readonly idempotent: boolean
  readonly lingerMs: number
  readonly batchBytesMax: number
  readonly recordBytesMax: number
  readonly compression: CompressionName
  readonly compressionLevel: number | undefined
  readonly maxInFlight: number
  readonly bufferMemoryBytes: number
  readonly deliveryTimeoutMs: number
  readonly requestTimeoutMs: number
  readonly closeTimeoutMs: number | undefined
}

const KIB = 1024
const MIB = 1024 * KIB
/** The broker remembers five batches per producer and partition, and can deduplicate only those. */
export const IDEMPOTENT_IN_FLIGHT_MAX = 5
const RANGES = {
  lingerMs: { default: 0, min: 0, max: 60_000 },
  // Batches grow only while `maxInFlight` batches are in flight, so a large limit adds no latency. Every batch has a
  // fixed cost on each replica: raising the limit from 512 KiB to 1 MiB cut the CPU time of three brokers by an eighth.
  batchBytesMax: { default: MIB, min: KIB, max: 16 * MIB },
  recordBytesMax: { default: 8 * MIB, min: KIB, max: 48 * MIB },
  bufferMemoryBytes: { default: 64 * MIB, min: 64 * KIB, max: 16 * KIB * MIB },
  deliveryTimeoutMs: { default: 120_000, min: 1, max: 86_400_000 },
  requestTimeoutMs: { default: 30_000, min: 1, max: 3_600_000 },
}

/** Errors: INVALID_CONFIG naming the option, its value and what is allowed. */
export function resolveProducerConfig<K, V>(options: ProducerOptions<K, V>): ProducerConfig {
  checkOptions('createProducer', options, OPTION_NAMES)
  for (const name of ['partitioner', 'onError', 'onWarning'] as const) {
    const given: unknown = options[name]
    if (given !== undefined && typeof given !== 'function') throw invalidOption(name, given, 'a function')
  }
  const acks = checkedChoice('acks', options.acks, ['all', 'leader', 'none'], 'all')
  const idempotent = options.idempotent ?? acks !== 'none'
  if (idempotent && acks === 'none') {
    throw invalidOption('idempotent', true, 'false with acks "none", because retries require acknowledgements')
  }
  const maxInFlight = { default: 5, min: 1, max: idempotent ? IDEMPOTENT_IN_FLIGHT_MAX : 100 }
  const codecs = Object.keys(Compression) as CompressionName[]
  const compression = checkedChoice('compression', options.compression, codecs, 'none')
  return {
    acks,
    idempotent,
    compression,
    compressionLevel: options.compressionLevel,
    ...checkedIntegers(options, { ...RANGES, maxInFlight }),
    closeTimeoutMs: checkCloseTimeout(options.closeTimeoutMs, 'closeTimeoutMs'),
  }
}

/** Returns the key and value serializers; by default bytes are sent unchanged. Errors: INVALID_CONFIG. */
export function resolveSerializers<K, V>(
  options: ProducerOptions<K, V>,
): { readonly key: Serialize<K>; readonly value: Serialize<V> } {
  const { keySerde, valueSerde } = options
  return { key: checkedSerializer('keySerde', keySerde), value: checkedSerializer('valueSerde', valueSerde) }
}

function checkedSerializer<T>(name: string, serializer: Serialize<T> | undefined): Serialize<T> {
  if (serializer === undefined) return BYTES_SERDE as unknown as Serialize<T>
  if (typeof serializer?.serialize === 'function') return serializer
  throw invalidOption(name, serializer, 'an object with serialize(value, topic)')
}
