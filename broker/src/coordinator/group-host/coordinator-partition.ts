/**
 * One partition of the offsets topic on this broker, and the groups in it.
 *
 * ```
 *             leads, and the log up to its end is applied
 *  following --------------------------------------------> leading
 *      ^                                                     |
 *      +------ lost the leadership, or a batch failed -------+
 * ```
 * Every replica applies committed records to rows of the store (group-log-state.ts). A new leader waits until the rows
 * cover the log that it had when elected, loads the groups from them, and then serves requests. A record that cannot be
 * applied stops the partition permanently: clients get STORAGE_ERROR.
 */
import { InvariantError, isStratalogError, StratalogError } from '@stratalog/proto'
import type { FeatureGate } from '../../config/feature-levels.ts'
import { LogFollower } from '../../replication/log-follower.ts'
import type { ReplicatedLog } from '../../replication/replicated-log.ts'
import type { Clock } from '../../runtime/clock.ts'
import type { EventLog } from '../../runtime/event-log.ts'
import type { AppliedPosition } from '../applied-position.ts'
import { GroupShard } from '../consumer-groups/group-shard.ts'
import type { GroupConfig } from '../consumer-groups/group-types.ts'
import type { TopicCatalog } from '../consumer-groups/topic-catalog.ts'
import { ActiveCoordinator } from './active-coordinator.ts'
import { GroupLogState } from './group-log-state.ts'
import type { GroupRecordStore } from './group-record-store.ts'

export interface CoordinatorPartitionOptions {
  readonly topic: string
  readonly partition: number
  readonly log: ReplicatedLog
  readonly store: GroupRecordStore
  readonly config: GroupConfig
  readonly features: FeatureGate
  /** See CheckpointWriter. */
  readonly checkpointBytesMin: number
  readonly clock: Clock
  /** How long records are batched before they are applied to the rows, unless a caller waits for them. Default 500. */
  readonly applyMs?: number
  readonly topics: () => TopicCatalog
  /** See ActiveCoordinator. */
  readonly catchUpMetadata: () => Promise<void>
  /** An invariant is broken: the broker must stop. */
  readonly onFatal: (error: unknown) => void
  /** See ActiveCoordinator. */
  readonly onRebalance?: () => void
  readonly logger: EventLog
}

/** The rows are read only by a new leader and for delayed jobs, and both request an immediate apply. */
const APPLY_MS = 500
/** Pause after a failed batch, before the groups are reloaded. */
const REBUILD_PAUSE_MS = 100

type State =
  | { readonly kind: 'following' }
  /** Loading the groups for the term `epoch`. */
  | { readonly kind: 'loading'; readonly epoch: number; readonly sinceMs: number }
  | { readonly kind: 'leading'; readonly epoch: number; readonly active: ActiveCoordinator }
  | { readonly kind: 'ended'; readonly error: StratalogError }

export class CoordinatorPartition {
  readonly #options: CoordinatorPartitionOptions
  readonly #rows: GroupLogState
  readonly #follower: LogFollower
  #lastPosition: AppliedPosition
  #state: State = { kind: 'following' }
  #cancelRebuild: (() => void) | null = null
  /**
   * Until this partition first becomes leader, all stored in-process clients belong to an earlier run of the broker.
   */
  #hasLed = false

  private constructor(options: CoordinatorPartitionOptions, rows: GroupLogState) {
    this.#options = options
    this.#rows = rows
    this.#lastPosition = rows.position
    const { log, clock, applyMs = APPLY_MS, logger } = options
    const listener = {
      onAdvance: () => this.#onAdvance(),
      onUnreadable: (err: unknown) =>
        logger.warn({ ...this.#name, err }, 'the groups of a partition cannot be read now'),
      onFailed: (error: unknown) => this.#fail(error),
    }
    this.#follower = new LogFollower(log, rows, listener, { clock, everyMs: applyMs })
  }

  /** Errors: StoreError. */
  static async open(options: CoordinatorPartitionOptions): Promise<CoordinatorPartition> {
    const { log, store, logger, topic, partition } = options
    const rows = await GroupLogState.open(store, async (offset) => {
      try {
        await log.trimTo(offset)
      } catch (err) {
        // Retried after the next checkpoint.
        if (isStratalogError(err, 'SHUTTING_DOWN')) return
        logger.warn({ topic, partition, err }, 'old records of groups were not trimmed')
      }
    })
    const coordinatorPartition = new CoordinatorPartition(options, rows)
    coordinatorPartition.#follower.start()
    return coordinatorPartition
  }

  /** The reason why it has stopped coordinating groups, for operators; else null. */
  get problem(): string | null {
    const state = this.#state
    return state.kind === 'ended' && state.error.code !== 'SHUTTING_DOWN' ? state.error.message : null
  }

  /** Whether this broker leads the partition and is loading the groups. */
  get isLoading(): boolean {
    return this.#state.kind === 'loading'
  }

  /**
   * The coordinator that serves group requests. Errors: NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, STORAGE_ERROR,
   * SHUTTING_DOWN.
   */
  get active(): ActiveCoordinator | StratalogError {
    const state = this.#state
    if (state.kind === 'leading') return state.active
    if (state.kind === 'ended') return state.error
    // A leader that is not loading yet is about to; NOT_COORDINATOR would refer the client to this broker.
    return state.kind === 'loading' || this.#options.log.isLeader ? this.#loadInProgress() : this.#notCoordinator()
  }

  /** Null unless this broker is the active coordinator. */
  get activeOrNull(): ActiveCoordinator | null {
    return this.#state.kind === 'leading' ? this.#state.active : null
  }

  async close(): Promise<void> {
    this.#end(new StratalogError('SHUTTING_DOWN'))
    await this.#follower.close()
  }

  /** Called when leadership may have changed or more of the log was applied. */
  #onAdvance(): void {
    const { position } = this.#rows
    const hasMoved = position !== this.#lastPosition
    this.#lastPosition = position
    if (hasMoved && this.#state.kind === 'leading') this.#state.active.onApplied(position)
    this.#checkLeadership()
  }

  #checkLeadership(): void {
    const { log } = this.#options
    const state = this.#state
    if (state.kind === 'ended') return
    const epoch = log.isLeader ? log.leaderEpoch : null
    if (state.kind === 'following') {
      if (epoch !== null && this.#cancelRebuild === null) this.#load(epoch)
      return
    }
    if (state.epoch === epoch) return
    this.#become({ kind: 'following' }, this.#notCoordinator())
    if (epoch !== null) this.#load(epoch)
  }

  #load(epoch: number): void {
    const { clock, log } = this.#options
    const loading: State = { kind: 'loading', epoch, sinceMs: clock.monotonicMs() }
    this.#become(loading, this.#loadInProgress())
    this.#build(loading, log.logEndOffset).catch((error: unknown) => {
      if (this.#state === loading) this.#fail(error)
    })
  }

  async #build(loading: State & { readonly kind: 'loading' }, logEndOffset: number): Promise<void> {
    const { config, features, checkpointBytesMin, log, store, clock, topics, onRebalance, logger } = this.#options
    await this.#follower.reached(logEndOffset)
    if (this.#state !== loading) return
    const shard = new GroupShard(config, features)
    for await (const record of store.records()) {
      if (this.#state !== loading) return
      shard.apply(record)
    }
    if (this.#state !== loading) return
    const onFailed = (error: StratalogError): void => this.#onAppendFailed(active, error)
    const active = new ActiveCoordinator({
      ...{ shard, log, store, clock, topics: topics(), checkpointBytesMin, onFailed, onRebalance, logger },
      catchUpMetadata: this.#options.catchUpMetadata,
      isFirstLead: !this.#hasLed,
      applyUpTo: (offset) => void this.#follower.reached(offset).catch(() => undefined),
    })
    if (this.#state !== loading) {
      active.end(this.#notCoordinator())
      return
    }
    this.#hasLed = true
    this.#become({ kind: 'leading', epoch: loading.epoch, active }, this.#loadInProgress())
    const tookMs = Math.round(clock.monotonicMs() - loading.sinceMs)
    logger.info({ ...this.#name, groups: shard.groupCount, epoch: loading.epoch, tookMs }, 'coordinates groups')
  }

  /** Discards the in-memory state, and reloads it from the committed log if this broker is still the leader. */
  #onAppendFailed(active: ActiveCoordinator, error: StratalogError): void {
    if (this.#state.kind !== 'leading' || this.#state.active !== active) return
    const { clock, logger } = this.#options
    logger.warn({ ...this.#name, err: error }, 'records of groups were not committed: the groups are built again')
    this.#become({ kind: 'following' }, this.#notCoordinator())
    this.#cancelRebuild = clock.schedule(REBUILD_PAUSE_MS, () => {
      this.#cancelRebuild = null
      this.#checkLeadership()
    })
  }

  #fail(error: unknown): void {
    const { topic, partition, onFatal } = this.#options
    if (error instanceof InvariantError) onFatal(error)
    const where = `${topic}-${partition}`
    const text = `the groups of ${where} cannot be kept: ${error instanceof Error ? error.message : error}`
    this.#options.logger.error(
      { ...this.#name, err: error },
      'the group coordinator of a partition has failed permanently',
    )
    this.#end(new StratalogError('STORAGE_ERROR', text, { topic, partition, cause: error }))
  }

  #end(error: StratalogError): void {
    if (this.#state.kind === 'ended') return
    this.#cancelRebuild?.()
    this.#become({ kind: 'ended', error }, error)
  }

  /** @param error fails the requests that are still waiting in the previous state. */
  #become(state: State, error: StratalogError): void {
    const former = this.#state
    this.#state = state
    if (former.kind === 'leading') former.active.end(error)
  }

  #notCoordinator(): StratalogError {
    const { topic, partition, log } = this.#options
    const { leaderId, leaderEpoch } = log
    const text = `this broker does not lead ${topic}-${partition}, which the group is kept in`
    return new StratalogError('NOT_COORDINATOR', text, {
      topic,
      partition,
      leader: { leaderId, leaderEpoch, host: null, port: null },
    })
  }

  #loadInProgress(): StratalogError {
    return new StratalogError('COORDINATOR_LOAD_IN_PROGRESS', undefined, this.#name)
  }

  get #name(): { readonly topic: string; readonly partition: number } {
    const { topic, partition } = this.#options
    return { topic, partition }
  }
}
