/** The options of a run with state or windows, and of `runSource`; see docs/state.md. */
import {
  checkedChoice,
  checkedInteger,
  invalidOption,
  jsonSerde,
  type NumberRange,
  type Serde,
} from '@stratalog/client'
import type { Bytes } from '@stratalog/producer'
import { checkOptions, type OptionNames } from '@stratalog/proto'
import type { ConsumerRecord } from '../../consumer-record.ts'
import type { Instant } from '../../positions.ts'
import {
  type ResolvedRunOptions,
  RUN_OPTIONS,
  resolveRunOptions,
  type TransactionalContext,
  type TransactionalRunOptions,
} from '../run/run-options.ts'
import type { State } from './state-store.ts'

/** The type of the values unless a serde or a type argument gives one; that of `JSON.parse`. */
export type UntypedState = ReturnType<typeof JSON.parse>

export interface StateOptions<S> {
  /** Default: JSON. It must not need the schema registry. */
  readonly serde?: Serde<S> | undefined
  /** Default: `GROUP.state`. */
  readonly topic?: string | undefined
  /** The limit on the keys and values of this member, plus 100 bytes per key. Default: 256 MiB. */
  readonly bytesMax?: number | undefined
  /** `ignore` continues although the state is ahead of the group's offsets, or behind them. Default: `fail`. */
  readonly onMismatch?: 'fail' | 'ignore' | undefined
}

export interface StateContext<S, OutKey = Bytes, OutValue = Bytes> extends TransactionalContext<OutKey, OutValue> {
  /** The state of the record's partition, or of its window in that partition. */
  readonly state: State<S>
}

/** The final value of one key in a window. */
export interface ClosedWindow<S> {
  readonly key: string
  readonly value: S
  readonly partition: number
  /** In ms since 1970. The end is exclusive. */
  readonly start: number
  readonly end: number
}

export interface WindowOptions<K, V, S, OutKey = Bytes, OutValue = Bytes> {
  /** Windows start at the multiples of this time since 1970. */
  readonly sizeMs: number
  /** How far the event time must pass a window's end before the window closes. */
  readonly graceMs: number
  /** How long a source must have had no records before it counts as idle. Default: 10,000. */
  readonly idleMs?: number | undefined
  /** Returns a record's event time. Default: its timestamp. */
  readonly timestamp?: ((record: ConsumerRecord<K, V>) => Instant) | undefined
  /** If it throws, the run ends. */
  readonly onClose: (window: ClosedWindow<S>, context: TransactionalContext<OutKey, OutValue>) => unknown
  /** Called in place of the handler for a record whose window has closed. */
  readonly onLate: (record: ConsumerRecord<K, V>, context: TransactionalContext<OutKey, OutValue>) => unknown
}

type SharedOptions<K, V, OutKey, OutValue> = Pick<
  TransactionalRunOptions<K, V, OutKey, OutValue>,
  'transactions' | 'timeoutMs' | 'onError' | 'signal' | 'onAbort'
>

/** Each partition's records are handled one at a time, and the partitions concurrently. */
export interface StatefulRunOptions<K = Buffer, V = Buffer, S = unknown, OutKey = Bytes, OutValue = Bytes>
  extends SharedOptions<K, V, OutKey, OutValue> {
  readonly handler: (record: ConsumerRecord<K, V>, context: StateContext<S, OutKey, OutValue>) => unknown
  readonly state: StateOptions<S>
  readonly window?: WindowOptions<K, V, S, OutKey, OutValue> | undefined
}

export interface RunSourceOptions<S = unknown, OutKey = Bytes, OutValue = Bytes>
  extends Pick<SharedOptions<never, never, OutKey, OutValue>, 'transactions' | 'signal' | 'onAbort'> {
  /** Of all instances with this name, one polls at a time. */
  readonly group: string
  readonly state?: StateOptions<S> | undefined
  /** Reads from the source, sends what is new, and keeps its position in the state. If it throws, the run ends. */
  readonly poll: (context: StateContext<S, OutKey, OutValue>) => unknown
  /** The delay after a call that has sent nothing; 1..3,600,000 ms, default 500. */
  readonly intervalMs?: number | undefined
  /** The time after which another instance takes over from one that has crashed; as in `subscribe`. */
  readonly sessionTimeoutMs?: number | undefined
}

export interface WindowSettings<K, V> extends WindowOptions<K, V, unknown, unknown, unknown> {
  readonly idleMs: number
}

export interface SourceSettings extends Pick<RunSourceOptions<unknown, unknown, unknown>, 'poll'> {
  readonly intervalMs: number
}

export interface StateSettings<K, V> {
  readonly run: ResolvedRunOptions<K, V>
  readonly serde: Serde<unknown>
  readonly topic: string
  readonly bytesMax: number
  readonly ignoresMismatch: boolean
  readonly window: WindowSettings<K, V> | null
  readonly source: SourceSettings | null
}

export type AnyStatefulOptions<K, V> = StatefulRunOptions<K, V, unknown, unknown, unknown>

export const STATEFUL_RUN_OPTIONS: OptionNames<StatefulRunOptions> = {
  handler: true,
  transactions: true,
  state: true,
  window: true,
  timeoutMs: true,
  onError: true,
  signal: true,
  onAbort: true,
}
const STATE_OPTIONS: OptionNames<StateOptions<unknown>> = { serde: true, topic: true, bytesMax: true, onMismatch: true }
const WINDOW_OPTIONS: OptionNames<WindowOptions<unknown, unknown, unknown>> = {
  sizeMs: true,
  graceMs: true,
  idleMs: true,
  timestamp: true,
  onClose: true,
  onLate: true,
}
const SOURCE_OPTIONS: OptionNames<RunSourceOptions> = {
  group: true,
  transactions: true,
  state: true,
  poll: true,
  intervalMs: true,
  sessionTimeoutMs: true,
  signal: true,
  onAbort: true,
}
const BYTES: NumberRange = { default: 256 * 1024 * 1024, min: 1, max: Number.MAX_SAFE_INTEGER }
const DURATION_MS: NumberRange = { default: 10_000, min: 0, max: 366 * 86_400_000 }
const INTERVAL_MS: NumberRange = { default: 500, min: 1, max: 3_600_000 }

export function isStateful<K, V>(options: object): options is AnyStatefulOptions<K, V> {
  const { state, window } = (options ?? {}) as Partial<StatefulRunOptions>
  return state !== undefined || window !== undefined
}

/** Errors: INVALID_CONFIG naming the option, its value and what is allowed. */
export function resolveStateOptions<K, V>(group: string, options: AnyStatefulOptions<K, V>): StateSettings<K, V> {
  const { state = {}, window, ...run } = options
  for (const name of Object.keys(RUN_OPTIONS).filter((each) => !(each in STATEFUL_RUN_OPTIONS))) {
    const value = run[name as keyof typeof run]
    if (value !== undefined)
      throw invalidOption(name, value, "unset with state, which handles a partition's records in turn")
  }
  if (run.transactions === undefined)
    throw invalidOption('transactions', undefined, 'a producer, which writes the state')
  if (typeof state !== 'object' || state === null) throw invalidOption('state', state, 'an object, such as {}')
  checkOptions('state', state, STATE_OPTIONS)
  const { serde = jsonSerde(), topic = `${group}.state` } = state
  if (typeof serde?.serialize !== 'function' || typeof serde.deserialize !== 'function' || serde.bindSerializer)
    throw invalidOption(
      'state.serde',
      typeof serde,
      'a serde that does not use the schema registry, such as jsonSerde()',
    )
  if (typeof topic !== 'string' || topic === '') throw invalidOption('state.topic', topic, 'a name')
  return {
    run: resolveRunOptions(run as TransactionalRunOptions<K, V, unknown, unknown>),
    serde,
    topic,
    bytesMax: checkedInteger('state.bytesMax', state.bytesMax, BYTES),
    ignoresMismatch: checkedChoice('state.onMismatch', state.onMismatch, ['fail', 'ignore'], 'fail') === 'ignore',
    window: window === undefined ? null : resolveWindow(window),
    source: null,
  }
}

/** Errors: INVALID_CONFIG. */
export function resolveSourceOptions<K, V>(options: RunSourceOptions<unknown, unknown, unknown>): StateSettings<K, V> {
  checkOptions('consumer.runSource', options, SOURCE_OPTIONS)
  const { group, transactions, state = {}, poll, signal, onAbort } = options
  if (typeof group !== 'string' || group === '') throw invalidOption('group', group, 'a name')
  if (typeof poll !== 'function') throw invalidOption('poll', poll, 'a function')
  const settings = resolveStateOptions<K, V>(group, { transactions, state, signal, onAbort, handler: () => {} })
  return { ...settings, source: { poll, intervalMs: checkedInteger('intervalMs', options.intervalMs, INTERVAL_MS) } }
}

function resolveWindow<K, V>(window: WindowOptions<K, V, unknown, unknown, unknown>): WindowSettings<K, V> {
  checkOptions('window', window, WINDOW_OPTIONS)
  for (const name of ['sizeMs', 'graceMs'] as const) {
    if (window[name] === undefined) throw invalidOption(`window.${name}`, undefined, 'a time in ms')
    checkedInteger(`window.${name}`, window[name], { ...DURATION_MS, min: name === 'sizeMs' ? 1 : 0 })
  }
  for (const name of ['onClose', 'onLate', 'timestamp'] as const) {
    if (typeof window[name] === 'function' || (name === 'timestamp' && window[name] === undefined)) continue
    throw invalidOption(`window.${name}`, window[name], 'a function')
  }
  return { ...window, idleMs: checkedInteger('window.idleMs', window.idleMs, DURATION_MS) }
}
