/**
 * Feature levels: what the brokers of a cluster may write and send.
 *
 * During an upgrade brokers of two releases work side by side, and each may be put back to the older one. So whatever
 * an older release cannot read (a metadata record or field, a record of groups, a topic setting, a file format, a
 * message between brokers) is written only once the cluster is at the level that allows it. An operator raises the
 * level when every broker knows it; it is never lowered.
 *
 * To add a feature, name it in {@link Feature}, give it a row in {@link FEATURES} at the last level, or at a new one if
 * that is released, and ask {@link FeatureGate.allows} wherever it is written. Reading needs no level. What a released
 * level allows never changes.
 */

import { type ErrorName, StratalogError, type TopicPartition } from '@stratalog/proto'

/** The first release of each level, from level 1 on. */
export const RELEASES: readonly string[] = ['0.1.0', '0.2.0', '0.3.0']

export type Feature =
  | 'balancing'
  | 'level-records'
  | 'late-first-votes'
  | 'interruptions'
  | 'underscored-topics'
  | 'security'
  | 'broker-settings'
  | 'queues'
  | 'late-folders'
  | 'transactions'
  | 'take-cancellation'
  | 'follower-fetch'
  | 'merged-batches'
  | 'schedule-owners'
  | 'job-sequences'
  | 'revoked-certificates'
  | 'console-logouts'
  | 'unfinished-jobs'
  | 'queue-controls'
  | 'kafka-groups'
  | 'kafka-settings'
  | 'lowercase-underscored-topics'

/** Level, and a description for people. */
export const FEATURES: Readonly<Record<Feature, { readonly level: number; readonly what: string }>> = {
  'level-records': { level: 2, what: 'a record of the feature level in the metadata log' },
  'late-first-votes': {
    level: 2,
    what: 'a leader for new partitions that are moved, or lose a replica, before they have one',
  },
  interruptions: { level: 2, what: 'a count of the group members that a record has ended' },
  balancing: { level: 2, what: 'balancing the cluster' },
  security: { level: 2, what: 'a user, an ACL or a quota' },
  'broker-settings': { level: 2, what: 'a setting of brokers that is changed while they run' },
  queues: { level: 2, what: 'work queues' },
  'late-folders': { level: 2, what: 'partitions that get their folder with the first record' },
  transactions: { level: 2, what: 'transactions' },
  'take-cancellation': { level: 3, what: 'cancelling a forwarded wait for jobs' },
  'follower-fetch': { level: 3, what: 'redirecting a consumer to a follower in its rack' },
  'merged-batches': { level: 2, what: 'merging the empty batches of compacted topics' },
  'underscored-topics': { level: 2, what: 'topics of clients whose names begin with __' },
  'schedule-owners': { level: 3, what: 'the owner of a schedule, whose permissions and quota its runs use' },
  'unfinished-jobs': { level: 3, what: 'protecting unfinished jobs from retention and compaction' },
  'job-sequences': { level: 3, what: 'the order of delayed jobs with ids that are due at the same time' },
  'revoked-certificates': { level: 3, what: 'revoking a certificate' },
  'console-logouts': { level: 3, what: 'ending a console session at all brokers on logout' },
  'kafka-settings': { level: 3, what: 'a Kafka setting or value that release 0.2.0 does not know' },
  'kafka-groups': {
    level: 3,
    what: 'negative committed offsets, transactions that move an offset back, and group ids that are empty, longer than 255 characters or have control characters',
  },
  'lowercase-underscored-topics': { level: 3, what: 'a topic name of only underscores and lowercase letters after __' },
  'queue-controls': {
    level: 3,
    what: 'pausing, rate limits and bindings of queues, and the management of single jobs',
  },
}

/** This release joins no cluster above it. */
export const FEATURE_LEVEL_MAX: number = RELEASES.length

/** The level of brokers that send none: only release 0.1.0. */
export const FEATURE_LEVEL_UNSAID = 1

export interface FeatureGate {
  allows(feature: Feature): boolean
}

/** @param featureLevel returns the level in force. */
export function featureGate(featureLevel: () => number): FeatureGate {
  return { allows: (feature) => featureLevel() >= FEATURES[feature].level }
}

/** What a client is told that asks for a feature which the gate does not allow. @param place what it asks for, if that is a partition. */
export function featureRefusal(
  feature: 'queues' | 'transactions' | 'queue-controls',
  place?: TopicPartition,
): StratalogError {
  const text = `${feature.replace('-', ' ')} need feature level ${FEATURES[feature].level}: run \`stratalog cluster upgrade\``
  return new StratalogError('INVALID_REQUEST', text, place)
}

/** The error for a value that needs `feature`. @param subject names the value. */
export function valueRefusal(code: ErrorName, feature: Feature, subject: string): StratalogError {
  const text = `${subject} needs feature level ${FEATURES[feature].level}: run \`stratalog cluster upgrade\``
  return new StratalogError(code, text)
}

/** For example `release 0.2.0 or later`. */
export function releaseFor(level: number): string {
  const release = RELEASES[level - 1]
  return release === undefined ? 'the release that the other brokers run' : `release ${release} or later`
}
