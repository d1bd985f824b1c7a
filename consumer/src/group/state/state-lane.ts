/**
 * The state of one partition and its uncommitted changes. Handler calls take turns, so each sees what the previous one
 * has written, committed or not.
 *
 * Invariant: changes are committed in order. Once one is dropped, the lane is given up, and the state is restored again.
 */
import { withAbort } from '@stratalog/client'
import type { Outputs, ProducerRecord, RecordSender, SerializingProducer, TransactionSeries } from '@stratalog/producer'
import { StratalogError } from '@stratalog/proto'
import type { RecordHeaderInput } from '@stratalog/proto/records'
import type { GroupPartition } from '../group-partition.ts'
import type { CommitPosition, DeliveredEntry } from '../offset-tracker.ts'
import type { RecordTransaction } from '../run/run-options.ts'
import { type Checkpoint, topicIdText } from './checkpoint.ts'
import type { OpenWindows } from './open-windows.ts'
import { Chunk } from './state-commits.ts'
import { entryBytes, type Scope, type StateMemory, type Writes } from './state-store.ts'

/** What the lanes of a run share. */
export interface LaneContext {
  readonly group: string
  readonly series: TransactionSeries<unknown, unknown, Chunk>
  readonly memory: StateMemory
}

export interface LaneStart {
  readonly version: number
  /** Those of the inputs. */
  readonly positions: readonly CommitPosition[]
  readonly windows: OpenWindows | null
}

/** The memory of a chunk without its writes. */
const CHUNK_BYTES = 1000

export class StateLane {
  readonly inputs: readonly GroupPartition[]
  readonly #context: LaneContext
  readonly #positions: CommitPosition[]
  readonly #windows: OpenWindows | null
  #version: number
  #open: Chunk | null = null
  #last: Chunk | null = null
  /** Whether the open chunk has outputs of a call that has not succeeded. */
  #hasDoubtfulOutputs = false
  #lastTurn: Promise<unknown> = Promise.resolve()

  constructor(inputs: readonly GroupPartition[], context: LaneContext, { version, positions, windows }: LaneStart) {
    this.inputs = inputs
    this.#context = context
    this.#version = version
    this.#positions = [...positions]
    this.#windows = windows
  }

  /** Runs `work` after the earlier turns. What it has accepted is committed, also if it throws. */
  takeTurn<T>(work: () => Promise<T>): Promise<T> {
    const turn = this.#lastTurn.then(work).finally(() => this.finishChunk())
    this.#lastTurn = turn.catch(() => {})
    return turn
  }

  /** Starts the outputs of a call, and discards those of a failed one. */
  openOutputs(header?: () => RecordHeaderInput): Outputs<unknown, unknown> {
    this.#hasDoubtfulOutputs = true
    return this.chunk.seriesInput.attempt(header)
  }

  discardOutputs(): void {
    if (this.#hasDoubtfulOutputs) this.#open!.seriesInput.attempt()
    this.#hasDoubtfulOutputs = false
  }

  /** Applies the writes of a call that has succeeded. Errors: STATE_TOO_LARGE. */
  write(scope: Scope, writes: Writes | null): void {
    if (writes === null) return
    this.#context.memory.apply(scope, writes)
    const { chunk } = this
    const all = chunk.writes.get(scope)
    if (all === undefined) chunk.writes.set(scope, writes)
    for (const [key, value] of writes) {
      all?.set(key, value)
      chunk.bytes += entryBytes(key, value)
    }
  }

  /** Marks the records of an input's batch before the position as handled. */
  advance(inputIndex: number, entry: DeliveredEntry, position: CommitPosition): void {
    this.#positions[inputIndex] = position
    this.chunk.handled = { entry, nextOffset: position.offset }
  }

  /** Keeps the outputs of a call that has succeeded. It must follow that call's {@link write} and {@link advance}. */
  acceptOutputs(): void {
    if (!this.#hasDoubtfulOutputs) return
    this.#hasDoubtfulOutputs = false
    this.finishChunk()
  }

  /** The open chunk. Using it causes a commit. */
  get chunk(): Chunk {
    this.#open ??= new Chunk(this.inputs, (chunk) => this.#context.series.add(this.inputs, chunk))
    return this.#open
  }

  finishChunk(): void {
    this.discardOutputs()
    const chunk = this.#open
    if (chunk === null) return
    if (chunk.writes.size > 0) this.#version++
    const [version, positions, windows] = [this.#version, [...this.#positions], this.#windows]
    const { closedEndMs = 0, oldestStartMs = null } = windows ?? {}
    const checkpoint = (): Checkpoint => ({
      version,
      group: this.#context.group,
      offsets: this.inputs.map(({ topicPartition }, index) => [
        topicPartition.topic,
        positions[index]!.offset,
        topicIdText(topicPartition),
      ]),
      window: windows && { sizeMs: windows.sizeMs, closedEndMs, oldestStartMs, clock: windows.clock.snapshot },
    })
    chunk.end = { positions, checkpoint }
    this.#open = null
    this.#last = chunk
    chunk.seriesInput.finish(CHUNK_BYTES + chunk.bytes)
  }

  /** Waits while too much of the run's work is uncommitted. Errors: CANCELLED. */
  async whenNotFull(signal: AbortSignal): Promise<void> {
    const { series } = this.#context
    while (series.isFull) await withAbort(series.changed(), signal)
  }

  /** Resolves when the finished chunks are committed or dropped. */
  async settled(): Promise<void> {
    await this.#last?.seriesInput.settled()
  }
}

/** The `tx` of one call. Most calls send nothing, so its outputs are opened on first use. */
export class CallTransaction implements RecordTransaction<unknown, unknown> {
  outputs: Outputs<unknown, unknown> | null = null
  isOpen = true
  readonly #lane: StateLane
  readonly #header: (() => RecordHeaderInput) | undefined

  constructor(lane: StateLane, header?: () => RecordHeaderInput) {
    this.#lane = lane
    this.#header = header
  }

  send(record: ProducerRecord<unknown, unknown>): Promise<void> {
    return this.#opened().send(record)
  }

  sendBatch(records: readonly ProducerRecord<unknown, unknown>[]): Promise<void> {
    return this.#opened().sendBatch(records)
  }

  via<K, V>(producer: SerializingProducer<K, V>): RecordSender<K, V> {
    return this.#opened().via(producer)
  }

  /** Waits for the call's result and for its outputs. Errors: those of either. */
  async end(result: unknown, state?: { isOpen: boolean }): Promise<void> {
    try {
      await result
    } finally {
      this.isOpen = false
      if (state !== undefined) state.isOpen = false
    }
    await this.outputs?.end()
  }

  #opened(): Outputs<unknown, unknown> {
    if (this.outputs === null && !this.isOpen) {
      const hint = 'Await every call on tx inside the handler.'
      throw new StratalogError('INVALID_REQUEST', 'a record was sent after the handler had ended', { hint })
    }
    this.outputs ??= this.#lane.openOutputs(this.#header)
    return this.outputs
  }
}
