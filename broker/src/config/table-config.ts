/**
 * The topic configs of Iceberg tables. Only the form of a location is checked here, because a broker without tables
 * does not load the code that parses bucket URLs; see service/tables/location-check.ts.
 */

import { posix } from 'node:path'
import { StratalogError, splitFieldList, type TableSettings } from '@stratalog/proto'
import { DECLARED_TYPE_FORMS, parseDeclaredType } from '@stratalog/proto/field-types'
import { PARTITION_TERM_FORMS, parsePartitionBy } from '@stratalog/proto/table-settings'
import { trimValue } from './kafka-values.ts'
import type { ValueType } from './value-type.ts'

export interface TableConfig {
  /** Empty if the topic has no table. May contain `{topic}`. */
  readonly tableLocation: string
  readonly tableCommitIntervalMs: number
  readonly tableSnapshotRetentionMs: number
  readonly tableFields: string
  readonly tableMode: TableSettings['mode']
  readonly tableEnvelope: TableSettings['envelope']
  readonly tablePartitionBy: string
  readonly tableRetentionMs: number
  /** Empty if the table is in no other catalog. May contain `{topic}`. */
  readonly tableCatalog: string
}

export const TABLE_LOCATION = 'table.location'
export const TABLE_CATALOG = 'table.catalog'

const PLACEHOLDER = '{topic}'
const LOCATION_CHARS_MAX = 1024
/** Kafka's limit for the value of a setting. */
const FIELDS_CHARS_MAX = 32_767
const LOCATION_FORMS = 'an absolute path, file:///DIRECTORY or s3://BUCKET/PREFIX'

export const LOCATION_TYPE: ValueType = checkedText(`empty, or ${LOCATION_FORMS}`, locationProblem)

export const DEFAULT_LOCATION_TYPE: ValueType = checkedText(
  `empty, or ${LOCATION_FORMS} that contains ${PLACEHOLDER}`,
  (text) =>
    locationProblem(text) ??
    (text.includes(PLACEHOLDER) ? null : `it must contain ${PLACEHOLDER}, so that each topic has its own location`),
)

export const FIELDS_TYPE: ValueType = checkedText(
  `empty, or a list of NAME:TYPE with the types ${DECLARED_TYPE_FORMS}`,
  fieldsProblem,
)

export const PARTITION_BY_TYPE: ValueType = checkedText(`empty, none, or a list of ${PARTITION_TERM_FORMS}`, (text) => {
  const terms = parsePartitionBy(text)
  return typeof terms === 'string' ? terms : null
})

export const CATALOG_TYPE: ValueType = checkedText(
  `empty, or NAMESPACE.TABLE, which may contain ${PLACEHOLDER}`,
  (text) => {
    if (text.length > LOCATION_CHARS_MAX) return `it has ${text.length} characters; the limit is ${LOCATION_CHARS_MAX}`
    if (/^\w+:\/\//.test(text))
      return "it is the table's name in the catalog; the catalog's URL is an option of the writer"
    const isName = /^[^./{}\p{Cc}]+(\.[^./{}\p{Cc}]+)+$/u.test(text.replaceAll(PLACEHOLDER, 'topic'))
    return isName ? null : `it must be a namespace and a table name, such as sales.orders or sales.${PLACEHOLDER}`
  },
)

export function tableSettingsOf(config: TableConfig): TableSettings {
  return {
    mode: config.tableMode,
    envelope: config.tableEnvelope,
    partitionBy: config.tablePartitionBy,
    retentionMs: config.tableRetentionMs,
  }
}

/** Replaces `{topic}` in the value of `table.location`. */
export function expandLocation(location: string, topic: string): string {
  return location.replaceAll(PLACEHOLDER, topic)
}

/**
 * Returns INVALID_CONFIG if the location is that of another topic's table, contains it or is inside it; otherwise null.
 * @param others the other topics' names and values of `table.location`.
 */
export function checkLocationUnused(
  topic: string,
  location: string,
  others: Iterable<readonly [topic: string, location: string]>,
): StratalogError | null {
  const own = comparableLocation(expandLocation(location, topic))
  for (const [otherTopic, otherLocation] of others) {
    if (otherTopic === topic || otherLocation === '') continue
    const other = comparableLocation(expandLocation(otherLocation, otherTopic))
    if (!own.startsWith(other) && !other.startsWith(own)) continue
    const relation = own === other ? 'is already used by' : own.startsWith(other) ? 'is inside' : 'contains'
    const message = `${TABLE_LOCATION} ${JSON.stringify(location)} ${relation} the table of topic ${otherTopic}`
    const hint = `Give each topic its own directory or prefix, for example one that ends in /${PLACEHOLDER}.`
    return new StratalogError('INVALID_CONFIG', message, { hint, metadata: { key: TABLE_LOCATION } })
  }
  return null
}

/** A form that ends in `/`, and is the same for all spellings of a location. */
function comparableLocation(location: string): string {
  if (!/^(s3|file):/i.test(location)) return posix.normalize(`${location.replaceAll('\\', '/')}/`)
  const { protocol, host, pathname, searchParams } = new URL(location)
  const path = posix.normalize(`/${decodeURIComponent(pathname)}/`)
  if (protocol === 'file:') return path
  return `s3 ${searchParams.get('endpoint')?.replace(/\/+$/, '') ?? ''} ${host}${path}`
}

/** @param problemOf returns why a non-empty value is invalid, or null. */
function checkedText(allowed: string, problemOf: (text: string) => string | null): ValueType {
  const explain = (text: string): string | null => (trimValue(text) === '' ? null : problemOf(trimValue(text)))
  const normalize = (text: string): string | null => (explain(text) === null ? trimValue(text) : null)
  return { kind: 'text', kafkaType: 'string', allowed, choices: [], normalize, explain }
}

/** The result never quotes the location, which may contain a secret. */
function locationProblem(text: string): string | null {
  if (text.length > LOCATION_CHARS_MAX) return `it has ${text.length} characters; the limit is ${LOCATION_CHARS_MAX}`
  if (/\p{Cc}/u.test(text)) return 'it contains a control character'
  if (/[{}]/.test(text.replaceAll(PLACEHOLDER, ''))) return `the only placeholder is ${PLACEHOLDER}`
  if (text.startsWith('~')) return '~ is not expanded; write the absolute path'
  if (/^(\/|[a-z]:[\\/])/i.test(text)) return /[?#]/.test(text) ? 'its path must not contain ? or #' : null
  if (/^(s3:\/\/|file:\/)/i.test(text)) return urlProblem(text)
  const scheme = /^([a-z][a-z0-9+.-]{0,20}):\/\//i.exec(text)?.[1]
  const reason =
    scheme === undefined
      ? 'it is a relative path, which brokers and writers would resolve differently'
      : `the scheme ${scheme} is not supported`
  return `${reason}; use ${LOCATION_FORMS}`
}

function urlProblem(text: string): string | null {
  if (/^[^/]*\/\/([^/]*@|[^/]*:[^?]*@)/.test(text)) {
    return 'it must not contain credentials; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or the parameter credentials'
  }
  const [path = '', ...parameters] = text.split('?')
  const isFile = /^file:/i.test(text)
  if (text.includes('#') || /%(3f|23)/i.test(path) || (isFile && parameters.length > 0)) {
    return 'its path must not contain ? or #'
  }
  if (parameters.join('').includes(PLACEHOLDER)) return `its parameters must not contain ${PLACEHOLDER}`
  if (/%.?\{/.test(path)) return 'it is not a valid URL'
  try {
    const { host, pathname } = new URL(expandLocation(text, 'topic'))
    decodeURIComponent(pathname)
    return isFile && host !== '' ? 'its path must be absolute, as in file:///mnt/tables' : null
  } catch {
    return 'it is not a valid URL'
  }
}

function fieldsProblem(text: string): string | null {
  if (text.length > FIELDS_CHARS_MAX) return `it has ${text.length} characters; the limit is ${FIELDS_CHARS_MAX}`
  const fields = splitFieldList(text)
  if (typeof fields === 'string') return fields
  const names = new Set<string>()
  for (const { name, type } of fields) {
    if (name === '') return 'a field has no name'
    const field = `the field ${JSON.stringify(name.slice(0, 100))}`
    const parsed = parseDeclaredType(type ?? '')
    if (typeof parsed === 'string') {
      return `${field} has ${type ? `the type ${JSON.stringify(type.slice(0, 100))}` : 'no type'}; ${parsed}`
    }
    if (names.has(name)) return `${field} is listed twice`
    names.add(name)
  }
  return null
}
