/**
 * The leadership state machine of one local replica of a coordinator's topic, such as `__consumer_offsets`.
 *
 * ```
 *             elected              state loaded
 *  following ---------> loading ----------------> leading        any state --- closed or failed ---> ended
 *      ^                   |                         |
 *      +-------------------+-------------------------+
 *        leadership lost, or an append failed
 * ```
 * For each leader epoch, a loader rebuilds the state from the committed log and creates the active coordinator that
 * serves requests. After a permanent failure, clients get STORAGE_ERROR.
 */

import { InvariantError, StratalogError } from '@stratalog/proto'
import type { ReplicatedState } from '../replication/log-follower.ts'
import { LogFollower } from '../replication/log-follower.ts'
import type { ReplicatedLog } from '../replication/replicated-log.ts'
import type { Clock } from '../runtime/clock.ts'
import type { EventLog } from '../runtime/event-log.ts'

export interface CoordinatorPartitionOptions {
  readonly topic: string
  readonly partition: number
  readonly log: ReplicatedLog
  readonly clock: Clock
  /** Called when an invariant is violated. The broker must then stop. */
  readonly onFatal: (error: unknown) => void
  readonly logger: EventLog
}

/** A coordinator that serves requests for one leader epoch. */
export interface EpochCoordinator {
  /** Stops serving, and fails the pending requests with `error`. */
  end(error: StratalogError): void
}

/** One attempt to load the state. It is cancelled when the leader epoch changes or the partition is closed. */
export interface LoadAttempt<Active> {
  readonly epoch: number
  /**
   * Whether this is the first load to complete since the broker started. If so, any in-process client in the stored
   * state belongs to an earlier run of the broker, and no longer exists.
   */
  readonly isFirst: boolean
  /** False once the load is cancelled or completed. */
  isCurrent(): boolean
  /**
   * Makes `active` the partition's coordinator, or ends it if the load was cancelled.
   * @returns whether `active` became the coordinator.
   */
  complete(active: Active): boolean
}

/**
 * Starts a load.
 * @returns an optional cleanup function, which is called when the load is completed or cancelled.
 */
export type Loader<Active> = (load: LoadAttempt<Active>) => (() => void) | null

/** Delay between a failed append and the reload. */
const RELOAD_DELAY_MS = 100

type CoordinatorType = 'group' | 'transaction' | 'schema'

type State<Active> =
  | { readonly kind: 'following' }
  | { readonly kind: 'loading'; readonly epoch: number; cleanUp: (() => void) | null }
  | { readonly kind: 'leading'; readonly epoch: number; readonly active: Active }
  | { readonly kind: 'ended'; readonly error: StratalogError }

export class CoordinatorPartition<Active extends EpochCoordinator> {
  readonly #options: CoordinatorPartitionOptions
  readonly #coordinatorType: CoordinatorType
  readonly #loader: Loader<Active>
  #state: State<Active> = { kind: 'following' }
  #cancelReload: (() => void) | null = null
  #hasLed = false

  /**
   * Starts as a follower.
   * @param coordinatorType names the coordinator in errors and log messages.
   */
  protected constructor(
    options: CoordinatorPartitionOptions,
    coordinatorType: CoordinatorType,
    loader: Loader<Active>,
  ) {
    this.#options = options
    this.#coordinatorType = coordinatorType
    this.#loader = loader
  }

  /** Describes a permanent failure for operators; null if there is none. */
  get problem(): string | null {
    const state = this.#state
    return state.kind === 'ended' && state.error.code !== 'SHUTTING_DOWN' ? state.error.message : null
  }

  /** Whether this broker leads the partition and is loading its state. */
  get isLoading(): boolean {
    return this.#state.kind === 'loading'
  }

  /**
   * The coordinator that serves requests, or the error for the client: NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS,
   * STORAGE_ERROR or SHUTTING_DOWN.
   */
  get active(): Active | StratalogError {
    const state = this.#state
    if (state.kind === 'leading') return state.active
    if (state.kind === 'ended') return state.error
    // A leader that is not loading yet will start soon. NOT_COORDINATOR would redirect the client back to this broker.
    return state.kind === 'loading' || this.#options.log.isLeader ? this.#loadInProgress() : this.#notCoordinator()
  }

  /** Null unless this broker is the active coordinator. */
  get activeOrNull(): Active | null {
    return this.#state.kind === 'leading' ? this.#state.active : null
  }

  /** Steps down or starts a load, to match the log's leadership. Must be called whenever that may have changed. */
  protected checkLeadership(): void {
    const { log } = this.#options
    const state = this.#state
    if (state.kind === 'ended') return
    const epoch = log.isLeader ? log.leaderEpoch : null
    if (state.kind !== 'following' && state.epoch !== epoch) this.#become({ kind: 'following' }, this.#notCoordinator())
    if (this.#state.kind === 'following' && epoch !== null && this.#cancelReload === null) this.#load(epoch)
  }

  /** Discards the in-memory state, and reloads it from the committed log if this broker is still the leader. */
  protected onAppendFailed(active: Active, error: StratalogError): void {
    if (this.activeOrNull !== active) return
    const { topic, partition, clock, logger } = this.#options
    logger.warn(
      { topic, partition, err: error },
      `${this.#coordinatorType} records were not committed; reloading the state`,
    )
    this.#cancelReload = clock.schedule(RELOAD_DELAY_MS, () => {
      this.#cancelReload = null
      this.checkLeadership()
    })
    this.#become({ kind: 'following' }, this.#notCoordinator())
  }

  /** Stops the partition permanently, because its log cannot be applied. */
  protected fail(error: unknown): void {
    const { topic, partition, onFatal, logger } = this.#options
    if (error instanceof InvariantError) onFatal(error)
    const reason = error instanceof Error ? error.message : error
    const text = `the ${this.#coordinatorType} coordinator of ${topic}-${partition} has failed: ${reason}`
    const fields = { topic, partition, err: error }
    logger.error(fields, `the ${this.#coordinatorType} coordinator of a partition has failed permanently`)
    this.end(new StratalogError('STORAGE_ERROR', text, { topic, partition, cause: error }))
  }

  /** Fails all pending and future requests with `error`. */
  protected end(error: StratalogError): void {
    if (this.#state.kind === 'ended') return
    this.#cancelReload?.()
    this.#become({ kind: 'ended', error }, error)
  }

  /**
   * Replays the whole log into `state`, and then calls `activate` if the load is still current.
   * @returns a function that stops the replay.
   */
  protected replay(
    load: LoadAttempt<Active>,
    state: ReplicatedState,
    logFields: object,
    activate: () => void,
  ): () => void {
    const { log, clock, logger } = this.#options
    const listener = {
      onAdvance: () => undefined,
      onUnreadable: (err: unknown) =>
        logger.warn({ ...logFields, err }, `cannot read the ${this.#coordinatorType} log; retrying`),
      onFailed: (error: unknown) => this.fail(error),
    }
    const follower = new LogFollower(log, state, listener, { clock, intervalMs: 0 })
    follower.start()
    follower.whenApplied(log.logEndOffset).then(
      () => load.isCurrent() && activate(),
      // The load was cancelled, or it failed and `listener.onFailed` has handled the error.
      () => undefined,
    )
    return () => void follower.close()
  }

  #load(epoch: number): void {
    const loading: State<Active> = { kind: 'loading', epoch, cleanUp: null }
    this.#state = loading
    const isCurrent = (): boolean => this.#state === loading
    const complete = (active: Active): boolean => {
      if (!isCurrent()) {
        active.end(this.#notCoordinator())
        return false
      }
      this.#hasLed = true
      this.#become({ kind: 'leading', epoch, active }, this.#loadInProgress())
      return true
    }
    loading.cleanUp = this.#loader({ epoch, isFirst: !this.#hasLed, isCurrent, complete })
  }

  /** Enters `state`, and fails the requests that are still pending in the previous state with `error`. */
  #become(state: State<Active>, error: StratalogError): void {
    const previous = this.#state
    this.#state = state
    if (previous.kind === 'loading') previous.cleanUp?.()
    if (previous.kind === 'leading') previous.active.end(error)
  }

  #notCoordinator(): StratalogError {
    const { topic, partition, log } = this.#options
    const leader = { leaderId: log.leaderId, leaderEpoch: log.leaderEpoch, host: null, port: null }
    const text = `this broker does not lead ${topic}-${partition}, which stores the ${this.#coordinatorType}`
    return new StratalogError('NOT_COORDINATOR', text, { topic, partition, leader })
  }

  #loadInProgress(): StratalogError {
    const { topic, partition } = this.#options
    return new StratalogError('COORDINATOR_LOAD_IN_PROGRESS', undefined, { topic, partition })
  }
}
