/**
 * This broker's membership in the metadata quorum: its replica of the metadata log, the applied image, and the
 * controller.
 *
 * A lost replica is replaced (renewed) by an empty one on the same broker, with the next generation number. The loss
 * can be detected by this broker, by the leader of the metadata log, or by the active controller during registration.
 */

import { InvariantError, isStratalogError, StratalogError } from '@stratalog/proto'
import { FEATURE_LEVEL_MAX } from '../config/feature-levels.ts'
import { ControllerClient, type ControllerClientOptions } from '../controller/controller-client.ts'
import { CONTROLLER_REQUEST } from '../controller/peer-requests.ts'
import type { Difference } from '../controller/planner/plan.ts'
import { LogRepairPendingError } from '../log/log-errors.ts'
import { contradictionNotice } from '../metadata/committed-records.ts'
import { foundingIdOf } from '../metadata/founding-id.ts'
import { type BrokerImage, EMPTY_IMAGE, type MetadataImage } from '../metadata/metadata-image.ts'
import { type MetadataChange, MetadataLog, type MetadataLogOptions } from '../metadata/metadata-log.ts'
import { MetadataStore } from '../metadata/metadata-store.ts'
import { METADATA_PARTITION, METADATA_TOPIC, METADATA_TOPIC_ID } from '../metadata/metadata-topic.ts'
import type { Partition } from '../partition/partition.ts'
import { openingError, publicError } from '../partition/partition-errors.ts'
import { PartitionReplicatedLog } from '../partition/partition-replicated-log.ts'
import type { LostReplica, PartitionContext } from '../partition/partition-types.ts'
import type { PeerIdentity, PeerNetwork } from '../peer/peer-network.ts'
import { ReopenSchedule } from '../replicas/reopen-schedule.ts'
import { hasLostVotes, raftGroupKey } from '../replication/raft-group-state-store.ts'
import type { ReplicaId } from '../replication/raft-ids.ts'
import { sleepOn } from '../runtime/clock.ts'
import type { KeyValueStore } from '../storage/key-value-store.ts'
import type { BrokerContext } from './broker-context.ts'
import { ClusterJoiner, type ClusterJoinerOptions } from './cluster-joiner.ts'
import type { ClusterReconcilerOptions } from './cluster-reconciler.ts'
import { ClusterReconciler } from './cluster-reconciler.ts'
import { ControllerDuties, type ControllerDutiesOptions } from './controller-duties.ts'
import { bestSuccessor } from './eligible-leaders.ts'
import type { FoundingIdStore } from './founding-id-store.ts'
import { isDrainedOrDecommissioning } from './leader-balancer.ts'
import { assertMigrated, LevelMigrator } from './level-migrator.ts'
import { restoreMetadataState } from './lost-votes.ts'
import { MetadataReplica } from './metadata-replica.ts'
import type { PeerRegistrationResponse } from './peer-requests.ts'
import { METADATA_GENERATION } from './recovery/peer-requests.ts'
import { catchUpAtStart } from './start-catch-up.ts'

const METADATA_PARTITION_NAME = { topic: METADATA_TOPIC, partition: METADATA_PARTITION }
const REPAIR_RETRY_MS = 500
const REPAIR_ATTEMPTS_PER_WARNING = 20
const NOTICE_COUNT_MAX = 5

export interface QuorumMemberOptions
  extends ClusterJoinerOptions,
    Pick<
      ControllerClientOptions,
      | 'random'
      | 'randomBytes'
      | 'hasLeader'
      | 'refreshLeaderReports'
      | 'featureLevelMaxOf'
      | 'hasDiskSpace'
      | 'diskBlockage'
      | 'ignoresCase'
      | 'standbyReplicaCount'
    >,
    Pick<ControllerDutiesOptions, 'newClusterId' | 'foundingIdOf'> {
  readonly founding: FoundingIdStore
  readonly environment: PartitionContext
  /** Provides the reports of brokers and leaders. */
  readonly cluster: ClusterReconcilerOptions['cluster']
  readonly balance?: ClusterReconcilerOptions['limits']
  readonly network: PeerNetwork
  readonly store: KeyValueStore
  /** `<data>/metadata`. */
  readonly metadataDirectory: string
  readonly onRegistered: (clusterId: string, metadataOffset: number) => Promise<void>
  readonly onFatal: (error: unknown) => void
  readonly extraWrites: NonNullable<MetadataLogOptions['extraWrites']>
  /** Whether a broker is up with exactly this run id, which identifies one start of the broker's process. */
  readonly isUpWithRun: (brokerId: number, run: string) => boolean
  readonly hasDiskFault: (brokerId: number) => boolean
  readonly hasExpiredCertificate: (brokerId: number) => boolean
  readonly onChange: () => void
}

/** Each broker has one instance. */
export class QuorumMember {
  /** Describes the first contradictory metadata changes that this process has skipped. */
  readonly notices: string[] = []
  readonly #context: BrokerContext
  readonly #options: QuorumMemberOptions
  readonly #join: ClusterJoiner
  readonly #reopenSchedule: ReopenSchedule
  #replica: MetadataReplica | null = null
  #metadataLog: MetadataLog | null = null
  #storedImage = EMPTY_IMAGE
  #controller: ControllerClient | null = null
  #duties: ControllerDuties | null = null
  #reconciler: ClusterReconciler | null = null
  #migrator: LevelMigrator | null = null
  /** The generation of the metadata replica at this process's last registration; infinite while it starts or registers. */
  #registeredGeneration = Number.POSITIVE_INFINITY
  #cancelReason: StratalogError | null = null
  /** Serializes replacing and reopening the replica. */
  #replacing: Promise<void> = Promise.resolve()

  constructor(context: BrokerContext, options: QuorumMemberOptions) {
    this.#context = context
    this.#options = options
    this.#reopenSchedule = new ReopenSchedule(options.random)
    this.#join = new ClusterJoiner(context, options, () => this.controller)
    context.requests.serve(CONTROLLER_REQUEST, (request, from) => this.controller.receive(request, from))
    context.requests.serve(METADATA_GENERATION, (generation) => {
      requireStarted(this.#controller)
      this.#replaceReplica(generation).catch(options.onFatal)
      return null
    })
  }

  /** The cluster metadata that this broker has applied so far. */
  get image(): MetadataImage {
    return this.#metadataLog?.image ?? EMPTY_IMAGE
  }

  /**
   * Like {@link image}, but the stored metadata while the replica has to be repaired or replaced before it can open. The
   * brokers in the settings may no longer be controllers, or may all have left the cluster.
   */
  get lastKnownImage(): MetadataImage {
    return this.#metadataLog?.image ?? this.#storedImage
  }

  /** See ClusterReconciler.differences. */
  get differences(): readonly Difference[] {
    return this.#reconciler?.differences ?? []
  }

  get registrationRoutes(): ClusterJoiner['registrationRoutes'] {
    return this.#join.registrationRoutes
  }

  /** The controller client. This getter and the next two throw LEADER_NOT_AVAILABLE while the broker starts. */
  get controller(): ControllerClient {
    return requireStarted(this.#controller)
  }

  get metadataLog(): MetadataLog {
    return requireStarted(this.#metadataLog)
  }

  /** This broker's replica of the metadata log. */
  get partition(): Partition {
    return requireStarted(this.#replica).partition
  }

  /** Like {@link partition}, but null before the replica is open. */
  get partitionIfOpen(): Partition | null {
    return this.#replica?.partition ?? null
  }

  /**
   * False if `peer` belongs to an existing cluster, while this broker has no metadata and has not registered. It may then
   * be a controller that has lost its disk, which a peer that missed its first registration cannot detect. The two could
   * outvote the controllers that have the later records. The majority that bootstrapped the cluster is never affected.
   */
  mayVoteFor(peer: PeerIdentity): boolean {
    if (peer.foundingId === null || this.#options.identity().foundingId !== null) return true
    return (this.partitionIfOpen?.logBytes ?? 0) > 0
  }

  /**
   * Opens the replica of the metadata log and registers this broker. {@link planJoin} decides which comes first.
   * Errors: see BrokerCore.start.
   */
  async join(): Promise<PeerRegistrationResponse> {
    const { network, onRegistered, addresses, environment, store } = this.#options
    const { groupStates } = environment
    await restoreMetadataState({ ...this.#context, store, groupStates }, this.#join.knowsOtherBrokers)
    const plan = await this.#join.plan(MetadataReplica.storedGeneration(environment))
    // A crash during the replacement of the replica leaves metadata without a replica.
    if (plan.kind === 'join') await this.#useStoredBrokers()
    let registration = plan.kind === 'join' ? await this.#register() : null
    network.setPeers(addresses())
    const generation = plan.kind === 'resume' ? plan.generation : (registration?.metadataGeneration ?? 0)
    await this.#startComponents(await this.#openReplica(generation, plan.kind === 'found' ? plan.voters : null))
    // The stored metadata has the addresses of controllers that the settings do not list. An election needs them.
    network.setPeers(addresses())
    // A sole initial controller can bootstrap the cluster now, without waiting for its periodic tasks to run.
    if (this.metadataLog.isLeader && this.image.clusterId === null) await this.#duties?.bootstrapCluster()
    registration ??= await this.#register(() => this.metadataLog.isLeader)
    // A reopened replica learns the commit position only from its peers, so it needs their addresses.
    network.setPeers(addresses())
    await onRegistered(registration.clusterId, registration.metadataOffset)
    network.sendHello()
    const { metadataGeneration } = registration
    const mustRenew = hasLostVotes(groupStates.get(raftGroupKey(METADATA_TOPIC_ID, METADATA_PARTITION)))
    await this.#replaceReplica(
      mustRenew ? await this.#join.renewMetadataReplica(metadataGeneration) : metadataGeneration,
    )
    return registration
  }

  /**
   * Waits until the image contains this process's registration, and repeats one that a recovery may have lost.
   * Errors: see {@link join}, {@link catchUpAtStart} and {@link assertMigrated}.
   */
  async catchUp(
    first: PeerRegistrationResponse,
    signal: AbortSignal | undefined,
  ): Promise<Pick<PeerRegistrationResponse, 'storageLost'>> {
    const run = this.#options.identity().runs.at(-1)!
    let registration = first
    let { storageLost } = first
    while ((await catchUpAtStart(this.metadataLog, { ...registration, run }, this.#context, signal)) === 'outdated') {
      registration = await this.#registerAgain()
      storageLost ||= registration.storageLost
    }
    assertMigrated(this.image)
    this.#registeredGeneration = registration.metadataGeneration
    return { storageLost }
  }

  /** Aborts a {@link join} that waits for other brokers. The join rejects with `reason` (default: SHUTTING_DOWN). */
  cancelJoin(reason?: StratalogError): void {
    this.#cancelReason ??= reason ?? new StratalogError('SHUTTING_DOWN')
    this.#join.close(reason)
  }

  /**
   * Requests the replacement of a lost replica of any partition. A new replica of the metadata log is opened
   * immediately. Other replicas are opened once their new generation appears in the metadata. Errors: see
   * ControllerClient.renewReplica.
   */
  async renewReplica({ topicId, partition, brokerId, generation }: LostReplica): Promise<void> {
    await this.#assertReplaceable(topicId, partition)
    const isOwnMetadata = topicId === METADATA_TOPIC_ID && brokerId === this.#context.brokerId
    // If the first opening fails, `#openReplica` requests the replacement itself.
    if (isOwnMetadata && this.#replica === null) return
    if (isOwnMetadata && this.#join.knowsOtherBrokers) {
      // A regular controller command would never complete, because it waits until this broker has applied the change,
      // which requires the lost replica.
      await this.#replaceReplica(await this.#join.renewMetadataReplica(generation))
    } else await this.controller.renewReplica(topicId, partition, { brokerId, generation })
  }

  /**
   * Makes this broker's replica the only voter of the metadata log, in a new generation and term. Only a disaster
   * recovery may call this. Errors: any error of Partition.open, after which the broker stops.
   */
  takeOverMetadata(generation: number, term: number): Promise<void> {
    const replica = requireStarted(this.#replica)
    const takenOver = this.#replacing.then(async () => {
      if (generation > replica.generation)
        this.metadataLog.useLog(new PartitionReplicatedLog(await replica.takeOver(generation, term)))
    })
    this.#replacing = takenOver.catch(this.#options.onFatal)
    return takenOver
  }

  /** Reopens the replica after a disk error if the next attempt is due. Call every few seconds. */
  reopenIfFailed(): Promise<void> {
    this.#replacing = this.#replacing.catch(() => undefined).then(() => this.#reopenIfFailed())
    return this.#replacing
  }

  /** Rejects commands from now on and closes the log cleanly. */
  async close(): Promise<void> {
    this.#join.close()
    this.#duties?.close()
    this.#reconciler?.close()
    this.#migrator?.close()
    this.#controller?.close()
    await this.#metadataLog?.close()
    await this.#replacing
    await this.#replica?.close()
  }

  /**
   * A replica that has lost only its votes may have the last copy of some records, unless the others have a leader.
   * Errors: LEADER_NOT_AVAILABLE.
   */
  async #assertReplaceable(topicId: string, partition: number): Promise<void> {
    const { environment, refreshLeaderReports, hasLeader } = this.#options
    if (environment.groupStates.get(raftGroupKey(topicId, partition))?.lostState !== 'replace') return
    await refreshLeaderReports()
    if (hasLeader(topicId, partition, this.#context.brokerId)) return
    throw new StratalogError('LEADER_NOT_AVAILABLE', 'the other replicas have no leader')
  }

  async #register(isLeader?: () => boolean): Promise<PeerRegistrationResponse> {
    const registration = await this.#join.register(isLeader)
    if (registration.foundingId !== null) await this.#adoptFoundingId(registration.foundingId)
    return registration
  }

  async #useStoredBrokers(): Promise<void> {
    this.#storedImage = await new MetadataStore(this.#options.store).load()
  }

  async #registerAgain(): Promise<PeerRegistrationResponse> {
    const { network, onRegistered } = this.#options
    const registration = await this.#register(() => this.metadataLog.isLeader)
    await onRegistered(registration.clusterId, registration.metadataOffset)
    network.sendHello()
    return registration
  }

  /**
   * Stores the founding id, a random id that was chosen when the cluster was bootstrapped. If this broker had none, it
   * sends the id to the connected brokers immediately, so that those with a different one close their connections.
   */
  #adoptFoundingId(foundingId: string): Promise<void> {
    const { founding, identity, network } = this.#options
    const isNew = identity().foundingId === null
    const stored = founding.adopt(foundingId)
    if (isNew) network.sendHello()
    return stored
  }

  async #reopenIfFailed(): Promise<void> {
    const { clock, logger } = this.#context
    const replica = this.#replica
    if (replica === null || this.#metadataLog === null || replica.partition.failedReplica() === null) return
    if (!this.#reopenSchedule.isDue(METADATA_TOPIC, clock.monotonicMs())) return
    try {
      this.#metadataLog.useLog(new PartitionReplicatedLog(await replica.reopen()))
      logger.info(METADATA_PARTITION_NAME, 'a failed replica was reopened')
    } catch (error) {
      if (error instanceof InvariantError) throw error
      logger.error({ ...METADATA_PARTITION_NAME, err: error }, 'the partition could not be opened')
    }
  }

  /**
   * Opens the replica. A corrupt one is repaired, or else replaced by one of the next generation if it can catch up from
   * others.
   */
  async #openReplica(generation: number, voters: readonly ReplicaId[] | null): Promise<MetadataReplica> {
    const { environment, metadataDirectory, network, addresses } = this.#options
    const appliedEnd = (): number | null => this.#metadataLog?.appliedEnd ?? null
    const options = { environment, directory: metadataDirectory, appliedEnd }
    for (let attempt = 0; ; attempt++) {
      try {
        return await MetadataReplica.open(options, generation, voters)
      } catch (error) {
        if (error instanceof LogRepairPendingError) {
          if (attempt === 0) await this.#useStoredBrokers()
          network.setPeers(addresses())
          await this.#awaitRepair(error, attempt)
          continue
        }
        if (publicError(error, METADATA_PARTITION_NAME).code !== 'PARTITION_DAMAGED' || !this.#join.knowsOtherBrokers)
          throw error
        await this.#useStoredBrokers()
        return await MetadataReplica.open(options, await this.#join.renewMetadataReplica(generation), null)
      }
    }
  }

  /** Waits before the next attempt to open a corrupt replica. Errors: the reason given to {@link cancelJoin}. */
  async #awaitRepair(err: LogRepairPendingError, attempt: number): Promise<void> {
    const { clock, logger } = this.#context
    if (attempt % REPAIR_ATTEMPTS_PER_WARNING === 0)
      logger.warn({ err, hint: err.hint }, 'waiting for other brokers to repair the metadata log')
    await sleepOn(clock, REPAIR_RETRY_MS)
    if (this.#cancelReason !== null) throw this.#cancelReason
  }

  async #startComponents(replica: MetadataReplica): Promise<void> {
    const { store, onFatal, extraWrites, isUpWithRun, identity, network, balance: limits } = this.#options
    const { brokerId, clock, requests } = this.#context
    this.#replica = replica
    const metadataLog = await MetadataLog.open({
      log: new PartitionReplicatedLog(replica.partition),
      store: new MetadataStore(store),
      extraWrites,
      storeFault: () => this.#storeError(),
      onContradiction: (contradiction) => this.#reportContradiction(contradiction),
      onFailed: onFatal,
    })
    this.#metadataLog = metadataLog
    const isOther = (broker: BrokerImage): boolean => broker.brokerId !== brokerId
    const controller = new ControllerClient({
      ...this.#options,
      brokerId,
      clock,
      requests,
      metadataLog,
      isBrokerUp: (broker) => !isOther(broker) || isUpWithRun(broker.brokerId, broker.run),
      isRegisteredProcessUp: (broker) =>
        isOther(broker) ? isUpWithRun(broker.brokerId, broker.run) : broker.run === identity().runs.at(-1),
    })
    this.#controller = controller
    this.#migrator = new LevelMigrator(this.#context, controller)
    metadataLog.onChange((change) => this.#onChange(change))
    const isUp = (id: number): boolean => id === brokerId || network.isUp(id)
    const quorum = () => this.#duties?.quorum
    this.#reconciler = new ClusterReconciler(this.#context, { ...this.#options, controller, isUp, limits, quorum })
    this.#duties = new ControllerDuties(this.#context, {
      ...this.#options,
      controller,
      metadataReplica: () => replica.partition,
      contactsWithMetadata: () => this.#join.contactsWithMetadata(),
      maybeTransferLeadership: () => this.#maybeTransferLeadership(),
    })
  }

  #onChange({ before, after, records }: MetadataChange): void {
    const { onChange, onFatal } = this.#options
    const { brokerId, logger } = this.#context
    const foundingId = foundingIdOf(records)
    if (foundingId !== null) this.#adoptFoundingId(foundingId).catch(onFatal)
    onChange()
    if (after.featureLevel !== before.featureLevel) {
      const levels = { featureLevel: after.featureLevel, known: FEATURE_LEVEL_MAX }
      logger.info(levels, 'the feature level of the cluster has changed')
    }
    // A higher generation means that the leader of the metadata log found that this replica lost acknowledged data.
    const generation = this.image.brokers.get(brokerId)?.metadataGeneration ?? 0
    if (generation > requireStarted(this.#replica).generation) this.#replaceReplica(generation).catch(onFatal)
    if (generation > this.#registeredGeneration) this.#repeatLostRegistration()
  }

  /** A recovery may lose this process's registration with the end of the log. The broker would then count as down. */
  #repeatLostRegistration(): void {
    const { identity, onFatal } = this.#options
    const { brokerId, runs } = identity()
    if (!runs.slice(0, -1).includes(this.image.brokers.get(brokerId)!.run)) return
    this.#registeredGeneration = Number.POSITIVE_INFINITY
    this.#registerAgain().then(
      ({ metadataGeneration }) => {
        this.#registeredGeneration = metadataGeneration
      },
      (error: unknown) => {
        if (!isStratalogError(error, 'SHUTTING_DOWN')) onFatal(error)
      },
    )
  }

  #reportContradiction(contradiction: string): void {
    const notice = contradictionNotice(contradiction)
    this.#context.logger.error({}, notice)
    if (this.notices.length < NOTICE_COUNT_MAX) this.notices.push(notice)
  }

  /** Returns the disk error that blocks metadata changes on this broker, or null. */
  #storeError(): StratalogError | null {
    const { stalledBy: cause } = this.#options.environment.groupStates.writeStall
    if (cause === null) return null
    const text = `broker ${this.#context.brokerId} cannot currently store a metadata change: ${cause.message}`
    return new StratalogError(openingError(cause, METADATA_PARTITION_NAME).code, text, { cause })
  }

  /**
   * Transfers leadership of the metadata log if this broker is drained, is being decommissioned, has a disk fault,
   * cannot store metadata or has an expired certificate.
   */
  #maybeTransferLeadership(): void {
    const { brokerId } = this.#context
    const { hasExpiredCertificate, hasDiskFault, hasDiskSpace = () => true } = this.#options
    const isUrgent = hasDiskFault(brokerId) || this.partition.describe().diskFull
    const mustTransfer = isUrgent || isDrainedOrDecommissioning(this.image, brokerId) || this.#storeError() !== null
    if (!mustTransfer && !hasExpiredCertificate(brokerId)) return
    const mayLead = (id: number): boolean =>
      !isDrainedOrDecommissioning(this.image, id) && (mustTransfer || !hasExpiredCertificate(id))
    const successor =
      bestSuccessor(this.partition, brokerId, (id) => mayLead(id) && (!isUrgent || hasDiskSpace(id))) ??
      (isUrgent ? bestSuccessor(this.partition, brokerId, hasDiskSpace) : null)
    if (successor !== null) this.partition.transferLeadership(successor)
  }

  /** Replaces the replica by an empty one of a later generation, unless it already has that generation. */
  #replaceReplica(generation: number): Promise<void> {
    this.#replacing = this.#replacing.then(async () => {
      const replica = requireStarted(this.#replica)
      if (generation <= replica.generation) return
      this.metadataLog.useLog(new PartitionReplicatedLog(await replica.replaceWithEmpty(generation)))
    })
    return this.#replacing
  }
}

/**
 * Guards a component that is created later during startup. Errors: LEADER_NOT_AVAILABLE, so that the request is
 * retried.
 */
function requireStarted<Part>(part: Part | null): Part {
  if (part === null) throw new StratalogError('LEADER_NOT_AVAILABLE', 'this broker is starting')
  return part
}
