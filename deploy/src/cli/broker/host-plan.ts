/** Decides which broker processes a host runs, and with which settings. */
import { availableParallelism, totalmem } from 'node:os'
import {
  type BrokerConfig,
  formatHostPort,
  localAddressOf,
  parseBrokerAddresses,
  parseHostPort,
  processCountOf,
  processSettings,
  StartupError,
  storedControllerIds,
} from '@stratalog/broker'
import { freePorts } from '@stratalog/broker/free-ports'
import type { BrokerProcessOptions } from '../cluster/broker-process.ts'
import { type ConfigOptions, ONE_BROKER } from './config-inputs.ts'
import { type PlacedProcess, placeProcesses } from './host-layout.ts'

export interface PlannedProcess extends PlacedProcess {
  /** Whether it runs only because it has not been decommissioned. */
  readonly isSurplus: boolean
  /** They take precedence over the host's. */
  readonly settings: Readonly<Record<string, string>>
}

export function disksOf({ settings }: BrokerConfig): string[] {
  return [settings['data.dir'], ...(settings['data.extra.dirs'].match(/[^,]+/g) ?? [])]
}

/**
 * Returns null if the host has only its first broker. Errors: ConfigError; StartupError DATA_DIRECTORY_MISMATCH.
 * @param isRecovery whether only the brokers that have their data will run.
 */
export async function planHost(config: BrokerConfig, isRecovery = false): Promise<PlannedProcess[] | null> {
  const { settings, memoryLimitBytes } = config
  const disks = disksOf(config)
  const capacity = {
    coreCount: availableParallelism(),
    memoryBytes: memoryLimitBytes ?? totalmem(),
    diskCount: disks.length,
  }
  const count = processCountOf(settings, capacity)
  const placed = placeProcesses(settings['broker.id'], count, disks)
  if (placed.length === 1) return null
  const running = placed.filter(({ isRemoved }) => !isRemoved)
  const peer = parseHostPort(settings['peer.listen'])
  const derived = processSettings(
    settings,
    placed.map(({ index }) => index),
    formatHostPort({ ...peer, port: peer.port || (await freePorts(1, peer.host))[0]! }),
  )
  if (!isRecovery) Object.assign(derived[0]!, await replacedDiskSettings(config, placed, derived))
  return placed.map((process, position) => {
    const diskCount = running.filter(({ disk }) => disk === process.disk).length
    const shares = {
      'host.broker.count': String(settings['host.broker.count'] * running.length),
      'disk.broker.count': String(settings['disk.broker.count'] * diskCount),
    }
    return {
      ...process,
      isSurplus: process.index >= count,
      settings: { ...translatedSettings(config), ...derived[position], ...shares, ...ONE_BROKER },
    }
  })
}

/**
 * A first broker that has lost its data, and knows no other host, would start a new cluster. Returns the settings with
 * which it joins the other brokers of its host instead. Errors: DATA_DIRECTORY_MISMATCH if they need a recovery first.
 */
async function replacedDiskSettings(
  { settings }: BrokerConfig,
  placed: readonly PlacedProcess[],
  derived: readonly Record<string, string>[],
): Promise<Record<string, string>> {
  const members = placed.filter(({ hasJoined, isRemoved }) => hasJoined && !isRemoved)
  const knowsOtherHosts =
    settings.join !== '' ||
    [...parseBrokerAddresses(settings.controllers).keys()].some((id) => id !== settings['broker.id'])
  if (members.length === 0 || placed[0]!.hasJoined || knowsOtherHosts) return {}
  const controllerIds = await storedControllerIds(members[0]!.dataDir)
  const lost = placed.filter(({ brokerId, hasJoined }) => !hasJoined && controllerIds.includes(brokerId))
  if (2 * lost.length >= controllerIds.length) {
    const message = `${placed[0]!.disk} is empty or unreadable, and would start a new cluster, but ${members[0]!.dataDir} belongs to one`
    const hint =
      'Mount the disk. If it is lost, run `stratalog cluster recover` with the same options first. Nothing was modified.'
    throw new StartupError('DATA_DIRECTORY_MISMATCH', message, { hint })
  }
  const addresses = members.map((member) => localAddressOf(derived[placed.indexOf(member)]!['peer.listen']!))
  return { controllers: '', join: addresses.join(',') }
}

/** The settings from Kafka's variables, which the processes do not read themselves. */
function translatedSettings({ effective }: BrokerConfig): Record<string, string> {
  const translated = effective.filter(
    ({ name, source }) => name !== 'data.dir' && /^environment variable (?!STRATALOG_)/.test(source),
  )
  return Object.fromEntries(translated.map(({ name, value }) => [name, String(value)]))
}

/** @param servesProbes whether its `/metrics` and `/readyz` cover the host. */
export function processOptionsOf(
  { brokerId, dataDir, settings }: PlannedProcess,
  options: ConfigOptions,
  servesProbes = false,
): BrokerProcessOptions {
  const { listen, ...derived } = settings
  const { 'data.dir': _, listen: __, 'kafka.environment': ___, ...given } = options.set ?? {}
  const configFlags = options.config === undefined ? [] : ['--config', options.config]
  return {
    brokerId,
    dataDir,
    ...parseHostPort(listen!),
    logPath: null,
    isDetached: false,
    settings: { ...given, ...derived },
    flags: [...configFlags, '--process', servesProbes ? 'first' : 'further'],
    nodeFlags: process.execArgv.filter((flag) => !flag.startsWith('--inspect')),
  }
}
