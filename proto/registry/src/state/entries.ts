/**
 * The entries that make up a registry, and their form as records of the compacted topic `__stratalog_schemas`. Backups
 * store the same entries. docs/log-format.md describes the format.
 */
import { messageOf, StratalogError } from '@stratalog/proto'
import {
  COMPATIBILITY_LEVELS,
  type CompatibilityLevel,
  REGISTRY_MODES,
  type RegistryMode,
  SCHEMA_TYPES,
  type SchemaDefinition,
} from '../schema-types.ts'

/** The greatest schema id and version. */
export const INT32_MAX: number = 2 ** 31 - 1

export interface StoredSchema extends SchemaDefinition {
  readonly guid: string
  /** A hash of the type, text and references. */
  readonly digest: string
  /** The same hash of the normalized schema. */
  readonly normalDigest: string
}

export interface StoredVersion {
  readonly id: number
  /** Whether the version is soft-deleted. */
  readonly deleted: boolean
}

export interface RegistryConfig {
  readonly compatibilityLevel?: CompatibilityLevel | undefined
  readonly normalize?: boolean | undefined
  /** False accepts new schemas with defects that do not prevent decoding. Default: true. */
  readonly validateNewSchemas?: boolean | undefined
}

export interface IdSequence {
  /** The greatest id that was ever issued or imported. */
  readonly lastId: number
  /** The count of recoveries from a lost majority when that id was issued. */
  readonly recoveryCount: number
}

/** A null value deletes the entry. A null subject stands for the whole registry. */
export type RegistryEntry =
  | { readonly kind: 'schema'; readonly id: number; readonly value: StoredSchema | null }
  | {
      readonly kind: 'version'
      readonly subject: string
      readonly version: number
      readonly value: StoredVersion | null
    }
  | { readonly kind: 'config'; readonly subject: string | null; readonly value: RegistryConfig | null }
  | { readonly kind: 'mode'; readonly subject: string | null; readonly value: RegistryMode | null }
  | { readonly kind: 'sequence'; readonly value: IdSequence }

/** The properties of each kind's key, in order. */
const KEY_PROPERTIES: Readonly<Record<RegistryEntry['kind'], string[]>> = {
  schema: ['kind', 'id'],
  version: ['kind', 'subject', 'version'],
  config: ['kind', 'subject'],
  mode: ['kind', 'subject'],
  sequence: ['kind'],
}

/** The record key, which identifies the entry. */
export function keyOfEntry(entry: RegistryEntry): string {
  return JSON.stringify(entry, KEY_PROPERTIES[entry.kind])
}

export function encodeEntry(entry: RegistryEntry): { readonly key: Buffer; readonly value: Buffer | null } {
  const value = entry.value === null ? null : Buffer.from(JSON.stringify(entry.value))
  return { key: Buffer.from(keyOfEntry(entry)), value }
}

/** Errors: CORRUPT_MESSAGE. */
export function decodeEntry(key: Buffer | null, value: Buffer | null): RegistryEntry {
  try {
    return checkedEntry({ ...JSON.parse(String(key)), value: value === null ? null : JSON.parse(String(value)) })
  } catch (cause) {
    throw new StratalogError('CORRUPT_MESSAGE', `a record of the schema registry is invalid: ${messageOf(cause)}`, {
      cause,
    })
  }
}

/** Validates parsed JSON. Errors: INVALID_REQUEST. */
export function checkedEntry(json: unknown): RegistryEntry {
  const entry = json as RegistryEntry
  if (isObject(entry) && isValidEntry(entry)) return entry
  throw new StratalogError(
    'INVALID_REQUEST',
    `${JSON.stringify(json)?.slice(0, 200)} is not an entry of a schema registry`,
  )
}

export function isPositiveInt32(value: unknown): value is number {
  return Number.isInteger(value) && (value as number) > 0 && (value as number) <= INT32_MAX
}

function isValidEntry(entry: RegistryEntry): boolean {
  switch (entry.kind) {
    case 'schema':
      return isPositiveInt32(entry.id) && (entry.value === null || isValidSchema(entry.value))
    case 'version': {
      const { subject, version, value } = entry
      const isValidValue = value === null || (isPositiveInt32(value?.id) && typeof value.deleted === 'boolean')
      return typeof subject === 'string' && isPositiveInt32(version) && isValidValue
    }
    case 'config':
      return isScope(entry.subject) && (entry.value === null || isValidConfig(entry.value))
    case 'mode':
      return isScope(entry.subject) && (entry.value === null || REGISTRY_MODES.includes(entry.value))
    case 'sequence':
      return isPositiveInt32(entry.value?.lastId) && Number.isSafeInteger(entry.value.recoveryCount)
    default:
      return false
  }
}

function isValidSchema(value: StoredSchema): boolean {
  if (!isObject(value) || !SCHEMA_TYPES.includes(value.schemaType) || !Array.isArray(value.references)) return false
  const { schema, guid, digest, normalDigest, references, metadata } = value
  const texts = [schema, guid, digest, normalDigest, ...references.flatMap((each) => [each?.name, each?.subject])]
  return (
    texts.every((text) => typeof text === 'string') &&
    references.every(({ version }) => isPositiveInt32(version)) &&
    (metadata === undefined || isObject(metadata))
  )
}

function isValidConfig(config: RegistryConfig): boolean {
  if (!isObject(config)) return false
  const { compatibilityLevel = 'NONE', normalize = false, validateNewSchemas = true } = config
  return (
    COMPATIBILITY_LEVELS.includes(compatibilityLevel) &&
    typeof normalize === 'boolean' &&
    typeof validateNewSchemas === 'boolean'
  )
}

function isScope(subject: unknown): boolean {
  return subject === null || typeof subject === 'string'
}

function isObject(value: unknown): boolean {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
