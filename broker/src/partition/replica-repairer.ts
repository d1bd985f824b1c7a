/**
 * Repairs the corruption that reads and scrubs find in an open replica, and retries until it succeeds.
 *
 * The replica keeps voting, appending and serving. Only reads of the corrupt batches fail in the meantime.
 */
import { InvariantError, type StratalogError } from '@stratalog/proto'
import { exponentialDelayMs } from '@stratalog/proto/waiting'
import { LogRepairPendingError, type LogSegmentCorruptError } from '../log/log-errors.ts'
import { SerialQueue } from '../runtime/semaphore.ts'
import type { BatchRepair, RepairOutcome } from './batch-repair.ts'
import { corruptionError } from './partition-errors.ts'
import type { ReplicaParts } from './partition-types.ts'

const BACKOFF = { initialMs: 1000, maxMs: 10_000 }
/** Limit on the corrupt locations that are retried. Others are retried when a read or a scrub finds them again. */
const PENDING_COUNT_MAX = 16

export interface RepairListener {
  /** Whether the replicas may hold different versions of a batch. */
  mayBeCompacted(): boolean
  /** Whether a recovery has left this replica as the only one. It must keep serving, so that others can copy it. */
  isRecovered(): boolean
  /** Called when corruption was repaired or has been removed. */
  onRepaired(): void
  /** Called when the replica should be abandoned and rebuilt. */
  onCorruption(error: unknown): void
}

interface PendingRepair {
  readonly corruption: LogSegmentCorruptError
  readonly error: LogRepairPendingError
}

export class ReplicaRepairer {
  readonly #parts: ReplicaParts
  readonly #repair: BatchRepair
  readonly #listener: RepairListener
  readonly #attempts = new SerialQueue()
  /** By file and position. */
  readonly #pending = new Map<string, PendingRepair>()
  #retryCount = 0
  #cancelRetry: (() => void) | null = null

  constructor(parts: ReplicaParts, repair: BatchRepair, listener: RepairListener) {
    this.#parts = parts
    this.#repair = repair
    this.#listener = listener
  }

  /** The corruption that could not be repaired yet, for operators; null if there is none. */
  problem(): StratalogError | null {
    for (const { error } of this.#pending.values()) return corruptionError(error, this.#parts)
    return null
  }

  /** See LogListener.repair. */
  repair(corruption: LogSegmentCorruptError): Promise<boolean> {
    const throwIfPending = (): void => {
      const pending = this.#pending.get(keyOf(corruption))
      if (pending !== undefined) throw pending.error
    }
    throwIfPending()
    return this.#attempts.run(() => {
      throwIfPending()
      return this.#attempt(corruption)
    })
  }

  stop(): void {
    this.#cancelRetry?.()
  }

  async #attempt(corruption: LogSegmentCorruptError): Promise<boolean> {
    const { log, errors } = this.#parts
    const canRepair = errors.terminalError === null && (this.#repair.hasPeers || this.#listener.isRecovered())
    const outcome = canRepair
      ? await this.#repair.attempt(log.repairTarget(corruption), this.#listener.mayBeCompacted(), corruption)
      : 'rebuild'
    if (outcome === 'rebuild') {
      this.#listener.onCorruption(corruption)
      throw corruption
    }
    if (outcome !== 'repaired' && outcome !== 'not-found') throw this.#postpone(corruption, outcome)
    if (this.#pending.delete(keyOf(corruption))) this.#listener.onRepaired()
    if (this.#pending.size === 0) this.#retryCount = 0
    return outcome === 'repaired'
  }

  /** Records a failed attempt, and returns the error for readers. */
  #postpone(corruption: LogSegmentCorruptError, outcome: RepairOutcome): LogRepairPendingError {
    const { topic, partition, context } = this.#parts
    const error = new LogRepairPendingError(corruption, outcome !== 'no-copy')
    const key = keyOf(corruption)
    const isKnown = this.#pending.has(key)
    if (isKnown || this.#pending.size < PENDING_COUNT_MAX) this.#pending.set(key, { corruption, error })
    if (!isKnown) context.logger.error({ topic, partition, err: error, hint: error.hint }, 'the partition is corrupt')
    if (outcome === 'unusable-copy') this.#transferLeadership()
    this.#scheduleRetry()
    return error
  }

  /** Lets another replica serve the records that this one cannot. */
  #transferLeadership(): void {
    const { group } = this.#parts
    const successor = group
      .replicaStates()
      .find(({ nodeId, role, isCaughtUp }) => nodeId !== group.nodeId && role === 'voter' && isCaughtUp)
    if (successor !== undefined && group.isServing) group.transferLeadership(successor.nodeId)
  }

  #scheduleRetry(): void {
    const { context, errors } = this.#parts
    if (this.#cancelRetry !== null || errors.terminalError !== null || this.#pending.size === 0) return
    const delayMs = exponentialDelayMs(++this.#retryCount, BACKOFF)
    this.#cancelRetry = context.ticks.clock.schedule(delayMs, () => void this.#retryAll())
  }

  async #retryAll(): Promise<void> {
    const { topic, partition, context, errors } = this.#parts
    for (const { corruption } of [...this.#pending.values()]) {
      if (errors.terminalError !== null) return
      try {
        await this.#attempts.run(() => this.#attempt(corruption))
      } catch (err) {
        if (err instanceof InvariantError) throw err
        if (err instanceof LogRepairPendingError || errors.terminalError !== null) continue
        context.logger.error({ topic, partition, err }, 'corrupt batches could not be repaired')
      }
    }
    this.#cancelRetry = null
    this.#scheduleRetry()
  }
}

function keyOf({ path, position }: LogSegmentCorruptError): string {
  return `${path}:${position}`
}
