/**
 * Bounds the memory of records that are being read for clients or are waiting to be sent.
 *
 * ```
 *  tryAdd ── admitted ──► read ──► markSending ──► release
 *     └── refused ──► respond with what was read, or, if that is nothing, wait (first in, first out) and read again
 * ```
 * A read is *required* if the response would have no records without it. A required read of any size is admitted as
 * long as the other reservations total less than the limit, so even a batch larger than the limit is delivered. Other
 * reads may only use the lower half of the limit, so responses shrink before any reader has to wait.
 *
 * Invariants:
 * - Admitted bytes never exceed the limit by more than one reservation.
 * - A reservation waits only while it holds no memory, which rules out deadlock.
 *
 * While readers are waiting, the broker closes connections whose clients do not read their responses.
 */
import { invariant } from '@stratalog/proto'
import { whenAborted } from '@stratalog/proto/waiting'
import { type Clock, SYSTEM_CLOCK } from './clock.ts'
import { Listeners } from './listeners.ts'
import { current, type Live } from './live.ts'

/**
 * A *small* response is allowed even under memory pressure. Its size is at most this fraction of the limit, or
 * SMALL_RESPONSE_BYTES_MIN if that is larger.
 */
const SMALL_RESPONSE_FRACTION = 1 / 256
const SMALL_RESPONSE_BYTES_MIN = 64 * 1024
/** Connections are checked for stalls at this interval, and only while readers wait. */
const CHECK_INTERVAL_MS = 1_000
/** Number of checks without progress after which a connection with an unsent response is closed. */
const STALLED_CHECKS_MAX = 5
/**
 * Number of checks after which a connection with an unsent response is closed even if it makes progress. The progress
 * may be very slow, or may come from other streams on the connection.
 */
const SENDING_CHECKS_MAX = 60
/** Minimum bytes that count as progress. Pings and heartbeats alone stay below it. */
const PROGRESS_BYTES_MIN = 16 * 1024

interface Waiter {
  /** Position in the queue: lower tickets go first. */
  readonly ticket: number
  readonly admit: () => void
}

/** The limit that all readers of a broker share. Readers use it through a {@link FetchAccount}. */
export class FetchMemory {
  readonly clock: Pick<Clock, 'schedule'>
  readonly #limitBytes: Live<number>
  readonly #waiters: Waiter[] = []
  readonly #contentionListeners = new Listeners()
  /** Responses that were handed to the network, with the number of checks that found them unsent. */
  readonly #sending = new Map<Reservation, number>()
  #usedBytes = 0
  #lastTicket = 0
  #isCheckScheduled = false
  #hasWaitedSinceCheck = false

  constructor(limitBytes: Live<number>, clock: Pick<Clock, 'schedule'> = SYSTEM_CLOCK) {
    this.#limitBytes = limitBytes
    this.clock = clock
  }

  get limitBytes(): number {
    return current(this.#limitBytes)
  }

  get usedBytes(): number {
    return this.#usedBytes
  }

  /** Reads that are waiting for memory. */
  get waitingCount(): number {
    return this.#waiters.length
  }

  get isContended(): boolean {
    return this.#waiters.length > 0
  }

  /** Whether only required reads and small responses are admitted. */
  get isUnderPressure(): boolean {
    return this.#usedBytes > this.limitBytes / 2
  }

  get smallResponseBytes(): number {
    return Math.max(SMALL_RESPONSE_BYTES_MIN, Math.floor(this.limitBytes * SMALL_RESPONSE_FRACTION))
  }

  /** The size that a new response should aim for. */
  get responseBytesMax(): number {
    return Math.max(this.smallResponseBytes, Math.floor(this.limitBytes / 2) - this.#usedBytes)
  }

  /**
   * Calls `listener` whenever a reader starts to wait.
   * @returns a function that removes the listener.
   */
  onContention(listener: () => void): () => void {
    return this.#contentionListeners.add(listener)
  }

  /**
   * Whether a reservation that holds `heldBytes` may grow to `totalBytes`. An empty reservation may not overtake
   * waiting readers.
   */
  admits(heldBytes: number, totalBytes: number, isRequired: boolean): boolean {
    const { limitBytes } = this
    const otherBytes = this.#usedBytes - heldBytes
    if (isRequired) return otherBytes < limitBytes && (heldBytes > 0 || !this.isContended)
    if (this.isContended || otherBytes >= limitBytes) return false
    return otherBytes + totalBytes <= limitBytes / 2 || totalBytes <= this.smallResponseBytes
  }

  /** Adds `bytes` to the memory in use. A negative value frees memory and admits waiting readers. */
  charge(bytes: number): void {
    this.#usedBytes += bytes
    invariant(this.#usedBytes >= 0, () => `${-this.#usedBytes} bytes were released twice`)
    if (bytes < 0) this.#admitWaiters()
  }

  nextTicket(): number {
    return ++this.#lastTicket
  }

  /** Queues a reader. `waiter.admit` must charge its bytes synchronously, and may be called before this returns. */
  enqueue(waiter: Waiter): void {
    const index = this.#waiters.findLastIndex(({ ticket }) => ticket <= waiter.ticket) + 1
    this.#waiters.splice(index, 0, waiter)
    this.#admitWaiters()
    if (!this.isContended) return
    this.#hasWaitedSinceCheck = true
    this.#scheduleCheck()
    this.#contentionListeners.notify()
  }

  dequeue(waiter: Waiter): void {
    const index = this.#waiters.indexOf(waiter)
    if (index >= 0) this.#waiters.splice(index, 1)
  }

  setSending(reservation: Reservation, isSending: boolean): void {
    if (isSending) this.#sending.set(reservation, 0)
    else this.#sending.delete(reservation)
  }

  #admitWaiters(): void {
    while (this.isContended && this.#usedBytes < this.limitBytes) this.#waiters.shift()!.admit()
  }

  #scheduleCheck(): void {
    if (this.#isCheckScheduled) return
    this.#isCheckScheduled = true
    this.clock.schedule(CHECK_INTERVAL_MS, () => {
      this.#isCheckScheduled = false
      // The limit may have been raised.
      this.#admitWaiters()
      if (!this.isContended && !this.#hasWaitedSinceCheck) return
      this.#hasWaitedSinceCheck = false
      this.#closeStalled()
      this.#scheduleCheck()
    })
  }

  #closeStalled(): void {
    const oldestCheckCounts = new Map<FetchAccount, number>()
    for (const [reservation, checkCount] of this.#sending) {
      this.#sending.set(reservation, checkCount + 1)
      oldestCheckCounts.set(
        reservation.account,
        Math.max(checkCount + 1, oldestCheckCounts.get(reservation.account) ?? 0),
      )
    }
    for (const [account, checkCount] of oldestCheckCounts) {
      const stalledChecks = Math.min(checkCount, account.checkProgress())
      if (stalledChecks >= STALLED_CHECKS_MAX || checkCount >= SENDING_CHECKS_MAX) account.onStall()
    }
  }
}

/** One connection's usage of a {@link FetchMemory}. */
export class FetchAccount {
  readonly memory: FetchMemory
  /** Called when the client has stalled. Must close the connection, which releases its reservations. */
  readonly onStall: () => void
  /**
   * The queue position of the connection's last wait, if that wait timed out. The next wait resumes at this position,
   * so that clients with short deadlines are not starved.
   */
  ticket: number | null = null
  readonly #sentBytesCounters = new Set<() => number>()
  #sentBytesAtLastProgress = 0
  #stalledChecks = 0

  constructor(memory: FetchMemory, onStall: () => void = () => {}) {
    this.memory = memory
    this.onStall = onStall
  }

  /** Creates an empty reservation. */
  open(): Reservation {
    return new Reservation(this)
  }

  /** Creates a reservation, regardless of the limit, for a response that already exists and is being sent. */
  chargeSending(bytes: number): Reservation {
    const reservation = this.open()
    reservation.add(bytes)
    reservation.markSending()
    return reservation
  }

  /**
   * Includes one of the client's sockets in stall detection.
   *
   * @param sentBytes returns the bytes sent on the socket so far.
   * @returns a function that stops tracking the socket.
   */
  trackProgress(sentBytes: () => number): () => void {
    this.#sentBytesCounters.add(sentBytes)
    return () => this.#sentBytesCounters.delete(sentBytes)
  }

  /** @returns the number of consecutive checks without progress. */
  checkProgress(): number {
    let sentBytes = 0
    for (const counter of this.#sentBytesCounters) sentBytes += counter()
    if (Math.abs(sentBytes - this.#sentBytesAtLastProgress) < PROGRESS_BYTES_MIN) return ++this.#stalledChecks
    this.#sentBytesAtLastProgress = sentBytes
    this.#stalledChecks = 0
    return 0
  }
}

/**
 * The memory of one response. Bytes passed to {@link remove} stay reserved for the response's next read, until {@link
 * trim} is called.
 */
export class Reservation {
  readonly account: FetchAccount
  #usedBytes = 0
  /** The bytes charged against the shared limit; at least `#usedBytes`. */
  #heldBytes = 0
  /** The size that a refused required read needs; 0 if none was refused. */
  #neededBytes = 0
  #endWait: (() => void) | null = null
  #isSending = false
  #isReleased = false

  constructor(account: FetchAccount) {
    this.account = account
  }

  get usedBytes(): number {
    return this.#usedBytes
  }

  /** Whether a required read was refused since the last {@link wait}. */
  get isRefused(): boolean {
    return this.#neededBytes > 0
  }

  /**
   * Adds `bytes` to the reservation if the limit allows it.
   *
   * @param isRequired whether the response would have no records without these bytes.
   * @returns whether the bytes may be allocated.
   */
  tryAdd(bytes: number, isRequired: boolean): boolean {
    if (this.#isReleased) return false
    const totalBytes = this.#usedBytes + bytes
    if (totalBytes > this.#heldBytes && !this.account.memory.admits(this.#heldBytes, totalBytes, isRequired)) {
      if (isRequired) this.#neededBytes = Math.max(this.#neededBytes, totalBytes)
      return false
    }
    this.add(bytes)
    return true
  }

  /** Charges bytes that are already allocated, regardless of the limit. */
  add(bytes: number): void {
    if (this.#isReleased) return
    this.#usedBytes += bytes
    if (this.#usedBytes > this.#heldBytes) this.#setHeldBytes(this.#usedBytes)
  }

  /** Marks bytes as no longer in use. They stay reserved until {@link trim}. */
  remove(bytes: number): void {
    if (this.#isReleased) return
    this.#usedBytes -= bytes
    invariant(this.#usedBytes >= 0, () => `${-this.#usedBytes} bytes were removed twice`)
  }

  /** Frees what is reserved and not in use. */
  trim(): void {
    this.#setHeldBytes(this.#usedBytes)
  }

  /**
   * Waits until there is memory for the refused read, which the caller then repeats. {@link usedBytes} must be 0.
   *
   * @param timeoutMs may be infinite.
   * @returns false if the timeout, the signal or {@link release} came first.
   */
  wait(timeoutMs: number, signal: AbortSignal | null = null): Promise<boolean> {
    invariant(this.#usedBytes === 0 && this.#endWait === null, 'a reservation may wait only while it holds no memory')
    const { account } = this
    const { memory } = account
    const bytes = Math.max(this.#neededBytes, memory.smallResponseBytes)
    this.#neededBytes = 0
    this.trim()
    if (this.#isReleased || signal?.aborted) return Promise.resolve(false)
    const ticket = account.ticket ?? memory.nextTicket()
    account.ticket = null
    return new Promise((resolve) => {
      const end = (isAdmitted: boolean): void => {
        this.#endWait = null
        cancelTimer?.()
        stopListening()
        if (isAdmitted) this.#setHeldBytes(bytes)
        else memory.dequeue(waiter)
        resolve(isAdmitted)
      }
      const cancel = (): void => end(false)
      const expire = (): void => {
        account.ticket = Math.min(ticket, account.ticket ?? ticket)
        cancel()
      }
      const waiter: Waiter = { ticket, admit: () => end(true) }
      const cancelTimer = Number.isFinite(timeoutMs) ? memory.clock.schedule(timeoutMs, expire) : null
      const stopListening = whenAborted(signal ?? undefined, cancel)
      this.#endWait = cancel
      memory.enqueue(waiter)
    })
  }

  /** Marks the response as complete. From now on, its memory is freed only as the client reads it. */
  markSending(): void {
    this.trim()
    if (this.#isSending || this.#heldBytes === 0) return
    this.#isSending = true
    this.account.memory.setSending(this, true)
  }

  /** Frees everything and ends a wait. Further calls have no effect, and further reads are not admitted. */
  release(): void {
    this.#isReleased = true
    this.#endWait?.()
    if (this.#isSending) this.account.memory.setSending(this, false)
    this.#isSending = false
    this.#usedBytes = 0
    this.#neededBytes = 0
    this.trim()
  }

  #setHeldBytes(bytes: number): void {
    const change = bytes - this.#heldBytes
    this.#heldBytes = bytes
    if (change !== 0) this.account.memory.charge(change)
  }
}
