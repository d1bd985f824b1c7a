/**
 * Warns when a broker starts without the data directory that it was registered with.
 *
 * The broker's replicas are then rebuilt from other brokers. That is correct if the disk was replaced, but wasteful if
 * it was just not mounted. The affected broker and the active controller therefore both log a warning, and the broker
 * reports a health problem until its last replica is rebuilt.
 */
import type { BrokerImage, MetadataImage } from '../metadata/metadata-image.ts'
import type { PartitionDescription } from '../partition/partition-types.ts'
import { nodeOfReplica } from '../replication/raft-ids.ts'
import type { EventLog } from '../runtime/event-log.ts'

type Replica = { describe(): Pick<PartitionDescription, 'members' | 'generation'> }

export interface RebuildNoticeOptions {
  readonly brokerId: number
  /** The path of the data directory, used in messages; null if the data is not on disk. */
  readonly dataDirectory: string | null
  readonly partitions: () => Iterable<Replica>
  readonly logger: EventLog
}

/** Reports, in the log and as a health problem, that this broker is rebuilding a lost data directory. */
export class RebuildNotice {
  readonly #options: RebuildNoticeOptions
  /** How many replicas needed a rebuild at startup; null once all are rebuilt, or if the directory was never lost. */
  #initialRebuildCount: number | null = null

  constructor(options: RebuildNoticeOptions) {
    this.#options = options
  }

  /** Call once the partitions are open, if the active controller found that this broker's data directory was lost. */
  begin(): void {
    const { logger, dataDirectory: dataDir } = this.#options
    this.#initialRebuildCount = this.#replicasBeingRebuilt().length
    logger.warn(
      { dataDir, replicas: this.#initialRebuildCount },
      'the previous data directory of this broker is gone: its replicas are rebuilt from the other brokers. Is the right disk mounted?',
    )
  }

  /** Ends the notice once all replicas are rebuilt. Call every few seconds. */
  update(): void {
    if (this.#initialRebuildCount === null || this.#replicasBeingRebuilt().length > 0) return
    this.#options.logger.info(
      { replicas: this.#initialRebuildCount },
      'the replicas of the lost data directory are rebuilt',
    )
    this.#initialRebuildCount = null
  }

  /** Whether the lost data directory is not completely rebuilt yet. */
  get isActive(): boolean {
    return this.#initialRebuildCount !== null
  }

  /** Returns the health problem as a sentence; null if nothing is being rebuilt. */
  problem(): string | null {
    if (this.#initialRebuildCount === null) return null
    const remainingCount = this.#replicasBeingRebuilt().length
    if (remainingCount === 0) return null
    const where = this.#options.dataDirectory === null ? '' : ` ${this.#options.dataDirectory}`
    return (
      `its data directory${where} was empty or an old copy when it started (is the right disk mounted?): ` +
      `${remainingCount} replica${remainingCount === 1 ? ' is' : 's are'} still being rebuilt from the other brokers`
    )
  }

  /** Returns the replicas that are not voters yet. */
  #replicasBeingRebuilt(): Replica[] {
    const { brokerId, partitions } = this.#options
    return [...partitions()].filter((partition) => {
      const { members, generation } = partition.describe()
      return !members.voters.includes(nodeOfReplica({ brokerId, generation }))
    })
  }
}

/** Detects from the metadata that a broker has lost its data directory. The active controller logs it. */
export class LostDirectoryDetector {
  readonly #logger: EventLog
  /**
   * The brokers of the previous image; null before the first image. Losses that the first image already contains were
   * logged earlier.
   */
  #previousBrokers: ReadonlyMap<number, BrokerImage> | null = null

  constructor(logger: EventLog) {
    this.#logger = logger
  }

  /**
   * Call after each metadata change.
   * @param isLeader whether this broker leads the metadata log.
   */
  update({ brokers }: MetadataImage, isLeader: boolean): void {
    const before = this.#previousBrokers
    this.#previousBrokers = brokers
    if (before === null || before === brokers || !isLeader) return
    for (const { brokerId, storageLost, run, directoryId } of brokers.values()) {
      const known = before.get(brokerId)
      // `run` identifies one start of the broker's process, so each loss is logged only once.
      if (!storageLost || known === undefined || known.run === run) continue
      this.#logger.warn(
        { peer: brokerId, directoryId, formerDirectoryId: known.directoryId },
        'a broker has started without its previous data directory: its replicas are rebuilt from the others. Is its disk mounted?',
      )
    }
  }
}
