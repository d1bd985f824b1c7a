/**
 * Changes the cluster metadata from any broker. Each method sends a command to the active controller.
 *
 * A command is committed to the metadata log and completes once this broker has applied it. It takes effect at most
 * once. Each broker has one instance.
 */

import { StratalogError } from '@stratalog/proto'
import type { BrokerProfile } from '../config/shared-settings.ts'
import type { SettingsChange } from '../config/stored-settings.ts'
import type { MetadataImage, TopicImage } from '../metadata/metadata-image.ts'
import type { MetadataChange, MetadataLog } from '../metadata/metadata-log.ts'
import { OFFSETS_TOPIC } from '../metadata/offsets-topic.ts'
import { SCHEMAS_TOPIC } from '../metadata/schemas-topic.ts'
import type { SecurityRecord } from '../metadata/security-image.ts'
import { TRANSACTIONS_TOPIC } from '../metadata/transactions-topic.ts'
import type { PeerIdentity } from '../peer/peer-network.ts'
import type { ReplicaId } from '../replication/raft-ids.ts'
import type { LogRead } from '../replication/replicated-log.ts'
import { orThrow } from '../runtime/result-or-error.ts'
import { ActiveController, type ActiveControllerOptions } from './active-controller.ts'
import { CommandSender, type CommandSenderOptions } from './command-sender.ts'
import type { CommandOf } from './commands.ts'
import {
  type AlterTopicConfigCommand,
  type Assignments,
  type BrokerRegistration,
  type Command,
  type CreateTopicCommand,
  type DecisionContext,
  findTopic,
  type RecoveryCommand,
} from './commands.ts'
import type { ControllerRequest, ControllerResponse } from './peer-requests.ts'
import { type ProducerIdBlock, ProducerIds } from './producer-ids.ts'

export interface ControllerClientOptions
  extends CommandSenderOptions,
    Pick<ActiveControllerOptions, 'refreshLeaderReports'>,
    Pick<
      DecisionContext,
      | 'isBrokerUp'
      | 'isRegisteredProcessUp'
      | 'hasLeader'
      | 'hasDiskSpace'
      | 'hasDiskFault'
      | 'ignoresCase'
      | 'standbyReplicaCount'
    > {
  readonly randomBytes: (count: number) => Buffer
}

export interface RegistrationResponse {
  readonly clusterId: string
  /** End of the metadata log that contains the registration. */
  readonly metadataOffset: number
  /** Generation of the broker's replica of the metadata log. A generation increases when a replica is rebuilt. */
  readonly metadataGeneration: number
  /** Whether the broker's replicas were given a new generation, which invalidates the data on its disk. */
  readonly storageLost: boolean
}

export interface FeatureLevelChange {
  readonly featureLevel: number
  readonly previousFeatureLevel: number
}

const COMMAND_TIMEOUT_MS = 15_000
/** Maximum length of a recorded user name, the same as in the audit log. */
const USER_CHARS_MAX = 256
/** Format of client-supplied command ids. */
const COMMAND_ID_PATTERN = /^[\w-]{8,64}$/

export class ControllerClient {
  readonly producerIds: ProducerIds = new ProducerIds(this)
  readonly #metadataLog: MetadataLog
  readonly #randomBytes: (count: number) => Buffer
  readonly #activeController: ActiveController
  readonly #sender: CommandSender
  #closed = false
  /** The user to whom new changes are attributed; see {@link changeAs}. */
  #user: string | undefined
  /** Whether new changes are a client's, which may be anonymous. */
  #isForClient = false

  constructor(options: ControllerClientOptions) {
    const { metadataLog, randomBytes, isBrokerUp, featureLevelMaxOf } = options
    this.#metadataLog = metadataLog
    this.#randomBytes = randomBytes
    this.#activeController = new ActiveController({
      ...options,
      context: {
        ...options,
        featureLevelMaxOf: (broker) => (isBrokerUp(broker) ? featureLevelMaxOf(broker.brokerId) : null),
        nowMs: () => options.clock.nowMs(),
        newTopicId: () => randomBytes(16).toString('hex'),
      },
    })
    this.#sender = new CommandSender(options, this.#activeController)
  }

  /** The cluster metadata that this broker has applied so far. */
  get image(): MetadataImage {
    return this.#metadataLog.image
  }

  get isLeader(): boolean {
    return this.#metadataLog.isLeader
  }

  /** The leader epoch of the metadata log, as far as this broker knows. */
  get leaderEpoch(): number {
    return this.#metadataLog.leaderEpoch
  }

  /** The leader of the metadata log; null while none is known. */
  get leaderId(): number | null {
    return this.#metadataLog.leaderId
  }

  /**
   * Attributes a change to a user.
   * @param user null for no user.
   * @param change must synchronously call one method of this class.
   */
  changeAs<Result>(user: string | null, change: () => Promise<Result>): Promise<Result> {
    this.#isForClient = true
    this.#user = user?.slice(0, USER_CHARS_MAX)
    try {
      return change()
    } finally {
      this.#user = undefined
      this.#isForClient = false
    }
  }

  /** Reads raw batches of the metadata log; see {@link MetadataLog.readRaw}. */
  readMetadataLog(offset: number, maxBytes: number): Promise<LogRead> {
    return this.#metadataLog.readRaw(offset, maxBytes)
  }

  /** Calls `listener` after each change, before its command completes. Returns the unsubscribe function. */
  onChange(listener: (change: MetadataChange) => void): () => void {
    return this.#metadataLog.onChange(listener)
  }

  /**
   * Bootstraps the cluster by writing its first records. Call it only on the leader of the metadata log, while
   * `image.clusterId` is null. Idempotent. Errors: INCONSISTENT_CLUSTER_ID, INVALID_REQUEST, NOT_CONTROLLER.
   * @param founding its `featureLevel` must be one that all controllers support.
   */
  async foundCluster(founding: Omit<CommandOf<'found-cluster'>, 'type'>): Promise<void> {
    await this.#execute({ type: 'found-cluster', ...founding })
  }

  /**
   * Registers a starting broker, local or remote. Idempotent: a repeated request writes no further record.
   *
   * Errors: INCONSISTENT_CLUSTER_ID, DUPLICATE_BROKER_REGISTRATION, BROKER_DECOMMISSIONED; INVALID_REQUEST, also for a
   * broker that does not support the cluster's feature level; BROKER_NOT_AVAILABLE if a later change has undone it.
   * @param featureLevelMax the highest level that the broker supports.
   */
  async registerBroker(registration: BrokerRegistration, featureLevelMax: number): Promise<RegistrationResponse> {
    const response = await this.#execute({ type: 'register-broker', registration, featureLevelMax })
    const broker = this.image.brokers.get(registration.brokerId)
    if (broker?.directoryId !== registration.directoryId) {
      // The image can be newer than the response. The controller responds to the retry with the reason.
      const text = `broker ${registration.brokerId} was removed or replaced right after its registration`
      throw new StratalogError('BROKER_NOT_AVAILABLE', text)
    }
    const { metadataGeneration } = broker
    const { clusterId, metadataOffset, result } = response
    return { clusterId, metadataOffset, metadataGeneration, storageLost: result['storageLost'] === true }
  }

  /**
   * Creates a topic. Its partitions are open on this broker when the call resolves.
   *
   * Errors: INVALID_TOPIC, TOPIC_ALREADY_EXISTS, INVALID_PARTITIONS, INVALID_REPLICATION_FACTOR, INVALID_CONFIG; for
   * assignments, INVALID_REPLICA_ASSIGNMENT and BROKER_NOT_AVAILABLE.
   * @param validateOnly validates and returns the result without creating the topic.
   */
  async createTopic(command: CreateTopicCommand, validateOnly = false, commandId = ''): Promise<TopicImage> {
    const configs = Object.fromEntries(command.configs)
    const response = await this.#execute({ type: 'create-topic', ...command, configs }, validateOnly, commandId)
    return this.#topicFromResponse(response, command.name)
  }

  /**
   * Creates `__consumer_offsets` unless it exists; see offsets-topic.ts.
   * @param partitionCount applies if the topic is created.
   *
   * Errors: INVALID_PARTITIONS; INVALID_REPLICATION_FACTOR while no broker accepts replicas.
   */
  async ensureOffsetsTopic(partitionCount: number): Promise<TopicImage> {
    return this.#topicFromResponse(await this.#execute({ type: 'ensure-offsets-topic', partitionCount }), OFFSETS_TOPIC)
  }

  /**
   * Like {@link ensureOffsetsTopic}, for `__transaction_state`.
   * Errors: INVALID_REPLICATION_FACTOR.
   */
  async ensureTransactionsTopic(): Promise<TopicImage> {
    return this.#topicFromResponse(await this.#execute({ type: 'ensure-transactions-topic' }), TRANSACTIONS_TOPIC)
  }

  /** Like {@link ensureOffsetsTopic}, for the schema registry's topic. */
  async ensureSchemasTopic(): Promise<TopicImage> {
    return this.#topicFromResponse(await this.#execute({ type: 'ensure-schemas-topic' }), SCHEMAS_TOPIC)
  }

  /**
   * Deletes a topic permanently. Errors: UNKNOWN_TOPIC_OR_PARTITION, INVALID_TOPIC.
   * @param topicId the expected id; a mismatch fails with UNKNOWN_TOPIC_ID.
   */
  async deleteTopic(
    name: string,
    commandId = '',
    topicId?: string,
    validateOnly = false,
  ): Promise<{ readonly topicId: string }> {
    const { result } = await this.#execute({ type: 'delete-topic', name, topicId }, validateOnly, commandId)
    return { topicId: String(result['topicId']) }
  }

  /**
   * Deletes a topic, which can be undeleted during the grace period.
   * Errors: as {@link deleteTopic}.
   */
  async retainTopic(
    deletion: Omit<CommandOf<'retain-topic'>, 'type'>,
    validateOnly = false,
    commandId = '',
  ): Promise<{ readonly topicId: string; readonly expiresAtMs: number }> {
    const { result } = await this.#execute({ type: 'retain-topic', ...deletion }, validateOnly, commandId)
    return { topicId: String(result['topicId']), expiresAtMs: Number(result['expiresAtMs']) }
  }

  /**
   * Restores a retained topic under `name`.
   * Errors: UNKNOWN_TOPIC_ID, INVALID_TOPIC, TOPIC_ALREADY_EXISTS, QUORUM_WOULD_BE_LOST.
   */
  async undeleteTopic(topicId: string, name: string, validateOnly = false, commandId = ''): Promise<TopicImage> {
    const response = await this.#execute({ type: 'undelete-topic', topicId, name }, validateOnly, commandId)
    return this.#topicFromResponse(response, name)
  }

  /**
   * Permanently deletes a retained topic. Errors: UNKNOWN_TOPIC_ID.
   * @param purge with `deletedAtMs`, nothing happens if the topic has been undeleted and deleted again since.
   */
  async purgeTopic(
    purge: { readonly topicId: string; readonly deletedAtMs?: number },
    validateOnly = false,
    commandId = '',
  ): Promise<void> {
    await this.#execute({ type: 'purge-topic', ...purge }, validateOnly, commandId)
  }

  /** Gives up a broker's replicas of a retained topic, after which that broker removes their files. Idempotent. */
  async reclaimRetainedReplicas(topicId: string, brokerId: number): Promise<void> {
    await this.#execute({ type: 'reclaim-retained-replicas', topicId, brokerId })
  }

  /**
   * Sets the number of replicas of every partition of a topic, and starts the moves. Idempotent.
   * Errors: UNKNOWN_TOPIC_OR_PARTITION, INVALID_REPLICATION_FACTOR, REASSIGNMENT_IN_PROGRESS.
   */
  async changeReplicationFactor(
    name: string,
    replicationFactor: number,
    validateOnly = false,
    commandId = '',
  ): Promise<TopicImage> {
    const command = { type: 'change-replication-factor', name, replicationFactor } as const
    return this.#topicFromResponse(await this.#execute(command, validateOnly, commandId), name)
  }

  /** Changes a topic's configuration. Errors: UNKNOWN_TOPIC_OR_PARTITION, INVALID_CONFIG, INVALID_REQUEST. */
  async alterTopicConfig(command: AlterTopicConfigCommand, validateOnly = false, commandId = ''): Promise<TopicImage> {
    const { name, unset } = command
    const set = Object.fromEntries(command.set)
    const response = await this.#execute({ type: 'alter-topic-config', name, set, unset }, validateOnly, commandId)
    return this.#topicFromResponse(response, name)
  }

  /**
   * Adds partitions.
   * @param partitionCount the new total.
   * @param assignments brokers of the new partitions.
   * Errors: UNKNOWN_TOPIC_OR_PARTITION, INVALID_PARTITIONS, INVALID_TOPIC, INVALID_REPLICATION_FACTOR; for assignments,
   * INVALID_REPLICA_ASSIGNMENT and BROKER_NOT_AVAILABLE.
   */
  async addPartitions(
    name: string,
    partitionCount: number,
    validateOnly = false,
    commandId = '',
    assignments?: Assignments,
  ): Promise<TopicImage> {
    const command = { type: 'add-partitions', name, partitionCount, assignments } as const
    const response = await this.#execute(command, validateOnly, commandId)
    return this.#topicFromResponse(response, name)
  }

  /** Reserves the next block of producer ids. Blocks do not overlap, so no id is issued twice in the cluster. */
  async reserveProducerIds(): Promise<ProducerIdBlock> {
    const { result } = await this.#execute({ type: 'allocate-producer-ids' })
    return { next: Number(result['firstProducerId']), end: Number(result['endProducerId']) }
  }

  /** Errors: BROKER_ID_NOT_REGISTERED. */
  async nameBrokerHost(brokerId: number, hostName: string): Promise<void> {
    await this.#execute({ type: 'name-broker-host', brokerId, hostName })
  }

  /** Stores a broker's profile. Errors: as {@link nameBrokerHost}. */
  async configureBroker(brokerId: number, profile: BrokerProfile): Promise<void> {
    await this.#execute({ type: 'configure-broker', brokerId, profile })
  }

  /**
   * Drains a broker (no leaders, no new replicas) or undoes that. Errors: BROKER_ID_NOT_REGISTERED,
   * QUORUM_WOULD_BE_LOST.
   * @param force drains even if partitions would lose their quorum when the broker stops.
   */
  async drainBroker(
    brokerId: number,
    drained: boolean,
    validateOnly = false,
    force = false,
    commandId = '',
  ): Promise<void> {
    await this.#execute({ type: 'drain-broker', brokerId, drained, force }, validateOnly, commandId)
  }

  /**
   * Starts or cancels the decommissioning of a broker.
   *
   * Errors: BROKER_ID_NOT_REGISTERED, QUORUM_WOULD_BE_LOST, INVALID_REPLICATION_FACTOR if no broker can accept its
   * replicas, INVALID_REQUEST for the only broker.
   */
  async decommissionBroker(
    brokerId: number,
    decommissioning: boolean,
    validateOnly = false,
    commandId = '',
  ): Promise<void> {
    await this.#execute({ type: 'decommission-broker', brokerId, decommissioning }, validateOnly, commandId)
  }

  /**
   * Removes a decommissioning broker at once if it has no replica left.
   * Errors: BROKER_ID_NOT_REGISTERED, INVALID_REQUEST.
   */
  async maybeRemoveBroker(brokerId: number): Promise<{ readonly removed: boolean; readonly remainingCount: number }> {
    const { result } = await this.#execute({ type: 'maybe-remove-broker', brokerId })
    return { removed: result['removed'] === true, remainingCount: Number(result['remainingCount']) }
  }

  /**
   * Starts moving a partition.
   * @param brokerIds the target brokers, the preferred leader first.
   * Errors: UNKNOWN_TOPIC_OR_PARTITION, INVALID_REPLICA_ASSIGNMENT, REASSIGNMENT_IN_PROGRESS, BROKER_NOT_AVAILABLE.
   */
  async movePartition(
    topic: string,
    partition: number,
    brokerIds: readonly number[],
    validateOnly = false,
    commandId = '',
  ): Promise<void> {
    await this.#execute({ type: 'move-partition', topic, partition, brokerIds }, validateOnly, commandId)
  }

  /** Cancels a move. Errors: UNKNOWN_TOPIC_OR_PARTITION, NO_REASSIGNMENT_IN_PROGRESS, LEADER_NOT_AVAILABLE. */
  async cancelMove(topic: string, partition: number, commandId = ''): Promise<void> {
    await this.#execute({ type: 'cancel-move', topic, partition }, false, commandId)
  }

  /** Requests that the new replicas of `target` may become voters. The approval appears in the metadata. */
  async approvePromotion(topicId: string, partition: number, target: readonly ReplicaId[]): Promise<void> {
    await this.#execute({ type: 'approve-promotion', topicId, partition, target })
  }

  /**
   * Records that a partition's Raft group now consists of the `target` replicas.
   * @param metadataOffset the end of the metadata in which the leader found that target.
   * @returns false if the target may have changed since.
   */
  async completeReassignment(
    topicId: string,
    partition: number,
    target: readonly ReplicaId[],
    metadataOffset?: number,
  ): Promise<boolean> {
    const { result } = await this.#execute({
      type: 'complete-reassignment',
      topicId,
      partition,
      target,
      metadataOffset,
    })
    return result['completed'] === true
  }

  /**
   * Replaces a lost replica of a partition or of the metadata log with an empty replica of the next generation.
   * Idempotent.
   *
   * @returns the current generation.
   * Errors: UNKNOWN_TOPIC_ID, REPLICA_NOT_AVAILABLE, INVALID_REQUEST; PARTITION_DAMAGED for the only replica.
   */
  async renewReplica(topicId: string, partition: number, lost: ReplicaId): Promise<number> {
    const { result } = await this.#execute({ type: 'renew-replica', topicId, partition, lost })
    return Number(result['generation'])
  }

  /** See level-migration.ts. Call it only on the leader of the metadata log. Errors: NOT_CONTROLLER. */
  async migrateLevel(): Promise<void> {
    await this.#execute({ type: 'migrate-level' })
  }

  /**
   * Permanently raises the cluster's feature level.
   * @param featureLevel 0 for the highest that every broker supports.
   * Errors: FEATURE_UPDATE_FAILED, which lists the brokers that do not support it or are down.
   */
  async upgradeCluster(featureLevel: number, validateOnly = false): Promise<FeatureLevelChange> {
    const { result } = await this.#execute({ type: 'upgrade-cluster', featureLevel }, validateOnly)
    return {
      featureLevel: Number(result['featureLevel']),
      previousFeatureLevel: Number(result['previousFeatureLevel']),
    }
  }

  /**
   * Changes users, ACLs and quotas atomically, skipping records that change nothing. The caller must validate the
   * values.
   * Errors: INVALID_REQUEST for too many entries.
   */
  async changeSecurity(records: readonly SecurityRecord[], validateOnly = false, commandId = ''): Promise<void> {
    await this.#execute({ type: 'change-security', records }, validateOnly, commandId)
  }

  /**
   * Starts a balancing round. Errors: INVALID_REQUEST while balancing is paused.
   */
  async requestBalancing(): Promise<void> {
    await this.#execute({ type: 'request-balancing' })
  }

  /**
   * Pauses or resumes balancing. Moves in progress still complete. Errors: INVALID_REQUEST below the required feature
   * level.
   */
  async pauseBalancing(paused: boolean): Promise<void> {
    await this.#execute({ type: 'pause-balancing', paused })
  }

  /**
   * Atomically changes dynamic settings of one broker or of all.
   * Errors: INVALID_CONFIG, BROKER_ID_NOT_REGISTERED.
   */
  async changeBrokerSettings(
    broker: number | 'all',
    change: SettingsChange,
    validateOnly = false,
    commandId = '',
  ): Promise<void> {
    const { set, unset } = change
    await this.#execute({ type: 'change-broker-settings', broker, set, unset }, validateOnly, commandId)
  }

  /**
   * Starts making `site` the active site, which cancels or reverses a switch to the other one. The switch has ended when
   * `image.sites.switch` is null. Idempotent. Errors: INVALID_REQUEST if the site is unknown, down or too small.
   */
  async switchSite(site: string, validateOnly = false, commandId = ''): Promise<void> {
    await this.#execute({ type: 'switch-site', site }, validateOnly, commandId)
  }

  /** Writes the records that `plan` returns for the current metadata. Errors: NOT_CONTROLLER. */
  async reconcile(plan: CommandOf<'reconcile'>['plan']): Promise<void> {
    const commandId = this.#randomBytes(12).toString('hex')
    // It is not retried, because the observations behind the plan would grow old.
    await this.#activeController.submit({
      commandId,
      command: { type: 'reconcile', plan },
      validateOnly: false,
      timeoutMs: COMMAND_TIMEOUT_MS,
    })
  }

  /** Executes one step of a disaster recovery. Errors: BROKER_ID_NOT_REGISTERED. */
  async recover(command: RecoveryCommand): Promise<void> {
    await this.#execute(command)
  }

  /** Resolves when this broker has applied everything that was committed before the call. */
  async catchUp(): Promise<void> {
    await this.#execute({ type: 'barrier' })
  }

  /**
   * Handles another broker's `controller` request, or forwards it once to the active controller.
   *
   * Errors: any error of the command; NOT_CONTROLLER if this broker is not the leader and knows none;
   * INCONSISTENT_CLUSTER_ID.
   */
  async receive(request: ControllerRequest, from: PeerIdentity): Promise<ControllerResponse> {
    if (this.#closed) throw new StratalogError('SHUTTING_DOWN')
    const { clusterId } = this.image
    if (clusterId !== null && from.clusterId !== null && from.clusterId !== clusterId) {
      const text = `broker ${from.brokerId} belongs to cluster ${from.clusterId}; this is cluster ${clusterId}`
      throw new StratalogError('INCONSISTENT_CLUSTER_ID', text)
    }
    if (!this.isLeader && request.mayForward) return await this.#sender.forward(request)
    return await this.#activeController.submit(request)
  }

  /** Rejects further commands. Those in flight fail with SHUTTING_DOWN but may still take effect. */
  close(): void {
    this.#closed = true
    this.#sender.close()
    this.#activeController.close()
  }

  /**
   * Sends a command to the active controller.
   * @param clientCommandId a command id that the client supplied, so that its retries take effect once; empty to
   * generate one.
   */
  async #execute(command: Command, validateOnly = false, clientCommandId = ''): Promise<ControllerResponse> {
    const user = this.#user
    if (this.#closed) throw new StratalogError('SHUTTING_DOWN')
    if (clientCommandId !== '' && !COMMAND_ID_PATTERN.test(clientCommandId)) {
      const text = `command_id is ${JSON.stringify(clientCommandId.slice(0, 80))}; it must be 8 to 64 letters, digits, - or _`
      throw new StratalogError('INVALID_REQUEST', text, { metadata: { field: 'command_id' } })
    }
    if (this.#isForClient || command.type === 'allocate-producer-ids') this.#sender.assertNotCutOff()
    if (this.#isForClient) this.#sender.assertCanApply()
    const commandId = clientCommandId === '' ? this.#randomBytes(12).toString('hex') : clientCommandId
    return this.#sender.send({ commandId, command, validateOnly, timeoutMs: COMMAND_TIMEOUT_MS, user })
  }

  /** Returns the current state of the response's topic or, with `validateOnly`, the state that it would have. */
  #topicFromResponse({ result, topic }: ControllerResponse, name: string): TopicImage {
    return orThrow(topic ?? this.image.topicsById.get(String(result['topicId'])) ?? findTopic(this.image, name))
  }
}
