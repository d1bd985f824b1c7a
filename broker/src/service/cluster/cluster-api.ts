/** The admin API for brokers and partitions. Any broker serves requests for the whole cluster. */

import { StratalogError, VERSION } from '@stratalog/proto'
import type { FailureTolerance } from '@stratalog/proto/http-api'
import { withCorruption } from '../../cluster/broker-report.ts'
import type {
  BrokerReport,
  BrokerStatus,
  PartitionProblemKind,
  PartitionStatus,
  QuorumStatus,
} from '../../cluster/cluster-types.ts'
import { NO_PROBLEMS } from '../../cluster/cluster-types.ts'
import type { ClusterView } from '../../cluster/cluster-view.ts'
import { describeDiskFault } from '../../cluster/disk-health.ts'
import { nullOnError } from '../../cluster/leader-requests.ts'
import { resolveTopicConfig } from '../../config/topic-config.ts'
import type { FeatureLevelChange } from '../../controller/controller-client.ts'
import { failureDomainOf } from '../../controller/failure-domains.ts'
import type { PartitionImage } from '../../metadata/metadata-image.ts'
import { brokerIdsOf } from '../../metadata/metadata-image.ts'
import { roleOf, standbyLearners } from '../../metadata/sites.ts'
import { internalTopicError, isInternalTopic } from '../../metadata/topic-name.ts'
import type { DeletionOutcome } from '../../partition/record-deletion.ts'
import { CLUSTER } from '../../security/access-control.ts'
import { unreachableSinceByBroker } from '../health/broker-problems.ts'
import { CatchUp } from '../health/catch-up.ts'
import { ChangeWatch } from '../health/change-watch.ts'
import type { ClusterHealthOptions } from '../health/cluster-health.ts'
import { ClusterHealth } from '../health/cluster-health.ts'
import { countPartitionsAtRisk } from '../health/find-problems.ts'
import { intentNotices } from '../health/intent-notices.ts'
import type { Problem, RankedProblem } from '../health/problem.ts'
import type { RecoveryIncident } from '../health/recovery-incidents.ts'
import { toleranceOf } from '../health/tolerance.ts'
import { invalidField } from '../invalid-field.ts'
import type { RequestContext } from '../request-context.ts'
import { SiteApi } from '../sites/site-api.ts'
import { userOf } from '../user-of.ts'
import type { BrokerEndpoint, LeaderEndpoint } from './broker-addresses.ts'

export type { PartitionProblemKind, QuorumStatus, ReplicaStatus } from '../../cluster/cluster-types.ts'
export type { RankedProblem } from '../health/problem.ts'

export interface ClusterDescription {
  readonly clusterId: string
  /** A random id that distinguishes clusters with the same `clusterId`. Empty while this broker does not know it. */
  readonly foundingId: string
  /** -1 when no controller is known. */
  readonly controllerId: number
  /** The responding broker and its version. */
  readonly brokerId: number
  readonly version: string
  readonly brokers: readonly BrokerDescription[]
  /** The cluster's problems, one per root cause, the worst first. */
  readonly causes: readonly RankedProblem[]
  /** Recent events that may have lost records, newest first. */
  readonly incidents: readonly RecoveryIncident[]
  /** A sentence for each problem, covering at most 100 partitions. */
  readonly problems: string[]
  /** The number of partitions with problems that `problems` omits. */
  readonly untoldProblemCount: number
  /** Informational notices, one sentence each. */
  readonly notices: string[]
  readonly metadataOffset: number
  readonly partitions: PartitionCounts
  readonly featureLevel: number
  /** Absent if the caller may not see the problems. */
  readonly tolerance?: FailureTolerance
}

export interface PartitionCounts {
  readonly total: number
  readonly leaderless: number
  readonly underReplicated: number
  readonly moving: number
  /** The largest number of partitions that would lose their majority if any one more broker failed. */
  readonly fragile: number
}

export interface BrokerDescription extends BrokerStatus {
  readonly endpoint: BrokerEndpoint | null
  /** The host by which its replicas are placed; empty if it is unknown or the caller may not see it. */
  readonly hostName: string
  /** Empty if the broker has no site. */
  readonly site: string
  /** Whether it is in the standby site. False during a switch, which needs both sites. */
  readonly isStandby: boolean
  /** When the broker became unreachable, in ms since 1970; null if it is reachable or the time is unknown. */
  readonly unreachableSinceMs: number | null
  /** The number of replicas that the metadata assigns to the broker. */
  readonly assignedCount: number
}

/** The time at which each unreachable broker was lost, and the number of replicas assigned to each broker. */
interface BrokerLossesAndAssignments {
  readonly lostAtMs: ReadonlyMap<number, number>
  readonly assignedCounts: ReadonlyMap<number, number>
}

export interface PartitionDetails extends PartitionStatus {
  readonly leader: LeaderEndpoint
}

export interface PartitionsFilter {
  /** Topic names; empty = all topics. */
  readonly topics: readonly string[]
  /** Whether internal topics are included when `topics` is empty. */
  readonly includeInternal: boolean
  readonly onlyProblems: boolean
}

export interface PartitionName {
  readonly topic: string
  readonly partition: number
}

export interface MovePartition extends PartitionName {
  /** The target replicas, preferred leader first. */
  readonly replicas: number[]
  readonly validateOnly: boolean
  /** Rejects a move that would change the replication factor. */
  readonly keepsReplicaCount?: boolean
  readonly commandId?: string
}

export interface ReplicaAssignment {
  readonly replicas: number[]
  /** Empty if no move is in progress. */
  readonly targetReplicas: number[]
}

export interface DeleteRecords extends PartitionName {
  /** The first offset to keep; -1 deletes all committed records. */
  readonly beforeOffset: number
  /** The expected topic id (16 bytes), or empty. */
  readonly topicId: Uint8Array
  readonly validateOnly: boolean
}

export interface DrainBroker {
  readonly brokerId: number
  /** Ends the drain instead of starting it. */
  readonly undo: boolean
  readonly validateOnly: boolean
  /** Drains the broker even if partitions will lose their quorum when it stops. */
  readonly force: boolean
  readonly commandId?: string
}

export interface DecommissionBroker {
  readonly brokerId: number
  /** Cancels the decommissioning. */
  readonly cancel: boolean
  readonly validateOnly: boolean
  /** An idempotency key from clients that may retry; empty = none. */
  readonly commandId: string
}

const PARTITION_SENTENCES_MAX = 100

export class ClusterApi {
  readonly #options: ClusterHealthOptions
  readonly #health: ClusterHealth
  /** Notifies watchers that the cluster has changed, so that they query its state again. */
  readonly changes: ChangeWatch
  readonly sites: SiteApi
  readonly catchUp: CatchUp

  constructor(options: ClusterHealthOptions) {
    this.#options = options
    const parts = { ...options, image: () => options.controller().image }
    this.#health = new ClusterHealth(parts)
    this.sites = new SiteApi(parts)
    this.catchUp = new CatchUp(parts)
    this.changes = new ChangeWatch({ ...parts, problems: () => this.problems() })
  }

  /** The brokers of the cluster. Every caller may know them. */
  get brokerIds(): number[] {
    const { brokers, controllers } = this.#options.controller().image
    return [...new Set([...brokers.keys(), ...controllers.map(({ brokerId }) => brokerId)])].sort((a, b) => a - b)
  }

  /** Names the fault of this broker's disk, for the readiness probe; null once the disk works again. */
  get diskFaultText(): string | null {
    const { brokerId, cluster } = this.#options
    const { diskFault } = cluster
    // One bad sector must not take the only broker of a cluster out of service.
    if (diskFault === null || diskFault.kind === 'recovering' || diskFault.kind === 'unreadable') return null
    return `broker ${brokerId} is not ready, because ${describeDiskFault(diskFault)}`
  }

  /** Calls `listener`, which must be cheap, whenever {@link diskFaultText} may have changed. */
  onChange(listener: () => void): void {
    this.#options.cluster.onChange(listener)
  }

  /** Every authenticated caller may know it. */
  get history(): ClusterView['history'] {
    return this.#options.cluster.history
  }

  /**
   * Describes the cluster. A caller without Describe on the cluster gets the broker addresses, but no problems, process
   * details or disk usage.
   */
  async describe(context: RequestContext): Promise<ClusterDescription> {
    const { brokerId, controller, cluster, access } = this.#options
    const mayDescribe = access.allows(context, 'describe', 'cluster', CLUSTER)
    const [brokers, partitions, quorum] = await Promise.all([
      cluster.brokerStatuses(),
      cluster.partitionStatuses(),
      mayDescribe ? nullOnError(cluster.quorum()) : null,
      mayDescribe ? this.#health.refresh() : null,
    ])
    const lossesAndAssignments = this.#lossesAndAssignments(brokers)
    const { clusterId, metadataOffset, featureLevel } = controller().image
    return {
      clusterId: clusterId ?? '',
      foundingId: cluster.foundingId ?? '',
      controllerId: cluster.controllerId() ?? -1,
      brokerId,
      version: VERSION,
      brokers: brokers.map((status) =>
        this.#withEndpoint(context, mayDescribe ? status : withoutDetails(status), lossesAndAssignments),
      ),
      ...(mayDescribe ? this.#describeHealth(brokers, partitions, quorum) : HIDDEN_HEALTH),
      metadataOffset,
      partitions: countPartitions(partitions),
      featureLevel,
    }
  }

  #describeHealth(
    brokers: readonly BrokerStatus[],
    partitions: readonly PartitionStatus[],
    quorum: QuorumStatus | null,
  ): Health {
    const { image } = this.#options.controller()
    const causes = this.#health.find(brokers, partitions, quorum)
    const { problems, untoldProblemCount } = problemsOf(this.#withoutStandbys(brokers), partitions)
    return {
      causes,
      incidents: this.#health.incidents(),
      problems: [...problems, ...causes.filter(({ kind }) => kind === 'intent-unmet').map(({ title }) => title)],
      untoldProblemCount,
      notices: [...noticesOf(brokers), ...intentNotices(image, brokers)],
      tolerance: toleranceOf(image, brokers, partitions, quorum),
    }
  }

  /** Returns one problem per cause or incident. For internal monitoring, so it performs no authorization. */
  async problems(): Promise<readonly Problem[]> {
    const { cluster } = this.#options
    const [brokers, partitions, quorum] = await Promise.all([
      cluster.brokerStatuses(),
      cluster.partitionStatuses(),
      nullOnError(cluster.quorum()),
      this.#health.refresh(),
    ])
    return [
      ...this.#health.incidents().map(({ problem }) => problem),
      ...this.#health.find(brokers, partitions, quorum),
    ]
  }

  /**
   * Describes partitions, sorted by topic name, then partition.
   * Errors: TOPIC_AUTHORIZATION_FAILED, UNKNOWN_TOPIC_OR_PARTITION.
   */
  async partitions(context: RequestContext, filter: PartitionsFilter): Promise<readonly PartitionDetails[]> {
    const { cluster, lookup, addresses, access } = this.#options
    const { topics, includeInternal, onlyProblems } = filter
    for (const name of topics) access.assert(context, 'describe', 'topic', name)
    for (const name of new Set(topics)) await lookup.topic(name)
    const [statuses, brokers] = await Promise.all([
      cluster.partitionStatuses(topics.length === 0 ? {} : { topics: new Set(topics) }),
      cluster.brokerStatuses(),
    ])
    return withCorruption(statuses, this.#withoutStandbys(brokers))
      .filter(({ topic }) => topics.length > 0 || includeInternal || !isInternalTopic(topic))
      .filter(({ problems }) => !onlyProblems || problems.length > 0)
      .filter(({ topic }) => access.allows(context, 'describe', 'topic', topic))
      .map((status) => ({ ...status, leader: addresses.leader(context, status) }))
  }

  async quorum(context: RequestContext): Promise<QuorumStatus> {
    this.#options.access.assertOnCluster(context, 'describe')
    return await this.#options.cluster.quorumAfterElection()
  }

  async movePartition(context: RequestContext, request: MovePartition): Promise<ReplicaAssignment> {
    const { controller, lookup, access } = this.#options
    access.assertOnCluster(context, 'alter')
    const { topic, partition, replicas, validateOnly, keepsReplicaCount = false } = request
    const currentPartition = await lookup.partition(topic, partition)
    if (keepsReplicaCount && replicas.length !== currentPartition.replicas.length) {
      const text = `${topic}-${partition} has ${currentPartition.replicas.length} replicas, but the move specifies ${replicas.length}`
      throw new StratalogError('INVALID_REPLICATION_FACTOR', text, { topic, partition })
    }
    const move = () => controller().movePartition(topic, partition, replicas, validateOnly, request.commandId)
    await this.#changeAs(context, move)
    const assignment = replicaAssignment(await lookup.partition(topic, partition))
    return validateOnly ? { ...assignment, targetReplicas: replicas } : assignment
  }

  async cancelMove(context: RequestContext, target: PartitionName, commandId: string): Promise<ReplicaAssignment> {
    const { controller, lookup, access } = this.#options
    access.assertOnCluster(context, 'alter')
    const { topic, partition } = target
    await lookup.partition(topic, partition)
    await this.#changeAs(context, () => controller().cancelMove(topic, partition, commandId))
    return replicaAssignment(await lookup.partition(topic, partition))
  }

  /**
   * @param brokerId the new leader. Null selects the preferred leader, or any eligible broker if the preferred leader
   * already leads the partition or is ineligible.
   */
  async transferLeader(
    context: RequestContext,
    { topic, partition }: PartitionName,
    brokerId: number | null,
  ): Promise<LeaderEndpoint> {
    const { cluster, lookup, addresses, access } = this.#options
    access.assertOnCluster(context, 'alter')
    const { topicId } = await lookup.partition(topic, partition)
    await cluster.transferLeadership(topicId, partition, brokerId)
    return addresses.leader(context, cluster.leaderOf(topicId, partition))
  }

  /** Whether the topic keeps the latest record of each key indefinitely. False for an unknown topic. */
  isCompactedOnly(topic: string): boolean {
    const { controller, topicDefaults } = this.#options
    const configs = controller().image.topicsByName.get(topic)?.configs
    return configs !== undefined && resolveTopicConfig(configs, topicDefaults).cleanupPolicy === 'compact'
  }

  async deleteRecords(context: RequestContext, request: DeleteRecords): Promise<DeletionOutcome> {
    const { topic, partition, beforeOffset, topicId: expectedId, validateOnly } = request
    this.#options.access.assert(context, 'delete', 'topic', topic)
    if (beforeOffset < -1) {
      const text = `before_offset is ${beforeOffset}; it must be an offset, or -1 for all committed records`
      throw invalidField('before_offset', text)
    }
    if (isInternalTopic(topic)) throw internalTopicError(topic)
    const { topicId } = await this.#options.lookup.partition(topic, partition)
    if (expectedId.length > 0 && Buffer.from(expectedId).toString('hex') !== topicId) {
      throw new StratalogError('UNKNOWN_TOPIC_ID', `topic ${topic} now has a different id`, { topic, partition })
    }
    return await this.#options.cluster.deleteRecords({
      topicId,
      partition,
      beforeOffset: beforeOffset === -1 ? null : beforeOffset,
      validateOnly,
    })
  }

  /** Starts or ends a drain. Returns the broker's description, or null if it has left the cluster meanwhile. */
  async drain(context: RequestContext, request: DrainBroker): Promise<BrokerDescription | null> {
    const { brokerId, undo, validateOnly, force } = request
    const { controller, access } = this.#options
    access.assertOnCluster(context, 'alter')
    await this.#changeAs(context, () =>
      controller().drainBroker(brokerId, !undo, validateOnly, force, request.commandId),
    )
    return await this.#describeBroker(context, brokerId)
  }

  /** Starts or cancels decommissioning. Returns the broker's description, or null if it has left the cluster. */
  async decommission(context: RequestContext, request: DecommissionBroker): Promise<BrokerDescription | null> {
    const { brokerId, cancel, validateOnly, commandId } = request
    const { controller, access } = this.#options
    access.assertOnCluster(context, 'alter')
    await this.#changeAs(context, () => controller().decommissionBroker(brokerId, !cancel, validateOnly, commandId))
    return await this.#describeBroker(context, brokerId)
  }

  /** Raises the cluster's feature level. A `featureLevel` of 0 selects the highest that every broker supports. */
  async upgrade(context: RequestContext, featureLevel: number, validateOnly: boolean): Promise<FeatureLevelChange> {
    const { controller, access } = this.#options
    access.assertOnCluster(context, 'alter')
    return await this.#changeAs(context, () => controller().upgradeCluster(featureLevel, validateOnly))
  }

  /** Runs a change so that the change history attributes it to the caller. */
  #changeAs<Result>(context: RequestContext, change: () => Promise<Result>): Promise<Result> {
    return this.#options.controller().changeAs(userOf(context), change)
  }

  async #describeBroker(context: RequestContext, brokerId: number): Promise<BrokerDescription | null> {
    const statuses = await this.#options.cluster.brokerStatuses()
    const status = statuses.find((broker) => broker.brokerId === brokerId)
    return status === undefined ? null : this.#withEndpoint(context, status, this.#lossesAndAssignments(statuses))
  }

  /** The problems of standby brokers are reported separately. */
  #withoutStandbys(brokers: readonly BrokerStatus[]): readonly BrokerStatus[] {
    const { image } = this.#options.controller()
    return brokers.filter(({ brokerId }) => roleOf(image, brokerId) !== 'standby')
  }

  #lossesAndAssignments(brokers: readonly BrokerStatus[]): BrokerLossesAndAssignments {
    const assignedCounts = new Map<number, number>()
    for (const { partitions } of this.#options.controller().image.topicsByName.values()) {
      const brokerIds = partitions.flatMap((each) => [
        ...new Set(brokerIdsOf([...each.replicas, ...standbyLearners(each)])),
      ])
      for (const brokerId of brokerIds) {
        assignedCounts.set(brokerId, (assignedCounts.get(brokerId) ?? 0) + 1)
      }
    }
    return { lostAtMs: unreachableSinceByBroker(brokers), assignedCounts }
  }

  #withEndpoint(
    context: RequestContext,
    status: BrokerStatus,
    lossesAndAssignments: BrokerLossesAndAssignments,
  ): BrokerDescription {
    const { brokerId, isUp } = status
    const { controller, access } = this.#options
    const broker = controller().image.brokers.get(brokerId)
    const showsHost = broker !== undefined && access.allows(context, 'describe', 'cluster', CLUSTER)
    return {
      ...status,
      hostName: showsHost ? failureDomainOf(broker).host : '',
      site: broker?.site ?? '',
      isStandby: roleOf(controller().image, brokerId) === 'standby',
      endpoint: this.#options.addresses.endpoint(context, brokerId),
      unreachableSinceMs: isUp ? null : (lossesAndAssignments.lostAtMs.get(brokerId) ?? null),
      assignedCount: lossesAndAssignments.assignedCounts.get(brokerId) ?? 0,
    }
  }
}

type Health = Pick<
  ClusterDescription,
  'causes' | 'incidents' | 'problems' | 'untoldProblemCount' | 'notices' | 'tolerance'
>

const HIDDEN_HEALTH: Health = {
  causes: [],
  incidents: [],
  problems: ['problems are shown only to users with the Describe permission on the cluster'],
  untoldProblemCount: 0,
  notices: [],
}

/** Removes process details, disk usage and problems. Keeps the broker's state, which all clients need. */
function withoutDetails({ report, ...status }: BrokerStatus): BrokerStatus {
  const hidden: Partial<BrokerReport> = {
    pid: 0,
    startedAtMs: 0,
    logBytes: 0,
    problems: [],
    disk: undefined,
    health: NO_PROBLEMS,
  }
  return { ...status, report: report === null ? null : { ...report, ...hidden } }
}

export function replicaAssignment({ replicas, target }: PartitionImage): ReplicaAssignment {
  return { replicas: brokerIdsOf(replicas), targetReplicas: brokerIdsOf(target ?? []) }
}

function countPartitions(partitions: readonly PartitionStatus[]): PartitionCounts {
  const countWithProblem = (kind: PartitionProblemKind): number =>
    partitions.filter(({ problems }) => problems.includes(kind)).length
  return {
    total: partitions.length,
    leaderless: countWithProblem('leaderless'),
    underReplicated: countWithProblem('under-replicated'),
    moving: partitions.filter(({ target }) => target !== null).length,
    fragile: countPartitionsAtRisk(partitions),
  }
}

/** The brokers' notices, deduplicated, each with the brokers that report it. */
function noticesOf(brokers: readonly BrokerStatus[]): string[] {
  const byText = new Map<string, number[]>()
  for (const { brokerId, report } of brokers) {
    for (const text of report?.notices ?? []) byText.getOrInsert(text, []).push(brokerId)
  }
  return Array.from(byText, ([text, ids]) => `${text} (${ids.length === 1 ? 'broker' : 'brokers'} ${ids.join(', ')})`)
}

/** A sentence for each problem of a broker and for each of the first 100 partitions with problems. */
export function problemsOf(
  brokers: readonly BrokerStatus[],
  partitions: readonly PartitionStatus[],
): Pick<ClusterDescription, 'problems' | 'untoldProblemCount'> {
  const brokerSentences = brokers.flatMap(({ brokerId, isUp, report }) => {
    if (!isUp || report === null) return [`broker ${brokerId} cannot be reached`]
    return report.problems.map((problem) => `broker ${brokerId}: ${problem}`)
  })
  const faulty = partitions.filter(({ problems }) => problems.length > 0)
  const partitionSentences = faulty.slice(0, PARTITION_SENTENCES_MAX).map(partitionSentence)
  return {
    problems: [...brokerSentences, ...partitionSentences],
    untoldProblemCount: faulty.length - partitionSentences.length,
  }
}

function partitionSentence({ topic, partition, problems, replicas }: PartitionStatus): string {
  const problemText = problems.map((problem) => PROBLEM_TEXTS[problem]).join(', ')
  const replicaIds = replicas.map(({ brokerId }) => brokerId).join(', ')
  const healthy = replicas.filter(({ isLive, isCaughtUp }) => isLive && isCaughtUp).map(({ brokerId }) => brokerId)
  const live = healthy.length === 0 ? 'none is live and caught up' : `live and caught up: ${healthy.join(', ')}`
  return `partition ${topic}-${partition} ${problemText} (replicas on ${replicaIds}; ${live})`
}

const PROBLEM_TEXTS: Readonly<Record<PartitionProblemKind, string>> = {
  leaderless: 'has no leader',
  'under-replicated': 'is under-replicated',
  damaged: 'has a damaged replica',
  'disk-full': 'rejects writes because the disk is full',
}
