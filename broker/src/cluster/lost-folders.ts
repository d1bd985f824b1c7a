/**
 * Warns of a broker that has started without the data folder that the cluster knew.
 *
 * Its replicas are rebuilt from the others, which is right for a disk that was replaced and a waste for one that was only not
 * mounted. So that broker and the active controller log it, and it is a problem of the broker until the last replica is rebuilt.
 */
import type { BrokerImage, MetadataImage } from '../metadata/metadata-image.ts'
import type { PartitionDescription } from '../partition/partition-types.ts'
import { nodeOfReplica } from '../replication/raft-ids.ts'
import type { EventLog } from '../runtime/event-log.ts'

type Replica = { describe(): Pick<PartitionDescription, 'members' | 'generation'> }

export interface RebuildNoticeOptions {
  readonly brokerId: number
  /** `<data>`, for the texts; null for none on a disk. */
  readonly dataDirectory: string | null
  readonly partitions: () => Iterable<Replica>
  readonly logger: EventLog
}

export class RebuildNotice {
  readonly #options: RebuildNoticeOptions
  /** Null once all are rebuilt, and for a broker that had its folder. */
  #startedCount: number | null = null

  constructor(options: RebuildNoticeOptions) {
    this.#options = options
  }

  /** To be called when the partitions are open, if the active controller has found that this broker's folder is gone. */
  begin(): void {
    const { logger, dataDirectory: dataDir } = this.#options
    this.#startedCount = this.#missing().length
    logger.warn(
      { dataDir, replicas: this.#startedCount },
      'the data folder that this broker had is gone: its replicas are rebuilt from the other brokers. Is the right disk mounted?',
    )
  }

  /** To be called every few seconds. */
  update(): void {
    if (this.#startedCount === null || this.#missing().length > 0) return
    this.#options.logger.info({ replicas: this.#startedCount }, 'the replicas of the lost data folder are rebuilt')
    this.#startedCount = null
  }

  /** Whether the lost data directory is not completely rebuilt yet. */
  get isActive(): boolean {
    return this.#startedCount !== null
  }

  /** A sentence; null when nothing is being rebuilt. */
  problem(): string | null {
    if (this.#startedCount === null) return null
    const left = this.#missing().length
    if (left === 0) return null
    const where = this.#options.dataDirectory === null ? '' : ` ${this.#options.dataDirectory}`
    return (
      `its data folder${where} was empty or an old copy when it started (is the right disk mounted?): ` +
      `${left} replica${left === 1 ? ' is' : 's are'} still being rebuilt from the other brokers`
    )
  }

  /** Replicas that are no voters yet. */
  #missing(): Replica[] {
    const { brokerId, partitions } = this.#options
    return [...partitions()].filter((partition) => {
      const { members, generation } = partition.describe()
      return !members.voters.includes(nodeOfReplica({ brokerId, generation }))
    })
  }
}

/** Finds brokers in the metadata that have lost their folder; the active controller logs them. */
export class LostFolderWatch {
  readonly #logger: EventLog
  /** Null before the first image, whose brokers were logged earlier. */
  #seen: ReadonlyMap<number, BrokerImage> | null = null

  constructor(logger: EventLog) {
    this.#logger = logger
  }

  /** The metadata has changed. @param isLeader whether this broker leads the metadata log. */
  update({ brokers }: MetadataImage, isLeader: boolean): void {
    const before = this.#seen
    this.#seen = brokers
    if (before === null || before === brokers || !isLeader) return
    for (const { brokerId, storageLost, run, directoryId } of brokers.values()) {
      const known = before.get(brokerId)
      if (!storageLost || known === undefined || known.run === run) continue
      this.#logger.warn(
        { peer: brokerId, directoryId, formerDirectoryId: known.directoryId },
        'a broker has started without the data folder that it had: its replicas are rebuilt from the others. Is its disk mounted?',
      )
    }
  }
}
