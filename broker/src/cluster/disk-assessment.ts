/**
 * Decides whether this broker's disk has a *fault*, and which other brokers could lead in its place. Pure.
 *
 * ```
 *  an operation is late or fails ─> probes ─> they are slow or fail ─> ask the peers, which probe too ─> fault
 * ```
 * A *probe* writes and syncs one block. It costs the same on every broker, so its durations can be compared, unlike
 * those of the logs' syncs. A healthy disk is never probed. A slow disk has a fault only if most peers are much faster,
 * so a load that saturates all disks moves no leadership. Time advances by ticks; see storage/disk-watch.ts.
 */
import type { DiskCondition } from '../replication/raft-group-types.ts'
import type { DiskActivity } from '../storage/disk-watch.ts'

export const DISK_FAULT_KINDS = ['slow', 'hung', 'failing', 'unreadable', 'recovering'] as const

export interface DiskFault {
  /** `recovering` follows the other kinds, until the disk has worked for {@link RECOVERY_MS}. */
  readonly kind: (typeof DISK_FAULT_KINDS)[number]
  /** The evidence, as a clause. */
  readonly detail: string
}

/** The state of a disk as its broker reports it to a peer. It errs on the bad side. */
export interface DiskReading {
  /** The longest of the recent probes; null until the first has ended or is slow. */
  readonly latencyMs: number | null
  readonly hasErrors: boolean
}

export const DISK_TICK_MS = 100
/** An operation that is in flight for this long starts the probes. */
const LATE_MS = 200
/** The probes continue for this long after the last late operation, error or request of a peer. */
const PROBING_MS = 2000
/** The interval between the starts of two probes, and between two requests to the peers. */
const CHECK_INTERVAL_MS = 500
/** A disk is slow if {@link PROBE_COUNT} probes in a row take this long. A busy event loop adds two ticks at most. */
const SLOW_MS = 300
const PROBE_COUNT = 3
/** One probe that takes this long suffices. */
const STALLED_MS = 2000
/** An operation that takes this long is a fault, whatever the probes and the peers show. */
export const HUNG_MS = 10_000
/** A peer's disk is much faster if its probes take at most this part of the time. */
const FASTER_FRACTION = 1 / 4
/** Errors are a fault once they have lasted this long, with gaps of at most {@link ERROR_GAP_MS}. */
const FAILING_MS = 1000
const ERROR_GAP_MS = 2000
const RECOVERY_MS = 10_000
/** How long a peer's reading, or its notice of a fault, holds. */
const REPORT_VALID_MS = 3000

/** Assumed for a peer whose release does not probe: a working disk, which is faster only than a very slow one. */
export const ASSUMED_READING: DiskReading = { latencyMs: SLOW_MS - 1, hasErrors: false }

/** What the caller must do after a tick. */
export interface DiskChecks {
  /** Whether an operation is late, so that the next one may hang. */
  readonly isLate: boolean
  readonly startsProbe: boolean
  readonly asksPeers: boolean
}

/** Errors with gaps of at most {@link ERROR_GAP_MS}. */
interface ErrorRun {
  sinceMs: number
  readonly lastMs: number
  readonly message: string
}

export class DiskAssessment {
  #nowMs = 0
  #fault: DiskFault | null = null
  #faultSeenMs = 0
  #probesUntilMs = 0
  #nextProbeMs = 0
  #nextRequestMs = 0
  /** Null unless a probe is in flight. */
  #probeStartMs: number | null = null
  /** The durations of the latest probes since probing began. */
  #probesMs: number[] = []
  #oldestOperationMs = 0
  #oldestReadMs = 0
  #errors: ErrorRun | null = null
  #readErrors: ErrorRun | null = null
  readonly #readings = new Map<number, DiskReading & { readonly atMs: number }>()
  /** The last notice of each peer that has a fault. */
  readonly #peerFaults = new Map<number, { readonly condition: DiskCondition; readonly atMs: number }>()

  get fault(): DiskFault | null {
    return this.#fault
  }

  get condition(): DiskCondition {
    if (this.#fault === null) return 'good'
    return blocksWrites(this.#fault) ? 'blocked' : 'poor'
  }

  get reading(): DiskReading {
    const longestMs = Math.max(...this.#probesMs, this.#probeAgeMs, this.#stalledMs)
    const isKnown = this.#probesMs.length > 0 || longestMs >= SLOW_MS
    return { latencyMs: isKnown ? longestMs : null, hasErrors: this.#errors !== null }
  }

  /** @param isFull whether the file system reports too little space, which explains errors and is handled elsewhere. */
  tick({ oldestTicks, oldestReadTicks, hasFailed, spaceError, readError }: DiskActivity, isFull: boolean): DiskChecks {
    this.#nowMs += DISK_TICK_MS
    const nowMs = this.#nowMs
    this.#oldestOperationMs = oldestTicks * DISK_TICK_MS
    this.#oldestReadMs = oldestReadTicks * DISK_TICK_MS
    if (readError !== null) this.#readErrors = withError(this.#readErrors, readError, nowMs)
    // Another error may concern only one file, so it counts once a probe meets it.
    if (spaceError !== null) this.#onError(spaceError)
    this.#expire()
    if (this.#errors !== null && isFull) this.#errors.sinceMs = nowMs
    this.#updateFault()
    const isInDoubt =
      this.#fault !== null || (this.#errors !== null && !isFull) || (this.reading.latencyMs ?? 0) >= SLOW_MS
    const isLate = Math.max(this.#oldestOperationMs, this.#probeAgeMs) >= LATE_MS
    if (isInDoubt || isLate || (hasFailed && !isFull)) this.#probesUntilMs = nowMs + PROBING_MS
    const isProbing = nowMs < this.#probesUntilMs
    if (!isProbing) this.#probesMs = []
    const startsProbe = isProbing && this.#probeStartMs === null && nowMs >= this.#nextProbeMs
    const asksPeers = isInDoubt && nowMs >= this.#nextRequestMs
    if (startsProbe) {
      this.#probeStartMs = nowMs
      this.#nextProbeMs = nowMs + CHECK_INTERVAL_MS
    }
    if (asksPeers) this.#nextRequestMs = nowMs + CHECK_INTERVAL_MS
    return { isLate: isLate || this.#oldestReadMs >= LATE_MS, startsProbe, asksPeers }
  }

  /** The time until the probe's file is open does not count, because it can include a wait for the event loop. */
  onProbeOpened(): void {
    this.#probeStartMs = this.#nowMs
  }

  /**
   * Called when the write and the sync have ended, or failed. The removal of the file counts only if it stalls, because
   * each of its steps can wait for the event loop too.
   */
  onProbeMeasured(): void {
    this.#probesMs = [...this.#probesMs, this.#probeAgeMs].slice(-PROBE_COUNT)
    this.#probeStartMs = this.#nowMs
  }

  /** @param error the message of the disk's error; null if there was none. */
  onProbeEnded(error: string | null): void {
    this.#probeStartMs = null
    if (error !== null) this.#onError(error)
  }

  /** Called when a peer asks for {@link reading}. */
  onPeerRequest(brokerId: number, condition: DiskCondition): void {
    this.#probesUntilMs = this.#nowMs + PROBING_MS
    if (condition === 'good') this.#peerFaults.delete(brokerId)
    else this.#peerFaults.set(brokerId, { condition, atMs: this.#nowMs })
  }

  onPeerReading(brokerId: number, reading: DiskReading): void {
    this.#readings.set(brokerId, { ...reading, atMs: this.#nowMs })
  }

  peerHasFault(brokerId: number): boolean {
    return this.#peerFaults.has(brokerId)
  }

  conditionOfPeer(brokerId: number): DiskCondition {
    const reported = this.#peerFaults.get(brokerId)?.condition ?? 'good'
    if (this.#fault === null || reported === 'blocked') return reported
    // Disks that fail together are noticed a moment apart, so the absence of a notice proves nothing.
    const reading = this.#readings.get(brokerId)
    if (reading === undefined || reading.latencyMs === null || reading.hasErrors) return 'blocked'
    if (reading.latencyMs >= STALLED_MS) return 'blocked'
    return reading.latencyMs < SLOW_MS || this.#isMuchFaster(reading) ? reported : 'poor'
  }

  get #probeAgeMs(): number {
    return this.#nowMs - (this.#probeStartMs ?? this.#nowMs)
  }

  /** The age of a probe or an operation that is too old; 0 if there is none. */
  get #stalledMs(): number {
    const probeMs = this.#probeAgeMs >= STALLED_MS ? this.#probeAgeMs : 0
    return Math.max(probeMs, this.#oldestOperationMs >= HUNG_MS ? this.#oldestOperationMs : 0)
  }

  /** Like the latency of {@link reading}, but it errs on the good side. */
  get #latencyMs(): number {
    return Math.max(this.#probesMs.length === PROBE_COUNT ? Math.min(...this.#probesMs) : 0, this.#stalledMs)
  }

  #isMuchFaster({ latencyMs, hasErrors }: DiskReading): boolean {
    return latencyMs !== null && !hasErrors && latencyMs <= this.#latencyMs * FASTER_FRACTION
  }

  #onError(message: string): void {
    this.#errors = withError(this.#errors, message, this.#nowMs)
  }

  #expire(): void {
    const validFromMs = this.#nowMs - REPORT_VALID_MS
    this.#errors = unlessEnded(this.#errors, this.#nowMs)
    this.#readErrors = unlessEnded(this.#readErrors, this.#nowMs)
    for (const reports of [this.#readings, this.#peerFaults])
      for (const [brokerId, { atMs }] of reports) if (atMs < validFromMs) reports.delete(brokerId)
  }

  #updateFault(): void {
    const hadFault = this.#fault !== null
    const current = this.#writeFault() ?? this.#readFault()
    if (current !== null) this.#faultSeenMs = this.#nowMs
    const isRecovering = hadFault && this.#nowMs - this.#faultSeenMs < RECOVERY_MS
    this.#fault = current ?? (isRecovering ? RECOVERING : null)
    // The peers must know of a fault before they lead, or they would hand the leaderships back.
    if (hadFault !== (this.#fault !== null)) this.#nextRequestMs = 0
  }

  /** No probe can confirm it, because a block that was just written is read from the page cache. */
  #readFault(): DiskFault | null {
    if (isLasting(this.#readErrors))
      return { kind: 'unreadable', detail: `reads fail with ${this.#readErrors.message}` }
    if (this.#oldestReadMs < HUNG_MS) return null
    return { kind: 'unreadable', detail: `a read has not completed for ${Math.floor(this.#oldestReadMs / 1000)} s` }
  }

  #writeFault(): DiskFault | null {
    if (isLasting(this.#errors)) return { kind: 'failing', detail: `writes fail with ${this.#errors.message}` }
    const latencyMs = this.#latencyMs
    if (latencyMs < SLOW_MS) return null
    const readings = [...this.#readings.values()]
    const fasterCount = readings.filter((reading) => this.#isMuchFaster(reading)).length
    if (this.#stalledMs < HUNG_MS && 2 * fasterCount <= readings.length) return null
    if (this.#stalledMs > 0)
      return { kind: 'hung', detail: `a write or sync has not completed for ${Math.floor(this.#stalledMs / 1000)} s` }
    return { kind: 'slow', detail: `a sync takes about ${latencyMs} ms, much longer than on the other brokers` }
  }
}

function withError(run: ErrorRun | null, message: string, nowMs: number): ErrorRun {
  return { sinceMs: run?.sinceMs ?? nowMs, lastMs: nowMs, message }
}

function unlessEnded(run: ErrorRun | null, nowMs: number): ErrorRun | null {
  return run !== null && nowMs - run.lastMs <= ERROR_GAP_MS ? run : null
}

function isLasting(run: ErrorRun | null): run is ErrorRun {
  return run !== null && run.lastMs - run.sinceMs >= FAILING_MS
}

const RECOVERING: DiskFault = {
  kind: 'recovering',
  detail: `it was slow or failing within the last ${RECOVERY_MS / 1000} s`,
}

/** Whether nothing can be made durable on a disk with this fault. */
export function blocksWrites(fault: DiskFault | null | undefined): boolean {
  return fault?.kind === 'hung' || fault?.kind === 'failing'
}
