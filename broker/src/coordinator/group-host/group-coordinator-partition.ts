/**
 * One partition of the offsets topic on this broker, and the groups in it.
 *
 * Every replica applies committed records to rows of the key-value store (group-log-state.ts). A new leader first waits
 * until its whole log is applied. It then loads the groups from the rows and starts serving requests. A record that
 * cannot be applied stops the partition permanently: clients get STORAGE_ERROR.
 */
import { isStratalogError, StratalogError } from '@stratalog/proto'
import { LogFollower } from '../../replication/log-follower.ts'
import type { AppliedPosition } from '../applied-position.ts'
import { GroupShard } from '../consumer-groups/group-shard.ts'
import type { GroupConfig } from '../consumer-groups/group-types.ts'
import type { TopicCatalog } from '../consumer-groups/topic-catalog.ts'
import { CoordinatorPartition, type CoordinatorPartitionOptions, type LoadAttempt } from '../coordinator-partition.ts'
import { ActiveCoordinator } from './active-coordinator.ts'
import { GroupLogState } from './group-log-state.ts'
import type { GroupRecordStore } from './group-record-store.ts'

export interface GroupCoordinatorPartitionOptions extends CoordinatorPartitionOptions {
  readonly store: GroupRecordStore
  readonly config: GroupConfig
  /** Minimum log growth between checkpoints; see CheckpointWriter. */
  readonly checkpointBytesMin: number
  /** How long records are batched before they are applied to the rows, unless a caller waits for them. Default 500. */
  readonly applyDelayMs?: number
  readonly topics: () => TopicCatalog
  /** Resolves when the topic catalog includes all metadata committed before the call. */
  readonly catchUpMetadata: () => Promise<void>
  /** Called when a group's partitions are reassigned. */
  readonly onRebalance?: () => void
}

/**
 * The default of `applyDelayMs`. A long delay is harmless, because the rows are read only when a new leader loads the
 * groups or looks for delayed jobs. In both cases, the reader first has all pending records applied.
 */
const DEFAULT_APPLY_DELAY_MS = 500

export class GroupCoordinatorPartition extends CoordinatorPartition<ActiveCoordinator> {
  readonly #options: GroupCoordinatorPartitionOptions
  readonly #logState: GroupLogState
  readonly #follower: LogFollower
  #lastPosition: AppliedPosition

  private constructor(options: GroupCoordinatorPartitionOptions, logState: GroupLogState) {
    super(options, 'group', (load) => {
      this.#load(load).catch((error: unknown) => {
        if (load.isCurrent()) this.fail(error)
      })
      return null
    })
    this.#options = options
    this.#logState = logState
    this.#lastPosition = logState.position
    const { topic, partition, log, clock, applyDelayMs = DEFAULT_APPLY_DELAY_MS, logger } = options
    const listener = {
      onAdvance: () => this.#onAdvance(),
      onUnreadable: (err: unknown) => logger.warn({ topic, partition, err }, 'cannot read the group log; retrying'),
      onFailed: (error: unknown) => this.fail(error),
    }
    this.#follower = new LogFollower(log, logState, listener, { clock, intervalMs: applyDelayMs })
  }

  /** Reads the applied position from the store, and starts following the log from there. Errors: StoreError. */
  static async open(options: GroupCoordinatorPartitionOptions): Promise<GroupCoordinatorPartition> {
    const { log, store, clock, logger, topic, partition } = options
    const trimLog = async (offset: number): Promise<void> => {
      try {
        await log.trimTo(offset)
      } catch (err) {
        // The trim is retried after the next checkpoint.
        if (isStratalogError(err, 'SHUTTING_DOWN')) return
        logger.warn({ topic, partition, err }, 'could not trim the group log')
      }
    }
    const onErased = (): void => {
      store.eraseRemovedJobs().catch((err) => logger.warn({ topic, partition, err }, 'could not compact the store'))
    }
    const logState = await GroupLogState.open(store, { nowMs: () => clock.nowMs(), trimLog, onErased })
    const groupPartition = new GroupCoordinatorPartition(options, logState)
    groupPartition.#follower.start()
    return groupPartition
  }

  async close(): Promise<void> {
    this.end(new StratalogError('SHUTTING_DOWN'))
    await this.#follower.close()
  }

  /** Called when leadership may have changed or more of the log was applied. */
  #onAdvance(): void {
    const { position } = this.#logState
    const hasMoved = position !== this.#lastPosition
    this.#lastPosition = position
    if (hasMoved) this.activeOrNull?.onApplied(position)
    this.checkLeadership()
  }

  async #load(load: LoadAttempt<ActiveCoordinator>): Promise<void> {
    const { topic, partition, config, log, store, clock, topics, logger } = this.#options
    const startMs = clock.monotonicMs()
    await this.#follower.whenApplied(log.logEndOffset)
    if (!load.isCurrent()) return
    const shard = new GroupShard(config)
    for await (const record of store.records()) {
      if (!load.isCurrent()) return
      shard.apply(record)
    }
    if (!load.isCurrent()) return
    const active: ActiveCoordinator = new ActiveCoordinator({
      ...this.#options,
      shard,
      topics: topics(),
      onFailed: (error) => this.onAppendFailed(active, error),
      isFirstTerm: load.isFirst,
      applyUpTo: (offset) => void this.#follower.whenApplied(offset).catch(() => undefined),
    })
    if (!load.complete(active)) return
    if (this.#logState.position.erasure) active.watchErasure(this.#logState.position)
    const tookMs = Math.round(clock.monotonicMs() - startMs)
    logger.info({ topic, partition, groups: shard.groupCount, epoch: load.epoch, tookMs }, 'became group coordinator')
  }
}
