/**
 * Loads a broker's configuration. Precedence, highest first: flags, environment, TOML file, Kafka's variables,
 * defaults.
 *
 * Unknown names and invalid values are errors, which are reported together with their sources.
 */

import { readFileSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import * as v from '@badrap/valita'
import { decodeText, messageOf, nearestName } from '@stratalog/proto'
import { parse as parseToml, TomlError } from 'smol-toml'
import { StartupError } from '../runtime/startup-error.ts'
import { containerSettings, IMAGE_VARIABLE } from './container-settings.ts'
import { kafkaSettingName } from './kafka-setting-names.ts'
import { protocolMapProblems } from './listener-security.ts'
import { loweredDefaults, MEMORY_LIMIT, MEMORY_LIMIT_SETTING, MEMORY_LIMIT_SOURCE } from './memory-limit.ts'
import { unsecuredPortProblems } from './open-ports.ts'
import { schemaRegistryProblems } from './schema-registry-settings.ts'
import { peerTlsProblems, tlsProblems } from './security-settings.ts'
import type { Setting } from './setting.ts'
import { SETTINGS, type Settings } from './settings.ts'
import { TOPIC_CONFIG_KEYS, TOPIC_DEFAULTS_PREFIX, type TopicConfigKey, topicDefaultType } from './topic-config.ts'
import { withoutQuotedSecrets, withoutSettingSecrets } from './url-secrets.ts'

export interface ConfigInputs {
  /** Path of a TOML file. */
  readonly file?: string | undefined
  /** Environment variables, such as `process.env`. Those of Stratalog and of Apache Kafka's image are read. */
  readonly env?: Readonly<Record<string, string | undefined>>
  /** Command-line values by setting name, as text or typed. An `undefined` value is ignored. */
  readonly flags?: Readonly<Record<string, string | number | boolean | undefined>>
  /** The memory limit of the process's container; null or absent for none. `memory.limit.bytes` takes precedence. */
  readonly containerMemoryBytes?: number | null
}

export interface BrokerConfig {
  readonly settings: Settings
  /** Topic configs by name (`retention.ms`), as text. */
  readonly topicDefaults: ReadonlyMap<string, string>
  /** All settings, sorted by name. */
  readonly effective: readonly EffectiveSetting[]
  /** The limit from which the memory budgets were sized; absent if there is none. */
  readonly memoryLimitBytes?: number
  /** Warnings about values that are not applied as given, to be logged at startup. */
  readonly notices?: readonly string[]
}

export interface EffectiveSetting {
  readonly name: string
  readonly value: string | number | boolean
  /** `default`, `file PATH`, `environment variable NAME`, `flag`, `container image` or `memory limit`. */
  readonly source: string
}

export interface ConfigProblem {
  /** The setting or environment variable, as the user wrote it. */
  readonly name: string
  /** Where the value came from: `flag`, `environment variable STRATALOG_...` or `file broker.toml`. */
  readonly source: string
  readonly message: string
}

/** Reports all problems of a configuration, each with the setting, value, allowed values and source. */
export class ConfigError extends StartupError {
  readonly problems: readonly ConfigProblem[]

  constructor(problems: readonly ConfigProblem[]) {
    const shown = problems.map((problem) => ({ ...problem, message: withoutQuotedSecrets(problem.message) }))
    super('CONFIG_INVALID', shown.map((problem) => problem.message).join('\n'), {
      details: { settings: problems.map((problem) => problem.name).join(',') },
    })
    this.problems = shown
  }
}

/** An unvalidated value from a flag, an environment variable or the file. */
interface GivenValue {
  readonly name: string
  /** The name as the user wrote it: the setting or the environment variable. */
  readonly givenAs: string
  readonly value: unknown
  readonly source: string
}

const ENV_PREFIX = 'STRATALOG_'
/** Variables with the prefix that belong to other programs, such as clients. */
const IGNORED_VARIABLES: readonly string[] = [
  IMAGE_VARIABLE,
  'STRATALOG_BOOTSTRAP',
  'STRATALOG_CONFIG',
  'STRATALOG_FROM_SOURCE',
  'STRATALOG_PASSWORD',
  'STRATALOG_PASSWORD_FILE',
  'STRATALOG_PEERS',
  'STRATALOG_PROFILE',
  'STRATALOG_SCHEMA_REGISTRY',
  'STRATALOG_SCHEMA_REGISTRY_CA',
  'STRATALOG_SCHEMA_REGISTRY_TOKEN',
  'STRATALOG_SCHEMA_REGISTRY_TOKEN_FILE',
  'STRATALOG_CATALOG',
  'STRATALOG_CATALOG_WAREHOUSE',
  'STRATALOG_CATALOG_TOKEN',
  'STRATALOG_CATALOG_CREDENTIAL',
  'STRATALOG_CATALOG_TOKEN_URL',
  'STRATALOG_CATALOG_SCOPE',
  'STRATALOG_TLS_CA',
  'STRATALOG_TLS_CERT',
  'STRATALOG_TLS_KEY',
  'STRATALOG_TLS_SERVER_NAME',
  'STRATALOG_TOKEN',
  'STRATALOG_TOKEN_FILE',
  'STRATALOG_USER',
]

/** Variables that Kubernetes injects into pods for a service named `stratalog` or `stratalog-*`. */
const KUBERNETES_SERVICE_VARIABLE =
  /^STRATALOG(_[A-Z0-9]+)*_(SERVICE_HOST|SERVICE_PORT(_\w+)?|PORT(_\d+_(TCP|UDP|SCTP)(_\w+)?)?)$/

let settingsTable: ReadonlyMap<string, Setting<unknown>> | null = null

/** Returns the broker settings and topic defaults, by name. */
export function allSettings(): ReadonlyMap<string, Setting<unknown>> {
  settingsTable ??= new Map<string, Setting<unknown>>(
    Object.entries({ ...SETTINGS, [MEMORY_LIMIT]: MEMORY_LIMIT_SETTING, ...topicConfigSettings() }),
  )
  return settingsTable
}

/**
 * Builds the `topic.defaults.*` settings. Values remain strings, because topics store them that way. A topic
 * config that has no effect in Stratalog (its `field` is null) is included only if Kafka has a broker setting for its
 * default.
 */
function topicConfigSettings(): Record<string, Setting<string>> {
  return Object.fromEntries(
    TOPIC_CONFIG_KEYS.flatMap((entry) => {
      const name = TOPIC_DEFAULTS_PREFIX + entry.key
      return entry.field === null && kafkaSettingName(name) === name ? [] : [[name, topicConfigSetting(entry)]]
    }),
  )
}

function topicConfigSetting(entry: TopicConfigKey): Setting<string> {
  const { key, default: fallback, documentation } = entry
  const type = entry.defaultType ?? entry.type
  return {
    kind: 'text',
    allowed: type.allowed,
    default: fallback,
    isChangeable: true,
    doc: `Default for \`${key}\`. ${documentation}`,
    schema: v.union(v.string(), v.number(), v.boolean()).chain((given) => {
      const value = type.normalize(String(given))
      return value === null ? v.err() : v.ok(value)
    }),
  }
}

/** The name of the environment variable for a setting. */
export function environmentName(setting: string): string {
  return ENV_PREFIX + setting.toUpperCase().replaceAll('.', '__')
}

/** Merges and validates all sources. Errors: ConfigError (`CONFIG_INVALID`), which lists all problems. */
export function loadConfig(inputs: ConfigInputs = {}): BrokerConfig {
  const table = allSettings()
  const values = new Map<string, { value: unknown; source: string }>()
  const { given, problems, notices } = readSources(inputs, table)
  for (const entry of given) {
    const setting = table.get(entry.name)
    if (setting === undefined) {
      problems.push(unknownSetting(entry, table))
      continue
    }
    const parsed = setting.schema.try(entry.value)
    if (parsed.ok) values.set(entry.name, { value: parsed.value, source: entry.source })
    else problems.push(badValue(entry, setting))
  }
  if (problems.length > 0) throw new ConfigError(problems)
  const sharedBytes = Number(values.get(MEMORY_LIMIT)?.value ?? 0) || (inputs.containerMemoryBytes ?? null)
  const memoryLimitBytes = sharedBytes && Math.floor(sharedBytes / Number(values.get('host.broker.count')?.value ?? 1))
  for (const [name, value] of loweredDefaults(table, memoryLimitBytes)) {
    if (!values.has(name)) values.set(name, { value, source: MEMORY_LIMIT_SOURCE })
  }
  const config = { ...buildConfig(table, values), notices }
  const { settings } = config
  const unsecured = unsecuredPortProblems(settings, (name) => values.has(name))
  const checks = [tlsProblems, peerTlsProblems, protocolMapProblems, () => unsecured, schemaRegistryProblems]
  const conflicts = checks
    .flatMap((check): { name: string; message: string }[] => check(settings))
    .map((problem) => ({ ...problem, source: values.get(problem.name)?.source ?? 'default' }))
  if (conflicts.length > 0) throw new ConfigError(conflicts)
  return memoryLimitBytes === null ? config : { ...config, memoryLimitBytes }
}

/** Renders human-readable lines of `name = value   # source`. */
export function renderEffectiveConfig(config: BrokerConfig): string {
  const textOf = ({ name, value }: EffectiveSetting) =>
    typeof value === 'string' ? JSON.stringify(withoutSettingSecrets(name, value)) : value
  const rows = config.effective.map((row) => `${row.name} = ${textOf(row)}  # ${row.source}`)
  return [...rows, ...(config.notices ?? []).map((notice) => `# warning: ${notice}`)].join('\n')
}

function buildConfig(
  table: ReadonlyMap<string, Setting<unknown>>,
  values: ReadonlyMap<string, { value: unknown; source: string }>,
): BrokerConfig {
  const settings: Record<string, unknown> = {}
  const topicDefaults = new Map<string, string>()
  const effective: EffectiveSetting[] = []
  for (const [name, setting] of [...table].sort(([a], [b]) => (a < b ? -1 : 1))) {
    const given = values.get(name)
    const value = (given === undefined ? setting.default : given.value) as string | number | boolean
    effective.push({ name, value, source: given?.source ?? 'default' })
    const isTopicConfig = name.startsWith(TOPIC_DEFAULTS_PREFIX) && typeof value === 'string'
    if (!isTopicConfig) settings[name] = value
    else if (given !== undefined) topicDefaults.set(name.slice(TOPIC_DEFAULTS_PREFIX.length), value)
  }
  return { settings: settings as unknown as BrokerConfig['settings'], topicDefaults, effective }
}

/** Lists the given values, from the lowest precedence to the highest. */
function readSources(
  { file, env = {}, flags = {} }: ConfigInputs,
  table: ReadonlyMap<string, Setting<unknown>>,
): { given: GivenValue[]; problems: ConfigProblem[]; notices: string[] } {
  const inFile = file === undefined ? [] : fromFile(file)
  const explicit = [...fromEnvironment(env, table), ...fromFlags(flags)]
  const own = new Map([...inFile, ...explicit].map(({ name, value }) => [name, value]))
  const { kafka, imageDefaults } = containerSettings(env, (name) => own.get(name), table)
  const overridden = imageDefaults
    .filter(([name, value]) => own.has(name) && own.get(name) !== value && !explicit.some((each) => each.name === name))
    .map(([name, value]) => `the image replaces ${name} of ${file} with ${value}: set ${environmentName(name)} instead`)
  const sourceOf = (variable: string): string => `environment variable ${variable}`
  return {
    given: [
      ...[...kafka.values].map(([name, { value, variable }]) => ({
        name,
        givenAs: variable,
        value,
        source: sourceOf(variable),
      })),
      ...inFile,
      ...imageDefaults.map(([name, value]) => ({ name, givenAs: name, value, source: 'container image' })),
      ...explicit,
    ],
    problems: kafka.errors.map(({ variable, message }) => ({ name: variable, source: sourceOf(variable), message })),
    notices: [...kafka.notices, ...overridden],
  }
}

function fromFlags(flags: Readonly<Record<string, unknown>>): GivenValue[] {
  return Object.entries(flags)
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => ({ name, givenAs: name, value, source: 'flag' }))
}

function fromEnvironment(
  env: Readonly<Record<string, string | undefined>>,
  table: ReadonlyMap<string, Setting<unknown>>,
): GivenValue[] {
  const byVariable = new Map([...table.keys()].map((name) => [environmentName(name), name]))
  const given: GivenValue[] = []
  for (const [variable, value] of Object.entries(env)) {
    if (!variable.startsWith(ENV_PREFIX) || value === undefined || IGNORED_VARIABLES.includes(variable)) continue
    if (!byVariable.has(variable) && KUBERNETES_SERVICE_VARIABLE.test(variable)) continue
    given.push({
      name: byVariable.get(variable) ?? variable.slice(ENV_PREFIX.length).toLowerCase().replaceAll('__', '.'),
      givenAs: variable,
      value,
      source: `environment variable ${variable}`,
    })
  }
  return given
}

/**
 * Matches the keys `tls` and `peer.tls`. TOML does not allow both `tls` and `tls.cert.file` as keys, so `tls` is
 * rewritten to `"tls."` before parsing. {@link flatten} removes the trailing dot.
 */
const BARE_TLS_KEY = /^([ \t]*(?:peer\.)?)tls([ \t]*=)/gm

function fromFile(path: string): GivenValue[] {
  const source = `file ${path}`
  let document: Record<string, unknown>
  try {
    document = parseToml(decodeText(readFileSync(path)).replaceAll(BARE_TLS_KEY, '$1"tls."$2'))
  } catch (error) {
    // The parser's message continues with lines of the file, which may hold secrets.
    const what =
      error instanceof TomlError
        ? `is not valid TOML in line ${error.line}, column ${error.column}: ${error.message.split('\n')[0]}`
        : `cannot be read: ${messageOf(error)}`
    const message = `configuration ${source} ${what}`
    throw new ConfigError([{ name: path, source, message }])
  }
  const given: GivenValue[] = []
  flatten(document, '', (name, value) => {
    // Resolve paths against the configuration file, so that it can be moved together with its certificates.
    const isPath = typeof value === 'string' && value !== '' && isFilePath(name, value)
    given.push({ name, givenAs: name, value: isPath ? resolve(dirname(path), value) : value, source })
  })
  return given
}

/** Converts tables to dotted names: `[log] level = "info"` is the same as `log.level = "info"`. */
function flatten(table: object, prefix: string, visit: (name: string, value: unknown) => void): void {
  for (const [key, value] of Object.entries(table)) {
    const isTable = typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof Date)
    if (isTable) flatten(value, `${prefix}${key}.`, visit)
    else visit((prefix + key).replace(/\.$/, ''), value)
  }
}

function unknownSetting(entry: GivenValue, table: ReadonlyMap<string, unknown>): ConfigProblem {
  const nearest = nearestName(entry.name, [...table.keys()])
  const asGiven = (name: string) => (entry.givenAs === entry.name ? name : environmentName(name))
  const suggestion = nearest === null ? '' : `; did you mean ${asGiven(nearest)}?`
  return problem(entry, `unknown setting ${entry.givenAs} (from ${entry.source})${suggestion}`)
}

function badValue(entry: GivenValue, { allowed }: Setting<unknown>): ConfigProblem {
  const reason = topicDefaultType(entry.name)?.explain?.(String(entry.value))
  if (reason) return problem(entry, `${entry.name} (from ${entry.source}) is invalid: ${reason}`)
  const given = `${entry.name} = ${JSON.stringify(entry.value)} (from ${entry.source})`
  return problem(entry, `${given} is not allowed: it must be ${allowed}`)
}

function problem({ givenAs, source }: GivenValue, message: string): ConfigProblem {
  return { name: givenAs, source, message }
}

function isFilePath(name: string, value: string): boolean {
  return name.endsWith('.file') || (name === 'sasl.oauthbearer.jwks.endpoint.url' && !/^[a-z][\w+.-]*:/i.test(value))
}
