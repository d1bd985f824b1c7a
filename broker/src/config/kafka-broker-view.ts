/** Broker settings as Kafka admin tools expect them: Stratalog's own, plus the Kafka settings derived from them. */

import { describeReadOnlySetting } from './broker-settings.ts'
import type { DescribedSetting, SettingType } from './described-setting.ts'
import { INERT_BROKER_SETTINGS } from './kafka-dynamic-settings.ts'
import { DERIVED_SETTINGS, type DerivedSetting } from './kafka-setting-names.ts'
import { MAIN_LISTENER, PROTOCOL_MAP, parseProtocolMap, protocolOfSecurity } from './listener-security.ts'
import { MIN_INSYNC_REPLICAS } from './topic-config-keys.ts'

/** The inputs of the view that do not come from the broker's settings. */
export interface BrokerViewContext {
  /** HOST:PORT at which the requesting client reaches the broker. */
  readonly address: string
  /** Default replication factor of new topics. */
  readonly replicationFactor: number
  /** The size of a majority of `replicationFactor` replicas. */
  readonly majority: number
}

type Settings = ReadonlyMap<string, DescribedSetting>

const INT32_MAX = 2 ** 31 - 1

const CONSTANT_SETTINGS: readonly (readonly [name: string, value: string, type: SettingType, documentation: string])[] =
  [
    ['controlled.shutdown.enable', 'true', 'boolean', 'A broker transfers its leaderships before it stops.'],
    ['group.consumer.assignors', 'uniform,range', 'list', 'The assignors of the group coordinator.'],
    ['group.consumer.migration.policy', 'bidirectional', 'string', 'Members of both protocols can share a group.'],
    ['group.coordinator.rebalance.protocols', 'classic,consumer,share', 'list', 'The supported group protocols.'],
    ['log.cleaner.enable', 'true', 'boolean', 'Compaction is always available.'],
    ['offset.metadata.max.bytes', '4096', 'int', 'Maximum length of the metadata of a committed offset.'],
    ['process.roles', 'broker', 'list', 'Clients reach every node as a broker.'],
    [
      'transaction.two.phase.commit.enable',
      'false',
      'boolean',
      'Transactions cannot be prepared for another coordinator.',
    ],
  ]

/**
 * Returns the settings sorted by name.
 * @param described the broker's own settings, including their Kafka aliases.
 */
export function kafkaBrokerView(
  described: readonly DescribedSetting[],
  context: BrokerViewContext,
): DescribedSetting[] {
  const nativeSettings: Settings = new Map(described.map((setting) => [setting.name, setting]))
  const all = [
    ...inertSettingDefaults(),
    ...DERIVED_SETTINGS.flatMap((derivation) => deriveSetting(nativeSettings, derivation)),
    ...CONSTANT_SETTINGS.map(([name, value, type, documentation]) =>
      describeReadOnlySetting(name, value, 'default', type, documentation),
    ),
    ...described,
    remoteStorageSetting(nativeSettings),
    ...replicationSettings(nativeSettings, context),
    ...listenerSettings(nativeSettings, context),
  ]
  // If two settings have the same name, the later one wins.
  return [...new Map(all.map((setting) => [setting.name, setting])).values()].sort((a, b) => (a.name < b.name ? -1 : 1))
}

/** Returns the default values of the Kafka settings that have no effect in Stratalog. */
export function inertSettingDefaults(): DescribedSetting[] {
  return [...INERT_BROKER_SETTINGS].flatMap(([name, { type, default: value, documentation }]) =>
    value === null
      ? []
      : [{ ...describeReadOnlySetting(name, value, 'default', type.kafkaType, documentation), isReadOnly: false }],
  )
}

/**
 * Computes a Kafka setting from the Stratalog setting that it is derived from, rounding durations up. Its config source
 * is never reported as dynamic, because tools would then try to delete the derived setting.
 */
function deriveSetting(
  nativeSettings: Settings,
  [name, stratalogName, type, unit]: DerivedSetting,
): DescribedSetting[] {
  const { value = null, source } = nativeSettings.get(stratalogName) ?? {}
  if (value === null) return []
  const scaled = unit === undefined || value === '-1' ? value : Math.min(Math.ceil(Number(value) / unit), INT32_MAX)
  return [
    describeReadOnlySetting(
      name,
      String(scaled),
      source === 'default' ? source : 'broker',
      type,
      `Follows ${stratalogName}.`,
    ),
  ]
}

function replicationSettings(
  nativeSettings: Settings,
  { replicationFactor, majority }: BrokerViewContext,
): DescribedSetting[] {
  const setting = (name: string, value: number, documentation: string): DescribedSetting =>
    describeReadOnlySetting(name, String(value), 'default', 'int', documentation)
  const replicationFactorDoc = 'The default replication factor.'
  const minIsrDoc = 'A majority of the default replication factor: acks=all always waits for a majority.'
  const isMinIsrSet = (nativeSettings.get(MIN_INSYNC_REPLICAS)?.source ?? 'default') !== 'default'
  return [
    setting('offsets.topic.replication.factor', replicationFactor, replicationFactorDoc),
    setting('transaction.state.log.replication.factor', replicationFactor, replicationFactorDoc),
    setting('transaction.state.log.min.isr', majority, minIsrDoc),
    ...(isMinIsrSet ? [] : [{ ...setting(MIN_INSYNC_REPLICAS, majority, minIsrDoc), isReadOnly: false }]),
  ]
}

function remoteStorageSetting(nativeSettings: Settings): DescribedSetting {
  const isEnabled = Boolean(nativeSettings.get('remote.storage.url')?.value)
  const documentation = 'Whether the broker has a remote.storage.url.'
  const source = isEnabled ? 'broker' : 'default'
  return describeReadOnlySetting(
    'remote.log.storage.system.enable',
    String(isEnabled),
    source,
    'boolean',
    documentation,
  )
}

/** Derives Kafka's listener and authorizer settings. The main listener is named after its security protocol. */
function listenerSettings(nativeSettings: Settings, { address }: BrokerViewContext): DescribedSetting[] {
  const textOf = (name: string): string => nativeSettings.get(name)?.value ?? ''
  const protocols = parseProtocolMap(textOf(PROTOCOL_MAP))
  const fallback = { requiresTls: textOf('tls') === 'required', requiresCredentials: textOf('auth') === 'required' }
  const protocolOf = (name: string): string => protocols.get(name) ?? protocolOfSecurity(fallback)
  const protocol = protocolOf(MAIN_LISTENER)
  const withPort = (hostPort: string): string => hostPort.replace(/:0$/, address.slice(address.lastIndexOf(':')))
  const extraListeners = textOf('listeners')
    .split(',')
    .filter(Boolean)
    .map((listener) => listener.split(/[=@]/))
  const mainName = extraListeners.some(([name]) => name === protocol) ? MAIN_LISTENER : protocol
  const listeners = [
    [mainName, withPort(textOf('listen')), withPort(textOf('advertised') || address), protocol],
    ...extraListeners.map((listener) => [...listener, protocolOf(listener[0]!)]),
  ]
  const listenerSetting = (name: string, type: SettingType, item: (listener: string[]) => string): DescribedSetting =>
    describeReadOnlySetting(
      name,
      listeners.map(item).join(','),
      'broker',
      type,
      'Follows listen, advertised, listeners, tls and auth.',
    )
  const authorizer = textOf('authorization') === 'on' ? 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' : ''
  return [
    listenerSetting('listeners', 'list', ([name, listen]) => `${name}://${listen}`),
    listenerSetting('advertised.listeners', 'list', ([name, , advertised]) => `${name}://${advertised}`),
    listenerSetting(PROTOCOL_MAP, 'string', ([name, , , each]) => `${name}:${each}`),
    describeReadOnlySetting(
      'authorizer.class.name',
      authorizer,
      'broker',
      'string',
      'Follows authorization: empty unless ACLs are enforced.',
    ),
  ]
}
