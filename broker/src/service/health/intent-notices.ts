/**
 * Finds what limits a cluster although it is as desired: an operator's choice, the hardware, or what an earlier release
 * has left. A notice that has a remedy ends with its command. Pure.
 */

import { pluralize } from '@stratalog/proto'
import { cli } from '@stratalog/proto/terminal-text'
import type { BrokerStatus } from '../../cluster/cluster-types.ts'
import type { BrokerProfile } from '../../config/shared-settings.ts'
import { agreeOn, CONTROLLER_COUNT, namesIn, sharedValue } from '../../config/shared-settings.ts'
import { TOPIC_DEFAULTS_PREFIX } from '../../config/topic-config.ts'
import { failureDomainOf } from '../../controller/failure-domains.ts'
import {
  chosenControllerCount,
  desiredControllerCount,
  desiredReplicasIn,
  diskCountOf,
  memberCountOf,
  membersOf,
  TOLERANT_COUNT,
  wantedControllerCount,
} from '../../controller/intent.ts'
import { betterPlaces } from '../../controller/planner/balance-steps.ts'
import type { MetadataImage, PartitionImage } from '../../metadata/metadata-image.ts'
import { isInternalTopic } from '../../metadata/topic-name.ts'
import { formatBrokerIds, joinNames } from '../format-text.ts'

interface Disagreement {
  readonly name: string
  /** The brokers that have each value. */
  readonly brokerIdsByValue: ReadonlyMap<string, readonly number[]>
  /** The value that applies on all brokers. */
  readonly value: string
}

const NAMED_TOPIC_COUNT = 20

interface AffectedTopic {
  readonly name: string
  /** The name, with the number of affected partitions unless all are. */
  readonly label: string
}

export function intentNotices(image: MetadataImage, brokers: readonly BrokerStatus[]): string[] {
  return [
    ...levelNotices(image, brokers),
    ...controllerNotices(image),
    ...replicaNotices(image),
    ...hardwareNotices(image),
    ...founderNotices(image, brokers),
    ...singleBrokerNotices(image),
    ...bucketNotices(image, brokers),
    ...disagreementsOf(image, brokers).map(disagreementNotice),
  ]
}

function* levelNotices({ featureLevel }: MetadataImage, brokers: readonly BrokerStatus[]): Generator<string> {
  const supported = Math.min(...brokers.map(({ featureLevelMax }) => featureLevelMax ?? 0))
  if (brokers.length === 0 || supported <= featureLevel) return
  yield `the feature level is ${featureLevel}, and every broker supports ${supported}. Once you need no rollback, run \`stratalog cluster upgrade\``
}

function* controllerNotices(image: MetadataImage): Generator<string> {
  const [wanted, desired] = [wantedControllerCount(image), desiredControllerCount(image)]
  if (image.sites.switch !== null) return
  if (wanted > desired && (wanted > TOLERANT_COUNT || chosenControllerCount(image) !== null))
    yield `the cluster has ${desired} of its ${wanted} controllers, because it needs an odd number of brokers on separate disks for them`
  if (desired >= TOLERANT_COUNT || diskCountOf(image) < TOLERANT_COUNT) return
  yield `the metadata tolerates no failure, because it has ${pluralize(desired, 'controller')}. Run \`${cli`broker config --set ${CONTROLLER_COUNT}=3`}\``
}

function* replicaNotices(image: MetadataImage): Generator<string> {
  const memberCount = memberCountOf(image)
  if (memberCount < 2) return
  const desiredOf = desiredReplicasIn(image)
  const topicsWith = (test: (name: string, partition: PartitionImage) => boolean): AffectedTopic[] =>
    [...image.topicsByName.values()]
      .sort(
        (left, right) =>
          Number(isInternalTopic(left.name)) - Number(isInternalTopic(right.name)) || (left.name < right.name ? -1 : 1),
      )
      .flatMap(({ name, partitions }) => {
        const count = partitions.filter((partition) => test(name, partition)).length
        const label = count < partitions.length ? `${name} (in ${count} of ${partitions.length} partitions)` : name
        return count === 0 ? [] : { name, label }
      })
  for (const [count, fault] of [
    [1, 'one replica, which tolerates no failure'],
    [2, 'two replicas, so the failure of either stops the partition'],
  ] as const) {
    const topics = topicsWith((name, partition) => desiredOf(name, partition).count === count)
    const names = topics.slice(0, NAMED_TOPIC_COUNT).map(({ name }) => name)
    const remedy =
      memberCount < TOLERANT_COUNT
        ? 'Three replicas need a third broker'
        : `Run \`${cli`topic alter ${names} --replication-factor 3`}\``
    if (names.length > 0) yield `${subjectOf(topics)} ${fault}. ${remedy}`
  }
  const crowded = topicsWith(
    (_, { placement, replicas, target }) =>
      placement !== 'spread' && betterPlaces(image, target ?? replicas).length > 0,
  )
  if (crowded.length > 0)
    yield `${subjectOf(crowded)} replicas that needlessly share a rack, host or disk. Run \`stratalog cluster balance --now\``
}

function subjectOf(topics: readonly AffectedTopic[]): string {
  const labels = topics.map(({ label }) => label)
  return labels.length === 1 ? `topic ${labels[0]} has` : `topics ${joinNames(labels, NAMED_TOPIC_COUNT)} have`
}

/** Nobody expects a cluster on a single host, or in a single rack, to survive its failure. */
function* hardwareNotices(image: MetadataImage): Generator<string> {
  const domains = membersOf(image).map(failureDomainOf)
  if (new Set(domains.map(({ host }) => host)).size === 2)
    yield 'the brokers run on only two hosts, so the failure of one can take partitions offline. Add a third'
  else if (new Set(domains.map(({ rack }) => rack)).size === 2 && domains.every(({ rack }) => rack !== ''))
    yield 'the brokers run in only two racks, so the failure of one can take partitions offline. Add a third'
}

/** The brokers of one host need none: its first process rejoins the others. */
function* founderNotices(image: MetadataImage, brokers: readonly BrokerStatus[]): Generator<string> {
  if (new Set(Array.from(image.brokers.values(), (broker) => failureDomainOf(broker).host)).size < 2) return
  for (const { brokerId } of brokers.filter(({ report }) => report?.profile?.foundsAlone))
    yield `broker ${brokerId} would bootstrap a new cluster if it lost its disk. Set \`join\` in its settings to the peer addresses of the other brokers`
}

/** Ignores the settings that a dynamic one decides, and brokers whose settings are unknown. */
function disagreementsOf(image: MetadataImage, brokers: readonly BrokerStatus[]): Disagreement[] {
  const files = new Map(profilesOf(image, brokers).map(([brokerId, { settings }]) => [brokerId, settings]))
  if (files.size === 0) return []
  const agreed = image.intent.settings ?? agreeOn([...files.values()], null)
  return namesIn([agreed, ...files.values()]).flatMap((name) => {
    const value = sharedValue(agreed, name)
    const brokerIdsByValue = groupByValue([...files], (file) => sharedValue(file, name))
    const isUnanimous = brokerIdsByValue.size === 1 && brokerIdsByValue.has(value)
    const isDynamic = (['all', ...files.keys()] as const).some((target) => image.brokerSettings.get(target)?.has(name))
    return isUnanimous || isDynamic ? [] : [{ name, brokerIdsByValue, value }]
  })
}

function disagreementNotice({ name, brokerIdsByValue, value }: Disagreement): string {
  const values = valuesText(brokerIdsByValue)
  const setTo = (chosen: string): string => `\`${cli`broker config --set ${name}=${chosen}`}\``
  const isWithoutPolicy = name.endsWith('cleanup.policy') && value === ''
  const used = isWithoutPolicy ? 'no policy, so topics that inherit it keep all records' : shown(value)
  const files = [...brokerIdsByValue].flatMap(([own, ids]) => ids.map(() => ({ [name]: own })))
  const ofMembers = sharedValue(agreeOn(files, null), name)
  if (ofMembers !== value && !brokerIdsByValue.has(value))
    return `${name} is ${values}. Because of a former broker's setting, all brokers use ${used}. To use ${shown(ofMembers)}, run ${setTo(ofMembers)}`
  return `${name} is ${values}. All brokers use ${used}. Make their settings equal${isWithoutPolicy ? '' : `, or run ${setTo(value)}`}`
}

/** Different URLs may name one bucket, such as a directory with two mount points, so only a probe can tell. */
function* bucketNotices(image: MetadataImage, brokers: readonly BrokerStatus[]): Generator<string> {
  const brokerIdsByUrl = groupByValue(profilesOf(image, brokers), ({ bucket }) => bucket)
  if (brokerIdsByUrl.size > 1)
    yield `remote.storage.url is ${valuesText(brokerIdsByUrl)}. Tiered topics need one bucket on all brokers. Run \`stratalog bucket check\``
}

/** Names the topic defaults that are set dynamically for some brokers only, which no agreement overrides. */
function* singleBrokerNotices({ brokers, brokerSettings }: MetadataImage): Generator<string> {
  const valueOn = (brokerId: number, name: string): string | undefined =>
    brokerSettings.get(brokerId)?.get(name) ?? brokerSettings.get('all')?.get(name)
  for (const brokerId of brokers.keys()) {
    for (const [name, value] of brokerSettings.get(brokerId) ?? []) {
      if (!name.startsWith(TOPIC_DEFAULTS_PREFIX) || [...brokers.keys()].every((id) => valueOn(id, name) === value))
        continue
      yield `${name} is set to ${shown(value)} for broker ${brokerId}, so the replicas of a partition can differ. Run \`${cli`broker config ${brokerId} --unset ${name}`}\``
    }
  }
}

function profilesOf(image: MetadataImage, brokers: readonly BrokerStatus[]): (readonly [number, BrokerProfile])[] {
  return brokers.flatMap(({ brokerId, report }) => {
    const profile = report?.profile ?? image.brokers.get(brokerId)?.profile
    return profile === undefined ? [] : [[brokerId, profile] as const]
  })
}

function groupByValue<T>(
  byBroker: readonly (readonly [number, T])[],
  textOf: (each: T) => string,
): Map<string, number[]> {
  const brokerIdsByValue = new Map<string, number[]>()
  for (const [brokerId, each] of byBroker) brokerIdsByValue.getOrInsert(textOf(each), []).push(brokerId)
  return brokerIdsByValue
}

function valuesText(brokerIdsByValue: Disagreement['brokerIdsByValue']): string {
  return Array.from(brokerIdsByValue, ([own, ids]) => `${shown(own)} on ${formatBrokerIds(ids)}`).join(', but ')
}

function shown(value: string): string {
  return value === '' ? 'empty' : value
}
