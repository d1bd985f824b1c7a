/**
 * The controller's logic for commands on topics and producer ids. Each `decide` function validates a command, and
 * returns either an error or the metadata records to write. The functions have no side effects.
 */

import { StratalogError } from '@stratalog/proto'
import { checkTableSettings } from '@stratalog/proto/table-settings'
import { cli } from '@stratalog/proto/terminal-text'
import { hasKeyIndex } from '../config/partition-config.ts'
import { checkRemoteStorageChange, concernsRemoteStorage } from '../config/remote-storage-rules.ts'
import { TABLE_LOCATION, tableSettingsOf } from '../config/table-config.ts'
import {
  checkCompactionLags,
  checkTopicConfig,
  checkTopicConfigKey,
  resolveTopicConfig,
  TOPIC_DEFAULTS_PREFIX,
  type TopicDefaults,
} from '../config/topic-config.ts'
import { KEYS_MOVED } from '../config/topic-config-keys.ts'
import type { MetadataImage, TopicImage } from '../metadata/metadata-image.ts'
import { clusterSetting } from '../metadata/metadata-image.ts'
import type { MetadataRecord } from '../metadata/metadata-records.ts'
import { wantedReplicaCountOf } from '../metadata/recovery-state.ts'
import { checkTableLocationUnused } from '../metadata/table-topics.ts'
import { checkTopicName, internalTopicError, isInternalTopic } from '../metadata/topic-name.ts'
import {
  accepted,
  type CommandOf,
  type Decision,
  type DecisionContext,
  findTopic,
  PARTITION_COUNT_MAX,
  PRODUCER_ID_BLOCK_COUNT,
} from './commands.ts'
import { defaultReplicaCount } from './intent.ts'
import { newPartitions } from './new-partitions.ts'
import { checkFitsNextSite } from './placement.ts'

export function decideCreateTopic(
  image: MetadataImage,
  command: CommandOf<'create-topic'>,
  context: DecisionContext,
): Decision {
  const { name, partitionCount, configs, assignments, origin } = command
  const replicationFactor = command.replicationFactor ?? defaultReplicaCount(image)
  const error =
    checkNonInternalTopicName(name) ??
    checkNameUnused(image, name) ??
    checkCaseOfName(image, name, context) ??
    checkConfigs(configs) ??
    checkCompactionLagConflict(image, new Map(Object.entries(configs)), Object.keys(configs)) ??
    checkRemoteStorage(image, null, new Map(Object.entries(configs)), Object.keys(configs)) ??
    checkKeyIndex(new Map(Object.entries(configs))) ??
    checkKeyLimits(image, new Map(Object.entries(configs))) ??
    checkTableMode(image, new Map(Object.entries(configs)), Object.keys(configs)) ??
    checkTableLocation(image, name, configs) ??
    checkFitsNextSite(image, name, replicationFactor) ??
    checkPartitionCount(name, partitionCount)
  if (error !== null) return error
  if (origin !== undefined && origin.clusterId === undefined && !image.topicsById.has(origin.topicId)) {
    return new StratalogError('UNKNOWN_TOPIC_ID', 'the topic to fork has been deleted', { topic: name })
  }
  const isDefault = command.replicationFactor === null
  const spec = { name, from: 0, to: partitionCount, replicationFactor, isDefault, assignments }
  const partitions = newPartitions(image, null, spec, context)
  if (partitions instanceof StratalogError) return partitions
  const topicId = context.newTopicId()
  return accepted([{ type: 'topic-created', name, topicId, partitions, configs, ...(origin && { origin }) }], {
    topicId,
  })
}

export function decideDeleteTopic(image: MetadataImage, command: CommandOf<'delete-topic'>): Decision {
  const topic = findDeletableTopic(image, command)
  if (topic instanceof StratalogError) return topic
  const { topicId } = topic
  return accepted([{ type: 'topic-deleted', topicId }], { topicId })
}

/** Returns the topic that a deletion names, or the reason why it cannot be deleted. */
export function findDeletableTopic(
  image: MetadataImage,
  { name, topicId: expectedId }: Omit<CommandOf<'delete-topic'>, 'type'>,
): TopicImage | StratalogError {
  const topic = findTopic(image, name)
  if (topic instanceof StratalogError) return topic
  if (isInternalTopic(name)) return internalTopicError(name)
  if (expectedId !== undefined && expectedId !== topic.topicId) {
    return new StratalogError('UNKNOWN_TOPIC_ID', `topic ${name} now has a different id`, { topic: name })
  }
  return topic
}

/** Decides on changing a topic's configs. Writes no records if nothing would change. Result: topicId. */
export function decideAlterTopicConfig(image: MetadataImage, command: CommandOf<'alter-topic-config'>): Decision {
  const { name, set, unset } = command
  const topic = findTopic(image, name)
  if (topic instanceof StratalogError) return topic
  if (isInternalTopic(name)) return internalTopicError(name)
  const error = checkConfigs(set) ?? checkUnset(set, unset)
  if (error !== null) return error
  const { topicId, configs } = topic
  const resultingConfigs = new Map([...configs, ...Object.entries(set)].filter(([key]) => !unset.includes(key)))
  const changedKeys = [...Object.keys(set), ...unset]
  const conflict =
    checkCompactionLagConflict(image, resultingConfigs, changedKeys) ??
    checkRemoteStorage(image, configs, resultingConfigs, changedKeys) ??
    checkKeyIndex(resultingConfigs) ??
    checkKeyLimits(image, resultingConfigs) ??
    checkTableMode(image, resultingConfigs, changedKeys) ??
    checkTableLocation(image, name, set)
  if (conflict !== null) return conflict
  const changed = Object.entries(set).filter(([key, value]) => configs.get(key) !== value)
  const removed = unset.filter((key) => configs.has(key))
  if (changed.length + removed.length === 0) return accepted([], { topicId })
  const record = { type: 'topic-config-changed', topicId, set: Object.fromEntries(changed), unset: removed } as const
  return accepted([record], { topicId })
}

/** Decides on adding partitions, which get as many replicas as partition 0. Result: topicId. */
export function decideAddPartitions(
  image: MetadataImage,
  { name, partitionCount, assignments }: CommandOf<'add-partitions'>,
  context: DecisionContext,
): Decision {
  const topic = findTopic(image, name)
  if (topic instanceof StratalogError) return topic
  const currentCount = topic.partitions.length
  const error = isInternalTopic(name) ? internalTopicError(name) : checkPartitionCount(name, partitionCount)
  if (error !== null) return error
  if (partitionCount <= currentCount) {
    return invalidPartitions(name, `topic ${name} has ${currentCount} partitions; ${partitionCount} would not add any`)
  }
  if (hasKeyIndex(topic.configs)) return movedKeysError(name, 'key.index=true', partitionCount)
  const first = topic.partitions[0]!
  const replicationFactor =
    assignments === undefined ? wantedReplicaCountOf(first) : (first.target ?? first.replicas).length
  const isDefault = first.replicationFactor === 0
  const mayLackReplicas = first.wantedReplicaCount !== undefined
  const spec = {
    name,
    from: currentCount,
    to: partitionCount,
    replicationFactor,
    isDefault,
    mayLackReplicas,
    assignments,
  }
  const partitions = newPartitions(image, topic, spec, context)
  if (partitions instanceof StratalogError) return partitions
  const { topicId } = topic
  return accepted([{ type: 'partitions-added', topicId, partitions }, keysMovedRecord(topicId)], { topicId })
}

export function keysMovedRecord(topicId: string): MetadataRecord {
  return { type: 'topic-config-changed', topicId, set: { [KEYS_MOVED]: 'true' }, unset: [] }
}

/** @param setting the one that gives each key of the topic a current value. */
export function movedKeysError(name: string, setting: string, partitionCount: number): StratalogError {
  const text = `topic ${name} has ${setting}, and more partitions would move its keys`
  const hint = `Copy it with \`${cli`replay ${name} --into NEW --partitions ${partitionCount} --checkpoint DIR --append`}\`.`
  return new StratalogError('INVALID_PARTITIONS', text, { topic: name, hint })
}

/**
 * Reserves the next block of producer ids. Result: [firstProducerId, endProducerId).
 *
 * The ids keep pace with the clock, one block per millisecond. A producer that outlives its cluster, or the end of its
 * metadata log, would otherwise share its id with a new one, and the batches of either would be dropped as duplicates.
 */
export function decideAllocateProducerIds(image: MetadataImage, _: unknown, { nowMs }: DecisionContext): Decision {
  const idAtTime = Math.floor(nowMs?.() ?? 0) * PRODUCER_ID_BLOCK_COUNT
  // A clock that is a century ahead must not use up the safe integers.
  const firstProducerId = Math.max(image.nextProducerId, idAtTime < Number.MAX_SAFE_INTEGER / 2 ? idAtTime : 0)
  const endProducerId = firstProducerId + PRODUCER_ID_BLOCK_COUNT
  const record = { type: 'producer-ids-allocated', nextProducerId: endProducerId } as const
  return accepted([record], { firstProducerId, endProducerId })
}

export function checkNonInternalTopicName(name: string): StratalogError | null {
  return checkTopicName(name) ?? (isInternalTopic(name) ? internalTopicError(name) : null)
}

function checkNameUnused(image: MetadataImage, name: string): StratalogError | null {
  return image.topicsByName.has(name)
    ? new StratalogError('TOPIC_ALREADY_EXISTS', `topic ${name} already exists`, { topic: name })
    : null
}

/** Returns INVALID_TOPIC if the topic would share its directories with another. */
export function checkCaseOfName(image: MetadataImage, name: string, context: DecisionContext): StratalogError | null {
  const isSame = (other: string): boolean => other.toLowerCase() === name.toLowerCase()
  const other = context.ignoresCase ? [...image.topicsByName.keys()].find(isSame) : undefined
  if (other === undefined) return null
  const text = `topic ${name} differs only in case from topic ${other}, which the broker's disk cannot distinguish`
  return new StratalogError('INVALID_TOPIC', text, { topic: name, hint: `Use ${other}, or choose another name.` })
}

/** Returns INVALID_PARTITIONS for a count that is out of range, otherwise null. */
export function checkPartitionCount(name: string, count: number): StratalogError | null {
  const allowed = Number.isInteger(count) && count >= 1 && count <= PARTITION_COUNT_MAX
  return allowed ? null : invalidPartitions(name, `partition count is ${count}; it must be 1 to ${PARTITION_COUNT_MAX}`)
}

function checkKeyIndex(configs: ReadonlyMap<string, string>): StratalogError | null {
  if (!hasKeyIndex(configs) || configs.get('queue.priorities') !== 'yes') return null
  const text = 'key.index=true cannot be combined with queue.priorities=yes, which partitions by priority'
  return new StratalogError('INVALID_CONFIG', text, { hint: 'Use separate topics.', metadata: { key: 'key.index' } })
}

function invalidPartitions(name: string, message: string): StratalogError {
  return new StratalogError('INVALID_PARTITIONS', message, { topic: name })
}

function checkConfigs(configs: Readonly<Record<string, string>>): StratalogError | null {
  for (const [key, value] of Object.entries(configs)) {
    const error = checkTopicConfig(key, value)
    if (error !== null) return error
  }
  return null
}

/**
 * Checks the minimum compaction lag against the maximum. The check runs only if one of the two changes, so that an
 * existing conflict with the cluster's defaults does not block changes to other configs.
 */
function checkCompactionLagConflict(
  image: MetadataImage,
  configs: ReadonlyMap<string, string>,
  changedKeys: readonly string[],
): StratalogError | null {
  if (!changedKeys.some((key) => key.endsWith('.compaction.lag.ms'))) return null
  return checkCompactionLags((key) => configs.get(key) ?? clusterDefaults(image).get(key))
}

/** Limits per key apply only to fair order. */
function checkKeyLimits(image: MetadataImage, configs: ReadonlyMap<string, string>): StratalogError | null {
  const key = ['queue.key.concurrency', 'queue.key.rate.max'].find((each) => Number(configs.get(each)) > 0)
  if (key === undefined || (configs.get('queue.order') ?? clusterDefaults(image).get('queue.order')) === 'fair')
    return null
  const hint = `Set queue.order=fair, or unset ${key}.`
  return new StratalogError('INVALID_CONFIG', `${key} requires queue.order=fair`, { hint, metadata: { key } })
}

/**
 * Checks the tiered storage configs if one of them changes. A cluster-wide default of `remote.storage.enable` does not
 * prevent compacted topics; those are not tiered.
 * @param before null for a new topic.
 */
function checkRemoteStorage(
  image: MetadataImage,
  before: ReadonlyMap<string, string> | null,
  after: ReadonlyMap<string, string>,
  changedKeys: readonly string[],
): StratalogError | null {
  if (!changedKeys.some(concernsRemoteStorage)) return null
  const defaults = clusterDefaults(image)
  return checkRemoteStorageChange(before && resolveTopicConfig(before, defaults), resolveTopicConfig(after, defaults))
}

/** A conflict that arises from a broker's defaults is reported by the table's writer. */
function checkTableMode(
  image: MetadataImage,
  configs: ReadonlyMap<string, string>,
  changedKeys: readonly string[],
): StratalogError | null {
  if (!changedKeys.some((key) => /^table\.(mode|envelope|partition\.by|retention\.ms)$/.test(key))) return null
  return checkTableSettings(tableSettingsOf(resolveTopicConfig(configs, clusterDefaults(image))))
}

function checkTableLocation(
  image: MetadataImage,
  name: string,
  set: Readonly<Record<string, string>>,
): StratalogError | null {
  return checkTableLocationUnused(image, clusterDefaults(image), name, set[TABLE_LOCATION] ?? '')
}

/** The topic defaults of all brokers. */
function clusterDefaults(image: MetadataImage): TopicDefaults {
  return { get: (key) => clusterSetting(image, TOPIC_DEFAULTS_PREFIX + key) }
}

function checkUnset(set: Readonly<Record<string, string>>, unset: readonly string[]): StratalogError | null {
  for (const key of unset) {
    if (Object.hasOwn(set, key)) return new StratalogError('INVALID_REQUEST', `${key} is both set and unset`)
    const error = checkTopicConfigKey(key)
    if (error !== null) return error
  }
  return null
}
