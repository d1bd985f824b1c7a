/**
 * The simulated administrator of a cluster. It creates and deletes topics, moves partitions, drains brokers, and waits
 * for the results.
 *
 * Each command is sent to a random broker, which forwards it. Errors are ignored, because the operator determines the
 * outcome by checking the cluster's state.
 */

import { isDeepStrictEqual } from 'node:util'
import type { Random } from 'raft-ts/testing'
import {
  type MetadataImage,
  type PartitionImage,
  replicaOfPartition,
  type TopicImage,
} from '../../metadata/metadata-image.ts'
import { METADATA_TOPIC } from '../../metadata/metadata-topic.ts'
import { isInternalTopic } from '../../metadata/topic-name.ts'
import type { Partition } from '../../partition/partition.ts'
import type { PartitionBounds } from '../../partition/partition-types.ts'
import { raftGroupKey } from '../../replication/raft-group-state-store.ts'
import { nodeOfReplica } from '../../replication/raft-ids.ts'
import type { ClientPartition } from './client-host.ts'
import type { Clients } from './clients.ts'
import { ampleRetentionMs } from './clock-jumps.ts'
import { COMPACTED_TOPIC } from './compacted-ledger.ts'
import { defaultFactorOf, RETENTION_SETTING } from './intent/intent-options.ts'
import type { BrokerCore, SimBroker } from './sim-broker.ts'
import type { SimCluster } from './sim-cluster.ts'
import { siteProblem } from './sites/site-targets.ts'
import { tieredTopicConfigs } from './tiering/tiering-options.ts'

const RETRY_MS = 500
/** Short segments and a short tombstone retention, so that a run has many compaction rounds. */
const COMPACTED_TOPIC_CONFIGS: readonly (readonly [string, string])[] = [
  ['cleanup.policy', 'compact'],
  ['segment.ms', '1000'],
  ['min.cleanable.dirty.ratio', '0'],
  ['delete.retention.ms', '2000'],
]
/** Number of topics over which the idle partitions are spread. */
const IDLE_TOPIC_COUNT = 4
/** A temporary topic's partition count is `idlePartitionCount` divided by this number, and at least one. */
const TEMPORARY_PARTITION_DIVISOR = 8

/** The fraction by which a broker may deviate from its share of replicas. See balance-goals.ts. */
const BALANCE_TOLERANCE = 0.05

/** A topic that the operator creates. */
interface NewTopic {
  readonly name: string
  readonly partitionCount: number
  /** Whether the topic exists for the whole run. */
  readonly isPermanent: boolean
  readonly isIdle: boolean
  readonly isCompacted: boolean
}

export class Operator {
  readonly #cluster: SimCluster
  readonly #clients: Clients
  readonly #random: Random
  /** Names of temporary topics. */
  readonly #temporaryTopics = new Set<string>()
  #temporaryCount = 0
  #createdCount = 0
  #drainedBrokerId: number | null = null
  /** The cluster's count of balancing requests before the final one; null until everything else has recovered. */
  #requestCountBeforeFinalRound: number | null = null
  /** The topic ids and the count of manual moves at the time when the final balancing round was requested. */
  #finalRoundInputs = ''
  #manualMoveCount = 0

  constructor(cluster: SimCluster, clients: Clients) {
    this.#cluster = cluster
    this.#clients = clients
    this.#random = cluster.world.random(108)
  }

  /** Whether all permanent topics of the run exist. */
  get hasTopics(): boolean {
    return this.#createdCount === this.#permanentTopics().length
  }

  /** Creates the permanent topics, retrying until the cluster has formed. */
  createTopics(): void {
    for (const topic of this.#permanentTopics()) this.#create(topic)
  }

  /** Creates a temporary topic, or deletes one. */
  changeTopics(): boolean {
    const [oldest] = this.#temporaryTopics
    if (oldest !== undefined && this.#random.chance(0.6)) return this.#delete(oldest)
    if (this.#temporaryTopics.size >= 3) return false
    const name = `passing-${this.#temporaryCount++}`
    this.#temporaryTopics.add(name)
    const { idlePartitionCount } = this.#cluster.options
    const partitionCount = Math.ceil(idlePartitionCount / TEMPORARY_PARTITION_DIVISOR) || 1
    this.#create({ name, partitionCount, isPermanent: false, isIdle: idlePartitionCount > 0, isCompacted: false })
    return true
  }

  /** Moves a random partition to random brokers. These may be its current brokers in another order. */
  moveRandomPartition(): boolean {
    const topic = this.randomTopic()
    if (topic === null) return false
    const { brokers, options } = this.#cluster
    const { replicationFactor, sites } = options
    // Some moves name brokers of both sites, which the controller must refuse.
    const staysInSite = sites !== undefined && this.#random.chance(0.8)
    const { site } = brokers.get(topic.partitions[0]!.replicas[0]!.brokerId)!
    const ids = [...brokers.keys()].filter((id) => !staysInSite || brokers.get(id)!.site === site)
    const chosen = this.#random.shuffled(ids).slice(0, replicationFactor)
    const partition = this.#random.below(topic.partitions.length)
    return this.move(topic.name, partition, chosen)
  }

  move(topic: string, partition: number, brokerIds: readonly number[]): boolean {
    return this.sendCommand((core) => {
      const moving = core.controller.movePartition(topic, partition, brokerIds)
      const count = (): number => this.#manualMoveCount++
      void moving.then(count, count)
      return moving
    })
  }

  /** Drains a broker, or ends the current drain. */
  toggleDrain(): boolean {
    const drained = this.#drainedBrokerId ?? this.#random.between(1, this.#cluster.options.brokerCount)
    const shouldDrain = this.#drainedBrokerId === null
    this.#drainedBrokerId = shouldDrain ? drained : null
    return this.sendCommand((core) => core.controller.drainBroker(drained, shouldDrain))
  }

  /** Hands the leadership of a partition to another broker. */
  transferRandomLeadership(): boolean {
    const topic = this.randomTopic()
    if (topic === null) return false
    const partition = this.#random.below(topic.partitions.length)
    const to = this.#random.between(1, this.#cluster.options.brokerCount)
    return this.sendCommand((core) => core.status.transferLeadership(topic.topicId, partition, to))
  }

  /** Starts, pauses or resumes balancing. */
  balance(): boolean {
    const action = this.#random.pick(['start', 'start', 'pause', 'resume'])
    return this.sendCommand(({ controller }) =>
      action === 'start' ? controller.requestBalancing() : controller.pauseBalancing(action === 'pause'),
    )
  }

  /** Undrains all brokers and resumes balancing, because neither a drain nor a pause ends by itself. */
  endDrainsAndPauses(): void {
    const end = (): void => {
      const drained = [...this.#cores()].flatMap((core) =>
        [...core.controller.image.brokers.values()].filter((broker) => broker.isDrained),
      )
      for (const { brokerId } of drained) this.sendCommand((core) => core.controller.drainBroker(brokerId, false))
      const isPaused = [...this.#cores()].some((core) => core.image.balance.isPaused)
      if (isPaused) this.sendCommand((core) => core.controller.pauseBalancing(false))
      this.#cluster.world.after(RETRY_MS, end)
    }
    end()
  }

  /** Why the cluster is not in its target state; null if it is. */
  problem(): string | null {
    const brokers = this.#cluster.members()
    const cores: BrokerCore[] = []
    for (const broker of brokers) {
      if (broker.core === null || !broker.isRegistered) return `broker ${broker.id} is not registered`
      if (broker.core.freshness.isStale) return `the metadata of broker ${broker.id} is stale`
      cores.push(broker.core)
    }
    const offsets = new Set(cores.map((core) => core.image.metadataOffset))
    if (offsets.size > 1) return `the brokers show metadata of ${[...offsets].join(', ')}`
    const { topicsById, controllers, brokers: known } = cores[0]!.controller.image
    for (const { id } of brokers) {
      const { isDrained = false, isDecommissioning = true } = known.get(id) ?? {}
      if (isDrained) return `broker ${id} is drained`
      if (isDecommissioning) return `broker ${id} is being decommissioned`
    }
    const { sites, intent, replicationFactor, controllerCount } = this.#cluster.options
    if (intent === undefined && controllers.length !== controllerCount)
      return `there are ${controllers.length} controllers`
    for (const topic of topicsById.values()) {
      for (const [partition, partitionImage] of topic.partitions.entries()) {
        const name = `${topic.name}-${partition}`
        if (partitionImage.target !== null) return `${name} is being moved`
        const isShort = intent === undefined && isInternalTopic(topic.name) && partitionImage.replicas.length < 3
        if (isShort || partitionImage.wantedReplicaCount !== undefined) return `${name} lacks replicas`
        const partitionProblem = this.#partitionProblem(topic, partitionImage)
        if (partitionProblem !== null) return `${name}: ${partitionProblem}`
      }
    }
    const misplaced = sites && siteProblem(cores[0]!.image, sites, replicationFactor)
    return (
      misplaced ?? this.#leftoverProblem(cores) ?? this.#metadataProblem(cores) ?? this.#balanceProblem(cores[0]!.image)
    )
  }

  /** Describes a partition that has no leader; null if all have one. The partitions come from one broker's metadata. */
  leaderlessProblem(): string | null {
    const [core] = this.#cores()
    for (const topic of core?.controller.image.topicsById.values() ?? []) {
      const partition = topic.partitions.findIndex(
        (_, each) => this.#leaderOf(topic.name, topic.topicId, each) === null,
      )
      if (partition !== -1) return `${topic.name}-${partition} has no leader`
    }
    return null
  }

  /** Returns a partition's offsets according to its leader; null if it has no leader. */
  boundsOf({ topic, topicId, partition }: ClientPartition): PartitionBounds | null {
    return this.#leaderOf(topic, topicId.toString('hex'), partition)?.partition.bounds() ?? null
  }

  /** Whether the topic of this Raft group was deleted. */
  isDeleted(group: string): boolean {
    return this.#cluster.deletedTopicIds.has(group.slice('raft/'.length).split('-')[0]!)
  }

  /**
   * Describes why the cluster is not balanced; null if it is. Waits for any balancing round in progress, and then
   * requests a final round. After that, the brokers' replica counts may differ by at most one, or by a tenth of the
   * average if that is more.
   */
  #balanceProblem({ balance, topicsById, brokers, sites }: MetadataImage): string | null {
    if (balance.isPaused || balance.isUnderWay) return 'the cluster is not balanced yet'
    // A run that checks convergence must get there without a request.
    if (this.#cluster.options.intent !== undefined) return null
    // A late command may still create, delete or move something. That triggers no balancing, so request another round.
    const inputs = [...[...topicsById.keys()].sort(), this.#manualMoveCount, sites.active].join()
    if (inputs !== this.#finalRoundInputs) this.#requestCountBeforeFinalRound = null
    this.#finalRoundInputs = inputs
    this.#requestCountBeforeFinalRound ??= balance.requestCount
    if (balance.requestCount === this.#requestCountBeforeFinalRound) {
      this.sendCommand(({ controller }) => controller.requestBalancing())
      return 'the cluster has not finished its final balancing round'
    }
    const active = [...brokers.values()].filter(({ site = null }) => site === sites.active)
    const counts = new Map(active.map(({ brokerId }) => [brokerId, 0]))
    const replicas = [...topicsById.values()].flatMap(({ partitions }) => partitions.flatMap((each) => each.replicas))
    for (const { brokerId } of replicas) counts.set(brokerId, counts.get(brokerId)! + 1)
    const sizes = [...counts.values()]
    const spreadMax = Math.max(1, (2 * BALANCE_TOLERANCE * replicas.length) / sizes.length)
    const spread = Math.max(...sizes) - Math.min(...sizes)
    return spread <= spreadMax ? null : `the brokers hold ${sizes.join(', ')} replicas`
  }

  /** Describes a replica that a broker still stores although it is not assigned to it; null if there is none. */
  #leftoverProblem(cores: readonly BrokerCore[]): string | null {
    for (const { image, environment } of cores) {
      const { brokerId, groupStates } = environment
      for (const { name, topicId, partitions } of image.topicsById.values()) {
        const leftover = partitions.find(
          (each) => !replicaOfPartition(each, brokerId) && groupStates.get(raftGroupKey(topicId, each.partition)),
        )
        if (leftover !== undefined) return `broker ${brokerId} has not deleted ${name}-${leftover.partition}`
      }
    }
    return null
  }

  #metadataProblem(cores: readonly BrokerCore[]): string | null {
    const metadataReplicas = cores.flatMap((core) => metadataPartitionOf(core) ?? [])
    const leader = metadataReplicas.find((replica) => replica.state().kind === 'serving')
    if (leader === undefined) return 'the metadata log has no leader'
    const lagging = leader.replicaStates().find(({ isLive, isCaughtUp }) => !isLive || !isCaughtUp)
    if (lagging !== undefined) return `the metadata replica ${lagging.nodeId} has not caught up`
    if (leader.members().votersOutgoing.length > 0) return 'the metadata log is in a joint configuration'
    return null
  }

  #partitionProblem(topic: TopicImage, { partition, replicas, standbys = [] }: PartitionImage): string | null {
    const leader = this.#leaderOf(topic.name, topic.topicId, partition)
    if (leader === null) return 'there is no leader'
    const states = leader.partition.replicaStates()
    const lagging = states.find(({ isLive, isCaughtUp }) => !isLive || !isCaughtUp)
    if (lagging !== undefined) return `replica ${lagging.nodeId} has not caught up`
    const wanted = replicas.map(nodeOfReplica).sort((a, b) => a - b)
    const { voters, votersOutgoing, learners } = leader.partition.members()
    const actualVoters = [...voters].sort((a, b) => a - b)
    const hasStandbys = String(learners.toSorted()) === String(standbys.map(nodeOfReplica).sort())
    if (votersOutgoing.length > 0 || !hasStandbys || String(actualVoters) !== String(wanted)) {
      return `voters ${actualVoters} | ${votersOutgoing}, learners ${learners}, wanted ${wanted}`
    }
    const end = leader.partition.bounds().highWatermark
    for (const { brokerId } of [...replicas, ...standbys]) {
      const replica = this.#replicaOn(this.#cluster.brokers.get(brokerId)!, topic.name, topic.topicId, partition)
      if (replica === null) return `broker ${brokerId} has no replica`
      const { highWatermark, logEndOffset } = replica.bounds()
      if (highWatermark !== end || logEndOffset !== end)
        return `broker ${brokerId} is at ${highWatermark} (log end ${logEndOffset}) of ${end}`
      if (!isDeepStrictEqual(replica.members(), leader.partition.members()))
        return `broker ${brokerId} has other members than the leader: ${JSON.stringify(replica.members())}`
    }
    return null
  }

  #leaderOf(
    topic: string,
    topicId: string,
    partition: number,
  ): { readonly broker: SimBroker; readonly partition: Partition } | null {
    for (const broker of this.#cluster.brokers.values()) {
      const replica = this.#replicaOn(broker, topic, topicId, partition)
      if (replica?.state().kind === 'serving') return { broker, partition: replica }
    }
    return null
  }

  #replicaOn(broker: SimBroker, topic: string, topicId: string, partition: number): Partition | null {
    const found = broker.core?.registry.get(topic, partition, Buffer.from(topicId, 'hex')) ?? null
    return found instanceof Error ? null : found
  }

  #permanentTopics(): readonly NewTopic[] {
    const { topicCount, partitionsPerTopic, idlePartitionCount, compactedPartitionCount } = this.#cluster.options
    const permanent = { isPermanent: true, isIdle: false, isCompacted: false }
    const busy = Array.from({ length: topicCount }, (_, index) => {
      return { name: `topic-${index}`, partitionCount: partitionsPerTopic, ...permanent }
    })
    const idle = Array.from({ length: Math.min(IDLE_TOPIC_COUNT, idlePartitionCount) }, (_, index) => {
      const partitionCount = Math.floor((idlePartitionCount + index) / IDLE_TOPIC_COUNT) || 1
      return { name: `idle-${index}`, partitionCount, ...permanent, isIdle: true }
    })
    const compacted = {
      name: COMPACTED_TOPIC,
      partitionCount: compactedPartitionCount,
      ...permanent,
      isCompacted: true,
    }
    return [...busy, ...idle, ...(compactedPartitionCount === 0 ? [] : [compacted])]
  }

  /** A new cluster applies a broker's short retention until another broker has reported a longer one. */
  get #isRetentionSettled(): boolean {
    const stored = this.#clients.observer.deletions.newestImage?.intent?.settings
    return this.#cluster.options.intent === undefined || stored?.[RETENTION_SETTING] === '-1'
  }

  /** Retries until the topic exists. */
  #create({ name, partitionCount, isPermanent, isIdle, isCompacted }: NewTopic): void {
    const { segmentMs, tiering, keys, sites, intent } = this.#cluster.options
    const configs = new Map([
      ['segment.ms', String(segmentMs)],
      ['retention.ms', String(ampleRetentionMs(this.#cluster.options))],
      ...(isCompacted ? COMPACTED_TOPIC_CONFIGS : []),
      ...(tiering === undefined ? [] : tieredTopicConfigs(tiering, isCompacted)),
    ])
    if (!isCompacted && sites !== undefined && sites.retentionBytes >= 0) {
      configs.set('retention.bytes', String(sites.retentionBytes))
      this.#clients.observer.sizeLimitedTopics.add(name)
    }
    if (isCompacted && keys !== undefined) {
      configs.set('key.index', 'true')
      if (!keys.isCompacted) configs.delete('cleanup.policy')
    }
    // A run that checks convergence takes the retention and the replication factor from the brokers' files.
    if (intent !== undefined) configs.delete('retention.ms')
    const replicationFactor = intent === undefined ? this.#cluster.options.replicationFactor : defaultFactorOf(intent)
    const command = { name, partitionCount, replicationFactor, configs }
    const { world } = this.#cluster
    const poll = (): void => {
      const known = [...this.#cores()].map((core) => core.controller.image.topicsByName.get(name))
      const topic = known.find((each) => each !== undefined)
      if (topic === undefined) {
        if (!isPermanent && this.#cluster.isHealed) return
        if (this.#isRetentionSettled) this.sendCommand((core) => core.controller.createTopic(command))
        world.after(RETRY_MS, poll)
        return
      }
      if (isPermanent) this.#createdCount++
      const topicId = Buffer.from(topic.topicId, 'hex')
      this.#clients.addTopic({
        name,
        topicId,
        partitionCount,
        recorded: isPermanent && !isCompacted,
        isIdle,
        isCompacted,
      })
    }
    world.after(RETRY_MS, poll)
  }

  #delete(name: string): boolean {
    const topic = [...this.#cores()]
      .map((core) => core.controller.image.topicsByName.get(name))
      .find((each) => each !== undefined)
    if (topic === undefined) return false
    const { topicId } = topic
    this.#temporaryTopics.delete(name)
    // From here on the topic's records may be gone, whether or not the deletion succeeds.
    this.#cluster.deletedTopicIds.add(topicId)
    const retryDelete = (): void => {
      const stillExists = [...this.#cores()].some((core) => core.controller.image.topicsById.has(topicId))
      if (!stillExists) return
      // A late request to create the topic may have created another one with this name.
      this.sendCommand((core) => core.controller.deleteTopic(name, '', topicId))
      this.#cluster.world.after(4 * RETRY_MS, retryDelete)
    }
    retryDelete()
    return true
  }

  *#cores(): Generator<BrokerCore> {
    for (const { core } of this.#cluster.brokers.values()) if (core !== null) yield core
  }

  randomTopic(): TopicImage | null {
    const core = this.#cluster.randomStartedBroker(this.#random)?.core ?? null
    const topics = [...(core?.controller.image.topicsById.values() ?? [])].filter(
      ({ partitions }) => partitions.length > 0,
    )
    return topics.length === 0 ? null : this.#random.pick(topics)
  }

  /** Sends a command to a random running broker. Returns false if there is none. */
  sendCommand(run: (core: BrokerCore) => Promise<unknown>): boolean {
    const broker = this.#cluster.randomStartedBroker(this.#random)
    if (broker?.process == null || broker.core === null) return false
    const { core, process } = broker
    const { world } = this.#cluster
    process.runEvent(() => {
      run(core).then(
        () => undefined,
        (error: Error) => world.addTrace(broker.id, () => `rejects a command: ${error.message}`),
      )
    })
    return true
  }
}

/** Returns the broker's replica of the metadata log. */
function metadataPartitionOf(core: BrokerCore): Partition | null {
  for (const partition of core.partitions()) if (partition.topic === METADATA_TOPIC) return partition
  return null
}
