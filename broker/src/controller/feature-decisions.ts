/**
 * Decisions on the cluster's feature level: where it begins, when it is raised, which brokers may join at it, and which records
 * wait for it. Pure.
 *
 * Invariant: every registered broker knows the level in force. Registrations and raises are decided one after another, each
 * on an image that contains all before it, so that neither slips past the other.
 */
import { StratalogError } from '@stratalog/proto'
import { FEATURE_LEVEL_MAX, FEATURES, type Feature, featureGate, releaseFor } from '../config/feature-levels.ts'
import { REVOKED_CERTIFICATES } from '../config/revoked-certificates.ts'
import { brokerSettingFeatures } from '../config/stored-settings.ts'
import { topicConfigFeatures } from '../config/topic-config-levels.ts'
import { isBalanceRecord } from '../metadata/balance-image.ts'
import type { MetadataImage } from '../metadata/metadata-image.ts'
import type { MetadataRecord } from '../metadata/metadata-records.ts'
import { isSecurityRecord } from '../metadata/security-image.ts'
import { topicNameFeatures } from '../metadata/topic-name.ts'
import { TRANSACTIONS_TOPIC } from '../metadata/transactions-topic.ts'
import { accepted, type CommandOf, type Decision, type DecisionContext } from './commands.ts'

/** Brokers named in an error, at most. */
const NAMED_COUNT_MAX = 10

/**
 * Decides on raising the level for good. Every registered broker counts, whatever its state, and every controller that has
 * not registered yet: each of them reads the metadata log. Answer: featureLevel, previousFeatureLevel.
 */
export function decideUpgradeCluster(
  image: MetadataImage,
  { featureLevel: asked }: CommandOf<'upgrade-cluster'>,
  context: DecisionContext,
): Decision {
  const { featureLevel: previousFeatureLevel } = image
  if (!Number.isSafeInteger(asked) || asked < 0 || asked > FEATURE_LEVEL_MAX) {
    return refused(`feature level is ${asked}; the controllers' leader knows 1 to ${FEATURE_LEVEL_MAX}`)
  }
  const known = knownLevels(image, context)
  const highest = Math.min(FEATURE_LEVEL_MAX, ...[...known.values()].filter((level) => level !== null))
  const featureLevel = asked === 0 ? Math.max(highest, previousFeatureLevel) : asked
  if (featureLevel < previousFeatureLevel) {
    return refused(`the cluster is at feature level ${previousFeatureLevel}; a level is never lowered`)
  }
  const answer = { featureLevel, previousFeatureLevel }
  if (featureLevel === previousFeatureLevel) return accepted([], answer)
  const behind = [...known].filter(([, level]) => level === null || level < featureLevel)
  if (behind.length > 0) {
    const named = behind.slice(0, NAMED_COUNT_MAX).map(([id, level]) => obstacle(image, id, level, featureLevel))
    const more = behind.length > named.length ? `; and ${behind.length - named.length} more` : ''
    return refused(`feature level ${featureLevel} has to wait: ${named.join('; ')}${more}`)
  }
  return accepted([{ type: 'feature-level-raised', featureLevel }], answer)
}

/** The highest level that each broker knows, by id; null for one that is not up, as it may start with any release. */
function knownLevels(image: MetadataImage, context: DecisionContext): Map<number, number | null> {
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

function obstacle(image: MetadataImage, brokerId: number, known: number | null, featureLevel: number): string {
  if (!image.brokers.has(brokerId)) return `broker ${brokerId}, a controller, has never been up: start it`
  if (known === null) return `broker ${brokerId} is not up: start it, or decommission it`
  return `broker ${brokerId} knows levels up to ${known}: install ${releaseFor(featureLevel)} on it`
}

/** An error for a broker that could not read what the others write, else null. */
export function checkJoining(image: MetadataImage, brokerId: number, featureLevelMax: number): StratalogError | null {
  const { featureLevel } = image
  if (featureLevelMax >= featureLevel) return null
  const text = `the cluster is at feature level ${featureLevel}, and broker ${brokerId} knows levels up to ${featureLevelMax}`
  return new StratalogError('INVALID_REQUEST', `${text}: install ${releaseFor(featureLevel)} on it`)
}

/** How long a cluster waits at its founding for controllers that are not up, ms. */
export const FOUNDING_WAIT_MS = 5000

/**
 * The level of a new cluster: the highest that all its controllers know. One that is not up after {@link FOUNDING_WAIT_MS} may
 * run any release, so that the cluster begins at the lowest level that serves, to be raised later.
 *
 * @param known what each controller knows; null for one that is not up. @param waitedMs since the founding was first tried.
 * @param neededLevel what this broker's settings cannot do without.
 * @returns null to wait.
 */
export function foundingLevel(known: readonly (number | null)[], waitedMs: number, neededLevel = 1): number | null {
  const levels = known.filter((level) => level !== null)
  if (levels.length === known.length) return Math.min(FEATURE_LEVEL_MAX, ...levels)
  return waitedMs < FOUNDING_WAIT_MS ? null : Math.min(neededLevel, ...levels)
}

/** An error for records that may not be written yet, else null. Each record counts at the level that those before it set. */
export function checkRecords(image: MetadataImage, records: readonly MetadataRecord[]): StratalogError | null {
  let { featureLevel } = image
  const gate = featureGate(() => featureLevel)
  for (const record of records) {
    if ('featureLevel' in record) featureLevel = record.featureLevel
    const early = featuresOf(record).find((feature) => !gate.allows(feature))
    if (early === undefined) continue
    const { level, what } = FEATURES[early]
    const text = `${what} needs feature level ${level}, and the cluster is at ${featureLevel}`
    return new StratalogError('INVALID_REQUEST', `${text}: see \`stratalog cluster upgrade\``)
  }
  return null
}

/**
 * Features that a record waits for; none for all that release 0.1.0 reads. A new type of record is named here, and so is a new
 * field of an old one; a topic setting is named in its own table.
 */
function featuresOf(record: MetadataRecord): readonly Feature[] {
  if (isSecurityRecord(record)) return ['security']
  if (isBalanceRecord(record)) return ['balancing']
  switch (record.type) {
    case 'feature-level-raised':
      return ['level-records']
    case 'broker-settings-changed':
      return [
        Object.hasOwn(record.set, REVOKED_CERTIFICATES) ? 'revoked-certificates' : 'broker-settings',
        ...Object.entries(record.set).flatMap(([name, value]) => brokerSettingFeatures(name, value)),
      ]
    case 'topic-created':
      if (record.name === TRANSACTIONS_TOPIC) return ['transactions']
      return [...settingFeatures(record.configs), ...topicNameFeatures(record.name)]
    case 'topic-config-changed':
      return settingFeatures(record.set)
    default:
      return []
  }
}

function settingFeatures(configs: Readonly<Record<string, string>>): readonly Feature[] {
  return Object.entries(configs).flatMap(([key, value]) => topicConfigFeatures(key, value))
}

function refused(message: string): StratalogError {
  return new StratalogError('FEATURE_UPDATE_FAILED', message)
}
