/** Options of `createQueue` and `take`. */
import { checkCloseTimeout, checkedInteger, jsonSerde, type NumberRange, type Serde } from '@stratalog/client'
import { checkOptions, type OptionNames, type stratalog } from '@stratalog/proto'
import {
  type Binding,
  type ControlChange,
  controlChangeOf,
  type RateLimit,
  rateLimitChange,
} from './control-options.ts'
import { checkedBoolean, checkedName, checkedSignal, invalidValue } from './option-checks.ts'

export interface QueueOptions<T> {
  /** The group of workers; default: the queue's name. Each group receives all jobs that match its `bindings`. */
  readonly group?: string
  /** How long a job stays locked after its worker's last heartbeat, ms. Default 30,000; 1,000 to 12 h. */
  readonly lockMs?: number
  /** Default: JSON. */
  readonly serde?: Serde<T>
  /**
   * The number of partitions; default 1, which keeps all jobs in order. If the queue already exists, this option,
   * `order` and `priorities` are applied to it where possible, and a warning reports any that cannot be applied.
   */
  readonly partitionCount?: number
  /**
   * With `fifo` (the default), jobs are delivered in the order in which they were put. With `key`, a job also waits
   * until the earlier jobs with the same key are finished. With `fair`, the keys take turns.
   */
  readonly order?: (typeof ORDERS)[number]
  /** With fair order, the limits of each key. They replace those of an existing queue. Default: unchanged. */
  readonly perKey?: KeyLimits
  /** Whether jobs may have priorities. Default: true if the queue is created by putting a job that has a priority. */
  readonly priorities?: boolean
  /** The group's rate limit, set when this `Queue` first takes jobs; null removes it. Default: unchanged. */
  readonly rateLimit?: RateLimit | null
  /**
   * The group's bindings: filters that select the jobs that it receives. They are set when this `Queue` first takes
   * jobs; an empty list removes them. Default: unchanged.
   */
  readonly bindings?: readonly Binding[]
  /** How long `close` waits unless the call specifies it; 0..3,600,000 ms. Default: the client's `closeTimeoutMs`. */
  readonly closeTimeoutMs?: number
}

/** They apply to all workers of a group together. Jobs without a key have no limits. */
export interface KeyLimits {
  /** The number of jobs that workers may hold; 1 to 1,000,000. Default: no limit. */
  readonly concurrency?: number
  /** The period is at most 24 h. Default: no limit. */
  readonly rateLimit?: RateLimit | null
}

export interface TakeOptions {
  /** Maximum number of jobs to take. If set, the result is a list. */
  readonly count?: number
  /** How long to wait for a job; default: until there is one. */
  readonly waitMs?: number
  readonly signal?: AbortSignal
}

/** The topic settings that the application requested for the queue; undefined = no preference. */
export interface QueueLayout {
  readonly partitionCount: number | undefined
  readonly order: QueueOptions<unknown>['order']
  readonly perKey: stratalog.v1.KeyLimits.$Properties | null
  readonly priorities: boolean | undefined
}

export interface ResolvedQueueOptions<T> {
  readonly group: string
  readonly lockMs: number
  readonly serde: Serde<T>
  readonly layout: QueueLayout
  /** The requested changes to the group's rate limit and bindings. */
  readonly controls: ControlChange
  readonly closeTimeoutMs: number | undefined
}

const QUEUE_OPTION_NAMES: OptionNames<QueueOptions<unknown>> = {
  group: true,
  lockMs: true,
  serde: true,
  partitionCount: true,
  order: true,
  perKey: true,
  priorities: true,
  rateLimit: true,
  bindings: 'list',
  closeTimeoutMs: true,
}
const TAKE_OPTION_NAMES: OptionNames<TakeOptions> = { count: true, waitMs: true, signal: true }
const KEY_LIMIT_NAMES: OptionNames<KeyLimits> = { concurrency: true, rateLimit: true }
const ORDERS = ['fifo', 'key', 'fair'] as const
const KEY_CONCURRENCY: NumberRange = { default: 0, min: 1, max: 1_000_000 }
const LOCK_MS: NumberRange = { default: 30_000, min: 1000, max: 12 * 3_600_000 }
const PARTITIONS: NumberRange = { default: 0, min: 1, max: 10_000 }
const COUNT: NumberRange = { default: 1, min: 1, max: 1000 }
const WAIT_MS: NumberRange = { default: Number.MAX_SAFE_INTEGER, min: 0, max: Number.MAX_SAFE_INTEGER }

/** Errors: INVALID_CONFIG naming the option, its value and what is allowed. */
export function resolveQueueOptions<T>(name: string, options: QueueOptions<T>): ResolvedQueueOptions<T> {
  checkOptions('createQueue', options, QUEUE_OPTION_NAMES)
  checkedName('name', name)
  const { order, perKey } = options
  if (order !== undefined && !ORDERS.includes(order)) throw invalidValue('order', order, "'fifo', 'key' or 'fair'")
  if (perKey !== undefined && order !== 'fair') throw invalidValue('perKey', perKey, "given with order: 'fair'")
  return {
    group: checkedName('group', options.group ?? name),
    lockMs: checkedInteger('lockMs', options.lockMs, LOCK_MS),
    serde: checkedSerde(options.serde ?? jsonSerde<T>()),
    layout: {
      partitionCount: checkedInteger('partitionCount', options.partitionCount, PARTITIONS) || undefined,
      order,
      perKey: perKey === undefined ? null : keyLimitsOf(perKey),
      priorities: checkedBoolean('priorities', options.priorities),
    },
    controls: controlChangeOf(options),
    closeTimeoutMs: checkCloseTimeout(options.closeTimeoutMs, 'closeTimeoutMs'),
  }
}

function keyLimitsOf(limits: KeyLimits): stratalog.v1.KeyLimits.$Properties {
  checkOptions('perKey', limits, KEY_LIMIT_NAMES)
  const { max = 0, periodMs = 0 } = rateLimitChange(limits.rateLimit ?? null).rateLimit ?? {}
  const concurrency = checkedInteger('perKey.concurrency', limits.concurrency, KEY_CONCURRENCY)
  return { concurrency, rateMax: max, ratePeriodMs: periodMs }
}

/** Errors: INVALID_CONFIG. */
export function resolveTakeOptions(options: TakeOptions): { readonly count: number; readonly waitMs: number } {
  checkOptions('take', options, TAKE_OPTION_NAMES)
  checkedSignal(options.signal)
  return {
    count: checkedInteger('count', options.count, COUNT),
    waitMs: checkedInteger('waitMs', options.waitMs, WAIT_MS),
  }
}

/** Validates a serde. One direction is enough, because an application may only put or only take. */
function checkedSerde<T>(serde: Serde<T>): Serde<T> {
  if (typeof serde.serialize === 'function' || typeof serde.deserialize === 'function') return serde
  throw invalidValue('serde', serde, 'an object with serialize(value) and deserialize(bytes)')
}
