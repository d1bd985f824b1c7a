/** Describes and alters the settings of topics, groups and brokers. */

import { isStratalogError, StratalogError } from '@stratalog/proto'
import { fromStoredSettingName } from '@stratalog/proto/stored-setting-names'
import { describeReadOnlySetting, withKafkaNames } from '../../config/broker-settings.ts'
import type { DescribedSetting } from '../../config/described-setting.ts'
import { formatHostPort } from '../../config/host-port.ts'
import { inertSettingDefaults, kafkaBrokerView } from '../../config/kafka-broker-view.ts'
import { isKafkaSettingName, nativeSettingName } from '../../config/kafka-setting-names.ts'
import { parseList } from '../../config/kafka-values.ts'
import { REVOKED_CERTIFICATES } from '../../config/revoked-certificates.ts'
import { assertNoStoredNames, type SettingsChange, storedSettingName } from '../../config/stored-settings.ts'
import { TABLE_LOCATION } from '../../config/table-config.ts'
import { TOPIC_DEFAULTS_PREFIX } from '../../config/topic-config.ts'
import { KEYS_MOVED } from '../../config/topic-config-keys.ts'
import { describeTopicSettings } from '../../config/topic-settings.ts'
import { findBroker, quorumOf } from '../../controller/commands.ts'
import { checkTopicName } from '../../metadata/topic-name.ts'
import { current } from '../../runtime/live.ts'
import { orThrow } from '../../runtime/result-or-error.ts'
import { BROKER_SETTINGS } from '../peer-requests.ts'
import type { RequestContext } from '../request-context.ts'
import type { RevocationGuard } from '../security/revocation-guard.ts'
import type { ServiceContext } from '../service-context.ts'
import type { ConfigChange, GroupSettings } from '../share-groups/group-settings.ts'
import { assertDefaultLocationParses } from '../tables/location-check.ts'
import type { TopicApi, TopicDescription } from '../topics/topic-api.ts'

export type { ConfigChange }

export interface ConfigApiOptions extends ServiceContext {
  readonly topics: TopicApi
  readonly groupSettings: Pick<GroupSettings, 'of' | 'overrides' | 'describe' | 'change' | 'list'>
  readonly revocations: Pick<RevocationGuard, 'check'>
}

const CACHED_DESCRIPTIONS_MAX = 100

export class ConfigApi {
  readonly #options: ConfigApiOptions
  /** Recent descriptions of topics, by the broker's settings and the topic's. Most topics have equal settings. */
  readonly #descriptions = new WeakMap<readonly DescribedSetting[], Map<string, readonly DescribedSetting[]>>()

  constructor(options: ConfigApiOptions) {
    this.#options = options
    options.requests.serve(BROKER_SETTINGS, async () => {
      // Catch up, so that a client sees a change that it has just made through another broker.
      await options.lookup.isCurrent()
      return this.#localSettings()
    })
  }

  /** A topic's settings, sorted by name. Errors: INVALID_TOPIC, UNKNOWN_TOPIC_OR_PARTITION. */
  async topicSettings(context: RequestContext, name: string): Promise<readonly DescribedSetting[]> {
    this.#options.access.assert(context, 'describe-configs', 'topic', name)
    return await this.#topicSettings(name)
  }

  async #topicSettings(name: string): Promise<readonly DescribedSetting[]> {
    orThrow(checkTopicName(name))
    const { configs, partitions } = await this.#options.lookup.topic(name)
    return this.#describeTopic(configs, partitions[0]!.replicas.length)
  }

  /**
   * The settings of the given topic, which need not exist yet (as in a dry run). Null if the caller lacks the
   * DescribeConfigs permission.
   */
  settingsOf(
    context: RequestContext,
    { name, configs, replicationFactor }: TopicDescription,
  ): readonly DescribedSetting[] | null {
    if (!this.#options.access.allows(context, 'describe-configs', 'topic', name)) return null
    return this.#describeTopic(new Map(Object.entries(configs)), replicationFactor)
  }

  /** Broker settings in the form that Kafka's admin tools expect. Errors: as for {@link nativeBrokerSettings}. */
  async brokerSettings(context: RequestContext, brokerId: number | null): Promise<readonly DescribedSetting[]> {
    const settings = await this.#brokerSettings(context, brokerId)
    if (brokerId === null) return withKafkaNames(settings)
    const { addresses, topics } = this.#options
    const endpoint = addresses.endpoint(context, brokerId)
    const replicationFactor = topics.defaultReplicationFactor()
    const address = endpoint === null ? '' : formatHostPort(endpoint)
    return kafkaBrokerView(settings, { address, replicationFactor, majority: quorumOf(replicationFactor) })
  }

  async #brokerSettings(context: RequestContext, brokerId: number | null): Promise<readonly DescribedSetting[]> {
    const { access, image, requests } = this.#options
    access.assertOnCluster(context, 'describe-configs')
    if (brokerId !== null) {
      orThrow(findBroker(image(), brokerId))
      return await requests.send(brokerId, BROKER_SETTINGS, null)
    }
    const described = new Map(this.#localSettings().map((setting) => [setting.name, setting]))
    const source = 'dynamic-default'
    const overrides = [...(image().brokerSettings.get('all') ?? [])].flatMap(
      ([storedName, value]): DescribedSetting[] => {
        const name = fromStoredSettingName(storedName)
        const setting = described.get(name)
        return setting ? [{ ...setting, value, source, origins: [{ name, value, source }] }] : []
      },
    )
    return overrides.sort((a, b) => (a.name < b.name ? -1 : 1))
  }

  /**
   * Broker settings sorted by name, without the Kafka aliases. Errors: BROKER_ID_NOT_REGISTERED; BROKER_NOT_AVAILABLE
   * if the broker is down.
   * @param brokerId null = the cluster-wide overrides.
   */
  async nativeBrokerSettings(context: RequestContext, brokerId: number | null): Promise<readonly DescribedSetting[]> {
    return (await this.#brokerSettings(context, brokerId)).filter(({ name }) => !isKafkaSettingName(name))
  }

  #localSettings(): readonly DescribedSetting[] {
    const { brokerSettings, topics } = this.#options
    const name = 'default.replication.factor'
    const text = 'Replication factor of topics that are created without one.'
    const replicationFactorText = String(topics.defaultReplicationFactor())
    const otherSettings = current(brokerSettings).filter((setting) => setting.name !== name)
    const replicationFactorSetting = {
      ...describeReadOnlySetting(name, replicationFactorText, 'default', 'int', text),
      isReadOnly: false,
    }
    return [...otherSettings, replicationFactorSetting].sort((a, b) => (a.name < b.name ? -1 : 1))
  }

  /** A group's settings, sorted by name. Errors: any error from the group's coordinator. */
  async groupSettings(context: RequestContext, groupId: string): Promise<readonly DescribedSetting[]> {
    const { access, brokerSettings, groupSettings } = this.#options
    access.assert(context, 'describe-configs', 'group', groupId)
    return await groupSettings.describe(groupId, current(brokerSettings))
  }

  /**
   * A group's overridden settings, sorted by name, as shown in the group's description. A caller without
   * DescribeConfigs gets none, and no denial is audited. Errors: any error from the group's coordinator.
   */
  async visibleGroupSettings(context: RequestContext, groupId: string): Promise<Readonly<Record<string, string>>> {
    const { access, groupSettings } = this.#options
    return access.allows(context, 'describe-configs', 'group', groupId) ? await groupSettings.overrides(groupId) : {}
  }

  /**
   * Changes a group's settings.
   * Errors: GROUP_AUTHORIZATION_FAILED, INVALID_CONFIG, INVALID_REQUEST, and any error from the coordinator.
   */
  async changeGroupSettings(
    context: RequestContext,
    groupId: string,
    changes: readonly ConfigChange[],
    validateOnly: boolean,
  ): Promise<void> {
    const { access, groupSettings } = this.#options
    access.assert(context, 'alter-configs', 'group', groupId)
    await groupSettings.change(groupId, changes, validateOnly)
  }

  /** Sets these values and resets all others to their defaults. Errors: as for {@link changeGroupSettings}. */
  async replaceGroupSettings(
    context: RequestContext,
    groupId: string,
    values: readonly ConfigChange[],
    validateOnly: boolean,
  ): Promise<void> {
    this.#options.access.assert(context, 'alter-configs', 'group', groupId)
    const currentKeys = Object.keys(await this.#options.groupSettings.of(groupId))
    const keysToReset = currentKeys.filter((name) => values.every(({ key }) => key !== name))
    await this.changeGroupSettings(context, groupId, [...values, ...keysToReset.map(unsetting)], validateOnly)
  }

  /**
   * Atomically changes dynamic broker settings. Errors: CLUSTER_AUTHORIZATION_FAILED, BROKER_ID_NOT_REGISTERED;
   * INVALID_CONFIG, also for a setting that requires a restart; any error from {@link RevocationGuard.check}.
   * @param brokerId null = all brokers.
   */
  async changeBrokerSettings(
    context: RequestContext,
    brokerId: number | null,
    change: SettingsChange,
    validateOnly: boolean,
    commandId = '',
  ): Promise<void> {
    this.#options.access.assertOnCluster(context, 'alter-configs')
    assertNoStoredNames(change)
    const revokedCertificates = change.set[REVOKED_CERTIFICATES]
    if (revokedCertificates !== undefined && brokerId === null)
      await this.#options.revocations.check(context, revokedCertificates)
    await assertDefaultLocationParses(change.set[TOPIC_DEFAULTS_PREFIX + TABLE_LOCATION])
    await this.#options.controller().changeBrokerSettings(brokerId ?? 'all', change, validateOnly, commandId)
  }

  /**
   * As {@link changeBrokerSettings}, with the incremental operations that Kafka clients send. As in Kafka, an invalid
   * name or value is INVALID_REQUEST.
   */
  async changeBrokerSettingsIncrementally(
    context: RequestContext,
    brokerId: number | null,
    changes: readonly ConfigChange[],
    validateOnly: boolean,
  ): Promise<void> {
    const { access, lookup, image } = this.#options
    access.assertOnCluster(context, 'alter-configs')
    await lookup.catchUp()
    const stored = image().brokerSettings.get(brokerId ?? 'all')
    const settingsByName = new Map(
      [...inertSettingDefaults(), ...current(this.#options.brokerSettings)].map((setting) => [setting.name, setting]),
    )
    const change = settingsChange(changes, (key) => {
      const setting = settingsByName.get(key)
      return setting && { type: setting.type, value: stored?.get(storedSettingName(key)) ?? inheritedValue(setting) }
    })
    // Ignore deletions of settings that were never set, which Kafka's tools send.
    const unset = change.unset.filter((key) => stored?.has(storedSettingName(key)))
    try {
      await this.changeBrokerSettings(context, brokerId, { set: change.set, unset }, validateOnly)
    } catch (error) {
      if (!isStratalogError(error, 'INVALID_CONFIG')) throw error
      throw new StratalogError('INVALID_REQUEST', error.message, { metadata: error.metadata })
    }
  }

  /**
   * Sets these values and resets all others to the brokers' startup values. Certificate revocations are kept unless
   * they are specified.
   */
  async replaceBrokerSettings(
    context: RequestContext,
    brokerId: number | null,
    values: readonly ConfigChange[],
    validateOnly: boolean,
  ): Promise<void> {
    const given = new Set(values.map(({ key }) => storedSettingName(key)))
    const stored = this.#options.image().brokerSettings.get(brokerId ?? 'all')
    const keysToReset = [...(stored?.keys() ?? [])].filter((key) => !given.has(key) && key !== REVOKED_CERTIFICATES)
    const changes = keysToReset.map(fromStoredSettingName).map(unsetting)
    // A client that writes back all settings sends some under both their name and an alias. Use the alias.
    const aliased = new Set(values.flatMap(({ key }) => (nativeSettingName(key) === key ? [] : nativeSettingName(key))))
    const distinct = values.filter(({ key }) => !aliased.has(key))
    await this.changeBrokerSettingsIncrementally(context, brokerId, [...distinct, ...changes], validateOnly)
  }

  /** Lists the groups that have overrides. Errors: CLUSTER_AUTHORIZATION_FAILED; see {@link GroupSettings.list}. */
  async groupsWithSettings(context: RequestContext): Promise<readonly string[]> {
    this.#options.access.assertOnCluster(context, 'describe-configs')
    return await this.#options.groupSettings.list()
  }

  /** Lists the topics and brokers whose settings can be described. Errors: CLUSTER_AUTHORIZATION_FAILED. */
  resources(context: RequestContext): { readonly topics: readonly string[]; readonly brokerIds: readonly number[] } {
    const { access, image } = this.#options
    access.assertOnCluster(context, 'describe-configs')
    const { topicsByName, brokers } = image()
    return { topics: [...topicsByName.keys()].sort(), brokerIds: [...brokers.keys()].sort((a, b) => a - b) }
  }

  /**
   * Changes a topic's settings.
   * Errors: TOPIC_AUTHORIZATION_FAILED, UNKNOWN_TOPIC_OR_PARTITION, INVALID_CONFIG, INVALID_REQUEST.
   */
  async changeTopicSettings(
    context: RequestContext,
    name: string,
    changes: readonly ConfigChange[],
    validateOnly: boolean,
  ): Promise<void> {
    this.#options.access.assert(context, 'alter-configs', 'topic', name)
    if (name === '')
      throw new StratalogError('INVALID_REQUEST', 'the topic name is empty; defaults are settings of brokers')
    const currentSettings = new Map((await this.#topicSettings(name)).map((setting) => [setting.name, setting]))
    const { set, unset: given } = settingsChange(changes, (key) => currentSettings.get(key))
    // Ignore deletions of settings that do not exist here, which tools send when they copy another cluster's settings.
    const unset = given.filter((key) => currentSettings.has(key))
    await this.#options.topics.alterConfig(context, { name, set, unset, validateOnly, commandId: '' })
  }

  /** Sets these topic settings and resets all others to their defaults. Errors: as for {@link changeTopicSettings}. */
  async replaceTopicSettings(
    context: RequestContext,
    name: string,
    values: readonly ConfigChange[],
    validateOnly: boolean,
  ): Promise<void> {
    const { access, lookup } = this.#options
    access.assert(context, 'alter-configs', 'topic', name)
    const keys = checkTopicName(name) === null ? (await lookup.topic(name)).configs.keys() : []
    const otherSettings = [...keys].filter((own) => own !== KEYS_MOVED && values.every(({ key }) => key !== own))
    await this.changeTopicSettings(context, name, [...values, ...otherSettings.map(unsetting)], validateOnly)
  }

  #describeTopic(configs: ReadonlyMap<string, string>, replicationFactor: number): readonly DescribedSetting[] {
    const brokerSettings = current(this.#options.brokerSettings)
    const majority = quorumOf(replicationFactor)
    const cache = this.#descriptions.getOrInsertComputed(brokerSettings, () => new Map())
    if (cache.size > CACHED_DESCRIPTIONS_MAX) cache.clear()
    return cache.getOrInsertComputed(JSON.stringify([majority, ...configs]), () =>
      describeTopicSettings({ configs, brokerSettings, majority }),
    )
  }
}

type CurrentValue = Pick<DescribedSetting, 'type' | 'value'>

/**
 * Converts incremental operations to the values to set and the keys to unset. Errors: INVALID_REQUEST, INVALID_CONFIG.
 * @param currentValueOf returns a setting's type and current value; undefined for an unknown key.
 */
function settingsChange(
  changes: readonly ConfigChange[],
  currentValueOf: (key: string) => CurrentValue | undefined,
): SettingsChange {
  // As in Kafka, a malformed request is reported before an invalid value.
  const keys = new Set<string>()
  for (const { key, operation, value } of changes) {
    if (keys.has(key)) throw invalid(key, `${key} is changed twice`)
    if (operation !== 'unset' && value === null) throw missingValue(key)
    keys.add(key)
  }
  const sets = changes.filter(({ operation }) => operation !== 'unset')
  return {
    set: Object.fromEntries(sets.map((change) => [change.key, newValue(change, currentValueOf(change.key))])),
    unset: changes.filter(({ operation }) => operation === 'unset').map(({ key }) => key),
  }
}

/** The value that would apply without this broker's own override. */
function inheritedValue({ origins }: DescribedSetting): string | null {
  return origins.find(({ source }) => source !== 'dynamic-broker')?.value ?? null
}

function newValue({ key, operation, value }: ConfigChange, currentValue: CurrentValue | undefined): string {
  if (value === null) throw missingValue(key)
  if (operation === 'set' || currentValue === undefined) return value
  if (currentValue.type !== 'list') {
    const text = `${key} is not a list: values cannot be appended or subtracted`
    throw new StratalogError('INVALID_CONFIG', text, { metadata: { key } })
  }
  const items = parseList(currentValue.value ?? '')
  const changedItems = parseList(value)
  return (
    operation === 'append'
      ? [...new Set([...items, ...changedItems])]
      : items.filter((item) => !changedItems.includes(item))
  ).join(',')
}

function missingValue(key: string): StratalogError {
  return invalid(key, `${key} has no value; to restore the default, delete the setting`)
}

function invalid(key: string, message: string): StratalogError {
  return new StratalogError('INVALID_REQUEST', message, { metadata: { key } })
}

function unsetting(key: string): ConfigChange {
  return { key, operation: 'unset', value: null }
}
