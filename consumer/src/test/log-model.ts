/**
 * A model of a partition's log and its leader, for tests of SubscriptionState. The log consists of real encoded
 * batches, with control batches and gaps. The leader respects credit as schema/stratalog/v1/fetch.proto specifies.
 */
import { invariant, type stratalog } from '@stratalog/proto'
import { encodeLeaderChange, RecordBatchBuilder, stampBatch } from '@stratalog/proto/records'
import type { StreamCommands } from '../command-outbox.ts'

/** A batch of the model's log. */
export interface ModelBatch {
  readonly baseOffset: number
  /** Inclusive. */
  readonly lastOffset: number
  readonly isControl: boolean
  readonly bytes: Buffer
}

/** One part of a log: a batch of `data` records, a gap of `gap` offsets, or a control batch. */
export type LogStep = { readonly data: number; readonly valueBytes?: number } | { readonly gap: number } | 'control'

/** The leader's state for one fetch handle, which reads one partition. */
interface HandleState {
  readonly partition: number
  position: number
  credit: number
  readonly endOffset: number
}

/** Builds a log. */
export function buildLog(steps: readonly LogStep[]): ModelBatch[] {
  const log: ModelBatch[] = []
  let baseOffset = 0
  for (const step of steps) {
    if (step !== 'control' && 'gap' in step) {
      baseOffset += step.gap
      continue
    }
    const bytes =
      step === 'control' ? encodeLeaderChange({ leaderId: 1, voterIds: [1], timestamp: 5 }) : dataBatch(step)
    stampBatch(bytes, 0, baseOffset, 1)
    const lastOffset = baseOffset + (step === 'control' ? 1 : step.data) - 1
    log.push({ baseOffset, lastOffset, isControl: step === 'control', bytes })
    baseOffset = lastOffset + 1
  }
  return log
}

/** The offset after the last data record. */
export function visibleEndOf(log: readonly ModelBatch[]): number {
  const last = log.findLast((batch) => !batch.isControl)
  return last === undefined ? 0 : last.lastOffset + 1
}

/** Offsets of all data records in [from, end). */
export function dataOffsets(log: readonly ModelBatch[], from = 0, end: number = Number.MAX_SAFE_INTEGER): number[] {
  const offsets: number[] = []
  for (const batch of log) {
    for (let offset = batch.baseOffset; offset <= batch.lastOffset; offset++) {
      if (!batch.isControl && offset >= from && offset < end) offsets.push(offset)
    }
  }
  return offsets
}

function dataBatch(step: { readonly data: number; readonly valueBytes?: number }): Buffer {
  const builder = new RecordBatchBuilder()
  const value = Buffer.alloc(step.valueBytes ?? 10, 7)
  for (let index = 0; index < step.data; index++) builder.append({ value, timestamp: 1_000 + index })
  return builder.buildSync()
}

/** The leader's side of one fetch stream. */
export class ModelLeader {
  readonly #logs: readonly (readonly ModelBatch[])[]
  readonly #leaderEpoch: number
  readonly #handles = new Map<number, HandleState>()
  readonly #usedHandles = new Set<number>()

  /** @param logs one for each partition. */
  constructor(logs: readonly (readonly ModelBatch[])[], leaderEpoch = 1) {
    this.#logs = logs
    this.#leaderEpoch = leaderEpoch
  }

  /** Applies one request from the client. */
  applyCommands(commands: StreamCommands): void {
    for (const start of commands.starts) {
      const handle = start.handle ?? 0
      invariant(handle > 0 && !this.#usedHandles.has(handle), `handle ${handle} was used before`)
      this.#usedHandles.add(handle)
      const { partition, offset, creditBytes, endOffset } = start
      this.#handles.set(handle, {
        partition: partition ?? 0,
        position: offset ?? 0,
        credit: creditBytes ?? 0,
        endOffset: endOffset ?? 0,
      })
    }
    for (const { handle, bytes } of commands.credits) {
      invariant((bytes ?? 0) > 0, 'credit must be positive')
      const handleState = this.#handles.get(handle ?? 0)
      if (handleState !== undefined) handleState.credit += bytes ?? 0
    }
    for (const { handle } of commands.stops) this.#handles.delete(handle ?? 0)
  }

  /** Handles that are open. */
  get handles(): number[] {
    return [...this.#handles.keys()]
  }

  /** Returns the next response for a handle, limited by `batchesMax` and its credit; null if nothing is to be sent. */
  serve(handle: number, batchesMax: number): stratalog.v1.FetchData.$Properties | null {
    const handleState = this.#handles.get(handle)
    if (handleState === undefined) return null
    const log = this.#logs[handleState.partition] ?? []
    const logEnd = (log.at(-1)?.lastOffset ?? -1) + 1
    const sent: Buffer[] = []
    const startPosition = handleState.position
    for (const batch of log) {
      if (batch.lastOffset < handleState.position) continue
      if (handleState.endOffset > 0 && handleState.position >= handleState.endOffset) break
      if (batch.isControl) {
        if (sent.length > 0) break
      } else {
        if (handleState.credit <= 0 || sent.length >= batchesMax) break
        sent.push(batch.bytes)
        handleState.credit -= batch.bytes.length
      }
      handleState.position = batch.lastOffset + 1
    }
    const endReached = handleState.endOffset > 0 && handleState.position >= handleState.endOffset
    if (handleState.position === startPosition && !endReached) return null
    if (endReached) this.#handles.delete(handle)
    return {
      handle,
      recordBatches: Buffer.concat(sent),
      nextOffset: handleState.position,
      highWatermark: logEnd,
      visibleEnd: visibleEndOf(log),
      logStartOffset: 0,
      leaderEpoch: this.#leaderEpoch,
      endReached,
    }
  }
}
