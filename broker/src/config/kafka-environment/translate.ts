/** Translates the environment variables of Apache Kafka's container image into settings. */

import { isLoopbackHost } from '@stratalog/proto'
import { formatHostPort, parseBrokerAddresses, parseHostPort } from '../host-port.ts'
import { DERIVED_SETTINGS, KAFKA_NAMES } from '../kafka-setting-names.ts'
import type { Setting } from '../setting.ts'
import { SETTINGS } from '../settings.ts'
import { ALL_INTERFACES, type KafkaListeners, translateListeners } from './listeners.ts'
import { translateSecurity } from './security.ts'
import { type Environment, entriesOf, type KafkaVariable, type OwnSettings, Translation } from './translation.ts'

const USE_VOTERS = 'list the controllers in KAFKA_CONTROLLER_QUORUM_VOTERS, or remove it if there is only one broker'

/**
 * The settings that have the same name and meaning in Kafka. Others, such as `schema.registry.url`, are not read,
 * because applications use such variables for themselves.
 */
const SAME_IN_KAFKA: readonly RegExp[] = [
  /^(broker\.(id|rack)|cluster\.id|auto\.create\.|producer\.id\.|replica\.selector\.|max\.incremental\.)/,
  /^(connections?|socket|transaction(al)?|log\.cleaner|remote\.log\.manager|follower\.fetch)\./,
  /^group\.(min|max|initial)\./,
  /^(allow\.everyone|sasl\.oauthbearer|ssl\.principal)\./,
]

/** The values of the result are not validated yet. */
export function translateKafkaEnvironment(
  env: Environment,
  own: OwnSettings,
  table: ReadonlyMap<string, Setting<unknown>>,
): Translation {
  const translation = new Translation(env, own)
  const isController = translateRoles(translation)
  const listeners = translateListeners(translation)
  if (translation.errors.length > 0) return translation
  // The name is too general to be read on its own.
  if (listeners !== null && env['CLUSTER_ID']) translation.set('cluster.id', env['CLUSTER_ID'], { name: 'CLUSTER_ID' })
  translateValues(translation, table)
  translateQuorum(translation, listeners, isController)
  translateSecurity(translation, listeners)
  const unread = translation.unread.map(({ name }) => name)
  if (unread.length > 0) translation.notices.push(`these variables have no effect: ${unread.join(', ')}`)
  return translation
}

/** Translates the Kafka settings that correspond to one Stratalog setting each. */
function translateValues(translation: Translation, table: ReadonlyMap<string, Setting<unknown>>): void {
  const sameNames = [...table.keys()].filter((name) => SAME_IN_KAFKA.some((pattern) => pattern.test(name)))
  // The first variable for a setting wins, so finer units precede coarser ones, as in Kafka.
  const rows: (readonly [property: string, setting: string, unit?: number])[] = [
    ...KAFKA_NAMES,
    ...sameNames.map((name) => [name, name] as const),
    ...DERIVED_SETTINGS.map(([property, name, , unit = 1]) => [property, name, unit] as const).sort(
      (a, b) => a[2] - b[2],
    ),
  ]
  for (const [property, name, unit = 1] of rows) {
    const setting = table.get(name)
    const variable = setting && translation.take(property)
    if (setting === undefined || variable === undefined) continue
    if (name === 'data.dir' && variable.value.includes(',') && translation.own(name) === undefined) {
      translation.reject(variable, 'must be one directory: use broker.processes and data.extra.dirs for several disks')
    }
    translation.set(
      name,
      name === 'broker.id' ? variable.value : convert(translation, variable, setting, unit),
      variable,
    )
  }
  const level = translation.take('log4j.root.loglevel')
  if (level !== undefined) translation.set('log.level', level.value.toLowerCase().replace(/^off$/, 'silent'), level)
}

/** Converts the unit, and replaces a positive number that is out of range with the nearest valid one. */
function convert(
  translation: Translation,
  { name, value }: KafkaVariable,
  setting: Setting<unknown>,
  unit: number,
): string {
  if (setting.kind === 'boolean') return value.toLowerCase()
  if (!/^[1-9]\d*$/.test(value)) return value
  const scaled = String(BigInt(value) * BigInt(unit))
  if (setting.range === undefined || setting.schema.try(scaled).ok) return scaled
  const nearest = Math.min(Math.max(Number(scaled), setting.range.min), setting.range.max)
  translation.notices.push(`${name} is outside the supported range, so ${nearest} is used in place of ${scaled}`)
  return String(nearest)
}

/** Returns whether the node is meant to be a controller; undefined if no variable says so. */
function translateRoles(translation: Translation): boolean | undefined {
  const variable = translation.take('process.roles')
  if (variable === undefined) return undefined
  const roles = entriesOf(variable)
  if (!roles.includes('broker') || roles.some((role) => role !== 'broker' && role !== 'controller')) {
    const advice = 'remove the dedicated controllers, and make 1, 3 or 5 brokers the voters'
    translation.reject(
      variable,
      `must be "broker" or "broker,controller", because every node stores partitions: ${advice}`,
    )
  }
  return roles.includes('controller')
}

/**
 * Translates Kafka's roles and controller quorum into the controllers and the peer addresses.
 *
 * Call it after `broker.id` has been translated.
 */
function translateQuorum(
  translation: Translation,
  listeners: KafkaListeners | null,
  isController: boolean | undefined,
): void {
  if (translation.own('controllers') || translation.own('join')) return
  const variable = translation.take('controller.quorum.voters')
  if (variable === undefined) {
    rejectOtherDiscovery(translation, listeners)
    if (listeners?.controller !== undefined) {
      translation.set('peer.listen', formatHostPort(listeners.controller.listen), listeners.variable)
    }
    return
  }
  const voters = entriesOf(variable).join(',')
  translation.set('controllers', voters, variable)
  // The validation of `controllers` reports a malformed list.
  if (!SETTINGS.controllers.schema.try(voters).ok) return
  const brokerId = Number(translation.given('broker.id') ?? SETTINGS['broker.id'].default)
  const voter = parseBrokerAddresses(voters).get(brokerId)
  if (voter === undefined && isController === true) {
    translation.reject(variable, `must list this controller, whose KAFKA_NODE_ID is ${brokerId}`)
  }
  const { port } = voter ?? parseHostPort(String(translation.own('peer.listen') ?? SETTINGS['peer.listen'].default))
  const host = voter?.host ?? listeners?.main.advertised.host
  const listen = listeners?.controller?.listen ?? { host: listeners?.main.listen.host ?? ALL_INTERFACES, port }
  translation.set('peer.listen', formatHostPort(listen), listeners?.variable ?? variable)
  if (host !== undefined) translation.set('peer.advertised', formatHostPort({ host, port }), variable)
}

/** Without these errors, each broker of a cluster would form its own. */
function rejectOtherDiscovery(translation: Translation, listeners: KafkaListeners | null): void {
  const zookeeper = translation.take('zookeeper.connect')
  if (zookeeper !== undefined) translation.reject(zookeeper, `is not supported: ${USE_VOTERS}`)
  const servers = translation.take('controller.quorum.bootstrap.servers')
  const isThisNode = (address: string): boolean => {
    const { host, port } = parseHostPort(address)
    if (listeners?.controller?.listen.port !== port) return false
    return isLoopbackHost(host) || [listeners.main, listeners.controller].some((each) => each.advertised.host === host)
  }
  if (servers !== undefined && !entriesOf(servers).every(isThisNode)) {
    translation.reject(servers, `does not give the ids of the controllers: ${USE_VOTERS}`)
  }
}
