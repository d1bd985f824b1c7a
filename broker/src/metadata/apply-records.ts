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
import type { StoredSettings } from '../config/stored-settings.ts'
import { GENERATION_MAX, type ReplicaId } from '../replication/raft-ids.ts'
import { applyBalanceRecord, type BalanceImage, isBalanceRecord } from './balance-image.ts'
import {
  type BrokerImage,
  EMPTY_IMAGE,
  type ExecutedCommand,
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
import type { ClusterIntent, MetadataRecord, PartitionRecord, RecordOf, Sites } from './metadata-records.ts'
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
import { isSecurityRecord, SecurityDraft } from './security-image.ts'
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
  const draft = draftOf(image)
  for (const record of records) applyRecord(draft, record)
  return { ...draft, security: draft.security.image, metadataOffset }
}

/** A mutable copy of an image. Its maps are copies, but their values are shared and must never be modified. */
interface Draft {
  clusterId: string | null
  featureLevel: number
  controllers: readonly ReplicaId[]
  topicsByName: Map<string, TopicImage>
  topicsById: Map<string, TopicImage>
  retainedTopics: Map<string, RetainedTopic>
  brokers: Map<number, BrokerImage>
  removedBrokers: Map<number, RemovedBroker>
  /** Replaced by a new map on each change. */
  brokerSettings: StoredSettings
  security: SecurityDraft
  balance: BalanceImage
  sites: Sites
  intent: ClusterIntent
  nextProducerId: number
  commands: Map<string, ExecutedCommand>
  commandCount: number
}

function draftOf(image: MetadataImage): Draft {
  return {
    clusterId: image.clusterId,
    featureLevel: image.featureLevel,
    controllers: image.controllers,
    topicsByName: new Map(image.topicsByName),
    topicsById: new Map(image.topicsById),
    retainedTopics: new Map(image.retainedTopics),
    brokers: new Map(image.brokers),
    removedBrokers: new Map(image.removedBrokers),
    brokerSettings: image.brokerSettings,
    security: new SecurityDraft(image.security),
    balance: image.balance,
    sites: image.sites,
    intent: image.intent,
    nextProducerId: image.nextProducerId,
    commands: new Map(image.commands),
    commandCount: image.commandCount,
  }
}

function applyRecord(draft: Draft, record: MetadataRecord): void {
  if (isSecurityRecord(record)) {
    draft.security.apply(record)
    return
  }
  if (isBalanceRecord(record)) {
    draft.balance = applyBalanceRecord(draft.balance, record)
    return
  }
  switch (record.type) {
    case 'cluster-founded':
      initializeCluster(draft, record)
      return
    case 'feature-level-raised':
    case 'sites-changed':
    case 'cluster-intent-changed':
    case 'controllers-changed':
      applyClusterRecord(draft, record)
      return
    case 'topic-created':
    case 'topic-deleted':
    case 'topic-config-changed':
    case 'partitions-added':
    case 'intent-changed':
      applyTopicRecord(draft, record)
      return
    case 'topic-retained':
    case 'retained-replicas-reclaimed':
    case 'topic-undeleted':
      applyRetentionRecord(draft, record)
      return
    case 'producer-ids-allocated':
      invariant(record.nextProducerId >= draft.nextProducerId, 'the next producer id must not decrease')
      draft.nextProducerId = record.nextProducerId
      return
    case 'broker-registered':
    case 'broker-host-named':
    case 'broker-configured':
    case 'broker-drained':
    case 'broker-decommissioned':
    case 'broker-removed':
      applyBrokerRecord(draft, record)
      return
    case 'partition-reassigned':
    case 'standbys-changed':
    case 'promotion-approved':
    case 'reassignment-completed':
    case 'reassignment-cancelled':
    case 'replica-renewed':
      applyReplicaRecord(draft, record)
      return
    case 'broker-fenced':
    case 'partition-recovered':
    case 'recovery-completed':
    case 'replica-count-accepted':
      applyRecoveryRecord(draft, record)
      return
    case 'broker-settings-changed':
      changeSettings(draft, record)
      return
    case 'command-executed':
      recordCommand(draft, record)
      return
  }
}

type ClusterRecord = RecordOf<
  'feature-level-raised' | 'sites-changed' | 'cluster-intent-changed' | 'controllers-changed'
>

function applyClusterRecord(draft: Draft, record: ClusterRecord): void {
  switch (record.type) {
    case 'feature-level-raised':
      invariant(record.featureLevel > draft.featureLevel, 'the feature level must increase')
      draft.featureLevel = record.featureLevel
      return
    case 'sites-changed':
      draft.sites = record.sites
      return
    case 'cluster-intent-changed':
      draft.intent = record.intent
      return
    case 'controllers-changed':
      draft.controllers = record.controllers
      return
  }
}

type BrokerRecord = RecordOf<
  | 'broker-registered'
  | 'broker-host-named'
  | 'broker-configured'
  | 'broker-drained'
  | 'broker-decommissioned'
  | 'broker-removed'
>

function applyBrokerRecord(draft: Draft, record: BrokerRecord): void {
  switch (record.type) {
    case 'broker-registered':
      register(draft, record)
      return
    case 'broker-host-named':
      putBroker(draft, { ...brokerOf(draft, record.brokerId), hostName: record.hostName })
      return
    case 'broker-configured':
      putBroker(draft, { ...brokerOf(draft, record.brokerId), profile: record.profile })
      return
    case 'broker-drained':
      putBroker(draft, { ...brokerOf(draft, record.brokerId), isDrained: record.drained })
      return
    case 'broker-decommissioned':
      putBroker(draft, { ...brokerOf(draft, record.brokerId), isDecommissioning: record.decommissioning })
      return
    case 'broker-removed':
      removeBroker(draft, record.brokerId)
      return
  }
}

type ReplicaRecord = RecordOf<
  | 'partition-reassigned'
  | 'standbys-changed'
  | 'promotion-approved'
  | 'reassignment-completed'
  | 'reassignment-cancelled'
  | 'replica-renewed'
>

function applyReplicaRecord(draft: Draft, record: ReplicaRecord): void {
  switch (record.type) {
    case 'partition-reassigned':
      changePartition(draft, record, (partition) => withMoveStarted(draft, partition, record.target))
      return
    case 'standbys-changed':
      changePartition(draft, record, (partition) => withStandbysChanged(partition, record.standbys))
      return
    case 'promotion-approved':
      changePartition(draft, record, withPromotionApproved)
      return
    case 'reassignment-completed':
      changePartition(draft, record, (partition) => {
        const moved = withMoveCompleted(partition)
        return record.isInterim ? moved : withoutMetReplicaCount(moved)
      })
      return
    case 'reassignment-cancelled':
      changePartition(draft, record, withMoveCancelled)
      return
    case 'replica-renewed':
      if (record.topicId === METADATA_TOPIC_ID) renewMetadataReplica(draft, record)
      else changePartition(draft, record, (partition) => withReplicaRenewed(draft, partition, record))
      return
  }
}

type TopicRecord = RecordOf<
  'topic-created' | 'topic-deleted' | 'topic-config-changed' | 'partitions-added' | 'intent-changed'
>

function applyTopicRecord(draft: Draft, record: TopicRecord): void {
  switch (record.type) {
    case 'topic-created': {
      invariant(!draft.topicsByName.has(record.name), () => `topic ${record.name} is created twice`)
      invariant(!draft.topicsById.has(record.topicId), () => `topic id ${record.topicId} is used twice`)
      checkPartitionNumbers(record.partitions, 0)
      const configs = new Map(Object.entries(record.configs))
      const { name, topicId, partitions, origin } = record
      putTopic(draft, { name, topicId, partitions, configs, ...(origin && { origin }) })
      return
    }
    case 'topic-deleted':
      if (!draft.retainedTopics.delete(record.topicId)) removeTopic(draft, topicOf(draft, record.topicId))
      return
    case 'topic-config-changed': {
      const topic = topicOf(draft, record.topicId)
      const configs = new Map(topic.configs)
      for (const [key, value] of Object.entries(record.set)) configs.set(key, value)
      for (const key of record.unset) configs.delete(key)
      putTopic(draft, { ...topic, configs })
      return
    }
    case 'intent-changed': {
      const topic = topicOf(draft, record.topicId)
      const ids = new Set(record.partitionIds)
      const partitions = topic.partitions.map((each) =>
        ids.has(each.partition) ? withIntent(each, record.intent) : each,
      )
      putTopic(draft, { ...topic, partitions })
      return
    }
    case 'partitions-added': {
      const topic = topicOf(draft, record.topicId)
      checkPartitionNumbers(record.partitions, topic.partitions.length)
      putTopic(draft, { ...topic, partitions: [...topic.partitions, ...record.partitions] })
    }
  }
}

type RetentionRecord = RecordOf<'topic-retained' | 'retained-replicas-reclaimed' | 'topic-undeleted'>

function applyRetentionRecord(draft: Draft, record: RetentionRecord): void {
  const { topicId } = record
  if (record.type === 'topic-retained') {
    const { deletedAtMs, expiresAtMs } = record
    const topic = topicOf(draft, topicId)
    removeTopic(draft, topic)
    draft.retainedTopics.set(topicId, { topic, deletedAtMs, expiresAtMs, lostBrokerIds: [] })
    return
  }
  const retained = draft.retainedTopics.get(topicId)
  invariant(retained !== undefined, () => `a record names topic id ${topicId}, which is not retained`)
  if (record.type === 'retained-replicas-reclaimed') {
    markReplicasLost(draft, retained, record.brokerId)
    return
  }
  const { name, partitions } = record
  invariant(!draft.topicsByName.has(name), () => `topic ${name} is undeleted although its name is in use`)
  checkPartitionNumbers(partitions, 0)
  draft.retainedTopics.delete(topicId)
  const { originalName = retained.topic.name, ...topic } = retained.topic
  putTopic(draft, { ...topic, name, partitions, ...(name === originalName ? {} : { originalName }) })
}

type RecoveryRecord = RecordOf<
  'broker-fenced' | 'partition-recovered' | 'recovery-completed' | 'replica-count-accepted'
>

function applyRecoveryRecord(draft: Draft, record: RecoveryRecord): void {
  const changeAll = (topics: Iterable<TopicImage>, change: (partition: PartitionImage) => PartitionImage): void => {
    for (const topic of topics) {
      const partitions = topic.partitions.map(change)
      if (partitions.some((each, index) => each !== topic.partitions[index])) putTopic(draft, { ...topic, partitions })
    }
  }
  switch (record.type) {
    case 'broker-fenced':
      putBroker(draft, { ...brokerOf(draft, record.brokerId), isDecommissioning: true })
      banDirectory(draft, record.brokerId, { controllerCount: record.controllerCount })
      changeAll(draft.topicsById.values(), (partition) => withBrokerLost(partition, record.brokerId))
      return
    case 'partition-recovered':
      changePartition(draft, record, (partition) => withRecovery(partition, record.recovery))
      return
    case 'recovery-completed':
      changeAll(draft.topicsById.values(), withRecoveryCompleted)
      return
    case 'replica-count-accepted':
      changeAll([topicOf(draft, record.topicId)], withoutWantedReplicaCount)
  }
}

function markReplicasLost(draft: Draft, retained: RetainedTopic, brokerId: number): void {
  if (!hasRetainedReplicas(retained, brokerId)) return
  const lostBrokerIds = [...retained.lostBrokerIds, brokerId]
  draft.retainedTopics.set(retained.topic.topicId, { ...retained, lostBrokerIds })
}

function initializeCluster(draft: Draft, { clusterId, controllers, featureLevel }: RecordOf<'cluster-founded'>): void {
  invariant(draft.clusterId === null, 'the cluster is bootstrapped twice')
  Object.assign(draft, draftOf(EMPTY_IMAGE), { clusterId, controllers, featureLevel })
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
  for (const topic of draft.topicsById.values()) {
    if (!topic.partitions.some((partition) => replicaOfPartition(partition, brokerId))) continue
    const partitions = topic.partitions.map((partition) =>
      replicaOfPartition(partition, brokerId) ? withLostReplica(draft, partition, brokerId) : partition,
    )
    putTopic(draft, { ...topic, partitions })
  }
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

function changeSettings(draft: Draft, { broker, set, unset }: RecordOf<'broker-settings-changed'>): void {
  const settings = new Map([...(draft.brokerSettings.get(broker) ?? []), ...Object.entries(set)])
  for (const name of unset) settings.delete(name)
  putSettings(draft, broker, settings)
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
  if (draft.commands.size <= RETAINED_COMMAND_COUNT) return
  for (const oldest of draft.commands.keys()) {
    draft.commands.delete(oldest)
    return
  }
}

function topicOf(draft: Draft, topicId: string): TopicImage {
  const topic = draft.topicsById.get(topicId)
  invariant(topic !== undefined, () => `a record names topic id ${topicId}, which does not exist`)
  return topic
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

function changePartition(
  draft: Draft,
  partitionName: { readonly topicId: string; readonly partition: number },
  change: (partition: PartitionImage) => PartitionImage,
): void {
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
