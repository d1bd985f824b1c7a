/**
 * A broker without its client API: replicas, peer connections and cluster membership, started in this order.
 *
 * ```
 *  connect to peers ─> open the metadata log ─> register with the controllers ─> apply metadata ─> open partitions
 * ```
 * Clock, randomness, disk, store and network are injected, so a whole cluster can run the production code in a seeded
 * simulation. The core is created by broker.ts or by a simulation.
 */

import { dirname } from 'node:path'
import { isStratalogError, messageOf } from '@stratalog/proto'
import { whenAborted } from '@stratalog/proto/waiting'
import type { BrokerContext } from './cluster/broker-context.ts'
import { ClusterClock } from './cluster/cluster-clock.ts'
import { ClusterView } from './cluster/cluster-view.ts'
import { ExpiredCertificates } from './cluster/expired-certificates.ts'
import { HostResources } from './cluster/host-resources.ts'
import { LeaderSurvey } from './cluster/leader-survey.ts'
import { restoreReplicaStates } from './cluster/lost-votes.ts'
import { MetadataFreshness } from './cluster/metadata-freshness.ts'
import { exchangeOutlines } from './cluster/outline-requests.ts'
import { startProfilePublisher } from './cluster/profile-publisher.ts'
import { QuorumMember } from './cluster/quorum-member.ts'
import { createRecoveryParts, recoveryProblems } from './cluster/recovery/recovery-parts.ts'
import { trackRemoteBrokers } from './cluster/remote-brokers.ts'
import { ClusterRepairPeers } from './cluster/repair-peers.ts'
import { DEFAULT_PROFILE } from './config/shared-settings.ts'
import type { ControllerClient } from './controller/controller-client.ts'
import { Coordinators } from './coordinator/coordinators.ts'
import { KeyIndexes } from './keys/key-indexes.ts'
import type { MetadataImage } from './metadata/metadata-image.ts'
import type { MetadataLog } from './metadata/metadata-log.ts'
import { METADATA_TOPIC_ID } from './metadata/metadata-topic.ts'
import type { Partition } from './partition/partition.ts'
import type { PartitionContext } from './partition/partition-types.ts'
import { PeerRequests } from './peer/peer-requests.ts'
import { CommittedOffsetsFile } from './replicas/committed-offsets-file.ts'
import { ReplicaRegistry } from './replicas/replica-registry.ts'
import { RaftGroupStateStore } from './replication/raft-group-state-store.ts'
import type { Clock } from './runtime/clock.ts'
import { reported } from './runtime/reported-problem.ts'
import { StartupError } from './runtime/startup-error.ts'
import { Teardown } from './runtime/teardown.ts'
import { aclNotices } from './security/acl-notices.ts'
import { auditChanges } from './service/audited-changes.ts'
import { ClientServices } from './service/client-services.ts'
import type { GroupApi } from './service/groups/group-api.ts'
import { skippedIdCountAtStart } from './service/schemas/schema-options.ts'
import type { BrokerCoreOptions } from './startup/broker-core-options.ts'
import { ClusterPeers } from './startup/cluster-peers.ts'
import { startLogMaintenance } from './startup/log-maintenance.ts'
import { createPartitionContext } from './startup/partition-context.ts'
import { PartitionLeaders } from './startup/partition-leaders.ts'
import { ReplicaSupervisor } from './startup/replica-supervisor.ts'
import { diskPressureOf, missingBucketProblems } from './startup/tiered-storage.ts'
import { DiskWatch } from './storage/disk-watch.ts'
import {
  createRecoveringStore,
  isCausedByStore,
  type RecoveringStore,
  storeProblems,
} from './storage/recovering-store.ts'
import type { Tiering } from './tiering/tiering.ts'

/** Timeout for a broker's report on the partitions that it leads. It is long, because a report can be megabytes. */
const SURVEY_TIMEOUT_MS = 15_000

type CoreOptions = BrokerCoreOptions & {
  readonly store: RecoveringStore
  readonly diskWatch: DiskWatch
  readonly hostClock: Clock
}

export class BrokerCore {
  readonly registry: ReplicaRegistry
  /** This broker's view of the cluster: leaders, live brokers and their reports. */
  readonly status: ClusterView
  /** Tracks when this broker last confirmed that its metadata is current. */
  readonly freshness: MetadataFreshness
  /** The dependencies that all partitions of this broker share. */
  readonly environment: PartitionContext
  /** Null if the broker has no bucket. */
  readonly tiering: Tiering | null
  readonly keyIndexes: KeyIndexes
  /** The time on which the brokers agree. Every component of the core uses it in place of the host's clock. */
  readonly clock: ClusterClock
  readonly #options: CoreOptions
  readonly #teardown: Teardown
  readonly #peers: ClusterPeers
  readonly #leaders: PartitionLeaders
  readonly #replicas: ReplicaSupervisor
  readonly #committedOffsets: CommittedOffsetsFile | null
  readonly #expiredCertificates: ExpiredCertificates
  readonly #quorumMember: QuorumMember
  readonly #resources: HostResources
  readonly groups: GroupApi
  readonly clients: ClientServices
  readonly #coordinators: Coordinators
  /** Replicas that may have open transactions. */
  readonly #replicasWithTransactions = new Set<Partition>()
  readonly #context: BrokerContext

  private constructor(
    hostOptions: Omit<CoreOptions, 'hostClock'>,
    groupStates: RaftGroupStateStore,
    teardown: Teardown,
  ) {
    const { network, logger, dataDirectory, identity } = hostOptions
    const { brokerId } = identity()
    const requests = new PeerRequests(identity, network)
    const image = () => this.image
    const clock = new ClusterClock({ ...hostOptions, brokerId, image, requests, peers: network })
    const options = { ...hostOptions, clock, hostClock: hostOptions.clock }
    this.clock = clock
    this.#options = options
    this.#teardown = teardown
    this.#resources = this.#newResources(requests)
    this.environment = this.#newPartitionContext(groupStates, requests)
    this.#committedOffsets =
      dataDirectory === null ? null : new CommittedOffsetsFile({ ...options, directory: dataDirectory })
    this.registry = this.#newRegistry()
    this.#context = { brokerId, clock, logger, image, registry: this.registry, requests }
    this.tiering = this.#newTiering()
    const hasDiskSpace = (): boolean => this.#resources.diskSpace.acceptsRecords(brokerId)
    this.keyIndexes = new KeyIndexes({ ...this.#context, ...options.keyIndex, hasDiskSpace, onFatal: options.onFatal })
    this.#replicas = this.#newReplicaSupervisor(groupStates)
    this.#expiredCertificates = new ExpiredCertificates(this.#context)
    this.#leaders = new PartitionLeaders(this.#context, {
      network,
      controller: () => this.controller,
      onChange: () => this.status.scheduleNotification(),
    })
    this.#peers = this.#newPeers()
    this.status = this.#newClusterView()
    this.freshness = this.#newFreshness()
    this.#quorumMember = this.#newQuorumMember()
    options.dynamicSettings?.follow(() => this.image)
    this.#coordinators = this.#newCoordinators()
    this.clients = this.#newClientServices()
    auditChanges(this.clients)
    options.dynamicSettings?.onChange(() => this.clients.login.reauthorizer.recheck())
    this.groups = this.clients.groups
  }

  /**
   * Starts a core. Resolves when it has joined its cluster and each partition is open or known to be corrupt.
   *
   * Waits indefinitely for a controller majority. Errors: StratalogError if the cluster rejects this broker, or
   * SHUTTING_DOWN if `signal` aborts; MetadataError and StoreError for stored state. A failed start stops whatever it
   * had started.
   * @param onCreated called before the core starts, for simulations and disaster recovery.
   */
  static async start(options: BrokerCoreOptions, onCreated?: (core: BrokerCore) => void): Promise<BrokerCore> {
    const teardown = new Teardown(options.logger)
    const onFatal = (error: unknown): void => {
      // Store errors are not fatal once the core is stopping, because failed store operations are no longer retried.
      if (!store.hasStoppedRetrying || !isCausedByStore(error)) options.onFatal(error)
    }
    const diskWatch = new DiskWatch()
    const store = createRecoveringStore(options.store, options.clock, options.logger, onFatal, diskWatch)
    try {
      const core = new BrokerCore(
        { ...options, store, diskWatch, onFatal },
        await RaftGroupStateStore.open(store, store),
        teardown,
      )
      onCreated?.(core)
      await core.#start()
      return core
    } catch (error) {
      store.stopRetrying()
      await teardown.run()
      throw error
    }
  }

  /** The cluster metadata that this broker has applied so far. */
  get image(): MetadataImage {
    return this.#quorumMember.image
  }

  get controller(): ControllerClient {
    return this.#quorumMember.controller
  }

  get metadata(): MetadataLog {
    return this.#quorumMember.metadataLog
  }

  /** This broker's partitions, including the metadata log. */
  *partitions(): Generator<Partition> {
    if (this.#quorumMember.partitionIfOpen !== null) yield this.#quorumMember.partitionIfOpen
    yield* this.registry.all()
  }

  /** Transfers as many leaderships as possible within the timeout. Call it before `close`. */
  transferLeaderships(timeoutMs: number): Promise<void> {
    return this.#leaders.transferAll(() => this.partitions(), timeoutMs)
  }

  /** Drops the read caches. */
  releaseCaches(): void {
    this.environment.tailCaches.trim(0)
  }

  /** Notifies the other brokers that this one will pause for up to `forMs`. */
  announcePause(forMs: number): void {
    this.#options.network.announcePause(forMs)
  }

  /** See {@link DiskHealth.unlessHung}. */
  unlessDiskHangs(shutdown: Promise<void>): Promise<void> {
    return this.#resources.diskHealth.unlessHung(shutdown)
  }

  /** Stops cleanly: acknowledged records are on disk and the logs are closed. */
  async close(): Promise<void> {
    this.#options.store.stopRetrying()
    this.#resources.stopRetrying()
    await this.#teardown.run()
  }

  async #start(): Promise<void> {
    const { network, logger, signal } = this.#options
    const stopListening = whenAborted(signal, () => this.#quorumMember.cancelJoin())
    this.#teardown.add('open files', () => this.environment.openFiles.close())
    this.#teardown.add('resources', () => this.#resources.stop())
    const { journal } = this.environment
    if (journal !== undefined) {
      this.#teardown.add('journal', () => journal.close())
      await journal.start().catch((cause: unknown) => {
        const hint = 'Repair the disk. If the file stays unreadable, see "Loss of the journal" in docs/recovery.md.'
        throw new StartupError('DATA_DIRECTORY_UNUSABLE', `the journal cannot be read: ${messageOf(cause)}`, {
          cause,
          hint,
        })
      })
    }
    await this.#resources.diskSpace.measure()
    await this.environment.sharedPoints?.load(this.environment.fileSystem)
    this.#teardown.add('recovery points', () => this.environment.sharedPoints?.settle())
    this.#teardown.add('ticks', () => this.environment.ticks.stop())
    this.#teardown.add('marks', () => this.environment.flushedEnds.stop())
    await this.#startCommittedOffsets()
    this.#teardown.add('partitions', () => this.registry.close())
    this.#teardown.add('peers', () => network.close())
    this.#teardown.add('waiting for file handles', () => this.#resources.stopRetrying())
    this.#teardown.add('metadata', () => this.#quorumMember.close())
    this.#teardown.add('repairs', this.#replicas.startRepairs())
    this.#teardown.add('recovery', () => this.clients.recovery.cluster.close())
    await this.#peers.founding.recover()
    this.#peers.connect()
    this.#teardown.add('promotion probe', this.#peers.watchForPromotion())
    const { storageLost } = await this.#quorumMember.catchUp(await this.#quorumMember.join(), signal)
    stopListening()
    this.#teardown.add('clock', () => this.clock.stop())
    await this.clock.start(signal)
    this.#teardown.add('metadata polling', this.freshness.start())
    // At shutdown, replication stops well before the logs close. Other brokers use that time to elect new leaders for
    // the partitions whose leadership was not transferred.
    this.#teardown.add('replication', () => this.registry.stop())
    this.#teardown.add('removed replicas', () => this.#replicas.unassigned.close())
    await restoreReplicaStates(this.image, { ...this.#options, ...this.environment })
    await this.metadata.subscribe(this.#replicas.assigner)
    this.#replicas.onOpened(storageLost)
    this.#peers.warnOfDepartedControllers()
    this.#leaders.local.reportTopic(null)
    this.#startCoordinators()
    // It stops after tiered storage, which ends its reads from the bucket.
    this.#teardown.add('key indexes', () => this.keyIndexes.close())
    this.keyIndexes.start()
    this.#teardown.add('tiered storage', () => this.tiering?.close())
    this.#teardown.add('clients', () => this.clients.close())
    this.clients.begin()
    this.#startMaintenance()
    const { hostName = '', profile = DEFAULT_PROFILE } = this.#options
    this.#teardown.add('profile', await startProfilePublisher(this.#context, this.controller, { hostName, profile }))
    logger.info({ partitions: [...this.registry.all()].length }, 'the partitions are open')
    this.#replicas.assigner.openDeferred(this.image).catch(this.#options.onFatal)
  }

  /** Starts the background work that lasts as long as the broker runs. */
  #startMaintenance(): void {
    const { hasExpiredCertificate } = this.#options
    if (hasExpiredCertificate)
      this.#teardown.add('certificate checks', this.#expiredCertificates.start(hasExpiredCertificate))
    this.#teardown.add('disk checks', this.#resources.diskHealth.start())
    this.#leaders.startBalancing({
      acceptsRecords: (id) => this.#resources.diskSpace.acceptsRecords(id),
      hasDiskFault: (id) => this.#resources.diskHealth.hasFault(id),
      hasExpiredCertificate: (id) => this.#expiredCertificates.has(id),
    })
    this.#teardown.add('log start checks', this.#replicas.shortReplicas.start(this.#options.onFatal))
    this.tiering?.start()
    startLogMaintenance(this.#options, this.#teardown, {
      context: this.#context,
      cluster: this.status,
      controller: this.controller,
      resources: this.#resources,
      repairPeers: this.environment.repairPeers!,
      replicas: () => this.partitions(),
      finishedEnd: (partition, wantedEnd) => this.clients.doneJobs.finishedEnd(partition, wantedEnd),
    })
    this.#teardown.add('leaderships', () => this.#leaders.close())
    this.#teardown.add('lost replicas', () => this.#replicas.replacer.close())
  }

  #newQuorumMember(): QuorumMember {
    const survey = new LeaderSurvey(this.clock, () => this.status.partitionStatuses({}, SURVEY_TIMEOUT_MS))
    return new QuorumMember(this.#context, {
      ...this.#options,
      environment: this.environment,
      cluster: this.status,
      founding: this.#peers.founding,
      foundingIdOf: (id) => this.#peers.router.foundingIdOf(id),
      extraWrites: (...change) => [
        ...this.#replicas.assigner.extraWrites(...change),
        ...(this.tiering?.extraWrites(...change) ?? []),
      ],
      addresses: () => this.#peers.directory.addresses(),
      isUpWithRun: (id, run) => this.#peers.router.isUpWithRun(id, run),
      hasDiskSpace: (id) => this.#resources.diskSpace.acceptsRecords(id),
      hasDiskFault: (id) => this.#resources.diskHealth.hasFault(id),
      diskBlockage: () => this.#resources.diskHealth.blockage,
      hasLeader: (...partition) => survey.hasLeader(...partition),
      refreshLeaderReports: () => survey.refresh(),
      featureLevelMaxOf: (id) => this.#peers.featureLevelMaxOf(id),
      hasExpiredCertificate: (id) => this.#expiredCertificates.has(id),
      onChange: () => this.#onMetadataChange(),
      onForeignPeer: (peer) => this.#peers.onForeignPeer(peer),
      isRemovalValid: (reason) => this.#peers.isRemovalValid(reason),
    })
  }

  #newPeers(): ClusterPeers {
    const { announcements } = this.#leaders
    return new ClusterPeers(this.#context, this.#options, {
      environment: this.environment,
      quorumMember: () => this.#quorumMember,
      onLeaders: (body, from) => announcements.receive(body, from),
      onUp: (id) => {
        announcements.sendAllTo(id)
        this.clock.refresh()
      },
      onChange: () => this.status.notifyChanged(),
    })
  }

  #newReplicaSupervisor(groupStates: RaftGroupStateStore): ReplicaSupervisor {
    return new ReplicaSupervisor(this.#context, this.#options, {
      groupStates,
      quorumMember: () => this.#quorumMember,
      partitionStatuses: (topics) => this.status.partitionStatuses({ topics }, SURVEY_TIMEOUT_MS),
      reportLeaderships: (topic) => this.#leaders.local.reportTopic(topic),
      onChange: () => this.status.notifyChanged(),
    })
  }

  #newTiering(): Tiering | null {
    const { createTiering, store, random, randomBytes, network, topicDefaults, identity, onFatal } = this.#options
    const tiering = createTiering?.({
      ...this.#context,
      store,
      random,
      randomBytes,
      isUp: (brokerId) => network.isUp(brokerId),
      diskPressure: () => diskPressureOf(this.#resources.diskSpace),
      finishedEnd: (partition, wantedEnd) => this.clients.doneJobs.finishedEnd(partition, wantedEnd),
      topicDefaults,
      foundingId: () => identity().foundingId,
      onFenced: (reason) => this.#peers.onFenced(reason),
      controllerEpoch: () => (this.metadata.isLeader ? this.metadata.leaderEpoch : null),
      controllerLeadership: () => this.#quorumMember.partitionIfOpen!.leadership(),
      coordinators: () => this.clients.backup,
      schemas: () => this.clients.schemas,
      onFatal,
    })
    return tiering ?? null
  }

  #newFreshness(): MetadataFreshness {
    return new MetadataFreshness({
      ...this.#context,
      ageMsMax: this.#options.metadataAgeMsMax ?? null,
      appliedOffsetOf: (brokerId) => this.status.appliedOffsetOf(brokerId),
    })
  }

  #newCoordinators(): Coordinators {
    const options = { ...this.#options, ...this.#options.groups, ...this.#options.limits }
    return new Coordinators({ ...options, controller: () => this.controller })
  }

  #startCoordinators(): void {
    const parts = { cluster: this.status, controller: this.controller }
    this.#teardown.add('coordinators', this.#coordinators.start({ ...this.#context, ...parts }))
  }

  async #startCommittedOffsets(): Promise<void> {
    const offsetsFile = this.#committedOffsets
    if (offsetsFile === null) return
    await offsetsFile.load()
    this.#teardown.add('committed offsets', () => offsetsFile.stop())
  }

  #onMetadataChange(): void {
    this.clients.login.reauthorizer.onMetadataChanged()
    this.#peers.checkOwnRemoval()
    this.#options.dynamicSettings?.refresh()
    this.#replicas.onMetadataChange()
    this.#peers.updateAddresses()
    this.#leaders.dropDeletedTopics()
    this.status.notifyChanged()
  }

  #newClusterView(): ClusterView {
    const { network, process, clients } = this.#options
    return new ClusterView(this.#context, {
      onImageChange: (listener) => this.metadata.onAdvance(listener),
      metadata: () => this.#quorumMember.partition,
      groups: this.environment.groups,
      peers: network,
      leaders: this.#leaders.table,
      disks: this.#resources.diskHealth,
      hasExpiredCertificate: (id) => this.#expiredCertificates.has(id),
      featureLevelMaxOf: (id) => this.#peers.featureLevelMaxOf(id),
      replicaProblems: () => this.#replicas.problems.all(),
      foundingId: () => this.#options.identity().foundingId,
      differences: () => this.#quorumMember.differences,
      process: () => {
        const info = process()
        const notices = [
          ...info.notices,
          ...this.#quorumMember.notices,
          ...aclNotices(this.#context.image(), clients.authorization),
        ]
        return { ...info, ...this.#resources.disk, notices, profile: this.#options.profile }
      },
      hostProblems: () => ({
        ...this.#resources.diskProblems,
        rebuild: this.#replicas.rebuildNotice.problem(),
        others: [
          ...this.freshness.problems(),
          ...this.clock.problems(),
          ...this.#replicas.shortReplicas.problems(),
          ...this.#peers.problems(),
          ...reported('replica-kept', ...this.#replicas.unassigned.problems()),
          ...recoveryProblems(this.image, this.#context.brokerId, this.#quorumMember.partitionIfOpen),
          ...reported('resource-shortage', ...this.#resources.shortages()),
          ...reported('coordinator-failed', ...this.#coordinators.problems(), ...this.clients.schemas.problems()),
          ...reported('key-index-failed', ...this.keyIndexes.problems(), ...this.clients.keys.survey.problems()),
          ...reported('store-stalled', ...storeProblems(this.#options.store)),
          ...(this.tiering?.problems() ?? missingBucketProblems(this.registry.all())),
          ...(this.#options.problems?.() ?? []),
        ],
      }),
    })
  }

  #newRegistry(): ReplicaRegistry {
    const { topicsDirectory, store } = this.#options
    const committedOffsets = this.#committedOffsets ?? undefined
    return new ReplicaRegistry({ topicsDirectory, store, context: this.environment, committedOffsets })
  }

  #newClientServices(): ClientServices {
    const { onFatal, clients, groups } = this.#options
    return new ClientServices({
      onInvariantBroken: onFatal,
      ...this.#options,
      ...this.#context,
      settings: clients,
      controller: () => this.controller,
      cluster: this.status,
      recoveryParts: createRecoveryParts(this.#context, {
        ...this.#options,
        quorumMember: this.#quorumMember,
        environment: this.environment,
      }),
      freshness: this.freshness,
      tiering: this.tiering,
      keyIndexes: this.keyIndexes,
      coordinator: this.#coordinators.groups,
      transactions: this.#coordinators.transactions,
      transactionalReplicas: this.#replicasWithTransactions,
      traffic: this.environment.traffic,
      offsetsPartitionCount: groups.partitionCount,
      restoreHolds: this.#leaders.restoreHolds,
      skippedSchemaIdCount: skippedIdCountAtStart(this.#options.identity().runs.length, this.#options.random),
      writeCount: () => this.environment.flusher.runCount,
    })
  }

  #newResources(requests: PeerRequests): HostResources {
    const { topicsDirectory, limits, network } = this.#options
    return new HostResources({
      ...this.#options,
      brokerId: this.#options.identity().brokerId,
      directory: dirname(topicsDirectory),
      reserveBytes: limits.diskReserveBytes ?? null,
      brokerCount: limits.diskBrokerCount ?? 1,
      peers: network,
      requests,
      brokerIds: () => this.image.brokers.keys(),
      onChange: () => this.status.notifyChanged(),
      closeIdleFiles: () => this.environment.openFiles.closeIdle(),
    })
  }

  #newPartitionContext(groupStates: RaftGroupStateStore, requests: PeerRequests): PartitionContext {
    const repairPeers = new ClusterRepairPeers(() => this.#context, requests, {
      ...this.#options,
      metadataReplica: () => this.#quorumMember.partitionIfOpen,
      knownBrokerIds: () => this.#peers.directory.addresses().keys(),
      controllerCount: () => this.#quorumMember.lastKnownImage.controllers.length,
    })
    return createPartitionContext(this.#options, {
      resources: this.#resources,
      groupStates,
      repairPeers,
      image: () => this.image,
      matchOutline: exchangeOutlines(requests, ({ topic, topicId, partition }) => {
        if (topicId === METADATA_TOPIC_ID) return this.#quorumMember.partitionIfOpen
        const replica = this.registry.get(topic, partition, Buffer.from(topicId, 'hex'))
        return isStratalogError(replica) ? null : replica
      }),
      remoteBrokers: trackRemoteBrokers(this.#options.identity().brokerId, () => this.image),
      coldReads: () => this.tiering?.coldReads,
      isHeld: (topic) => this.#leaders.restoreHolds.has(topic),
      validateSchemas: (...batch) => this.clients.schemas.validate(...batch),
      onReplicaLost: (lost) =>
        lost.isDiverged && lost.topicId === METADATA_TOPIC_ID
          ? this.#peers.onMetadataDiverged(lost.error)
          : this.#replicas.onReplicaLost(lost),
      onLeadership: (partition) => {
        this.#leaders.local.report(partition)
        this.status.scheduleNotification()
      },
      transactionalReplicas: this.#replicasWithTransactions,
    })
  }
}
