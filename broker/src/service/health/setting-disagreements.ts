/** Finds the shared settings (config/shared-settings.ts) on which the brokers' startup settings disagree. Pure. */

import type { BrokerStatus } from '../../cluster/cluster-types.ts'
import type { BrokerProfile } from '../../config/shared-settings.ts'
import { agreeOn, namesIn, sharedValue } from '../../config/shared-settings.ts'
import { TOPIC_DEFAULTS_PREFIX } from '../../config/topic-config.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import { formatBrokerIds } from '../format-text.ts'

export interface Disagreement {
  readonly name: string
  /** The brokers that have each value. */
  readonly brokerIdsByValue: ReadonlyMap<string, readonly number[]>
  /** The value that applies on all brokers. */
  readonly value: string
}

/** Ignores the settings that a dynamic one decides, and brokers whose settings are unknown. */
export function disagreementsOf(image: MetadataImage, brokers: readonly BrokerStatus[]): Disagreement[] {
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

export function disagreementNotice({ name, brokerIdsByValue, value }: Disagreement): string {
  const values = valuesText(brokerIdsByValue)
  const setTo = (chosen: string): string => `\`stratalog broker config --set ${name}=${chosen}\``
  const isWithoutPolicy = name.endsWith('cleanup.policy') && value === ''
  const used = isWithoutPolicy ? 'no policy, so topics that inherit it keep all records' : shown(value)
  const files = [...brokerIdsByValue].flatMap(([own, ids]) => ids.map(() => ({ [name]: own })))
  const ofMembers = sharedValue(agreeOn(files, null), name)
  if (ofMembers !== value && !brokerIdsByValue.has(value))
    return `${name} is ${values}. Because of a former broker's setting, all brokers use ${used}. To use ${shown(ofMembers)}, run ${setTo(ofMembers)}`
  return `${name} is ${values}. All brokers use ${used}. Make their settings equal${isWithoutPolicy ? '' : `, or run ${setTo(value)}`}`
}

/** Different URLs may name one bucket, such as a directory with two mount points, so only a probe can tell. */
export function* bucketNotices(image: MetadataImage, brokers: readonly BrokerStatus[]): Generator<string> {
  const brokerIdsByUrl = groupByValue(profilesOf(image, brokers), ({ bucket }) => bucket)
  if (brokerIdsByUrl.size > 1)
    yield `remote.storage.url is ${valuesText(brokerIdsByUrl)}. Tiered topics need one bucket on all brokers. Run \`stratalog bucket check\``
}

/** Names the topic defaults that are set dynamically for some brokers only, which no agreement overrides. */
export function* singleBrokerNotices({ brokers, brokerSettings }: MetadataImage): Generator<string> {
  const valueOn = (brokerId: number, name: string): string | undefined =>
    brokerSettings.get(brokerId)?.get(name) ?? brokerSettings.get('all')?.get(name)
  for (const brokerId of brokers.keys()) {
    for (const [name, value] of brokerSettings.get(brokerId) ?? []) {
      if (!name.startsWith(TOPIC_DEFAULTS_PREFIX) || [...brokers.keys()].every((id) => valueOn(id, name) === value))
        continue
      yield `${name} is set to ${shown(value)} for broker ${brokerId}, so the replicas of a partition can differ. Run \`stratalog broker config ${brokerId} --unset ${name}\``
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
  for (const [brokerId, each] of byBroker) {
    const value = textOf(each)
    brokerIdsByValue.set(value, [...(brokerIdsByValue.get(value) ?? []), brokerId])
  }
  return brokerIdsByValue
}

function valuesText(brokerIdsByValue: Disagreement['brokerIdsByValue']): string {
  return Array.from(brokerIdsByValue, ([own, ids]) => `${shown(own)} on ${formatBrokerIds(ids)}`).join(', but ')
}

function shown(value: string): string {
  return value === '' ? 'empty' : value
}
