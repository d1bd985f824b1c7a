/** Consumer options: defaults and validation. */
import {
  checkCloseTimeout,
  checkedChoice,
  checkedInteger,
  type Deserialize,
  invalidOption,
  type NumberRange,
} from '@stratalog/client'
import { checkOptions, type OptionHints, type OptionNames } from '@stratalog/proto'
import { ISOLATIONS, type Isolation } from './isolation.ts'

export type OutOfRangePolicy = 'fail' | 'earliest' | 'latest'

export type DeserializationPolicy = 'fail' | 'skip' | 'raw'

/** Every option has a default. */
export interface ConsumerOptions<K = Buffer, V = Buffer> {
  /**
   * Maximum bytes of batches that the whole consumer buffers or has in flight; 1 byte..4 GiB, default 64 MiB. Each
   * partition gets an equal share, which it can exceed by at most one batch. Batches that the application is reading,
   * and their decompressed data, are not counted.
   */
  readonly prefetchBytesMax?: number | undefined
  /**
   * Upper limit on one partition's share of `prefetchBytesMax`; 1 byte..1 GiB, default 8 MiB. The broker rejects values
   * above its `limits.fetch.credit.bytes.max` (16 MiB by default).
   */
  readonly partitionCreditBytes?: number | undefined
  /**
   * The action when the requested offset does not exist, or the topic was deleted and re-created. `fail` (the default)
   * makes the iteration throw OFFSET_OUT_OF_RANGE or UNKNOWN_TOPIC_ID. `earliest` and `latest` resume at that position
   * and emit a `reset` event. After a log truncation, both resume at the offset where the log was truncated. So does
   * a group member under `fail`, which reports `LOG_TRUNCATED`.
   */
  readonly onOutOfRange?: OutOfRangePolicy | undefined
  /**
   * `committed` (the default) delivers a transaction's records once it commits. `uncommitted` also delivers the records
   * of open and aborted transactions.
   */
  readonly isolation?: Isolation | undefined
  /**
   * The consumer's rack or zone, at most 255 characters; Kafka's `client.rack`. A partition is read from a replica
   * whose broker has the same `broker.rack`, or from its leader if no such replica is caught up. Default: none, so
   * leaders serve all reads.
   */
  readonly rack?: string | undefined
  /** The key deserializer; by default, the raw bytes are returned. */
  readonly keySerde?: Deserialize<K> | undefined
  readonly valueSerde?: Deserialize<V> | undefined
  /**
   * The action when a deserializer throws. `fail` (the default) makes reading `key` or `value` throw
   * SERIALIZATION_FAILED. `skip` deserializes each record before delivery, drops those that fail and emits `skipped`.
   * `raw` returns the Buffer instead and sets `deserializationError`.
   */
  readonly onDeserializationError?: DeserializationPolicy | undefined
  /**
   * Time without a response after which a broker counts as stalled. The consumer then emits `stalled` and reconnects.
   * 100..3,600,000 ms, default 30,000.
   */
  readonly stallTimeoutMs?: number | undefined
  /**
   * How long `close` waits unless the call gives a timeout; 0..3,600,000 ms. Default: the client's `closeTimeoutMs`.
   */
  readonly closeTimeoutMs?: number | undefined
  /** Whether to check each batch's CRC-32C. That costs less than a second of CPU time per GB. Default true. */
  readonly verifyCrc?: boolean | undefined
}

const OPTIONS: OptionNames<ConsumerOptions> = {
  prefetchBytesMax: true,
  partitionCreditBytes: true,
  onOutOfRange: true,
  isolation: true,
  rack: true,
  keySerde: true,
  valueSerde: true,
  onDeserializationError: true,
  stallTimeoutMs: true,
  closeTimeoutMs: true,
  verifyCrc: true,
}

/** Error hints for options that belong to `subscribe` or `assign` instead. */
const ADVICE: OptionHints = {
  group: 'a group is joined with consumer.subscribe({ group, topics, from })',
  groupId: 'a group is joined with consumer.subscribe({ group, topics, from })',
  topics: 'topics are given to consumer.subscribe or consumer.assign',
  from: 'the start position is passed to consumer.subscribe or consumer.assign',
}

/** Error hints for consumer options that were mistakenly passed as client options. */
export const CONSUMER_OPTIONS_ADVICE: OptionHints = {
  ...ADVICE,
  ...Object.fromEntries(
    Object.keys(OPTIONS).map((name) => [name, `it is a consumer option: createConsumer(clientOrOptions, { ${name} })`]),
  ),
}

/** An options type after defaults are applied, so that every option has a value. */
export type Resolved<Options> = { readonly [Name in keyof Options]-?: Exclude<Options[Name], undefined> }

export interface ResolvedConsumerOptions<K, V>
  extends Resolved<Omit<ConsumerOptions, 'keySerde' | 'valueSerde' | 'closeTimeoutMs'>> {
  /** null = return the raw bytes. */
  readonly keyDeserializer: Deserialize<K> | null
  readonly valueDeserializer: Deserialize<V> | null
  readonly closeTimeoutMs: number | undefined
}

const RACK_LENGTH_MAX = 255
const MIB = 1024 * 1024
const PREFETCH_BYTES: NumberRange = { default: 64 * MIB, min: 1, max: 4096 * MIB }
const PARTITION_CREDIT_BYTES: NumberRange = { default: 8 * MIB, min: 1, max: 1024 * MIB }
const STALL_TIMEOUT_MS: NumberRange = { default: 30_000, min: 100, max: 3_600_000 }

/** Errors: INVALID_CONFIG naming the option, its value and what is allowed. */
export function resolveConsumerOptions<K, V>(options: ConsumerOptions<K, V>): ResolvedConsumerOptions<K, V> {
  checkOptions('createConsumer', options, OPTIONS, ADVICE)
  const { onOutOfRange, onDeserializationError, verifyCrc = true } = options
  if (typeof verifyCrc !== 'boolean') throw invalidOption('verifyCrc', verifyCrc, 'true or false')
  return {
    prefetchBytesMax: checkedInteger('prefetchBytesMax', options.prefetchBytesMax, PREFETCH_BYTES),
    partitionCreditBytes: checkedInteger('partitionCreditBytes', options.partitionCreditBytes, PARTITION_CREDIT_BYTES),
    onOutOfRange: checkedChoice('onOutOfRange', onOutOfRange, ['fail', 'earliest', 'latest'], 'fail'),
    isolation: checkedChoice('isolation', options.isolation, ISOLATIONS, 'committed'),
    rack: checkedRack(options.rack ?? ''),
    keyDeserializer: checkedDeserializer('keySerde', options.keySerde),
    valueDeserializer: checkedDeserializer('valueSerde', options.valueSerde),
    onDeserializationError: checkedChoice(
      'onDeserializationError',
      onDeserializationError,
      ['fail', 'skip', 'raw'],
      'fail',
    ),
    stallTimeoutMs: checkedInteger('stallTimeoutMs', options.stallTimeoutMs, STALL_TIMEOUT_MS),
    closeTimeoutMs: checkCloseTimeout(options.closeTimeoutMs, 'closeTimeoutMs'),
    verifyCrc,
  }
}

export function checkedRack(rack: string): string {
  if (typeof rack === 'string' && rack.length <= RACK_LENGTH_MAX) return rack
  throw invalidOption('rack', rack, `a string of at most ${RACK_LENGTH_MAX} characters`)
}

function checkedDeserializer<T>(name: string, value: Deserialize<T> | undefined): Deserialize<T> | null {
  if (value === undefined) return null
  if (typeof value?.deserialize !== 'function') throw invalidOption(name, value, 'an object with deserialize(bytes)')
  return value
}
