/**
 * Converts settings to the options of the broker's components.
 *
 * Dynamic settings are passed as functions or getters; the others are copied.
 */

import { readFileSync } from 'node:fs'
import { basename, dirname, resolve } from 'node:path'
import { messageOf } from '@stratalog/proto'
import { isProcessDirectory } from '@stratalog/proto/segment-files'
import type { SchemaRegistryOptions } from '@stratalog/registry/client'
import type { BalanceLimits } from '../cluster/cluster-reconciler.ts'
import type { DynamicSettings } from '../config/dynamic-settings.ts'
import { parseBrokerAddresses } from '../config/host-port.ts'
import type { BrokerConfig } from '../config/load-config.ts'
import type { SchemaRegistrySettings } from '../config/schema-registry-settings.ts'
import type { BrokerProfile } from '../config/shared-settings.ts'
import { sharedSettingsOf } from '../config/shared-settings.ts'
import { AuthenticationFailures } from '../runtime/authentication-failures.ts'
import { ByteBudget } from '../runtime/byte-budget.ts'
import { FetchMemory } from '../runtime/fetch-memory.ts'
import { StartupError } from '../runtime/startup-error.ts'
import { IN_PROCESS_PRINCIPAL, principalText } from '../security/principal.ts'
import type { ClientSettings } from '../service/client-services.ts'
import { openFilesLimit } from '../storage/open-files-limit.ts'
import { authenticationRules } from './authentication-rules.ts'
import type { BrokerCoreLimits, BrokerCoreOptions, GroupCoordinatorSettings } from './broker-core-options.ts'

export function coreSettings(
  settings: DynamicSettings,
  memoryLimitBytes: number | undefined,
): Required<Pick<BrokerCoreOptions, 'limits' | 'balance' | 'groups'>> {
  const limits = { ...coreLimits(settings), memoryLimitBytes }
  return { limits, balance: balanceLimits(settings), groups: groupSettings(settings) }
}

function coreLimits({ settings }: DynamicSettings): BrokerCoreLimits {
  return {
    partition: {
      uncommittedBytesMax: settings['limits.partition.uncommitted.bytes'],
      producerCountMax: settings['limits.partition.producers.max'],
      get producerIdExpirationMs() {
        return settings['producer.id.expiration.ms']
      },
    },
    flushConcurrencyMax: settings['flush.concurrency.max'],
    tailCacheBytes: settings['tail.cache.bytes'],
    openFilesMax: Math.min(settings['open.files.max'], Math.floor(openFilesLimit() / 2)),
    indexCacheBytes: settings['index.cache.bytes'],
    catchUpBytesPerSecond: () => settings['replication.catch.up.bytes.per.second'],
    retentionCheckMs: settings['retention.check.ms'],
    scrubBytesPerSecond: () => settings['log.scrub.bytes.per.second'],
    scrubIntervalMs: () => settings['log.scrub.interval.ms'],
    compactionBackoffMs: () => settings['log.cleaner.backoff.ms'],
    compactionBytesPerSecond: () => settings['log.cleaner.io.max.bytes.per.second'],
    compactionMapBytes: () => settings['log.cleaner.dedupe.buffer.size'],
    diskBrokerCount: settings['disk.broker.count'],
    diskReserveBytes: settings['disk.reserve.bytes'] === -1 ? null : settings['disk.reserve.bytes'],
  }
}

function balanceLimits({ settings }: DynamicSettings): BalanceLimits {
  return {
    get movesMax() {
      return settings['balance.moves.max']
    },
    get lostBrokerMs() {
      return settings['balance.lost.broker.ms']
    },
  }
}

function groupSettings({ settings }: DynamicSettings): GroupCoordinatorSettings {
  return {
    config: {
      get heartbeatIntervalMs() {
        return settings['group.heartbeat.interval.ms']
      },
      get sessionTimeoutMs() {
        const raisedToMinMs = Math.max(this.sessionTimeoutMinMs, settings['group.session.timeout.ms'])
        return Math.min(this.sessionTimeoutMaxMs, raisedToMinMs)
      },
      get sessionTimeoutMinMs() {
        return settings['group.min.session.timeout.ms']
      },
      get sessionTimeoutMaxMs() {
        return Math.max(this.sessionTimeoutMinMs, settings['group.max.session.timeout.ms'])
      },
      get rebalanceTimeoutMs() {
        return settings['group.rebalance.timeout.ms']
      },
      get groupSizeMax() {
        return settings['group.max.size']
      },
      get assignor() {
        return settings['group.assignor']
      },
      get offsetsRetentionMs() {
        return settings['offsets.retention.ms']
      },
      get initialRebalanceDelayMs() {
        return settings['group.initial.rebalance.delay.ms']
      },
    },
    transactionTimeoutMaxMs: () => settings['transaction.max.timeout.ms'],
    transactionalIdExpirationMs: () => settings['transactional.id.expiration.ms'],
    partitionCount: settings['offsets.topic.partitions'],
    checkpointBytesMin: settings['offsets.topic.checkpoint.bytes'],
  }
}

export function clientSettings(dynamic: DynamicSettings): ClientSettings {
  const { settings, topicDefaults } = dynamic
  return {
    produceBudget: new ByteBudget(() => settings['limits.produce.in.flight.bytes']),
    fetchMemory: new FetchMemory(() => settings['limits.fetch.outstanding.bytes']),
    authenticationFailures: new AuthenticationFailures(),
    produceTimeoutDefaultMs: settings['produce.timeout.default.ms'],
    produceTimeoutMaxMs: settings['produce.timeout.max.ms'],
    replayBytesPerSecond: () => settings['replay.bytes.per.second'],
    replayBytesPerSecondUnderLoad: () => settings['replay.background.bytes.per.second'],
    rack: settings['broker.rack'],
    selectsReplicas: settings['replica.selector.class'] !== '',
    fetchSessionLimits: {
      sessionCountMax: settings['max.incremental.fetch.session.cache.slots'],
      partitionCountMax: settings['limits.fetch.session.partitions.max'],
    },
    defaultPartitionCount: () => settings['topic.defaults.partition.count'],
    defaultReplicationFactor: () => settings['topic.defaults.replication.factor'],
    topicDefaults,
    autoCreatesTopics: () => settings['auto.create.topics.enable'],
    schemaRegistryBytesMax: () => settings['schema.registry.bytes.max'],
    externalRegistry: externalRegistryOf(settings),
    deletedTopicRetentionMs: () => settings['retention.deleted.topics.ms'],
    persistsDeliveryState: settings['queue.deliveries.durable'],
    login: authenticationRules(settings),
    authorization: {
      mode: settings.authorization,
      superUsers: new Set([
        principalText(IN_PROCESS_PRINCIPAL),
        ...settings['super.users'].split(';').filter((name) => name !== ''),
      ]),
      allowsWithoutRules: settings['allow.everyone.if.no.acl.found'],
    },
    brokerSettings: () => dynamic.described,
  }
}

/** @param config the startup configuration, without dynamic settings. */
export function profileOf(config: BrokerConfig): BrokerProfile {
  const { settings } = config
  const directory = resolve(settings['data.dir'])
  const disk = isProcessDirectory(basename(directory)) ? dirname(directory) : directory
  const controllerIds = [...parseBrokerAddresses(settings.controllers).keys()].sort((left, right) => left - right)
  return {
    settings: sharedSettingsOf(config),
    controllerIds,
    foundsAlone: settings.join === '' && controllerIds.every((id) => id === settings['broker.id']),
    disk: settings['disk.broker.count'] > 1 ? disk : '',
    bucket: settings['remote.storage.url'].replace(/\/+$/, ''),
  }
}

/** Returns null if the broker uses the built-in registry. Errors: StartupError (`CONFIG_INVALID`). */
export function externalRegistryOf(settings: SchemaRegistrySettings): SchemaRegistryOptions | null {
  const url = settings['schema.registry.url']
  if (url === '') return null
  const basic = readSetting(settings, 'schema.registry.credentials.file', /^([^:\n]+):(.*)$/, 'USER:PASSWORD')
  const token = readSetting(settings, 'schema.registry.token.file', /^[!-~]+$/, 'one token')
  const ca = readSetting(settings, 'schema.registry.ca.file', /-----BEGIN.*/s, 'PEM certificates')
  return {
    url,
    ...(basic !== null && { auth: { user: basic[1]!, password: basic[2]! } }),
    ...(token !== null && { auth: { token: token[0] } }),
    ...(ca !== null && { tls: { ca: ca[0] } }),
  }
}

/** Matches the content of the setting's file; null if the setting is empty. */
function readSetting(
  settings: SchemaRegistrySettings,
  name: keyof SchemaRegistrySettings,
  pattern: RegExp,
  expected: string,
): RegExpExecArray | null {
  const file = settings[name]
  if (file === '') return null
  let text: string
  try {
    text = readFileSync(file, 'utf8')
  } catch (cause) {
    throw new StartupError('CONFIG_INVALID', `${name} cannot be read: ${messageOf(cause)}`, { cause })
  }
  const match = pattern.exec(text.replace(/\r?\n$/, ''))
  if (match === null) throw new StartupError('CONFIG_INVALID', `${name} ${file} must contain ${expected}`)
  return match
}
