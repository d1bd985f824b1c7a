/**
 * Reports this broker's unusable replicas, including those that were lost and are not rebuilt yet.
 *
 * A corrupt replica is replaced within milliseconds by an empty one with the next generation number. The new replica
 * looks healthy, but the partition is one replica short until it has caught up from a leader. That may never happen,
 * because without a majority there is no leader. The loss is therefore reported until the new replica is a member of
 * its Raft group. This state is derived from the metadata, so it survives a restart.
 */
import { StratalogError } from '@stratalog/proto'
import { replicaOfPartition, replicaOnBroker } from '../metadata/metadata-image.ts'
import { METADATA_PARTITION, METADATA_TOPIC, METADATA_TOPIC_ID } from '../metadata/metadata-topic.ts'
import type { Partition } from '../partition/partition.ts'
import type { LostReplica } from '../partition/partition-types.ts'
import type { PartitionProblem } from '../replicas/replica-registry.ts'
import { raftGroupKey } from '../replication/raft-group-state-store.ts'
import { nodeOfReplica } from '../replication/raft-ids.ts'
import type { BrokerContext } from './broker-context.ts'
import { partitionImageOf } from './replica-reconciler.ts'

type Context = Pick<BrokerContext, 'brokerId' | 'image' | 'registry'>

export interface ReplicaProblemsOptions {
  /** This broker's replica of the metadata log; null before it is open. */
  readonly metadataReplica: () => Partition | null
  /** Whether the whole data directory is being rebuilt, which is reported separately. */
  readonly isDirectoryLost: () => boolean
}

export class ReplicaProblems {
  readonly #context: Context
  readonly #options: ReplicaProblemsOptions
  /** The last replica loss that this process has detected, by Raft group key. */
  readonly #losses = new Map<string, LostReplica>()

  constructor(context: Context, options: ReplicaProblemsOptions) {
    this.#context = context
    this.#options = options
  }

  /** Keeps the reason for a loss, if the replica is this broker's. */
  recordLoss(lost: LostReplica): void {
    const { brokerId, image } = this.#context
    if (lost.brokerId !== brokerId) return
    for (const [key, { topicId }] of this.#losses) {
      if (topicId !== METADATA_TOPIC_ID && !image().topicsById.has(topicId)) this.#losses.delete(key)
    }
    this.#losses.set(raftGroupKey(lost.topicId, lost.partition), lost)
  }

  /** Returns at most one problem per replica. Corruption comes first, so that a truncated list never hides it. */
  all(): PartitionProblem[] {
    const problems = new Map<string, PartitionProblem>()
    for (const problem of [...this.#corruptionProblems(), ...this.#context.registry.problems()])
      problems.getOrInsert(`${problem.topic}/${problem.partition}`, problem)
    return [...problems.values()]
  }

  *#corruptionProblems(): Generator<PartitionProblem> {
    const { brokerId, image, registry } = this.#context
    const isDirectoryLost = this.#options.isDirectoryLost()
    yield* this.#metadataProblems(isDirectoryLost)
    for (const problem of registry.problems()) if (problem.error.code === 'PARTITION_DAMAGED') yield problem
    for (const replica of registry.all()) {
      const partitionImage = partitionImageOf(image(), replica)
      const localReplicaId = partitionImage === null ? undefined : replicaOfPartition(partitionImage, brokerId)
      if (partitionImage === null || localReplicaId === undefined || localReplicaId.generation === 0) continue
      // A standby that is being rebuilt is reported by its leader, as lag.
      const staysVoter = replicaOnBroker(partitionImage.target ?? partitionImage.replicas, brokerId) !== undefined
      if (!staysVoter || replica.members().voters.includes(nodeOfReplica(localReplicaId))) continue
      const loss = this.#lossBefore(replica, localReplicaId.generation)
      // A replica that is being moved here also has a new generation, but has lost no data.
      const isArriving = replicaOnBroker(partitionImage.replicas, brokerId) === undefined
      if (loss !== null || !(isArriving || isDirectoryLost)) yield rebuildingProblem(replica, loss)
    }
  }

  *#metadataProblems(isDirectoryLost: boolean): Generator<PartitionProblem> {
    const { brokerId, image } = this.#context
    const replica = this.#options.metadataReplica()
    if (replica === null) return
    const error = replica.problem()
    if (error?.code === 'PARTITION_DAMAGED') {
      yield { topic: METADATA_TOPIC, partition: METADATA_PARTITION, error }
      return
    }
    const generation = image().brokers.get(brokerId)?.metadataGeneration ?? 0
    const loss = this.#lossBefore(replica, generation)
    if (generation === 0 || (isDirectoryLost && loss === null)) return
    const { voters, learners } = replica.members()
    const isController = replicaOnBroker(image().controllers, brokerId) !== undefined
    const members = isController ? voters : [...voters, ...learners]
    if (!members.includes(nodeOfReplica({ brokerId, generation }))) yield rebuildingProblem(replica, loss)
  }

  /** Returns the loss that caused `generation` to be created; null if this process did not detect it. */
  #lossBefore({ topicId, partition }: Partition, generation: number): LostReplica | null {
    const loss = this.#losses.get(raftGroupKey(topicId.toString('hex'), partition))
    return loss?.generation === generation - 1 ? loss : null
  }
}

function rebuildingProblem({ topic, partition }: Partition, loss: LostReplica | null): PartitionProblem {
  const cause = loss?.error.message ?? 'its data was corrupt or missing'
  const text = `the replica is being rebuilt, which needs a majority of the replicas up: ${cause}`
  return { topic, partition, error: new StratalogError('PARTITION_DAMAGED', text, { topic, partition }) }
}
