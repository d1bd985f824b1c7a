/**
 * Maps the metadata image to rows of a key-value store, one for each part that can change independently. No I/O.
 *
 * ```
 * meta/applied                           the log offset that the rows reflect
 * meta/cluster                           the cluster's id, controllers, feature level, sites and intent
 * meta/topic/<topic id>                  a topic with its partitions
 * meta/retained/<topic id>               a deleted topic that can be undeleted
 * meta/broker/<id>                       a broker
 * meta/removed/<id>                      a broker that was removed
 * meta/producer-ids                      the next producer id
 * meta/command/<slot>                    an executed command; the slots form a ring buffer
 * meta/credential/<mechanism and user>   a user's credential
 * meta/acl/<id>                          an ACL
 * meta/quota/<key and entity>            a quota
 * meta/secret                            the cluster's secret
 * meta/balancing                         whether balancing is paused or in progress
 * meta/kept/<partition>                  a partition that the balancing round excludes, because it was moved manually
 * meta/settings/<broker id, or "all">    dynamic settings
 * ```
 */

import { isDeepStrictEqual } from 'node:util'
import * as v from '@badrap/valita'
import { invariant } from '@stratalog/proto'
import { FEATURE_LEVEL_MAX } from '../config/feature-levels.ts'
import type { StoreOperation } from '../storage/key-value-store.ts'
import { type BalanceImage, type ExcludedPartition, NO_BALANCING, partitionKey } from './balance-image.ts'
import {
  clusterIntentSchema,
  decodeVersioned,
  encodeVersioned,
  list,
  profileSchema,
  replicaSchema,
  resultSchema,
  sitesSchema,
  topicRow,
  topicSchema,
  wholeNumber,
} from './metadata-codec.ts'
import { MetadataError } from './metadata-error.ts'
import {
  type BrokerImage,
  EMPTY_IMAGE,
  type ExecutedCommand,
  type MetadataImage,
  NO_INTENT,
  RETAINED_COMMAND_COUNT,
  type RemovedBroker,
  type RetainedTopic,
  type TopicImage,
} from './metadata-image.ts'
import { differences } from './overlay-map.ts'
import {
  type Acl,
  type Credential,
  credentialKey,
  EMPTY_SECURITY,
  type Quota,
  quotaKey,
  type SecurityImage,
} from './security-image.ts'
import { aclSchema, credentialSchema, quotaSchema, secretSchema } from './security-schema.ts'

/** Prefix of all keys of the metadata. */
export const METADATA_ROW_PREFIX = 'meta/'

const APPLIED_KEY = 'meta/applied'
const CLUSTER_KEY = 'meta/cluster'
const PRODUCER_IDS_KEY = 'meta/producer-ids'
const SECRET_KEY = 'meta/secret'
const BALANCING_KEY = 'meta/balancing'

const text = v.string()
const count = wholeNumber(0)
const appliedSchema = v.object({ metadataOffset: count })
const clusterSchema = v.object({
  clusterId: text,
  featureLevel: count,
  controllers: list(replicaSchema),
  sites: sitesSchema.optional(() => EMPTY_IMAGE.sites),
  intent: clusterIntentSchema.optional(() => NO_INTENT),
})
/** The part of the cluster row that every release can read. */
const levelSchema = v.object({ featureLevel: count }).rest(v.unknown())
const balancingSchema = v.object({ isPaused: v.boolean(), requestCount: count, isUnderWay: v.boolean() })
const excludedPartitionSchema: v.Type<ExcludedPartition> = v.object({ topicId: text, partition: count })
const producerIdsSchema = v.object({ nextProducerId: count })

const brokerSchema: v.Type<BrokerImage> = v.object({
  brokerId: count,
  host: text,
  port: count,
  rack: text,
  site: text.optional(),
  peerHost: text,
  peerPort: count,
  directoryId: text,
  run: text,
  formerRuns: list(text),
  storageLost: v.boolean(),
  metadataGeneration: count,
  isDrained: v.boolean(),
  isDecommissioning: v.boolean(),
  hostName: text.optional(),
  profile: profileSchema.optional(),
})
const removedSchema: v.Type<RemovedBroker> = v.object({
  brokerId: count,
  metadataGeneration: count,
  directoryIds: list(text),
  controllerCount: count.optional(),
})
const retainedSchema: v.Type<RetainedTopic> = v.object({
  topic: topicSchema,
  deletedAtMs: count,
  expiresAtMs: count,
  lostBrokerIds: list(count),
})
const commandSchema: v.Type<ExecutedCommand> = v.object({
  serial: count,
  commandId: text,
  result: resultSchema,
})

/** Returns the operations that turn the rows of `before` into those of `next`. */
export function rowChanges(before: MetadataImage, next: MetadataImage): StoreOperation[] {
  const operations: StoreOperation[] = [put(APPLIED_KEY, { metadataOffset: next.metadataOffset })]
  const { clusterId, featureLevel, controllers, sites, intent } = next
  // Rewrite the cluster-wide rows when the cluster id changes, because the store may contain those of another cluster.
  const hasNewClusterId = clusterId !== before.clusterId
  if (
    hasNewClusterId ||
    featureLevel !== before.featureLevel ||
    controllers !== before.controllers ||
    sites !== before.sites ||
    intent !== before.intent
  ) {
    const optional = { ...(sites.active !== null && { sites }), ...(intent !== NO_INTENT && { intent }) }
    operations.push(put(CLUSTER_KEY, { clusterId, featureLevel, controllers, ...optional }))
  }
  if (hasNewClusterId || next.nextProducerId !== before.nextProducerId) {
    operations.push(put(PRODUCER_IDS_KEY, { nextProducerId: next.nextProducerId }))
  }
  operations.push(
    ...rowChangesOfMap('meta/topic/', before.topicsById, next.topicsById, topicRow),
    ...rowChangesOfMap('meta/retained/', before.retainedTopics, next.retainedTopics, (retained) => {
      return { ...retained, topic: topicRow(retained.topic) }
    }),
    ...rowChangesOfMap('meta/broker/', before.brokers, next.brokers, (broker) => broker),
    ...rowChangesOfMap('meta/removed/', before.removedBrokers, next.removedBrokers, (removed) => removed),
  )
  operations.push(
    ...rowChangesOfMap('meta/settings/', before.brokerSettings, next.brokerSettings, (values) =>
      Object.fromEntries(values),
    ),
  )
  operations.push(...securityChanges(before.security, next.security, hasNewClusterId))
  operations.push(...balanceChanges(before.balance, next.balance, hasNewClusterId))
  for (const command of next.commands.values()) {
    if (command.serial >= before.commandCount) operations.push(put(commandKey(command.serial), command))
  }
  return operations
}

/** Whether two images have the same rows, apart from the log offset. */
export function haveSameRows(left: MetadataImage, right: MetadataImage): boolean {
  const rowsOf = (image: MetadataImage): Map<string, unknown> =>
    new Map(
      rowChanges(EMPTY_IMAGE, { ...image, metadataOffset: 0 }).flatMap((row) =>
        row.kind === 'put' ? [[row.key, decodeVersioned(row.value, v.unknown(), row.key)]] : [],
      ),
    )
  return isDeepStrictEqual(rowsOf(left), rowsOf(right))
}

function securityChanges(before: SecurityImage, next: SecurityImage, hasNewClusterId: boolean): StoreOperation[] {
  const { secret } = next
  return [
    ...rowChangesOfMap('meta/credential/', before.credentials, next.credentials, (credential) => credential),
    ...rowChangesOfMap('meta/acl/', before.acls, next.acls, (acl) => acl),
    ...rowChangesOfMap('meta/quota/', before.quotas, next.quotas, (quota) => quota),
    ...(secret !== before.secret || hasNewClusterId
      ? [secret === null ? remove(SECRET_KEY) : put(SECRET_KEY, secret)]
      : []),
  ]
}

/**
 * Returns the changes to the balancing rows. A cluster that was never balanced has none.
 */
function balanceChanges(before: BalanceImage, next: BalanceImage, hasNewClusterId: boolean): StoreOperation[] {
  const { isPaused, requestCount, isUnderWay } = next
  const row = next === NO_BALANCING ? remove(BALANCING_KEY) : put(BALANCING_KEY, { isPaused, requestCount, isUnderWay })
  const exclusionChanges = rowChangesOfMap('meta/kept/', before.kept, next.kept, (partition) => partition)
  return next !== before || hasNewClusterId ? [row, ...exclusionChanges] : exclusionChanges
}

/** Builds the image from its stored rows. Errors: MetadataError for rows that cannot be read. */
export function imageOfRows(rows: readonly (readonly [key: string, value: Buffer])[]): MetadataImage {
  if (rows.length === 0) return EMPTY_IMAGE
  const topics: TopicImage[] = []
  const retained: RetainedTopic[] = []
  const brokers: BrokerImage[] = []
  const removed: RemovedBroker[] = []
  const commands: ExecutedCommand[] = []
  const credentials: Credential[] = []
  const acls: Acl[] = []
  const quotas: Quota[] = []
  const brokerSettings = new Map<number | 'all', ReadonlyMap<string, string>>()
  let { secret } = EMPTY_SECURITY
  let balance: BalanceImage = NO_BALANCING
  const excluded: ExcludedPartition[] = []
  let { nextProducerId } = EMPTY_IMAGE
  let metadataOffset: number | null = null
  let cluster: v.Infer<typeof clusterSchema> | null = null
  // Check the feature level first, because this release may be unable to read the other rows of a higher level.
  for (const [key, value] of rows) {
    if (key === CLUSTER_KEY) checkFeatureLevel(decodeVersioned(value, levelSchema, `the row ${key}`).featureLevel)
  }
  for (const [key, value] of rows) {
    const rowLabel = `the row ${key}`
    if (key === APPLIED_KEY) metadataOffset = decodeVersioned(value, appliedSchema, rowLabel).metadataOffset
    else if (key.startsWith('meta/topic/')) topics.push(decodeVersioned(value, topicSchema, rowLabel))
    else if (key.startsWith('meta/retained/')) retained.push(decodeVersioned(value, retainedSchema, rowLabel))
    else if (key.startsWith('meta/broker/')) brokers.push(decodeVersioned(value, brokerSchema, rowLabel))
    else if (key.startsWith('meta/removed/')) removed.push(decodeVersioned(value, removedSchema, rowLabel))
    else if (key.startsWith('meta/command/')) commands.push(decodeVersioned(value, commandSchema, rowLabel))
    else if (key.startsWith('meta/credential/')) credentials.push(decodeVersioned(value, credentialSchema, rowLabel))
    else if (key.startsWith('meta/acl/')) acls.push(decodeVersioned(value, aclSchema, rowLabel))
    else if (key.startsWith('meta/quota/')) quotas.push(decodeVersioned(value, quotaSchema, rowLabel))
    else if (key.startsWith('meta/kept/')) excluded.push(decodeVersioned(value, excludedPartitionSchema, rowLabel))
    else if (key === BALANCING_KEY) balance = { ...balance, ...decodeVersioned(value, balancingSchema, rowLabel) }
    else if (key.startsWith('meta/settings/')) {
      const owner = key.slice('meta/settings/'.length)
      const values = new Map(Object.entries(decodeVersioned(value, v.record(text), rowLabel)))
      brokerSettings.set(owner === 'all' ? owner : Number(owner), values)
    } else if (key === SECRET_KEY) secret = decodeVersioned(value, secretSchema, rowLabel)
    else if (key === PRODUCER_IDS_KEY) {
      nextProducerId = decodeVersioned(value, producerIdsSchema, rowLabel).nextProducerId
    } else if (key === CLUSTER_KEY) cluster = decodeVersioned(value, clusterSchema, rowLabel)
    else throw new MetadataError('METADATA_TOO_NEW', `${rowLabel} is not one that this release knows`)
  }
  if (cluster === null || metadataOffset === null) {
    const missing = cluster === null ? CLUSTER_KEY : APPLIED_KEY
    throw new MetadataError('METADATA_CORRUPT', `the metadata rows have no ${missing}`)
  }
  commands.sort((left, right) => left.serial - right.serial)
  return {
    metadataOffset,
    ...cluster,
    topicsByName: new Map(topics.map((topic) => [topic.name, topic])),
    topicsById: new Map(topics.map((topic) => [topic.topicId, topic])),
    retainedTopics: new Map(retained.map((each) => [each.topic.topicId, each])),
    brokers: new Map(brokers.map((broker) => [broker.brokerId, broker])),
    removedBrokers: new Map(removed.map((broker) => [broker.brokerId, broker])),
    brokerSettings,
    security: {
      credentials: new Map(credentials.map((credential) => [credentialKey(credential), credential])),
      acls: new Map(acls.map((acl) => [acl.id, acl])),
      quotas: new Map(quotas.map((quota) => [quotaKey(quota), quota])),
      secret,
    },
    balance: withExclusions(balance, excluded),
    nextProducerId,
    commands: new Map(commands.map((command) => [command.commandId, command])),
    commandCount: (commands.at(-1)?.serial ?? -1) + 1,
  }
}

function withExclusions(balance: BalanceImage, excluded: readonly ExcludedPartition[]): BalanceImage {
  if (excluded.length === 0) return balance
  return { ...balance, kept: new Map(excluded.map((each) => [partitionKey(each), each])) }
}

/** Errors: METADATA_TOO_NEW if this release does not support the cluster's level. */
export function checkFeatureLevel(featureLevel: number): void {
  if (featureLevel <= FEATURE_LEVEL_MAX) return
  const text = `the cluster is at feature level ${featureLevel}; this release supports up to ${FEATURE_LEVEL_MAX}`
  throw new MetadataError('METADATA_TOO_NEW', text)
}

function rowChangesOfMap<Key extends string | number, Value extends object>(
  prefix: string,
  before: ReadonlyMap<Key, Value>,
  next: ReadonlyMap<Key, Value>,
  row: (value: Value) => unknown,
): StoreOperation[] {
  return differences(before, next).map(([key, , value]) =>
    value === undefined ? remove(prefix + key) : put(prefix + key, row(value)),
  )
}

function commandKey(serial: number): string {
  invariant(Number.isSafeInteger(serial), 'a command serial must be a safe integer')
  return `meta/command/${String(serial % RETAINED_COMMAND_COUNT).padStart(4, '0')}`
}

function remove(key: string): StoreOperation {
  return { kind: 'delete', key }
}

function put(key: string, row: unknown): StoreOperation {
  return { kind: 'put', key, value: encodeVersioned(row) }
}
