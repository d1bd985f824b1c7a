/**
 * The controller's decisions on the cluster's feature level (comparable to Kafka's `metadata.version`): the initial
 * level, upgrades, which brokers may join, and which level each metadata record requires. All functions are pure.
 *
 * Invariant: every registered broker supports the current level. Registrations and upgrades are decided sequentially,
 * each on a metadata image that includes all earlier decisions, so they cannot race.
 */

import { joinFirst, StratalogError } from '@stratalog/proto'
import { allows, FEATURE_LEVEL_MAX, type Feature, levelOf, releaseFor } from '../config/feature-levels.ts'
import { TOPIC_DEFAULTS_PREFIX, topicConfigKey } from '../config/topic-config.ts'
import type { MetadataImage } from '../metadata/metadata-image.ts'
import type { MetadataRecord } from '../metadata/metadata-records.ts'
import { accepted, type CommandOf, type Decision, type DecisionContext, quorumOf } from './commands.ts'

/** Maximum number of brokers listed in an error. */
const LISTED_COUNT_MAX = 10

/**
 * Decides on permanently raising the level. All readers of the metadata log must support the new level: every
 * registered broker, whatever its state, and every controller that has not registered yet. A requested level of 0
 * selects the highest supported level. The result has `featureLevel` and `previousFeatureLevel`.
 */
export function decideUpgradeCluster(
  image: MetadataImage,
  { featureLevel: requested }: CommandOf<'upgrade-cluster'>,
  context: DecisionContext,
): Decision {
  const { featureLevel: previousFeatureLevel } = image
  if (!Number.isSafeInteger(requested) || requested < 0 || requested > FEATURE_LEVEL_MAX) {
    return featureUpdateError(
      `feature level ${requested} cannot be enabled: the active controller supports up to ${FEATURE_LEVEL_MAX}`,
    )
  }
  const levelByBroker = supportedLevels(image, context)
  const highest = Math.min(FEATURE_LEVEL_MAX, ...[...levelByBroker.values()].filter((level) => level !== null))
  const featureLevel = requested === 0 ? Math.max(highest, previousFeatureLevel) : requested
  if (featureLevel < previousFeatureLevel) {
    return featureUpdateError(`the cluster is at feature level ${previousFeatureLevel}; a level is never lowered`)
  }
  const result = { featureLevel, previousFeatureLevel }
  if (featureLevel === previousFeatureLevel) return accepted([], result)
  const blockingBrokers = [...levelByBroker].filter(([, level]) => level === null || level < featureLevel)
  if (blockingBrokers.length > 0) {
    const reasons = blockingBrokers.map(([id, level]) => blockingReason(image, id, level, featureLevel))
    return featureUpdateError(
      `feature level ${featureLevel} cannot be enabled yet: ${joinFirst(reasons, LISTED_COUNT_MAX, '; ')}`,
    )
  }
  return accepted([{ type: 'feature-level-raised', featureLevel }], result)
}

/**
 * Returns the highest level that each broker supports, by id; null for one that is down, because it may start with any
 * release.
 */
function supportedLevels(image: MetadataImage, context: DecisionContext): Map<number, number | null> {
  const ids = new Set([...image.brokers.keys(), ...image.controllers.map(({ brokerId }) => brokerId)])
  return new Map(
    [...ids]
      .sort((left, right) => left - right)
      .map((brokerId) => {
        const broker = image.brokers.get(brokerId)
        return [brokerId, broker === undefined ? null : context.featureLevelMaxOf(broker)]
      }),
  )
}

function blockingReason(
  image: MetadataImage,
  brokerId: number,
  supportedLevel: number | null,
  featureLevel: number,
): string {
  if (!image.brokers.has(brokerId)) return `broker ${brokerId}, a controller, has never been up: start it`
  if (supportedLevel === null) return `broker ${brokerId} is not up: start it, or decommission it`
  return `broker ${brokerId} supports levels up to ${supportedLevel}: install ${releaseFor(featureLevel)} on it`
}

/** Returns an error if a joining broker does not support the cluster's feature level; otherwise null. */
export function checkJoiningFeatureLevel(
  image: MetadataImage,
  brokerId: number,
  featureLevelMax: number,
): StratalogError | null {
  const { featureLevel } = image
  if (featureLevelMax >= featureLevel) return null
  const text = `the cluster is at feature level ${featureLevel}, and broker ${brokerId} supports levels up to ${featureLevelMax}`
  return new StratalogError('INVALID_REQUEST', `${text}: install ${releaseFor(featureLevel)} on it`)
}

/** How long a new cluster waits for controllers that are not up, in ms. */
export const BOOTSTRAP_WAIT_MS = 5000

/**
 * Returns the level of a new cluster: the highest that its founding controllers support. One that is not up after
 * {@link BOOTSTRAP_WAIT_MS} has no say, and is refused later if it runs an older release.
 *
 * @param controllerLevels the level that each controller supports; null if it is down.
 * @param waitedMs time since the first attempt to bootstrap the cluster.
 * @returns null to keep waiting.
 */
export function initialFeatureLevel(controllerLevels: readonly (number | null)[], waitedMs: number): number | null {
  const levels = controllerLevels.filter((level) => level !== null)
  if (levels.length < quorumOf(controllerLevels.length)) return null
  if (levels.length < controllerLevels.length && waitedMs < BOOTSTRAP_WAIT_MS) return null
  return Math.min(FEATURE_LEVEL_MAX, ...levels)
}

/** Returns an error if a record needs a higher feature level; otherwise null. */
export function checkRecordFeatures(image: MetadataImage, records: readonly MetadataRecord[]): StratalogError | null {
  const raised = records.findLast((record) => record.type === 'feature-level-raised')
  const feature = records.flatMap(featuresOf).find((each) => !allows(raised ?? image, each))
  if (feature === undefined) return null
  const text = `${feature} needs feature level ${levelOf(feature)}, and the cluster is at ${image.featureLevel}`
  return new StratalogError('INVALID_REQUEST', `${text}: see \`stratalog cluster upgrade\``)
}

/** Returns the features that a record requires. Add new record types and new fields here. */
function featuresOf(record: MetadataRecord): readonly Feature[] {
  const ofTopicConfigs = (configs: Readonly<Record<string, string>>): Feature[] =>
    Object.keys(configs).flatMap((name) => topicConfigKey(name.replace(TOPIC_DEFAULTS_PREFIX, ''))?.feature ?? [])
  switch (record.type) {
    case 'topic-created':
      return ofTopicConfigs(record.configs)
    case 'topic-config-changed':
    case 'broker-settings-changed':
      return ofTopicConfigs(record.set)
    default:
      return []
  }
}

function featureUpdateError(message: string): StratalogError {
  return new StratalogError('FEATURE_UPDATE_FAILED', message)
}
