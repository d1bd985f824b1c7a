/**
 * Applies metadata records to the image, which is the in-memory state of the cluster metadata. The functions are
 * deterministic, so the same records produce the same image on every broker.
 *
 * Each replica has a *generation*, which is incremented when the replica loses its data and is rebuilt ("renewed").
 *
 * The controller validates records before it writes them. A record that is inconsistent with earlier ones fails an
 * invariant. If it is already committed, committed-records.ts skips its command.
 */

import { invariant } from '@stratalog/proto'
import type { SettingsChange } from '../config/stored-settings.ts'
import { GENERATION_MAX, type ReplicaId } from '../replication/raft-ids.ts'
import { applyBalanceRecord, type BalanceRecord, isBalanceRecord } from './balance-image.ts'
import {
  type BrokerImage,
  EMPTY_IMAGE,
  hasRetainedReplicas,
  type MetadataImage,
  type PartitionImage,
  RETAINED_COMMAND_COUNT,
  type RemovedBroker,
  type RetainedTopic,
  replicaOfPartition,
  replicaOnBroker,
  type TopicImage,
} from './metadata-image.ts'
import type { MetadataRecord, PartitionName, PartitionRecord, RecordOf } from './metadata-records.ts'
import { METADATA_TOPIC_ID } from './metadata-topic.ts'
import { withoutOutdatedApprovals, withPromotionApproved } from './promotions.ts'
import {
  withBrokerLost,
  withIntent,
  withoutMetReplicaCount,
  withoutWantedReplicaCount,
  withRecovery,
  withRecoveryCompleted,
} from './recovery-state.ts'
import { isSecurityRecord, SecurityDraft, type SecurityRecord } from './security-image.ts'
import { withStandbys } from './sites.ts'

/**
 * Returns the image after applying `records` in order.
 *
 * @param metadataOffset exclusive end offset of the records. Default: one offset per record.
 */
export function replay(
  image: MetadataImage,
  records: readonly MetadataRecord[],
  metadataOffset: number = image.metadataOffset + records.length,
): MetadataImage {
  const draft: Draft = { ...image, ...copiesOf(image) }
  for (const record of records) applyRecord(draft, record)
  return { ...draft, security: draft.security.image, metadataOffset }
}

/** A mutable copy of an image. Its maps are copies, but their values are shared and must never be modified. */
type Draft = Mutable<Omit<MetadataImage, keyof Copies>> & Copies
type Mutable<Fields> = { -readonly [Name in keyof Fields]: Fields[Name] }
type Copies = ReturnType<typeof copiesOf>

/** Copies the parts of an image that records change in place. All others are replaced by each change. */
function copiesOf(image: MetadataImage) {
  return {
    topicsByName: new Map(image.topicsByName),
    topicsById: new Map(image.topicsById),
    retainedTopics: new Map(image.retainedTopics),
    brokers: new Map(image.brokers),
    removedBrokers: new Map(image.removedBrokers),
    security: new SecurityDraft(image.security),
    commands: new Map(image.commands),
  }
}

function applyRecord(draft: Draft, record: MetadataRecord): void {
  if (isSecurityRecord(record)) draft.security.apply(record)
  else if (isBalanceRecord(record)) draft.balance = applyBalanceRecord(draft.balance, record)
  else APPLIERS[record.type](draft, record as never)
}

type RecordType = Exclude<MetadataRecord, SecurityRecord | BalanceRecord>['type']

const APPLIERS: { readonly [Type in RecordType]: (draft: Draft, record: RecordOf<Type>) => void } = {
  'cluster-founded': initializeCluster,
  'feature-level-raised': (draft, { featureLevel }) => {
    invariant(featureLevel > draft.featureLevel, 'the feature level must increase')
    draft.featureLevel = featureLevel
  },
  'sites-changed': (draft, { sites }) => {
    draft.sites = sites
  },
  'cluster-intent-changed': (draft, { intent }) => {
    draft.intent = intent
  },
  'controllers-changed': (draft, { controllers }) => {
    draft.controllers = controllers
  },
  'producer-ids-allocated': (draft, { nextProducerId }) => {
    invariant(nextProducerId >= draft.nextProducerId, 'the next producer id must not decrease')
    draft.nextProducerId = nextProducerId
  },
  'command-executed': recordCommand,

  'topic-created': (draft, { name, topicId, partitions, configs, origin }) => {
    invariant(!draft.topicsByName.has(name), () => `topic ${name} is created twice`)
    invariant(!draft.topicsById.has(topicId), () => `topic id ${topicId} is used twice`)
    checkPartitionNumbers(partitions, 0)
    putTopic(draft, { name, topicId, partitions, configs: new Map(Object.entries(configs)), ...(origin && { origin }) })
  },
  'topic-deleted': (draft, { topicId }) => {
    if (!draft.retainedTopics.delete(topicId)) removeTopic(draft, topicOf(draft, topicId))
  },
  'topic-config-changed': (draft, record) => {
    const topic = topicOf(draft, record.topicId)
    putTopic(draft, { ...topic, configs: withChange(topic.configs, record) })
  },
  'intent-changed': (draft, { topicId, partitionIds, intent }) => {
    const topic = topicOf(draft, topicId)
    const ids = new Set(partitionIds)
    const partitions = topic.partitions.map((each) => (ids.has(each.partition) ? withIntent(each, intent) : each))
    putTopic(draft, { ...topic, partitions })
  },
  'partitions-added': (draft, { topicId, partitions }) => {
    const topic = topicOf(draft, topicId)
    checkPartitionNumbers(partitions, topic.partitions.length)
    putTopic(draft, { ...topic, partitions: [...topic.partitions, ...partitions] })
  },
  'topic-retained': (draft, { topicId, deletedAtMs, expiresAtMs }) => {
    const topic = topicOf(draft, topicId)
    removeTopic(draft, topic)
    draft.retainedTopics.set(topicId, { topic, deletedAtMs, expiresAtMs, lostBrokerIds: [] })
  },
  'retained-replicas-reclaimed': (draft, { topicId, brokerId }) =>
    markReplicasLost(draft, retainedTopicOf(draft, topicId), brokerId),
  'topic-undeleted': (draft, { topicId, name, partitions }) => {
    const retained = retainedTopicOf(draft, topicId)
    invariant(!draft.topicsByName.has(name), () => `topic ${name} is undeleted although its name is in use`)
    checkPartitionNumbers(partitions, 0)
    draft.retainedTopics.delete(topicId)
    const { originalName = retained.topic.name, ...topic } = retained.topic
    putTopic(draft, { ...topic, name, partitions, ...(name === originalName ? {} : { originalName }) })
  },

  'broker-registered': register,
  'broker-host-named': (draft, { brokerId, hostName }) => changeBroker(draft, brokerId, { hostName }),
  'broker-configured': (draft, { brokerId, profile }) => changeBroker(draft, brokerId, { profile }),
  'broker-drained': (draft, { brokerId, drained }) => changeBroker(draft, brokerId, { isDrained: drained }),
  'broker-decommissioned': (draft, { brokerId, decommissioning }) =>
    changeBroker(draft, brokerId, { isDecommissioning: decommissioning }),
  'broker-removed': (draft, { brokerId }) => removeBroker(draft, brokerId),
  'broker-settings-changed': (draft, record) =>
    putSettings(draft, record.broker, withChange(draft.brokerSettings.get(record.broker) ?? [], record)),

  'partition-reassigned': (draft, record) =>
    changePartition(draft, record, (partition) => withMoveStarted(draft, partition, record.target)),
  'standbys-changed': (draft, record) =>
    changePartition(draft, record, (partition) => withStandbysChanged(partition, record.standbys)),
  'promotion-approved': (draft, record) => changePartition(draft, record, withPromotionApproved),
  'reassignment-completed': (draft, record) =>
    changePartition(draft, record, (partition) => {
      const moved = withMoveCompleted(partition)
      return record.isInterim ? moved : withoutMetReplicaCount(moved)
    }),
  'reassignment-cancelled': (draft, record) => changePartition(draft, record, withMoveCancelled),
  'replica-renewed': (draft, record) => {
    if (record.topicId === METADATA_TOPIC_ID) renewMetadataReplica(draft, record)
    else changePartition(draft, record, (partition) => withReplicaRenewed(draft, partition, record))
  },

  'broker-fenced': (draft, { brokerId, controllerCount }) => {
    changeBroker(draft, brokerId, { isDecommissioning: true })
    banDirectory(draft, brokerId, { controllerCount })
    changePartitions(draft, draft.topicsById.values(), (partition) => withBrokerLost(partition, brokerId))
  },
  'partition-recovered': (draft, record) =>
    changePartition(draft, record, (partition) => withRecovery(partition, record.recovery)),
  'recovery-completed': (draft) => changePartitions(draft, draft.topicsById.values(), withRecoveryCompleted),
  'replica-count-accepted': (draft, { topicId }) =>
    changePartitions(draft, [topicOf(draft, topicId)], withoutWantedReplicaCount),
}

type PartitionChange = (partition: PartitionImage) => PartitionImage

/** Changes all partitions of `topics`. A topic keeps its identity if none of its partitions changes. */
function changePartitions(draft: Draft, topics: Iterable<TopicImage>, change: PartitionChange): void {
  for (const topic of topics) {
    const partitions = topic.partitions.map(change)
    if (partitions.some((each, index) => each !== topic.partitions[index])) putTopic(draft, { ...topic, partitions })
  }
}

function markReplicasLost(draft: Draft, retained: RetainedTopic, brokerId: number): void {
  if (!hasRetainedReplicas(retained, brokerId)) return
  const lostBrokerIds = [...retained.lostBrokerIds, brokerId]
  draft.retainedTopics.set(retained.topic.topicId, { ...retained, lostBrokerIds })
}

function initializeCluster(draft: Draft, { clusterId, controllers, featureLevel }: RecordOf<'cluster-founded'>): void {
  invariant(draft.clusterId === null, 'the cluster is bootstrapped twice')
  Object.assign(draft, EMPTY_IMAGE, copiesOf(EMPTY_IMAGE), { clusterId, controllers, featureLevel })
}

function register(draft: Draft, record: RecordOf<'broker-registered'>): void {
  const { brokerId, storageLost } = record
  const previous = draft.brokers.get(brokerId)
  const generation = previous?.metadataGeneration ?? firstMetadataGeneration(draft, brokerId)
  const metadataGeneration = storageLost ? nextGeneration(generation) : generation
  const { type: _, ...registration } = record
  putBroker(draft, {
    ...registration,
    metadataGeneration,
    isDrained: previous?.isDrained ?? false,
    isDecommissioning: previous?.isDecommissioning ?? false,
    ...(previous?.hostName === undefined ? {} : { hostName: previous.hostName }),
    ...(previous?.profile === undefined ? {} : { profile: previous.profile }),
  })
  if (!storageLost) return
  draft.controllers = withNextGeneration(draft.controllers, brokerId)
  for (const retained of draft.retainedTopics.values()) markReplicasLost(draft, retained, brokerId)
  changePartitions(draft, draft.topicsById.values(), (partition) =>
    replicaOfPartition(partition, brokerId) ? withLostReplica(draft, partition, brokerId) : partition,
  )
}

/**
 * Returns the generation of a new broker's replica of the metadata log. A controller keeps its generation from
 * `draft.controllers`. A broker that reuses the id of a removed broker gets that broker's generation plus one.
 * Otherwise the generation is 0.
 */
function firstMetadataGeneration(draft: Draft, brokerId: number): number {
  const controller = replicaOnBroker(draft.controllers, brokerId)
  if (controller !== undefined) return controller.generation
  const removed = draft.removedBrokers.get(brokerId)
  return removed === undefined ? 0 : nextGeneration(removed.metadataGeneration)
}

function removeBroker(draft: Draft, brokerId: number): void {
  invariant(
    replicaOnBroker(draft.controllers, brokerId) === undefined,
    () => `broker ${brokerId} is still a controller`,
  )
  banDirectory(draft, brokerId, {})
  draft.brokers.delete(brokerId)
  if (draft.brokerSettings.has(brokerId)) putSettings(draft, brokerId, new Map())
}

/** Prevents the broker's data directory from connecting or registering again. */
function banDirectory(draft: Draft, brokerId: number, loss: Pick<RemovedBroker, 'controllerCount'>): void {
  const { metadataGeneration, directoryId } = brokerOf(draft, brokerId)
  for (const retained of draft.retainedTopics.values()) markReplicasLost(draft, retained, brokerId)
  const previous = draft.removedBrokers.get(brokerId)
  const directoryIds = [...new Set([...(previous?.directoryIds ?? []), directoryId])]
  draft.removedBrokers.set(brokerId, { ...previous, brokerId, metadataGeneration, directoryIds, ...loss })
}

function withChange(values: Iterable<readonly [string, string]>, { set, unset }: SettingsChange): Map<string, string> {
  const changed = new Map([...values, ...Object.entries(set)])
  for (const name of unset) changed.delete(name)
  return changed
}

function putSettings(draft: Draft, broker: number | 'all', settings: ReadonlyMap<string, string>): void {
  const brokerSettings = new Map(draft.brokerSettings)
  if (settings.size === 0) brokerSettings.delete(broker)
  else brokerSettings.set(broker, settings)
  draft.brokerSettings = brokerSettings
}

function renewMetadataReplica(draft: Draft, { brokerId, generation }: RecordOf<'replica-renewed'>): void {
  const broker = brokerOf(draft, brokerId)
  invariant(generation === broker.metadataGeneration + 1, 'generations must be consecutive')
  putBroker(draft, { ...broker, metadataGeneration: generation })
  draft.controllers = withNextGeneration(draft.controllers, brokerId)
}

function withMoveStarted(draft: Draft, partition: PartitionImage, target: readonly ReplicaId[]): PartitionImage {
  const remaining = [...partition.replicas, ...target]
  return {
    ...partition,
    target,
    moved: movedFlagAfterChange(draft, partition),
    retiredGeneration: retiredGenerationAfter(partition, remaining),
  }
}

function withMoveCompleted(partition: PartitionImage): PartitionImage {
  const { target } = partition
  invariant(target !== null, 'only a move in progress can complete')
  return {
    ...partition,
    replicas: target,
    target: null,
    moved: true,
    retiredGeneration: retiredGenerationAfter(partition, target),
  }
}

function withMoveCancelled(partition: PartitionImage): PartitionImage {
  invariant(partition.target !== null, 'only a move in progress can be cancelled')
  return { ...partition, target: null, retiredGeneration: retiredGenerationAfter(partition, partition.replicas) }
}

function withStandbysChanged(partition: PartitionImage, standbys: readonly ReplicaId[]): PartitionImage {
  const changed = withStandbys(partition, standbys)
  const leaving = (partition.standbys ?? []).filter(({ brokerId }) => !replicaOfPartition(changed, brokerId))
  const retiredGeneration = Math.max(partition.retiredGeneration, ...leaving.map(({ generation }) => generation))
  return { ...changed, retiredGeneration }
}

function withReplicaRenewed(
  draft: Draft,
  partition: PartitionImage,
  { brokerId, generation }: RecordOf<'replica-renewed'>,
): PartitionImage {
  const lost = replicaOfPartition(partition, brokerId)
  invariant(lost !== undefined, () => `broker ${brokerId} has no replica to renew`)
  invariant(generation === lost.generation + 1, () => `generation ${generation} follows ${lost.generation}`)
  return withLostReplica(draft, partition, brokerId)
}

/**
 * Returns the `moved` flag for a partition that starts moving or has lost a replica. The flag means that `replicas` are
 * not the original ones. At feature level 1 it is set early, and a replay of records from that time must give the
 * same result as it did then.
 */
function movedFlagAfterChange({ featureLevel }: Draft, { moved }: PartitionImage): boolean {
  return moved || featureLevel === 1
}

/** Returns the highest generation of any removed replica, after removing all replicas that are not in `remaining`. */
function retiredGenerationAfter(partition: PartitionImage, remaining: readonly ReplicaId[]): number {
  const leaving = [...partition.replicas, ...(partition.target ?? [])].filter(
    ({ brokerId, generation }) =>
      !remaining.some((other) => other.brokerId === brokerId && other.generation >= generation),
  )
  return leaving.reduce((highest, { generation }) => Math.max(highest, generation), partition.retiredGeneration)
}

/** Gives the broker's replica the next generation, in `replicas`, `target` and `standbys`. */
function withLostReplica(draft: Draft, partition: PartitionImage, brokerId: number): PartitionImage {
  const { replicas, target, standbys } = partition
  return {
    ...partition,
    moved: movedFlagAfterChange(draft, partition),
    replicas: withNextGeneration(replicas, brokerId),
    target: target === null ? null : withNextGeneration(target, brokerId),
    ...(standbys && { standbys: withNextGeneration(standbys, brokerId) }),
  }
}

function withNextGeneration(replicas: readonly ReplicaId[], brokerId: number): readonly ReplicaId[] {
  return replicas.map((replica) =>
    replica.brokerId === brokerId ? { brokerId, generation: nextGeneration(replica.generation) } : replica,
  )
}

function nextGeneration(generation: number): number {
  invariant(generation < GENERATION_MAX, 'replica generations are exhausted')
  return generation + 1
}

function recordCommand(draft: Draft, { commandId, result }: RecordOf<'command-executed'>): void {
  invariant(!draft.commands.has(commandId), () => `command ${commandId} is executed twice`)
  draft.commands.set(commandId, { serial: draft.commandCount++, commandId, result })
  if (draft.commands.size > RETAINED_COMMAND_COUNT) draft.commands.delete(draft.commands.keys().next().value!)
}

function topicOf(draft: Draft, topicId: string): TopicImage {
  const topic = draft.topicsById.get(topicId)
  invariant(topic !== undefined, () => `a record names topic id ${topicId}, which does not exist`)
  return topic
}

function retainedTopicOf(draft: Draft, topicId: string): RetainedTopic {
  const retained = draft.retainedTopics.get(topicId)
  invariant(retained !== undefined, () => `a record names topic id ${topicId}, which is not retained`)
  return retained
}

function brokerOf(draft: Draft, brokerId: number): BrokerImage {
  const broker = draft.brokers.get(brokerId)
  invariant(broker !== undefined, () => `a record names broker ${brokerId}, which does not exist`)
  return broker
}

function putTopic(draft: Draft, topic: TopicImage): void {
  draft.topicsByName.set(topic.name, topic)
  draft.topicsById.set(topic.topicId, topic)
}

function removeTopic(draft: Draft, topic: TopicImage): void {
  draft.topicsByName.delete(topic.name)
  draft.topicsById.delete(topic.topicId)
}

function putBroker(draft: Draft, broker: BrokerImage): void {
  draft.brokers.set(broker.brokerId, broker)
}

function changeBroker(draft: Draft, brokerId: number, change: Partial<BrokerImage>): void {
  putBroker(draft, { ...brokerOf(draft, brokerId), ...change })
}

function changePartition(draft: Draft, partitionName: PartitionName, change: PartitionChange): void {
  const topic = topicOf(draft, partitionName.topicId)
  const partition = topic.partitions[partitionName.partition]
  invariant(
    partition !== undefined,
    () => `a record names partition ${topic.name}-${partitionName.partition}, which does not exist`,
  )
  const partitions = topic.partitions.with(partitionName.partition, withoutOutdatedApprovals(change(partition)))
  putTopic(draft, { ...topic, partitions })
}

function checkPartitionNumbers(partitions: readonly PartitionRecord[], first: number): void {
  for (const [i, { partition }] of partitions.entries()) {
    invariant(partition === first + i, () => `expected partition ${first + i}, got ${partition}`)
  }
}
