/**
 * One partition of a run with state, from its restore until an input is revoked or the run ends. Its inputs are the
 * partitions with the same number of all input topics.
 *
 * Invariant: no input is released before the lane's work is committed or dropped. The next owner starts only with all
 * inputs, so two members never change the same state, and one that was removed from the group cannot commit.
 */
import { delay, onAbort, throwIfAborted, withAbort } from '@stratalog/client'
import { partitionForKey, StratalogError } from '@stratalog/proto'
import { retrying } from '@stratalog/proto/waiting'
import type { handlerCaller } from '../../call-scope.ts'
import type { ChangeSignal } from '../../change-signal.ts'
import type { ConsumerBatch } from '../../consumer-batch.ts'
import type { ConsumerRecord } from '../../consumer-record.ts'
import type { PartitionState } from '../../partition-state.ts'
import type { DeliveryObserver } from '../../pull-iterator.ts'
import { latestOffsets } from '../../settled-offsets.ts'
import type { GroupPartition } from '../group-partition.ts'
import type { GroupSession } from '../group-session.ts'
import type { DeliveredEntry } from '../offset-tracker.ts'
import type { RecordExecutor } from '../run/record-executor.ts'
import { SOURCE_HEADER } from '../run/source-header.ts'
import { decodeCheckpoint, resumableCheckpoint, topicIdText } from './checkpoint.ts'
import { EventClock } from './event-clock.ts'
import { IdleSources } from './idle-sources.ts'
import { OpenWindows, WINDOW_PREFIX_LENGTH } from './open-windows.ts'
import { type InputBatch, StateHandlers } from './state-handlers.ts'
import { type LaneContext, StateLane } from './state-lane.ts'
import type { SourceSettings, StateSettings } from './state-options.ts'
import type { Scope } from './state-store.ts'
import type { StateTopic } from './state-topic.ts'

/** What the partitions of a run share. */
export interface PartitionContext<K, V> extends LaneContext {
  readonly settings: StateSettings<K, V>
  readonly session: GroupSession<K, V>
  readonly topic: StateTopic
  readonly executor: RecordExecutor<K, V>
  readonly callInScope: ReturnType<typeof handlerCaller>
  readonly batchesOf: BatchesOf<K, V>
  /** Notified when a partition is paused or resumed. */
  readonly pauseChanged: ChangeSignal
  /** Aborts when the run stops. */
  readonly signal: AbortSignal
  readonly stop: (error: unknown) => void
}

export type BatchesOf<K, V> = (
  state: PartitionState,
  observer: DeliveryObserver<K, V>,
  signal: AbortSignal,
) => AsyncIterable<ConsumerBatch<K, V>>

/** The work of asynchronous handlers is passed on to be committed after this time. */
const TURN_MS_MAX = 20
/** The partition counts are checked at most this often, while keys are not where the default partitioner puts them. */
const COUNT_CHECK_INTERVAL_MS = 5000

export class StatePartition<K, V> {
  /** Completes when no handler runs any more. */
  readonly stopped: PromiseWithResolvers<void> = Promise.withResolvers()
  /** Resolves when its work is committed or dropped. Never rejects. */
  readonly done: Promise<void>
  readonly #inputs: readonly GroupPartition[]
  readonly #context: PartitionContext<K, V>
  readonly #signal: AbortSignal
  /** By input, the batch that is being handled. */
  readonly #entries: (DeliveredEntry | null)[]
  #lane: StateLane | null = null
  #scopes: () => Iterable<Scope> = () => []
  #countCheckMs = 0

  constructor(inputs: readonly GroupPartition[], context: PartitionContext<K, V>) {
    this.#inputs = inputs
    this.#context = context
    this.#entries = inputs.map(() => null)
    this.#signal = AbortSignal.any([context.signal, ...inputs.map(({ revocationSignal }) => revocationSignal)])
    this.done = this.#run()
    for (const input of inputs) input.hold = this.done
  }

  async #run(): Promise<void> {
    const { series, memory, stop } = this.#context
    const onError = (error: unknown): void => {
      if (!this.#signal.aborted) stop(error)
    }
    const stopListening = this.#inputs.map(({ lossSignal }) => onAbort(lossSignal, () => series.lose(this.#inputs)))
    const loops = await this.#start().catch(onError)
    await Promise.all(loops?.map((loop) => loop.catch(onError)) ?? [])
    await this.#lane?.takeTurn(async () => {})
    this.stopped.resolve()
    await this.#lane?.settled()
    for (const each of stopListening) each()
    for (const scope of this.#scopes()) memory.release(scope)
    for (const input of this.#inputs) {
      input.hold = null
      for (const entry of [...input.tracker!.processing]) entry.abandon()
    }
  }

  /** Restores the state, and starts the loops that work on it. */
  async #start(): Promise<Promise<unknown>[]> {
    const { settings, session, topic, memory, group, executor } = this.#context
    const { window, source } = settings
    const { client } = session.member
    const [inputs, signal] = [this.#inputs, this.#signal]
    const topicPartitions = inputs.map(({ topicPartition }) => topicPartition)
    const { partition } = topicPartitions[0]!
    const topics = topicPartitions.map((each) => each.topic)
    const {
      scopes,
      checkpoint: stored,
      hasLostTombstones,
    } = await retrying(Infinity, signal, async () => {
      await topic.ensure(signal)
      return await topic.read(partition, window === null ? 0 : WINDOW_PREFIX_LENGTH, memory, signal)
    })
    this.#scopes = () => scopes.values()
    const positions = inputs.map(({ tracker, state }) => tracker!.commitPosition(state!))
    const ends = await retrying(Infinity, signal, () => latestOffsets(client, topicPartitions, signal))
    const starts = topicPartitions.map((topicPartition, index) => {
      const start = { offset: positions[index]!.offset, endOffset: ends[index]!.highWatermark }
      return [topicPartition.topic, { ...start, topicId: topicIdText(topicPartition) }] as const
    })
    const checkpoint = resumableCheckpoint({
      topic: settings.topic,
      partition,
      group,
      stored,
      committed: inputs.flatMap(({ metadata }) => decodeCheckpoint(metadata ?? '') ?? []),
      starts: new Map(source === null ? starts : []),
      ignoresMismatch: settings.ignoresMismatch,
      hasLostTombstones,
      hasEntries: scopes.size > 0,
      sizeMs: window?.sizeMs ?? null,
    })
    const { clock = null, closedEndMs = 0 } = checkpoint?.window ?? {}
    const windows =
      window &&
      new OpenWindows(window, new EventClock(topics, window.idleMs, clock, Date.now()), closedEndMs, scopes.values())
    const scope = scopes.get('') ?? { prefix: '', entries: new Map() }
    this.#scopes = () => windows?.all ?? [scope]
    const lane = new StateLane(inputs, this.#context, { version: checkpoint?.version ?? 0, positions, windows })
    this.#lane = lane
    const handlers = new StateHandlers({ settings, group, executor, lane, windows, scope, signal })
    const loops: Promise<unknown>[] = inputs.map((_, index) => this.#read(index, handlers))
    if (source !== null) loops.push(this.#poll(source, handlers))
    return windows === null ? loops : [...loops, this.#closeIdleWindows(windows, handlers)]
  }

  #closeIdleWindows(windows: OpenWindows, handlers: StateHandlers<K, V>): Promise<never> {
    const [inputs, signal, { session }] = [this.#inputs, this.#signal, this.#context]
    const [{ client }, { partition }] = [session.member, inputs[0]!.topicPartition]
    const positionOf = (name: string): number => {
      const index = inputs.findIndex(({ topicPartition }) => topicPartition.topic === name)
      return this.#entries[index]?.offset ?? inputs[index]!.state!.nextOffset
    }
    const onClockChanged = (): Promise<void> =>
      this.#takeTurn(async () => {
        if (inputs.every(({ state }) => state!.paused) || session.handover.suspended !== null) return
        windows.advance()
        await handlers.reportClosedWindows()
      })
    const isConnected = (): boolean => inputs.every(({ state }) => state!.phase === 'attached' && !state!.halted)
    return new IdleSources({ client, partition, windows, signal, positionOf, isConnected, onClockChanged }).run()
  }

  async #read(inputIndex: number, handlers: StateHandlers<K, V>): Promise<void> {
    const { session, batchesOf } = this.#context
    const input = this.#inputs[inputIndex]!
    const track: DeliveryObserver<K, V>['track'] = (state, item) => {
      this.#entries[inputIndex] = session.trackDelivery(state, item, null)
      return null
    }
    const whenRunnable = (): Promise<void> => this.#whenRunnable(input)
    for await (const batch of batchesOf(
      input.state!,
      { group: session.member.group, isPrefetching: true, track },
      this.#signal,
    )) {
      const entry = this.#entries[inputIndex]
      if (!entry) return
      const inputBatch = { inputIndex, input, entry, whenRunnable, mayHavePaths: batch.mayHaveHeader(SOURCE_HEADER) }
      const records = batch[Symbol.iterator]()
      for (let isDone = false; !isDone;) {
        await whenRunnable()
        isDone = await this.#takeTurn(() => this.#handleRecords(inputBatch, records, handlers, batch.sizeBytes))
      }
      this.#entries[inputIndex] = null
    }
  }

  /** Handles records until the batch ends, or the turn does. Returns whether the batch has ended. */
  async #handleRecords(
    batch: InputBatch,
    records: Iterator<ConsumerRecord<K, V>, void>,
    handlers: StateHandlers<K, V>,
    batchBytes: number,
  ): Promise<boolean> {
    const { session, series, topic, settings } = this.#context
    const { input, entry, inputIndex } = batch
    const { partition } = input.topicPartition
    const lane = this.#lane!
    const endMs = performance.now() + TURN_MS_MAX
    entry.sinceMs = session.stalledHandlers.nowMs
    entry.isStallReported = false
    try {
      while (!this.#signal.aborted && !input.state!.isPausedOrHalted && !series.isFull) {
        const { done, value: record } = records.next()
        if (done) {
          lane.advance(inputIndex, entry, { offset: entry.nextOffset, leaderEpoch: entry.leaderEpoch })
          lane.chunk.bytes += batchBytes
          return true
        }
        const { rawKey } = record
        const isMisplaced = rawKey !== null && partitionForKey(rawKey, topic.partitionCount) !== partition
        const checking = isMisplaced && settings.source === null ? this.#checkPartitioning(record) : undefined
        if (checking !== undefined) await checking
        const handling = handlers.handle(batch, record)
        if (handling === undefined) continue
        await handling
        if (performance.now() >= endMs) break
      }
      return false
    } finally {
      entry.sinceMs = null
    }
  }

  /** For a key that is not where the default partitioner puts it. Errors: INVALID_PARTITIONS. */
  #checkPartitioning({ topic, partition, offset }: ConsumerRecord<K, V>): Promise<void> | undefined {
    // One topic may have any partitioner, but its keys must not move.
    if (this.#inputs.length === 1 && performance.now() < this.#countCheckMs) return undefined
    const signal = this.#signal
    return retrying(Infinity, signal, () => this.#context.topic.ensure(signal)).then(() => {
      this.#countCheckMs = performance.now() + COUNT_CHECK_INTERVAL_MS
      if (this.#inputs.length === 1) return
      const text = `the key at offset ${offset} of ${topic}-${partition} is not in the partition that the default partitioner chooses`
      const hint =
        'Topics that share state must agree on the partition of each key. Regroup this one: see docs/state.md.'
      throw new StratalogError('INVALID_PARTITIONS', text, { topic, partition, hint })
    })
  }

  async #poll(source: SourceSettings, handlers: StateHandlers<K, V>): Promise<never> {
    for (;;) {
      await this.#whenRunnable(this.#inputs[0]!)
      const hasSent = await this.#takeTurn(() => handlers.poll(source))
      await delay(hasSent ? 1 : source.intervalMs, this.#signal)
    }
  }

  #takeTurn<T>(work: () => Promise<T>): Promise<T> {
    let isOver = false
    return this.#lane!.takeTurn(async () => {
      throwIfAborted(this.#signal)
      try {
        return await this.#context.callInScope(() => isOver, work)
      } finally {
        isOver = true
      }
    })
  }

  /** Errors: CANCELLED. */
  async #whenRunnable({ state }: GroupPartition): Promise<void> {
    const { session, pauseChanged } = this.#context
    for (;;) {
      await this.#lane!.whenNotFull(this.#signal)
      throwIfAborted(this.#signal)
      if (!state!.isPausedOrHalted) return
      // A subscription that closes halts its partitions shortly before it revokes them.
      await withAbort(state!.halted ? (session.handover.suspended ?? delay(1)) : pauseChanged.wait(), this.#signal)
    }
  }
}
