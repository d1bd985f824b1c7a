/** Options of a producer: defaults, ranges, and contradictions. */
import {
  BYTES_SERDE,
  type ClientWarning,
  checkCloseTimeout,
  checkedChoice,
  checkedIntegers,
  invalidOption,
  type Serialize,
} from '@stratalog/client'
import { type Advice, checkOptions, type OptionNames } from '@stratalog/proto'
import { Compression, type CompressionName, checkCodec } from '@stratalog/proto/records'
import type { ProducerRecord } from './record.ts'
import type { DeliveryFailure } from './record-ack.ts'

/** Who must have a batch before it counts as sent: a majority of replicas, the leader, or nobody. */
export type AcksName = 'all' | 'leader' | 'none'

/** @returns 0..partitionCount-1, or `null` for the built-in choice: by key, or sticky without one. */
export type Partitioner<K, V> = (record: ProducerRecord<K, V>, partitionCount: number) => number | null

export interface ProducerOptions<K, V> {
  /** Default of both: bytes (`Uint8Array` or string) as they are. */
  readonly keySerde?: Serialize<K>
  readonly valueSerde?: Serialize<V>
  /** Default `all`. */
  readonly acks?: AcksName
  /** No duplicates from retries, and order is kept. Default true, but false with `acks: 'none'`. */
  readonly idempotent?: boolean
  /** How long a batch may wait for more records; 0..60,000 ms, default 0: until the end of the tick. */
  readonly lingerMs?: number
  /** A batch is sent when it would grow beyond this; 1 KiB..16 MiB, default 1 MiB. */
  readonly batchBytesMax?: number
  /** Largest record; one beyond `batchBytesMax` has a batch of its own. 1 KiB..48 MiB, default 8 MiB. */
  readonly recordBytesMax?: number
  /** Default `none`. */
  readonly compression?: CompressionName
  /** Level for the codec of `compression`; default: the codec's own. */
  readonly compressionLevel?: number
  /** Unanswered batches of one partition; 1..5 (1..100 when not idempotent), default 5. */
  readonly maxInFlight?: number
  /** Bytes of records not acknowledged yet; 64 KiB..16 GiB, default 64 MiB. `send` waits when it is reached. */
  readonly bufferMemoryBytes?: number
  /** From `send` to the acknowledgement, retries included; 1..86,400,000 ms, default 120,000. */
  readonly deliveryTimeoutMs?: number
  /** How long one attempt may take; 1..3,600,000 ms, default 30,000. */
  readonly requestTimeoutMs?: number
  /** How long `close` waits unless the call has a time; 0..3,600,000 ms. Default: the client's `closeTimeoutMs`. */
  readonly closeTimeoutMs?: number
  readonly partitioner?: Partitioner<K, V>
  /**
   * Called for failures that no promise reports: batches with records given to `enqueue`, and with `acks: 'none'` records that
   * counted as sent but were rejected or not confirmed. Default: they are logged as errors, or without a logger warnings of Node.
   */
  readonly onError?: (failure: DeliveryFailure) => void
  /** Called once for each kind of probable mistake. Default: they are logged, or without a logger warnings of Node. */
  readonly onWarning?: (warning: ClientWarning) => void
}

const OPTIONS: OptionNames<ProducerOptions<unknown, unknown>> = {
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

/** Advice for producer options that were given to the client. */
export const PRODUCER_OPTIONS_ADVICE: Advice = Object.fromEntries(
  Object.keys(OPTIONS).map((name) => [name, `it is the producer's: createProducer(clientOrOptions, { ${name} })`]),
)

/** Without the options that are functions. */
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
/** The broker remembers five batches per producer and partition: it recognises a repetition of these only. */
export const IDEMPOTENT_IN_FLIGHT_MAX = 5
const RANGES = {
  lingerMs: { default: 0, min: 0, max: 60_000 },
  // Batches grow only while `maxInFlight` are unanswered, so a large limit costs no latency. Each is handled once by
  // every replica: 1 MiB instead of 512 KiB took an eighth off the CPU time of three brokers.
  batchBytesMax: { default: MIB, min: KIB, max: 16 * MIB },
  recordBytesMax: { default: 8 * MIB, min: KIB, max: 48 * MIB },
  bufferMemoryBytes: { default: 64 * MIB, min: 64 * KIB, max: 16 * KIB * MIB },
  deliveryTimeoutMs: { default: 120_000, min: 1, max: 86_400_000 },
  requestTimeoutMs: { default: 30_000, min: 1, max: 3_600_000 },
}

/** Errors: INVALID_CONFIG naming the option, its value and what is allowed. */
export function resolveProducerConfig<K, V>(options: ProducerOptions<K, V>): ProducerConfig {
  checkOptions('createProducer', options, OPTIONS)
  for (const name of ['partitioner', 'onError', 'onWarning'] as const) {
    const given: unknown = options[name]
    if (given !== undefined && typeof given !== 'function') throw invalidOption(name, given, 'a function')
  }
  const acks = checkedChoice('acks', options.acks, ['all', 'leader', 'none'], 'all')
  const idempotent = options.idempotent ?? acks !== 'none'
  if (idempotent && acks === 'none') {
    throw invalidOption('idempotent', true, 'false with acks "none", as nothing is answered that could be retried')
  }
  const maxInFlight = { default: 5, min: 1, max: idempotent ? IDEMPOTENT_IN_FLIGHT_MAX : 100 }
  const codecs = Object.keys(Compression) as CompressionName[]
  const compression = checkedChoice('compression', options.compression, codecs, 'none')
  checkCodec(compression)
  return {
    acks,
    idempotent,
    compression,
    compressionLevel: options.compressionLevel,
    ...checkedIntegers(options, { ...RANGES, maxInFlight }),
    closeTimeoutMs: checkCloseTimeout(options.closeTimeoutMs, 'closeTimeoutMs'),
  }
}

/** The serialisers of the options; by default bytes are sent as they are. Errors: INVALID_CONFIG. */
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
