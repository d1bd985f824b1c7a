/** The sources of settings for a broker that replaces Kafka: `KAFKA_*` variables, and the defaults of the image. */
import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { translateKafkaEnvironment } from './kafka-environment/translate.ts'
import type { Environment, OwnSettings, Translation } from './kafka-environment/translation.ts'
import type { Setting } from './setting.ts'
import { SETTINGS } from './settings.ts'

/** Set by the container image. */
export const IMAGE_VARIABLE = 'STRATALOG_IMAGE_DEFAULTS'

const IMAGE_DEFAULTS = { 'data.dir': '/data', listen: '[::]:9400', 'peer.listen': '[::]:9500' } as const
/** What Kafka's image serves without any configuration. */
const KAFKA_DEFAULT_LISTENER = 'host=[::]:9092@localhost:9092'
const NETWORK_SETTINGS: readonly string[] = ['listen', 'listeners', 'advertised', 'controllers', 'join', 'tls']
/** The prefix of Kafka's settings in Bitnami's image. */
const BITNAMI_PREFIX = 'KAFKA_CFG_'
/** Where Kafka's image looks for a configuration file. */
const KAFKA_PROPERTIES_FILE = '/mnt/shared/config/server.properties'

export interface ContainerSettings {
  readonly kafka: Translation
  /** They take precedence over the configuration file, whose paths and addresses may be meant for a host. */
  readonly imageDefaults: readonly (readonly [name: string, value: string])[]
}

export function containerSettings(
  env: Environment,
  own: OwnSettings,
  table: ReadonlyMap<string, Setting<unknown>>,
): ContainerSettings {
  const isImage = env[IMAGE_VARIABLE] === 'true'
  const readsKafka = String(own('kafka.environment')) !== 'false'
  const kafka = translateKafkaEnvironment(readsKafka ? env : {}, own, table)
  const defaultDirectory = isImage ? IMAGE_DEFAULTS['data.dir'] : SETTINGS['data.dir'].default
  keepExistingData(kafka, defaultDirectory)
  rejectBitnamiVariables(kafka, defaultDirectory)
  if (!isImage) return { kafka, imageDefaults: [] }
  listenOnIpv6(kafka)
  const imageDefaults: [string, string][] = Object.entries(IMAGE_DEFAULTS).filter(([name]) => !kafka.values.has(name))
  if (readsKafka && NETWORK_SETTINGS.every((name) => kafka.given(name) === undefined)) {
    imageDefaults.push(['listeners', KAFKA_DEFAULT_LISTENER])
  }
  if (readsKafka && existsSync(KAFKA_PROPERTIES_FILE)) {
    kafka.reject({ name: KAFKA_PROPERTIES_FILE }, 'is not read: remove it, and give its settings as KAFKA_* variables')
  }
  return { kafka, imageDefaults }
}

/** Releases before 0.4.0 ignored KAFKA_LOG_DIRS, so an upgraded broker would otherwise start empty. */
function keepExistingData(kafka: Translation, defaultDirectory: string): void {
  const hasData = (directory: string): boolean => existsSync(join(directory, 'level'))
  const wanted = kafka.values.get('data.dir')
  if (wanted === undefined || hasData(wanted.value) || !hasData(defaultDirectory)) return
  kafka.values.delete('data.dir')
  kafka.notices.push(`${wanted.variable} has no effect, because ${defaultDirectory} already has a broker's data`)
}

/**
 * Ignoring them would start a separate cluster with default settings on each broker. A broker that has data keeps
 * running with a warning.
 */
function rejectBitnamiVariables(kafka: Translation, defaultDirectory: string): void {
  const names = kafka.unread.map(({ name }) => name).filter((name) => name.startsWith(BITNAMI_PREFIX))
  const directory = String(kafka.given('data.dir') ?? defaultDirectory)
  if (names.length === 0 || !isEmpty(directory)) return
  const advice = `rename ${BITNAMI_PREFIX}X to KAFKA_X, and mount the volume at ${directory} in place of /bitnami/kafka`
  kafka.reject({ name: names.join(', ') }, `would have no effect: ${advice}`)
}

function isEmpty(directory: string): boolean {
  try {
    return readdirSync(directory).every((name) => name === 'lost+found' || name.startsWith('.'))
  } catch {
    return true
  }
}

/** In Kafka, a listener on all interfaces accepts both IPv4 and IPv6. */
function listenOnIpv6(kafka: Translation): void {
  for (const name of ['listen', 'listeners', 'peer.listen']) {
    const given = kafka.values.get(name)
    if (given) kafka.values.set(name, { ...given, value: given.value.replaceAll(/(^|=)0\.0\.0\.0:/g, '$1[::]:') })
  }
}
