/** The controller's decisions on what brokers report of their startup settings. Pure. */

import { isDeepStrictEqual } from 'node:util'
import { StratalogError } from '@stratalog/proto'
import type { SharedSettings } from '../config/shared-settings.ts'
import { agreeOn, type BrokerProfile, isInherited, namesIn, sharedValue } from '../config/shared-settings.ts'
import type { BrokerImage, MetadataImage } from '../metadata/metadata-image.ts'
import type { ClusterIntent, MetadataRecord } from '../metadata/metadata-records.ts'
import { isFenced } from '../metadata/recovery-state.ts'
import { balancingRequestRecords } from './balance-decisions.ts'
import type { CommandOf, Decision, DecisionContext } from './commands.ts'
import { accepted, findBroker } from './commands.ts'
import { isLocated, newClusterIntent } from './intent.ts'

/** Decides on a broker's `broker.host`. A balancing round then separates the replicas that share a host. */
export function decideNameBrokerHost(
  image: MetadataImage,
  { brokerId, hostName }: CommandOf<'name-broker-host'>,
): Decision {
  const broker = findBroker(image, brokerId)
  if (broker instanceof StratalogError) return broker
  if ((broker.hostName ?? '') === hostName) return accepted([])
  // A broker without a profile is new, which has started a round, or follows a migration, which must start none.
  const round = isLocated(broker) ? balancingRequestRecords(image, broker) : []
  return accepted([{ type: 'broker-host-named', brokerId, hostName }, ...round])
}

/** Stores a broker's profile, and the intent that follows from the profiles of all members. */
export function decideConfigureBroker(
  image: MetadataImage,
  { brokerId, profile }: CommandOf<'configure-broker'>,
  { isBrokerUp }: DecisionContext,
): Decision {
  const broker = findBroker(image, brokerId)
  if (broker instanceof StratalogError) return broker
  if (isDeepStrictEqual(broker.profile, profile)) return accepted([])
  const record: MetadataRecord = { type: 'broker-configured', brokerId, profile }
  const members = membersIn({ ...image, brokers: new Map(image.brokers).set(brokerId, { ...broker, profile }) })
  // After a migration, the first broker to report must not decide for the others.
  const isPremature = image.intent.settings === null && members.some((each) => !each.profile && isBrokerUp(each))
  const profiles = members.flatMap((each) => each.profile ?? [])
  if (isPremature || profiles.length === 0) return accepted([record])
  const intent = changedIntent(image.intent, filesOf(image), profiles, broker.profile ?? profile, profile)
  return accepted([record, ...intentChange(image, intent)])
}

/**
 * Returns the record that makes the shared settings follow the remaining members, after one has left.
 * @param decidedNames the settings that a dynamic one replaces, so that no former broker's value returns after it.
 */
export function settingsRecords(image: MetadataImage, decidedNames: readonly string[] = []): MetadataRecord[] {
  const files = filesOf(image)
  if (image.intent.settings === null || files.length === 0) return []
  return intentChange(image, { ...image.intent, settings: agreeOn(files, image.intent.settings, decidedNames) })
}

function membersIn(image: MetadataImage): BrokerImage[] {
  return [...image.brokers.values()]
    .filter((each) => !isFenced(image, each))
    .sort((left, right) => left.brokerId - right.brokerId)
}

function filesOf(image: MetadataImage): SharedSettings[] {
  return membersIn(image).flatMap(({ profile }) => (profile === undefined ? [] : [profile.settings]))
}

function intentChange(image: MetadataImage, intent: ClusterIntent): MetadataRecord[] {
  return isDeepStrictEqual(intent, image.intent) ? [] : [{ type: 'cluster-intent-changed', intent }]
}

function changedIntent(
  intent: ClusterIntent,
  filesBefore: readonly SharedSettings[],
  profiles: readonly BrokerProfile[],
  before: BrokerProfile,
  after: BrokerProfile,
): ClusterIntent {
  const changedNames = namesIn([before.settings, after.settings]).filter(
    (name) =>
      sharedValue(before.settings, name) !== sharedValue(after.settings, name) &&
      !isInherited(name, filesBefore, intent.settings ?? {}),
  )
  const settings = agreeOn(
    profiles.map((each) => each.settings),
    intent.settings,
    changedNames,
  )
  const listedCount = after.controllerIds.length
  // A list that is replaced by `join` says nothing about the number of controllers.
  if (listedCount === 0 || listedCount === before.controllerIds.length) return { ...intent, settings }
  return { ...newClusterIntent(Math.max(...profiles.map(({ controllerIds }) => controllerIds.length))), settings }
}
