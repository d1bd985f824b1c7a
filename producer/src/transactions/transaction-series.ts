/**
 * A series commits the outputs of many inputs together with their offsets, in consecutive transactions. It is used by a
 * consumer's processing loop. An input is a record or job, and its outputs are the records that its handler sends. A
 * lane is a sequence of inputs that must be committed in order.
 *
 * An input is *open* until its handler completes, and then *finished*. It is *ready* once it and all earlier inputs of
 * its lane are finished, and *settled* once it is committed or dropped.
 *
 * ```
 *   a lane, such as a partition:   finished | finished | open | finished | open ...
 *                                  '- next transaction -'      '- waits for the one before it
 * ```
 * Invariant: the inputs of a lane are committed in order, without gaps. Inputs after a dropped one are dropped too.
 * Invariant: one transaction is in progress at a time. Its inputs are settled or retried once its outcome is certain.
 * Memory: one entry per unsettled input, plus the outputs, which `isFull` limits.
 */
import { type BackoffOptions, backoffDelayMs, type PlainRecord } from '@stratalog/client'
import { asStratalogError, type ErrorName, StratalogError, type TopicPartition } from '@stratalog/proto'
import type { RecordHeaderInput } from '@stratalog/proto/records'
import {
  HandlerOutputs,
  type OutputRecord,
  type Outputs,
  type OutputsContext,
  preparePlain,
} from './handler-outputs.ts'
import type { TransactionOffsets } from './offset-source.ts'
import { SeriesLane } from './series-lane.ts'
import { TransactionOutcomeError } from './transaction-errors.ts'

export interface TransactionSeries<K, V, Item> {
  /** Whether too many outputs are waiting for a transaction. No further handler should start until that changes. */
  readonly isFull: boolean
  /** Resolves when inputs are next committed or dropped, which may change `isFull`. */
  changed(): Promise<void>
  /**
   * Adds an input to a lane.
   * @param lane any object that identifies the lane; compared by reference.
   */
  add(lane: object, item: Item): SeriesInput<K, V>
  /**
   * Marks the lane as lost, for example after a rebalance. The lane's inputs are dropped, except those that the
   * transaction in progress is committing.
   */
  lose(lane: object): void
  /**
   * Commits the finished inputs and resolves when none is left. Inputs still uncommitted after `timeoutMs` are dropped.
   */
  end(timeoutMs: number): Promise<void>
}

/** One input, until it is committed or dropped. */
export interface SeriesInput<K, V> {
  /** Number of calls of `attempt`. */
  readonly attemptCount: number
  /** Starts a new attempt of the handler, and discards the outputs of the previous one. `header` is set on each. */
  attempt(header?: () => RecordHeaderInput): Outputs<K, V>
  /** Marks the outputs of the last attempt as ready to commit. `heldBytes` is further memory that waits for the commit. */
  finish(heldBytes?: number): void
  /** Gives up the input, leaving it to another consumer. */
  drop(): void
  /**
   * Resolves when the input is committed or dropped. Calling this method also starts the next transaction without
   * waiting for more inputs.
   */
  settled(): Promise<void>
}

export interface SeriesRecord extends PlainRecord, TopicPartition {}

export interface SeriesOptions<Item> {
  /** Returns the offsets that commit these inputs, which are in order within each lane. */
  readonly offsetsOf: (items: readonly Item[]) => TransactionOffsets
  /** Returns further records for the transaction of these inputs. */
  readonly recordsOf?: (items: readonly Item[]) => readonly SeriesRecord[]
  /** Called for an input that will not be committed. */
  readonly onDropped: (item: Item) => void
  /**
   * Called when the cluster permanently rejects an input's outputs. The input is open again. The caller must finish it
   * with different outputs, or drop it.
   */
  readonly onRefused: (item: Item, error: StratalogError) => void
  /**
   * Called on a fatal error, before all inputs are dropped. With TRANSACTION_OUTCOME_UNKNOWN, some of them may be
   * committed.
   */
  readonly onFailed: (error: StratalogError) => void
  /** Aborts the calls in which handlers wait while sending their outputs. */
  readonly signal: AbortSignal
}

export interface SeriesContext<K, V> extends Omit<OutputsContext<K, V>, 'signal' | 'onBytesChanged'> {
  /** Commits the records and offsets in one transaction. Errors: the same as for `producer.transaction`. */
  readonly commit: (
    records: readonly OutputRecord[],
    offsets: TransactionOffsets,
    signal: AbortSignal,
  ) => Promise<unknown>
  /**
   * Called when a failed transaction will be retried.
   * @param failureCount the number of consecutive failures.
   */
  readonly onRetry: (error: StratalogError, failureCount: number) => void
}

/** Time between the starts of two transactions. */
const COMMIT_INTERVAL_MS = 50
/** With this many finished inputs, a transaction starts without waiting for the interval. */
const READY_COUNT_MAX = 500
/** Maximum bytes of outputs that wait for a transaction. One transaction commits at most half of this amount. */
const WAITING_BYTES_MAX = 16 * 1024 * 1024
const BACKOFF: BackoffOptions = { initialMs: 25, maxMs: 1_000 }

/** Transient errors, after which the same inputs can be retried. */
const TRANSIENT_ERRORS: ReadonlySet<ErrorName> = new Set([
  'TRANSACTION_ABORTED',
  'TRANSACTION_FENCED',
  'UNKNOWN_SERVER_ERROR',
] as const)

class Input<K, V, Item> implements SeriesInput<K, V> {
  readonly item: Item
  readonly lane: SeriesLane<Input<K, V, Item>>
  readonly sequence: number
  state: 'open' | 'finished' | 'settled' = 'open'
  attemptCount = 0
  heldBytes = 0
  outputs: HandlerOutputs<K, V> | null = null
  readonly #series: TransactionSeriesImpl<K, V, Item>
  readonly #settleWaiters: (() => void)[] = []

  constructor(
    series: TransactionSeriesImpl<K, V, Item>,
    item: Item,
    lane: SeriesLane<Input<K, V, Item>>,
    sequence: number,
  ) {
    this.#series = series
    this.item = item
    this.lane = lane
    this.sequence = sequence
  }

  get isFinished(): boolean {
    return this.state === 'finished'
  }

  attempt(header?: () => RecordHeaderInput): Outputs<K, V> {
    this.attemptCount++
    this.outputs?.drop()
    this.outputs = this.#series.newOutputs(header)
    return this.outputs
  }

  finish(heldBytes = 0): void {
    if (this.state !== 'open') return
    this.heldBytes += heldBytes
    this.#series.account(heldBytes)
    this.#series.markFinished(this)
  }

  drop(): void {
    if (this.state === 'open') this.#series.abandon(this)
  }

  settled(): Promise<void> {
    if (this.state === 'settled') return Promise.resolve()
    this.#series.expedite()
    return new Promise((resolve) => this.#settleWaiters.push(resolve))
  }

  settle(): void {
    this.state = 'settled'
    this.#series.account(-this.heldBytes)
    this.outputs?.drop()
    this.outputs = null
    for (const resolve of this.#settleWaiters) resolve()
  }
}

export class TransactionSeriesImpl<K, V, Item> implements TransactionSeries<K, V, Item> {
  readonly #context: SeriesContext<K, V>
  readonly #options: SeriesOptions<Item>
  readonly #outputsContext: OutputsContext<K, V>
  readonly #lanesByKey = new WeakMap<object, SeriesLane<Input<K, V, Item>>>()
  /** The lanes that have inputs, in the order in which the next transaction takes inputs from them. */
  readonly #lanes = new Set<SeriesLane<Input<K, V, Item>>>()
  readonly #waitingBytesMax: number
  #waitingBytes = 0
  #nextNumber = 1
  #unsettledCount = 0
  #readyCount = 0
  /** Maximum inputs per transaction. Lowered while the cluster rejects some input's outputs, to isolate that input. */
  #inputCountMax = Number.POSITIVE_INFINITY
  #isCommitting = false
  #isEnding = false
  /** Whether a caller is waiting for the next transaction. */
  #isAwaited = false
  readonly #abortController = new AbortController()
  #lastStartMs = Number.NEGATIVE_INFINITY
  #failureCount = 0
  /** The earliest start of the next transaction, which enforces the backoff after a failure. */
  #earliestStartMs = Number.NEGATIVE_INFINITY
  #timer: { readonly dueMs: number; readonly cancel: () => void } | null = null
  readonly #waiters: (() => void)[] = []

  constructor(context: SeriesContext<K, V>, options: SeriesOptions<Item>) {
    this.#context = context
    this.#options = options
    this.#waitingBytesMax = Math.min(WAITING_BYTES_MAX, context.bytesMax / 2)
    this.#outputsContext = { ...context, signal: options.signal, onBytesChanged: (bytes) => this.account(bytes) }
  }

  get isFull(): boolean {
    // Report full only if a transaction can free memory. Otherwise handlers must keep starting, because the input that
    // blocks all others may not have started yet.
    return this.#waitingBytes >= this.#waitingBytesMax && (this.#isCommitting || this.#readyCount > 0)
  }

  changed(): Promise<void> {
    return new Promise((resolve) => this.#waiters.push(resolve))
  }

  add(lane: object, item: Item): SeriesInput<K, V> {
    const inputs = this.#laneOf(lane)
    const input = new Input(this, item, inputs, this.#nextNumber++)
    inputs.add(input)
    this.#lanes.add(inputs)
    this.#unsettledCount++
    return input
  }

  lose(lane: object): void {
    this.#drop(this.#laneOf(lane).excludeAll())
  }

  async end(timeoutMs: number): Promise<void> {
    this.#isEnding = true
    const cancel = this.#context.environment.after(timeoutMs, () => {
      this.#abortController.abort(new StratalogError('CANCELLED'))
      if (!this.#isCommitting) this.#dropAll()
    })
    this.#scheduleCommit()
    while (this.#unsettledCount > 0) await this.changed()
    cancel()
  }

  /** Adds to the memory that waits for a transaction. Called by Input. */
  account(bytes: number): void {
    this.#waitingBytes += bytes
  }

  /** Creates the output buffer for one handler attempt. Called by Input. */
  newOutputs(header?: () => RecordHeaderInput): HandlerOutputs<K, V> {
    return new HandlerOutputs(this.#outputsContext, header)
  }

  /** Starts the next transaction without waiting for the interval. Called by Input. */
  expedite(): void {
    this.#isAwaited = true
    this.#scheduleCommit()
  }

  /** Marks an input as finished, or drops it if its lane can no longer commit it. Called by Input. */
  markFinished(input: Input<K, V, Item>): void {
    const { lane } = input
    if (!lane.accepts(input)) {
      this.#drop([input])
      return
    }
    input.state = 'finished'
    this.#readyCount += lane.advance()
    this.#scheduleCommit()
  }

  /** Drops an input and the later inputs of its lane. Called by Input. */
  abandon(input: Input<K, V, Item>): void {
    this.#drop([input, ...input.lane.excludeFrom(input.sequence)])
  }

  #laneOf(key: object): SeriesLane<Input<K, V, Item>> {
    return this.#lanesByKey.getOrInsertComputed(key, () => new SeriesLane())
  }

  #drop(inputs: readonly Input<K, V, Item>[]): void {
    for (const input of inputs) {
      input.settle()
      this.#unsettledCount--
      this.#options.onDropped(input.item)
    }
    this.#onLanesChanged()
  }

  #dropAll(): void {
    this.#drop([...this.#lanes].flatMap((lane) => lane.excludeAll()))
  }

  /** Recounts the ready inputs, removes empty lanes, and wakes the callers of `changed`. */
  #onLanesChanged(): void {
    this.#readyCount = 0
    for (const lane of this.#lanes) {
      if (lane.isEmpty) this.#lanes.delete(lane)
      else this.#readyCount += lane.readyCount
    }
    for (const wake of this.#waiters.splice(0)) wake()
  }

  #scheduleCommit(): void {
    if (this.#isCommitting || this.#readyCount === 0) return
    const isDue =
      this.#isEnding ||
      this.#isAwaited ||
      this.#inputCountMax < Number.POSITIVE_INFINITY ||
      this.#readyCount >= READY_COUNT_MAX ||
      this.isFull
    const dueMs = isDue
      ? this.#earliestStartMs
      : Math.max(this.#earliestStartMs, this.#lastStartMs + COMMIT_INTERVAL_MS)
    if (this.#timer !== null) {
      if (this.#timer.dueMs <= dueMs) return
      this.#timer.cancel()
    }
    const { environment } = this.#context
    const cancel = environment.after(Math.max(0, dueMs - environment.now()), () => {
      this.#timer = null
      void this.#commit()
    })
    this.#timer = { dueMs, cancel }
  }

  async #commit(): Promise<void> {
    const inputs = this.#takeReadyInputs()
    if (inputs.length === 0) return
    this.#isCommitting = true
    this.#isAwaited = false
    this.#lastStartMs = this.#context.environment.now()
    const error = await this.#write(inputs)
    this.#isCommitting = false
    if (error === null) this.#onCommitted(inputs)
    else this.#onFailure(inputs, error)
    this.#scheduleCommit()
  }

  #takeReadyInputs(): Input<K, V, Item>[] {
    const taken: Input<K, V, Item>[] = []
    let bytes = 0
    for (const lane of [...this.#lanes]) {
      // Rotate, so that the next transaction starts with another lane.
      this.#lanes.delete(lane)
      this.#lanes.add(lane)
      for (let input = lane.peek(); input !== undefined; input = lane.peek()) {
        bytes += input.heldBytes + (input.outputs?.bytes ?? 0)
        if (taken.length > 0 && (taken.length >= this.#inputCountMax || bytes > this.#waitingBytesMax / 2)) return taken
        lane.take()
        taken.push(input)
      }
    }
    return taken
  }

  /**
   * Commits the inputs.
   * @returns `null` on success. After an error nothing is committed, except that with TRANSACTION_OUTCOME_UNKNOWN
   * the inputs may be committed.
   */
  async #write(inputs: readonly Input<K, V, Item>[]): Promise<StratalogError | null> {
    const { commit, environment } = this.#context
    let error: StratalogError
    try {
      const items = inputs.map(({ item }) => item)
      const offsets = this.#options.offsetsOf(items)
      const records = inputs.flatMap(({ outputs }) => outputs?.records ?? [])
      const nowMs = environment.now()
      for (const record of this.#options.recordsOf?.(items) ?? [])
        records.push({ topic: record.topic, record: preparePlain(record, record.partition, nowMs) })
      await commit(records, offsets, this.#abortController.signal)
      return null
    } catch (thrown) {
      error = asStratalogError(thrown)
    }
    for (let failureCount = 1; error instanceof TransactionOutcomeError; failureCount++) {
      // Stop querying the outcome if all lanes are lost. Their new owner waits for the outcome before it resumes.
      if (inputs.every(({ lane }) => lane.isFullyExcluded)) return new StratalogError('TRANSACTION_FENCED')
      try {
        return (await error.outcome()) === 'committed' ? null : new StratalogError('TRANSACTION_ABORTED')
      } catch (thrown) {
        error = asStratalogError(thrown)
        if (isClosed(error)) return error
        await new Promise<void>((resolve) =>
          environment.after(backoffDelayMs(failureCount, BACKOFF, environment.random), resolve),
        )
      }
    }
    return error
  }

  #onCommitted(inputs: readonly Input<K, V, Item>[]): void {
    this.#failureCount = 0
    if (this.#inputCountMax < READY_COUNT_MAX) this.#inputCountMax *= 2
    else this.#inputCountMax = Number.POSITIVE_INFINITY
    for (const lane of new Set(inputs.map((input) => input.lane))) lane.onCommitted()
    for (const input of inputs) input.settle()
    this.#unsettledCount -= inputs.length
    this.#onLanesChanged()
  }

  #onFailure(inputs: readonly Input<K, V, Item>[], error: StratalogError): void {
    const { environment, onRetry } = this.#context
    const kind = this.#abortController.signal.aborted ? 'abandoned' : classifyFailure(error)
    const rejected = kind === 'rejected' && inputs.length === 1 ? inputs[0]! : null
    if (rejected !== null) rejected.state = 'open'
    if (kind === 'fatal') this.#options.onFailed(error)
    this.#drop([...new Set(inputs.map(({ lane }) => lane))].flatMap((lane) => lane.onCommitFailed()))
    if (kind === 'fatal' || kind === 'abandoned') this.#dropAll()
    else if (rejected !== null) this.#options.onRefused(rejected.item, error)
    else if (kind === 'rejected') this.#inputCountMax = Math.ceil(inputs.length / 2)
    else if (inputs.some(({ isFinished }) => isFinished)) {
      this.#failureCount++
      this.#earliestStartMs = environment.now() + backoffDelayMs(this.#failureCount, BACKOFF, environment.random)
      onRetry(error, this.#failureCount)
    }
  }
}

/**
 * Classifies a failed commit. `transient`: the same inputs can be retried. `rejected`: the cluster rejects some of
 * their records. `fatal`: the series cannot continue.
 */
function classifyFailure(error: StratalogError): 'transient' | 'rejected' | 'fatal' {
  if (error instanceof TransactionOutcomeError || error.code === 'CLIENT_CLOSED') return 'fatal'
  if (error.retriable || TRANSIENT_ERRORS.has(error.code)) return 'transient'
  return error.topic === null ? 'fatal' : 'rejected'
}

/** Whether the client is closed, so that no further request is possible. */
function isClosed(error: StratalogError): boolean {
  const { cause } = error
  return error.code === 'CLIENT_CLOSED' || (cause instanceof StratalogError && cause.code === 'CLIENT_CLOSED')
}
