/**
 * Accounts for a producer's buffer memory, and queues callers that wait for space in FIFO order.
 *
 * *Used* bytes belong to records that are being sent, and are released without action by the application. *Held* bytes
 * belong to records buffered in open transactions. At most half of the buffer can be held, so that every waiter
 * eventually gets space.
 *
 * Invariant: a reservation never raises `usedBytes` above `capacityBytes`. Usage exceeds the dynamic limit
 * `boundBytes` only if the buffer is otherwise empty.
 * Invariant: a new caller queues behind existing waiters, so that records keep the order of their `send` calls.
 */
import { onAbort } from '@stratalog/client'
import { invariant, StratalogError } from '@stratalog/proto'

interface Waiter {
  readonly bytes: number
  readonly grant: () => void
  readonly fail: (error: StratalogError) => void
}

export class BufferMemory {
  readonly capacityBytes: number
  /** The number of buffered bytes that the brokers can accept in time, as estimated by `DrainRate`. */
  #drainableBytes: number
  #boundBytes: number
  #heldBytes = 0
  #usedBytes = 0
  #waiters: Waiter[] = []

  constructor(capacityBytes: number, boundBytes: number = capacityBytes) {
    this.capacityBytes = capacityBytes
    this.#drainableBytes = boundBytes
    this.#boundBytes = boundBytes
  }

  /** The current usage limit. A change takes effect at the next release. */
  get limitBytes(): number {
    return this.#boundBytes
  }

  set limitBytes(bytes: number) {
    this.#drainableBytes = bytes
    this.#boundBytes = Math.min(bytes, this.capacityBytes - this.#heldBytes)
  }

  get usedBytes(): number {
    return this.#usedBytes
  }

  get heldBytes(): number {
    return this.#heldBytes
  }

  get waiterCount(): number {
    return this.#waiters.length
  }

  tryReserve(bytes: number): boolean {
    if (this.#waiters.length > 0 || !this.#hasSpace(bytes)) return false
    this.#usedBytes += bytes
    return true
  }

  /**
   * Waits for buffer space and reserves it. Even a request for zero bytes waits behind earlier callers.
   * Errors: CANCELLED; the error given to `rejectWaiters`.
   */
  reserve(bytes: number, signal?: AbortSignal): Promise<void> {
    invariant(bytes <= this.capacityBytes, 'more than the whole buffer can never be reserved')
    if (this.tryReserve(bytes)) return Promise.resolve()
    return new Promise((resolve, reject) => {
      const waiter: Waiter = {
        bytes,
        grant: () => {
          removeAbortListener()
          resolve()
        },
        fail: (error) => {
          removeAbortListener()
          reject(error)
        },
      }
      this.#waiters.push(waiter)
      const removeAbortListener = onAbort(signal, () => {
        this.#waiters = this.#waiters.filter((other) => other !== waiter)
        reject(new StratalogError('CANCELLED', undefined, { cause: signal?.reason }))
        this.#grantWaiters()
      })
    })
  }

  release(bytes: number): void {
    this.#usedBytes -= bytes
    invariant(this.#usedBytes >= 0, 'more was released than reserved')
    this.#grantWaiters()
  }

  /** Replaces a reservation for an estimated size by the actual size, even if that exceeds the capacity. */
  resize(reservedBytes: number, actualBytes: number): void {
    this.#usedBytes += actualBytes
    this.release(reservedBytes)
  }

  /**
   * Holds space for a record that is not sent yet, without waiting for other records to release it. Returns false if
   * too much is held.
   */
  tryHold(bytes: number): boolean {
    const heldBytes = this.#heldBytes + bytes
    if (heldBytes > this.capacityBytes / 2) return false
    this.#setHeld(heldBytes)
    return true
  }

  releaseHeld(bytes: number): void {
    this.#setHeld(this.#heldBytes - bytes)
    this.#grantWaiters()
  }

  /** Converts held bytes to used bytes when their records are sent. The caller later frees them with `release`. */
  useHeld(bytes: number): void {
    this.#setHeld(this.#heldBytes - bytes)
    this.#usedBytes += bytes
  }

  rejectWaiters(error: StratalogError): void {
    for (const waiter of this.#waiters.splice(0)) waiter.fail(error)
  }

  #setHeld(bytes: number): void {
    invariant(bytes >= 0, 'more was released than held')
    this.#heldBytes = bytes
    this.limitBytes = this.#drainableBytes
  }

  #hasSpace(bytes: number): boolean {
    const usedBytes = this.#usedBytes + bytes
    return usedBytes <= this.capacityBytes && (usedBytes <= this.#boundBytes || this.#usedBytes === 0)
  }

  #grantWaiters(): void {
    let grantedCount = 0
    for (const waiter of this.#waiters) {
      if (!this.#hasSpace(waiter.bytes)) break
      this.#usedBytes += waiter.bytes
      grantedCount++
      waiter.grant()
    }
    if (grantedCount > 0) this.#waiters.splice(0, grantedCount)
  }
}
