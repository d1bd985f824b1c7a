/** Calls the application's functions for one partition of a run with state. Each method must run in a turn of the lane. */
import { delay, isStratalogError, throwIfAborted } from '@stratalog/client'
import { messageOf, StratalogError, unitHint } from '@stratalog/proto'
import type { ConsumerRecord } from '../../consumer-record.ts'
import type { GroupPartition } from '../group-partition.ts'
import type { DeliveredEntry } from '../offset-tracker.ts'
import type { FailedTask, RecordExecutor } from '../run/record-executor.ts'
import type { RecordHandler } from '../run/run-options.ts'
import { pathOf, sourceHeader } from '../run/source-header.ts'
import type { OpenWindows, Window } from './open-windows.ts'
import { CallTransaction, type StateLane } from './state-lane.ts'
import type { SourceSettings, StateSettings } from './state-options.ts'
import { type Scope, StateView } from './state-store.ts'

export interface HandlersOptions<K, V> {
  readonly settings: StateSettings<K, V>
  readonly group: string
  readonly executor: RecordExecutor<K, V>
  readonly lane: StateLane
  /** The windows, or else the only scope. */
  readonly windows: OpenWindows | null
  readonly scope: Scope
  /** Aborts when no further call may start. */
  readonly signal: AbortSignal
}

/** A batch of an input that is being handled. */
export interface InputBatch {
  readonly inputIndex: number
  readonly input: GroupPartition
  readonly entry: DeliveredEntry
  readonly mayHavePaths: boolean
  /** Resolves when the input is not paused. Errors: CANCELLED. */
  readonly whenRunnable: () => Promise<void>
}

interface Call {
  readonly tx: CallTransaction
  /** null for a late record. */
  readonly state: StateView | null
  readonly timeMs: number
  readonly result: unknown
}

/** A later event time is a mistake, and its window would stay in the state. */
const FUTURE_MS_MAX = 3_600_000
/** The keys of a closed window are reported in groups, which are committed whole. */
const CLOSED_KEY_COUNT_MAX = 100

export class StateHandlers<K, V> {
  readonly #options: HandlersOptions<K, V>

  constructor(options: HandlersOptions<K, V>) {
    this.#options = options
  }

  /** Returns a promise only if it has to wait. Errors: CANCELLED; any error that ends the run. */
  handle(batch: InputBatch, record: ConsumerRecord<K, V>): Promise<void> | undefined {
    const call = this.#call(batch, record, 1)
    const { tx, state, result } = call
    if (tx.outputs !== null || typeof (result as PromiseLike<unknown> | null)?.then === 'function')
      return this.#complete(batch, record, call)
    tx.isOpen = false
    if (state !== null) state.isOpen = false
    return this.#accept(batch, record, call) ? this.reportClosedWindows() : undefined
  }

  /** Errors: HANDLER_FAILED; CANCELLED. */
  async reportClosedWindows(): Promise<void> {
    const { windows, lane, signal } = this.#options
    for (const window of windows!.closed) {
      while (window.entries.size > 0) {
        throwIfAborted(signal)
        await this.#reportKeys(window, window.entries.keys().take(CLOSED_KEY_COUNT_MAX).toArray())
        await lane.whenNotFull(signal)
      }
      windows!.remove(window)
    }
  }

  /** Returns whether the source has sent records. Errors: HANDLER_FAILED; STATE_TOO_LARGE. */
  async poll({ poll }: SourceSettings): Promise<boolean> {
    const { lane, scope, settings } = this.#options
    const [tx, state] = [new CallTransaction(lane), new StateView(scope, settings)]
    const polling = Promise.try(poll, { attempt: 1, signal: lane.inputs[0]!.lossSignal, tx, state })
    await tx.end(polling, state).catch((cause: unknown) => Promise.reject(callFailedError('poll', cause)))
    const hasSent = (tx.outputs?.bytes ?? 0) > 0
    lane.write(scope, state.writes)
    lane.acceptOutputs()
    return hasSent
  }

  #call({ input }: InputBatch, record: ConsumerRecord<K, V>, attempt: number): Call {
    const { settings, executor, lane, windows, group } = this.#options
    const tx = new CallTransaction(lane, () => sourceHeader(pathOf(record.headers), record, group))
    let state: StateView | null = null
    let timeMs = 0
    try {
      if (windows !== null) timeMs = this.#timeOf(record)
      const scope = windows === null ? this.#options.scope : windows.windowAt(timeMs)
      state = scope && new StateView(scope, settings)
      const handler = (state === null ? settings.window!.onLate : settings.run.handler) as RecordHandler<K, V>
      const context = { attempt, signal: input.lossSignal, tx, state }
      return { tx, state, timeMs, result: executor.call(handler, record, input, context) }
    } catch (error) {
      return { tx, state, timeMs, result: Promise.reject(error) }
    }
  }

  async #complete(batch: InputBatch, record: ConsumerRecord<K, V>, first: Call): Promise<void> {
    const { lane, executor, signal } = this.#options
    let task: (FailedTask<K, V> & { isFinished: boolean }) | null = null
    for (let [call, attempt] = [first, 1]; ; call = this.#call(batch, record, ++attempt)) {
      try {
        await call.tx.end(call.result, call.state ?? undefined)
      } catch (error) {
        lane.discardOutputs()
        // Skipping the record would not help.
        if (isStratalogError(error, 'STATE_MISMATCH')) throw error
        task ??= failedTask(batch, record, lane)
        Object.assign(task, { attemptCount: attempt, backoffMs: null })
        await executor.applyErrorPolicy(task, error, attempt)
        if (task.isFinished) return void this.#accept(batch, record, null)
        if (task.backoffMs === null) throw new StratalogError('CANCELLED')
        lane.finishChunk()
        await delay(task.backoffMs, signal)
        await batch.whenRunnable()
        continue
      }
      if (this.#accept(batch, record, call)) await this.reportClosedWindows()
      return
    }
  }

  /**
   * @param call null for a record that is skipped or dead-lettered.
   * @returns whether windows may have closed.
   */
  #accept({ inputIndex, entry, mayHavePaths }: InputBatch, record: ConsumerRecord<K, V>, call: Call | null): boolean {
    const { lane, windows } = this.#options
    if (call?.state) lane.write(call.state.scope, call.state.writes)
    lane.advance(inputIndex, entry, { offset: record.offset + 1, leaderEpoch: record.leaderEpoch })
    const path = mayHavePaths ? pathOf(record.headers) : ''
    const hasClosed = call !== null && windows?.observe(record.topic, path, call.timeMs, Date.now()) === true
    lane.acceptOutputs()
    return hasClosed
  }

  #timeOf(record: ConsumerRecord<K, V>): number {
    const { timestamp } = this.#options.settings.window!
    const time = timestamp === undefined ? record.timestamp : timestamp(record)
    const timeMs = time instanceof Date ? time.getTime() : time
    const hint = typeof timeMs === 'number' ? unitHint(timeMs) : 'Return a Date or ms since 1970 from window.timestamp.'
    if (hint === null && timeMs >= 0 && timeMs <= Date.now() + FUTURE_MS_MAX) return timeMs
    const text = `the event time ${String(time)} is not in ms since 1970, or is more than an hour in the future`
    throw new StratalogError('INVALID_RECORD', text, { hint: hint ?? 'Correct the clock of its producer.' })
  }

  async #reportKeys(window: Window, keys: readonly string[]): Promise<void> {
    const { lane, settings, group } = this.#options
    const { onClose, sizeMs } = settings.window!
    const { topicPartition, lossSignal } = lane.inputs[0]!
    const tx = new CallTransaction(lane, () => sourceHeader('', topicPartition, group))
    const state = new StateView(window, settings)
    const { start } = window
    const report = async (): Promise<void> => {
      for (const key of keys) {
        const closed = { key, value: state.get(key), partition: topicPartition.partition, start, end: start + sizeMs }
        await onClose(closed, { attempt: 1, signal: lossSignal, tx })
        state.delete(key)
      }
    }
    await tx.end(report()).catch((cause: unknown) => Promise.reject(callFailedError('onClose', cause)))
    lane.write(window, state.writes)
    lane.acceptOutputs()
  }
}

function failedTask<K, V>({ input, entry }: InputBatch, record: ConsumerRecord<K, V>, lane: StateLane) {
  const task: FailedTask<K, V> & { isFinished: boolean } = {
    record,
    partition: input,
    entry,
    outputs: { attempt: () => lane.openOutputs() },
    attemptCount: 0,
    backoffMs: null,
    lastBackoffMs: 0,
    reportDueMs: null,
    wasRejected: false,
    isFillingGap: false,
    isGap: false,
    isFinished: false,
    finish: () => {
      task.isFinished = true
    },
    abandon: () => {},
  }
  return task
}

function callFailedError(name: string, cause: unknown): StratalogError {
  const hint = `Its outputs were discarded, and ${name} is called again by the next run.`
  return new StratalogError('HANDLER_FAILED', `${name} failed: ${messageOf(cause)}`, { cause, hint })
}
