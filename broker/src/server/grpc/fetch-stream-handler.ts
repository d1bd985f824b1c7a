/**
 * Handles one fetch stream: the client starts partitions and grants credit, and the broker pushes committed records.
 *
 * ```
 *  commit, credit or start -> handle marked as changed -> handle is ready -> read -> outbox -> one message
 * ```
 * A handle is one partition that the client reads. Ready handles take turns, with a few reads in flight at a time.
 * Handles of replays (low-priority bulk reads) are served only when no other handle is ready.
 *
 * Memory is bounded. A read reserves its size in the outbox. The reservation is then adjusted to the bytes read, and
 * released when they are flushed. A read also needs fetch memory, the broker-wide budget for reads. If none is
 * available, the read queues for it; heartbeats continue meanwhile.
 *
 * Invariant: only the last batch sent can exceed a handle's credit, and a handle without credit reads nothing.
 */

import { isStratalogError, StratalogError, type stratalog } from '@stratalog/proto'
import type { Fingerprint } from '@stratalog/proto/records'
import { atCapacity } from '../../runtime/capacities.ts'
import type { Reservation } from '../../runtime/fetch-memory.ts'
import { ReadCharge } from '../../runtime/read-charge.ts'
import type { FetchApi } from '../../service/fetch/fetch-api.ts'
import type { PartitionReader } from '../../service/fetch/partition-reader.ts'
import { invalidField } from '../../service/invalid-field.ts'
import { isolationOf, isReplay } from '../../service/plain-records/record-messages.ts'
import type { StreamCall } from '../stream-call.ts'
import { errorDetailFor } from './call-status.ts'
import { GRPC_COPIES } from './charged-writes.ts'
import { FetchOutbox, type HeldMemory, MESSAGE_TARGET_BYTES } from './fetch-outbox.ts'

type FetchRequest = stratalog.v1.FetchRequest
type FetchStart = stratalog.v1.FetchStart
type FetchData = stratalog.v1.FetchData.$Properties

export interface FetchStreamOptions {
  /** Maximum outstanding credit per partition. */
  readonly creditBytesMax: number
  readonly handlesMax: number
  readonly heartbeatMs: number
  /** Time after which a client that reads nothing is disconnected. */
  readonly stallMs: number
  /** Monotonic clock. */
  readonly nowMs: () => number
}

/** A partition that the client has started. */
interface Handle {
  readonly id: number
  readonly reader: PartitionReader
  creditBytes: number
  /** Set when nothing more may be sent for this partition. */
  isEnded: boolean
  lastSentMs: number
  /** When the handler last checked whether a follower should serve the partition instead. */
  lastReplicaSelectionMs: number
  /** Set while a read waits for fetch memory. */
  waitingReservation: Reservation | null
  readonly stopListening: () => void
}

/** Approximate upper bound of the size of a response without its batches. */
const DATA_OVERHEAD_BYTES = 80
const CONCURRENT_READS_MAX = 4
/** Maximum number of handles over a stream's lifetime. Their ids are retained, because none may be reused. */
const LIFETIME_HANDLES_MAX = 1_000_000

export class FetchStreamHandler {
  readonly #call: StreamCall<FetchRequest, stratalog.v1.FetchResponse.$Properties>
  readonly #fetch: Pick<FetchApi, 'open' | 'reportError'>
  readonly #options: FetchStreamOptions
  readonly #handles = new Map<number, Handle>()
  readonly #usedIds = new Set<number>()
  /** Handles with a change that is not processed yet. */
  readonly #changed = new Set<Handle>()
  /** Handles that may read, in the order in which they get their turn. */
  readonly #ready = new Set<Handle>()
  readonly #readyReplays = new Set<Handle>()
  readonly #outbox: FetchOutbox
  #inFlightReadCount = 0
  /** Number of error responses that are being delayed. */
  #delayedErrorCount = 0
  readonly #wake = (): void => this.#schedule()
  #isTurnScheduled = false
  #hasHalfClosed = false
  #isClosed = false

  constructor(
    call: StreamCall<FetchRequest, stratalog.v1.FetchResponse.$Properties>,
    fetch: Pick<FetchApi, 'open' | 'reportError'>,
    options: FetchStreamOptions,
  ) {
    this.#call = call
    this.#fetch = fetch
    this.#options = options
    this.#outbox = new FetchOutbox(call, options.nowMs)
    call.onMessage((request) => this.#onRequest(request))
    call.onFlush((bytes) => {
      this.#outbox.onFlush(bytes)
      this.#schedule()
    })
    call.onHalfClose(() => {
      this.#hasHalfClosed = true
      this.#schedule()
    })
    call.onClose(() => this.#close())
    call.context.authorization?.onRevoked(() => this.#close())
  }

  /** Ends the call with an error, such as SHUTTING_DOWN. */
  fail(error: StratalogError): void {
    this.#call.fail(error)
    this.#close()
  }

  /** Sends heartbeats for idle handles, and closes a stalled connection. */
  tick(): void {
    const { nowMs, heartbeatMs, stallMs } = this.#options
    const now = nowMs()
    if (this.#outbox.stalledMs >= stallMs) {
      this.#call.context.connection.destroy()
      return
    }
    for (const handle of this.#handles.values()) {
      if (now - handle.lastReplicaSelectionMs >= heartbeatMs && !this.#outbox.isFull && this.#redirect(handle)) continue
      if (now - handle.lastSentMs < heartbeatMs || this.#outbox.isFull) continue
      if (!this.#endIfFaulty(handle)) this.#send(handle, null)
    }
  }

  #onRequest(request: FetchRequest): void {
    for (const start of request.starts) this.#start(start as FetchStart)
    for (const { handle, bytes } of request.credits) this.#grant(handle ?? 0, bytes ?? 0)
    for (const { handle } of request.stops) this.#stop(handle ?? 0)
  }

  #start(start: FetchStart): void {
    const { handle: id, creditBytes } = start
    if (this.#usedIds.has(id)) throw invalidField('handle', `handle ${id} was used before on this stream`)
    if (this.#usedIds.size >= LIFETIME_HANDLES_MAX) {
      throw atCapacity(
        'fetch-handles',
        new StratalogError('OVERLOADED', `${LIFETIME_HANDLES_MAX} handles were used on this stream; open a new one`),
      )
    }
    this.#usedIds.add(id)
    const reader = this.#open(start)
    if (isStratalogError(reader)) {
      this.#reportFailed(id, reader)
      return
    }
    const stopListening = reader.onAdvance(() => {
      this.#changed.add(handle)
      this.#schedule()
    })
    const handle: Handle = {
      id,
      reader,
      creditBytes,
      isEnded: false,
      lastSentMs: 0,
      lastReplicaSelectionMs: 0,
      waitingReservation: null,
      stopListening,
    }
    this.#handles.set(id, handle)
    if (!reader.hasReachedEnd && this.#redirect(handle)) return
    this.#send(handle, null)
    if (reader.hasReachedEnd) this.#remove(handle)
    else this.#changed.add(handle)
    this.#schedule()
  }

  #open(start: FetchStart): PartitionReader | StratalogError {
    const { topic, partition, topicId, offset, endOffset, lastEpoch, anyReplica, creditBytes, checksCrc } = start
    const { handlesMax } = this.#options
    try {
      this.#checkCredit(creditBytes)
      if (this.#handles.size >= handlesMax) {
        const text = `this stream already reads ${handlesMax} partitions, which is the limit`
        return atCapacity('fetch-handles', new StratalogError('OVERLOADED', text))
      }
      const lastBatch = start.lastBatch ? fingerprintIn(start.lastBatch) : undefined
      const position = { topic, partition, topicId, offset, endOffset, lastEpoch, lastBatch, anyReplica, checksCrc }
      const kind = { isReplay: isReplay(start.readClass ?? 0), isolation: isolationOf(start.isolation ?? 0) }
      const placement = { rack: start.rack ?? '', redirectEpoch: start.redirectEpoch ?? undefined }
      return this.#fetch.open(this.#call.context, { ...position, ...kind, ...placement })
    } catch (error) {
      if (isStratalogError(error)) return error
      throw error
    }
  }

  /** Throws INVALID_REQUEST if a partition's outstanding credit would exceed the limit. */
  #checkCredit(creditBytes: number): void {
    const { creditBytesMax } = this.#options
    if (creditBytes <= creditBytesMax) return
    const text = `credit of ${creditBytes} bytes exceeds the limit of ${creditBytesMax} per partition`
    throw invalidField('credit_bytes', text)
  }

  #grant(id: number, bytes: number): void {
    const handle = this.#handles.get(id)
    if (handle === undefined) {
      this.#rejectUnknown(id)
      return
    }
    try {
      this.#checkCredit(handle.creditBytes + bytes)
    } catch (error) {
      this.#endWithError(handle, error)
      return
    }
    handle.creditBytes += bytes
    this.#changed.add(handle)
    this.#schedule()
  }

  #stop(id: number): void {
    const handle = this.#handles.get(id)
    if (handle === undefined) this.#rejectUnknown(id)
    else this.#remove(handle)
    this.#schedule()
  }

  /**
   * Reports an error only if the handle never existed. Credit and stop messages for an ended handle are ignored,
   * because the client may have sent them before it learned of the end.
   */
  #rejectUnknown(id: number): void {
    if (this.#usedIds.has(id)) return
    const text = `handle ${id} was never started on this stream`
    this.#reportFailed(id, new StratalogError('UNKNOWN_CONSUMER_HANDLE', text))
  }

  #schedule(): void {
    if (this.#isTurnScheduled || this.#isClosed) return
    this.#isTurnScheduled = true
    setImmediate(() => {
      this.#isTurnScheduled = false
      if (!this.#isClosed) this.#runTurn()
    })
  }

  #runTurn(): void {
    for (const handle of this.#changed) {
      this.#changed.delete(handle)
      if (handle.isEnded || this.#endIfFaulty(handle) || !canRead(handle)) continue
      const ready = handle.reader.isReplay ? this.#readyReplays : this.#ready
      ready.add(handle)
    }
    this.#readFrom(this.#ready)
    if (this.#ready.size === 0) this.#readFrom(this.#readyReplays)
    this.#outbox.send()
    if (this.#hasHalfClosed) this.#endIfOutOfCredit()
  }

  #readFrom(ready: Set<Handle>): void {
    for (const handle of ready) {
      if (this.#inFlightReadCount >= CONCURRENT_READS_MAX) return
      if (this.#outbox.mustWait) {
        this.#outbox.whenBudgetAvailable(this.#wake)
        return
      }
      const mayRead = canRead(handle)
      if (mayRead && !handle.reader.tryBeginRead(this.#wake)) return
      ready.delete(handle)
      if (mayRead) void this.#read(handle)
    }
  }

  /** Reads the handle's next batches, waiting for fetch memory if necessary. Never rejects. */
  async #read(handle: Handle): Promise<void> {
    const reservation = this.#call.context.connection.fetchAccount.open()
    let isOwnedByOutbox = false
    this.#inFlightReadCount++
    try {
      isOwnedByOutbox = await this.#readOnce(handle, reservation)
      while (reservation.isRefused && (await this.#waitForMemory(handle, reservation))) {
        isOwnedByOutbox = await this.#readOnce(handle, reservation)
      }
    } catch (error) {
      if (!handle.isEnded) this.#endWithError(handle, error)
    } finally {
      if (!isOwnedByOutbox) reservation.release()
      this.#inFlightReadCount--
      this.#changed.add(handle)
      this.#schedule()
    }
  }

  /** @returns whether batches were read. If so, the outbox now owns the reservation. */
  async #readOnce(handle: Handle, reservation: Reservation): Promise<boolean> {
    const { reader } = handle
    // Limit the message size of a replay. Its client grants new credit after each message, so the stream would stall
    // every time if one message used all the credit.
    const messageBytes = reader.isReplay ? MESSAGE_TARGET_BYTES : Number.POSITIVE_INFINITY
    const bytesMax = Math.min(messageBytes, this.#outbox.readBytesMax, reader.readBytesMax)
    // Use the whole credit. Leftover credit would cause another read of a single batch, which costs almost as much as a
    // full read.
    const enoughBytes = Math.min(handle.creditBytes, bytesMax)
    const pooled = this.#call.newMemory?.() ?? null
    const copies = (pooled === null ? GRPC_COPIES : 1) + (this.#call.context.connection.isEncrypted ? 1 : 0)
    const admission = new ReadCharge(reservation, true, (bytes) => copies * bytes)
    this.#outbox.reserve(enoughBytes)
    try {
      const bytes = await reader.read(bytesMax, { memory: pooled, admission, enoughBytes })
      const hasBatches = bytes !== null && !handle.isEnded
      if (!hasBatches) {
        pooled?.release()
        admission.reduceTo(0)
      }
      if (!handle.isEnded) this.#onRead(handle, bytes, hasBatches ? { reservation, pooled } : null)
      return hasBatches
    } finally {
      this.#outbox.release(enoughBytes)
    }
  }

  /** @returns whether the caller must retry the read. */
  async #waitForMemory(handle: Handle, reservation: Reservation): Promise<boolean> {
    if (handle.isEnded) return false
    handle.waitingReservation = reservation
    const isAdmitted = await reservation.wait(Number.POSITIVE_INFINITY)
    if (isAdmitted) await handle.reader.whenAllowed()
    handle.waitingReservation = null
    return isAdmitted
  }

  #onRead(handle: Handle, bytes: Buffer | null, held: HeldMemory | null): void {
    const { hasReachedEnd } = handle.reader
    if (bytes !== null || hasReachedEnd) {
      handle.creditBytes -= bytes?.length ?? 0
      this.#send(handle, bytes, held)
    }
    if (hasReachedEnd) this.#remove(handle)
  }

  /**
   * Ends the handle if the client should continue at a follower in its rack.
   * @returns whether the client was redirected.
   */
  #redirect(handle: Handle): boolean {
    handle.lastReplicaSelectionMs = this.#options.nowMs()
    const readReplica = handle.reader.selectReplica()
    if (readReplica === null) return false
    this.#remove(handle)
    this.#put({ ...positionOf(handle), readReplica }, DATA_OVERHEAD_BYTES)
    this.#schedule()
    return true
  }

  #endIfFaulty(handle: Handle): boolean {
    const fault = handle.reader.fault()
    if (fault !== null) this.#endWithError(handle, fault)
    return fault !== null
  }

  #endWithError(handle: Handle, error: unknown): void {
    this.#remove(handle)
    this.#reportFailed(handle.id, error)
  }

  #reportFailed(id: number, error: unknown): void {
    this.#delayedErrorCount++
    this.#fetch.reportError(error, (clientError) => {
      this.#delayedErrorCount--
      const bytes = DATA_OVERHEAD_BYTES + clientError.message.length + clientError.hint.length
      this.#put({ handle: id, error: errorDetailFor(this.#call.context.connection, clientError) }, bytes)
      this.#schedule()
    })
  }

  #remove(handle: Handle): void {
    handle.isEnded = true
    handle.waitingReservation?.release()
    handle.stopListening()
    this.#handles.delete(handle.id)
    this.#ready.delete(handle)
    this.#readyReplays.delete(handle)
    this.#changed.delete(handle)
  }

  /** Sends the reader's position and any batches. */
  #send(handle: Handle, recordBatches: Buffer | null, held: HeldMemory | null = null): void {
    const data = positionOf(handle)
    if (recordBatches !== null) data.recordBatches = recordBatches
    handle.lastSentMs = this.#options.nowMs()
    this.#put(data, DATA_OVERHEAD_BYTES + (recordBatches?.length ?? 0), held)
  }

  #put(data: FetchData, bytes: number, held: HeldMemory | null = null): void {
    if (!this.#outbox.put(data, bytes, held)) this.#schedule()
  }

  #endIfOutOfCredit(): void {
    if (this.#inFlightReadCount + this.#delayedErrorCount > 0 || !this.#outbox.isEmpty) return
    for (const { creditBytes } of this.#handles.values()) if (creditBytes > 0) return
    this.#call.end()
  }

  #close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#outbox.close()
    for (const handle of [...this.#handles.values()]) this.#remove(handle)
  }
}

function positionOf({ id, reader }: Handle): FetchData {
  const { highWatermark, visibleEnd, logStartOffset, leaderEpoch } = reader.bounds()
  return {
    handle: id,
    nextOffset: reader.position,
    highWatermark,
    visibleEnd,
    logStartOffset,
    leaderEpoch,
    endReached: reader.hasReachedEnd,
  }
}

/** Whether a read could return data that may be sent now. */
function canRead({ isEnded, creditBytes, waitingReservation, reader }: Handle): boolean {
  return !isEnded && creditBytes > 0 && waitingReservation === null && reader.hasMore
}

function fingerprintIn(message: stratalog.v1.BatchFingerprint.$Properties): Fingerprint {
  const { baseOffset, endOffset, leaderEpoch, headerHash, crc = null } = message as stratalog.v1.BatchFingerprint
  return { baseOffset, endOffset, leaderEpoch, headerHash, crc }
}
