/**
 * This broker's replica of the metadata log. It is an ordinary partition, except that it is opened before any metadata
 * exists and is replaced in place if its data is lost. Its generation number increases with each replacement.
 */
import { StratalogError } from '@stratalog/proto'
import {
  METADATA_PARTITION,
  METADATA_PARTITION_CONFIG,
  METADATA_TOPIC,
  METADATA_TOPIC_ID,
} from '../metadata/metadata-topic.ts'
import type { FailedReplica } from '../partition/open-replica.ts'
import { Partition } from '../partition/partition.ts'
import { forInternalTopic, type PartitionContext } from '../partition/partition-types.ts'
import { partitionDirectory } from '../partition/replica-directory.ts'
import { raftGroupKey } from '../replication/raft-group-state-store.ts'
import type { ReplicaId } from '../replication/raft-ids.ts'
import { TokenBucket } from '../runtime/token-bucket.ts'

export interface MetadataReplicaOptions {
  readonly environment: PartitionContext
  /** `<data>/metadata`. */
  readonly directory: string
  /** Returns null until the stored metadata has been loaded. */
  readonly appliedEnd: () => number | null
}

export class MetadataReplica {
  readonly #options: MetadataReplicaOptions
  #partition: Partition
  #generation: number

  private constructor(options: MetadataReplicaOptions, partition: Partition, generation: number) {
    this.#options = options
    this.#partition = partition
    this.#generation = generation
  }

  /** Returns the generation of the stored replica; null if there is none. */
  static storedGeneration({ groupStates }: PartitionContext): number | null {
    return groupStates.get(raftGroupKey(METADATA_TOPIC_ID, METADATA_PARTITION))?.generation ?? null
  }

  /**
   * Opens or creates the replica. Errors: any error of Partition.open.
   * @param voters the Raft group's initial voters; null for an existing replica or one that the leader will fill.
   */
  static async open(
    options: MetadataReplicaOptions,
    generation: number,
    voters: readonly ReplicaId[] | null,
  ): Promise<MetadataReplica> {
    return new MetadataReplica(options, await openPartition(options, generation, voters), generation)
  }

  get partition(): Partition {
    return this.#partition
  }

  get generation(): number {
    return this.#generation
  }

  /** Replaces the replica by an empty one of a later generation. */
  async replaceWithEmpty(generation: number): Promise<Partition> {
    await this.#partition.close(new StratalogError('SHUTTING_DOWN', 'the metadata log is being rebuilt on this broker'))
    this.#partition = await openPartition(this.#options, generation, null)
    this.#generation = generation
    return this.#partition
  }

  /** Reopens the log as the only voter of a later generation; see PartitionSpec.recoveryTerm. Can be retried. */
  async takeOver(generation: number, recoveryTerm: number): Promise<Partition> {
    await this.#partition.closeForRecovery(new StratalogError('SHUTTING_DOWN', 'the metadata log is being recovered'))
    this.#partition = await openPartition(this.#options, generation, null, null, recoveryTerm)
    this.#generation = generation
    return this.#partition
  }

  /**
   * Reopens the replica after a failure, discarding its unflushed data. Can be retried.
   * Errors: any error of Partition.open.
   */
  async reopen(): Promise<Partition> {
    const failed = this.#partition.failedReplica()
    await this.#partition.close(new StratalogError('SHUTTING_DOWN', 'the metadata log is being reopened'))
    this.#partition = await openPartition(this.#options, this.#generation, null, failed)
    return this.#partition
  }

  async close(): Promise<void> {
    await this.#partition.close(new StratalogError('SHUTTING_DOWN'))
  }
}

async function openPartition(
  { environment, directory, appliedEnd }: MetadataReplicaOptions,
  generation: number,
  initialVoters: readonly ReplicaId[] | null,
  failed: FailedReplica | null = null,
  recoveryTerm?: number,
): Promise<Partition> {
  await environment.fileSystem.makeDirectory(directory)
  const spec = {
    topic: METADATA_TOPIC,
    topicId: METADATA_TOPIC_ID,
    topicIdBytes: Buffer.from(METADATA_TOPIC_ID, 'hex'),
    partition: METADATA_PARTITION,
    generation,
    initialVoters,
    recoveryTerm,
    config: METADATA_PARTITION_CONFIG,
    directory: partitionDirectory(directory, METADATA_TOPIC, METADATA_PARTITION),
    // The directory is created before the first record, unlike that of a topic's partition.
    hasDirectory: true,
    announcesCommitsImmediately: true,
    appliedEnd,
  }
  // A broker cannot start before it has the metadata, so that must not wait behind the moves of partitions.
  const unlimited = new TokenBucket(environment.ticks.clock, 0)
  const throttles = { catchUpThrottle: unlimited, standbyThrottle: unlimited }
  return await Partition.open(spec, { ...forInternalTopic(environment), ...throttles }, failed)
}
