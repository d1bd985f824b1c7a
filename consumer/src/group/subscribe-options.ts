/** Options of `consumer.subscribe`: defaults and validation. */
import {
  checkCloseTimeout,
  checkedChoice,
  checkedInteger,
  invalidOption,
  type NumberRange,
  type StratalogError,
} from '@stratalog/client'
import { checkOptions, type OptionNames, type TopicPartition } from '@stratalog/proto'
import type { Resolved } from '../options.ts'
import {
  type Instant,
  invalidRequestError,
  type PauseSelection,
  type Position,
  type ResolvedPosition,
  resolvePosition,
} from '../positions.ts'

/**
 * The start position of a partition without a committed offset: its first record, its end, or the first record at or
 * after a timestamp. With `committed`, such a partition fails with NO_COMMITTED_OFFSET.
 */
export type GroupStart = 'earliest' | 'latest' | 'committed' | { readonly timestamp: Instant }

/** The subscription methods that `onAssigned` can call; they are documented on the subscription. */
export interface PositionControl {
  seek(topicPartition: TopicPartition, position: Position): Promise<void>
  position(topicPartition: TopicPartition): number
  pause(selection?: PauseSelection): void
  resume(selection?: PauseSelection): void
}

export interface SubscribeOptions {
  /** Group id, 1..32,767 bytes. Members of a group share the partitions of its topics. */
  readonly group: string
  /** Topic names, which need not exist yet. At most 10,000. */
  readonly topics?: readonly string[] | undefined
  /**
   * Subscribes to every topic whose whole name matches this pattern (RE2 syntax), including topics that are created
   * later. At most 32,767 characters.
   */
  readonly topicPattern?: string | undefined
  /** The start position for partitions without a committed offset. */
  readonly from: GroupStart
  /** Name of a static member, 1..32,767 bytes: it keeps its partitions across a restart within its session timeout. */
  readonly instanceId?: string | undefined
  /**
   * Overrides the consumer's `rack`. The rack selects the replicas to read from. The assignor also prefers partitions
   * that have a replica in that rack.
   */
  readonly rack?: string | undefined
  /** The assignor; default: the broker's. If members disagree, the assignor that most of them request is used. */
  readonly assignor?: 'uniform' | 'range' | undefined
  /** Time without a heartbeat after which the group removes this member; 1,000..3,600,000 ms, default 45,000. */
  readonly sessionTimeoutMs?: number | undefined
  /**
   * Time allowed for releasing a partition: processing the delivered records, committing, and running `onRevoked`. The
   * partition is lost after 80% of this time. 1,000..3,600,000 ms, default 60,000.
   */
  readonly rebalanceTimeoutMs?: number | undefined
  /**
   * Whether processed offsets are committed periodically, before a partition is released, and on close. Default true.
   */
  readonly autoCommit?: boolean | undefined
  /** 10..3,600,000 ms, default 5,000. */
  readonly autoCommitIntervalMs?: number | undefined
  /**
   * The time after which `handlerStalled` is emitted; 100..86,400,000 ms, default 300,000. Kafka:
   * `max.poll.interval.ms`. It applies in two cases: one record or batch is still being processed, or records are ready
   * but the application reads and processes nothing.
   */
  readonly maxProcessingTimeMs?: number | undefined
  /**
   * The action after `handlerStalled`. `report` (the default) does nothing more. `leave` leaves the group, so that
   * other members get the partitions, and rejoins when the record is processed or the application reads again.
   */
  readonly onStalled?: 'report' | 'leave' | undefined
  /** How long `close` waits unless the call gives a timeout; 0..3,600,000 ms. Default: the consumer's. */
  readonly closeTimeoutMs?: number | undefined
  /** Called before the first record of these partitions; may seek. An error ends the subscription. */
  readonly onAssigned?:
    | ((partitions: readonly TopicPartition[], control: PositionControl) => void | Promise<void>)
    | undefined
  /**
   * Called for revoked partitions, once all their delivered records are processed and committed. Other members get the
   * partitions only after this hook returns.
   */
  readonly onRevoked?: ((partitions: readonly TopicPartition[]) => void | Promise<void>) | undefined
  /** Called for partitions that other members may already own. Their offsets can no longer be committed. */
  readonly onLost?:
    | ((partitions: readonly TopicPartition[], reason: StratalogError) => void | Promise<void>)
    | undefined
}

export const SUBSCRIBE_OPTIONS: OptionNames<SubscribeOptions> = {
  group: true,
  topics: 'list',
  topicPattern: true,
  from: true,
  instanceId: true,
  rack: true,
  assignor: true,
  sessionTimeoutMs: true,
  rebalanceTimeoutMs: true,
  autoCommit: true,
  autoCommitIntervalMs: true,
  maxProcessingTimeMs: true,
  onStalled: true,
  closeTimeoutMs: true,
  onAssigned: true,
  onRevoked: true,
  onLost: true,
}

type Hooks = Pick<SubscribeOptions, 'onAssigned' | 'onRevoked' | 'onLost'>

/** The validated options, with defaults applied. An omitted string option becomes the empty string. */
export interface ResolvedSubscribeOptions
  extends Resolved<Omit<SubscribeOptions, 'from' | 'assignor' | 'closeTimeoutMs' | keyof Hooks>> {
  /** null = a committed offset is required. */
  readonly from: ResolvedPosition | null
  readonly assignor: string
  readonly closeTimeoutMs: number | undefined
  readonly hooks: Hooks
}

const HOUR_MS = 3_600_000
const SESSION_TIMEOUT_MS: NumberRange = { default: 45_000, min: 1_000, max: HOUR_MS }
const REBALANCE_TIMEOUT_MS: NumberRange = { default: 60_000, min: 1_000, max: HOUR_MS }
const AUTO_COMMIT_INTERVAL_MS: NumberRange = { default: 5_000, min: 10, max: HOUR_MS }
const MAX_PROCESSING_TIME_MS: NumberRange = { default: 300_000, min: 100, max: 24 * HOUR_MS }
const NAME_BYTES_MAX = 32_767
const TOPICS_MAX = 10_000

/** Errors: INVALID_REQUEST or INVALID_CONFIG naming the field, its value and what is allowed. */
export function resolveSubscribeOptions(options: SubscribeOptions, defaultRack = ''): ResolvedSubscribeOptions {
  checkOptions('consumer.subscribe', options, SUBSCRIBE_OPTIONS, {
    fromBeginning: `write from: 'earliest' or from: 'latest'`,
  })
  const { topics = [], topicPattern = '', autoCommit = true } = options
  if (topics.length === 0 && topicPattern === '') {
    throw invalidRequestError('neither topics nor topicPattern is given: specify what to read')
  }
  if (topics.length > TOPICS_MAX)
    throw invalidRequestError(`topics has ${topics.length} names; the limit is ${TOPICS_MAX}`)
  for (const topic of topics) checkedName('a topic', topic)
  if (typeof autoCommit !== 'boolean') throw invalidOption('autoCommit', autoCommit, 'true or false')
  const { instanceId, rack = defaultRack, onAssigned, onRevoked, onLost } = options
  return {
    group: checkedName('group', options.group),
    topics: [...new Set(topics)],
    topicPattern,
    from: startPosition(options.from),
    instanceId: instanceId === undefined ? '' : checkedName('instanceId', instanceId),
    rack,
    assignor: options.assignor === undefined ? '' : checkedChoice('assignor', options.assignor, ASSIGNORS, 'uniform'),
    sessionTimeoutMs: checkedInteger('sessionTimeoutMs', options.sessionTimeoutMs, SESSION_TIMEOUT_MS),
    rebalanceTimeoutMs: checkedInteger('rebalanceTimeoutMs', options.rebalanceTimeoutMs, REBALANCE_TIMEOUT_MS),
    autoCommit,
    autoCommitIntervalMs: checkedInteger('autoCommitIntervalMs', options.autoCommitIntervalMs, AUTO_COMMIT_INTERVAL_MS),
    maxProcessingTimeMs: checkedInteger('maxProcessingTimeMs', options.maxProcessingTimeMs, MAX_PROCESSING_TIME_MS),
    onStalled: checkedChoice('onStalled', options.onStalled, ['report', 'leave'], 'report'),
    closeTimeoutMs: checkCloseTimeout(options.closeTimeoutMs, 'closeTimeoutMs'),
    hooks: { onAssigned, onRevoked, onLost },
  }
}

const ASSIGNORS = ['uniform', 'range'] as const

function startPosition(from: GroupStart): ResolvedPosition | null {
  if (from === 'committed') return null
  if (from === undefined) {
    throw invalidRequestError(
      `from is missing: specify where to start without a committed offset ('earliest', 'latest', 'committed')`,
    )
  }
  return resolvePosition(from, 'from')
}

function checkedName(field: string, name: string): string {
  if (typeof name !== 'string' || name.length === 0 || Buffer.byteLength(name) > NAME_BYTES_MAX) {
    const value = typeof name === 'string' ? `has ${Buffer.byteLength(name)} bytes` : `is ${String(name)}`
    throw invalidRequestError(`${field} ${value}; it must be a string of 1..${NAME_BYTES_MAX} bytes`)
  }
  return name
}
