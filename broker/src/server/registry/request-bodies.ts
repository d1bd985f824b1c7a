/** Validates the bodies of registry requests. A field that this registry cannot honour is rejected, not ignored. */
import { shortText } from '@stratalog/proto'
import {
  ATTRIBUTE_BYTES_MAX,
  COMPATIBILITY_LEVELS,
  checkSchemaSize,
  invalidSchema,
  REGISTRY_MODES,
  type RegistryMode,
  registryError,
  SCHEMA_TYPES,
  type SchemaMetadata,
  type SchemaReference,
  type SchemaType,
} from '@stratalog/registry'
import { INT32_MAX, isPositiveInt32, type RegistryConfig } from '@stratalog/registry/state'
import type { SchemaRequest } from '../../service/schemas/registry-parts.ts'
import { checkedSubject, isGuid, isObject, type RouteRequest } from './route-request.ts'

/** `subject`, `ts` and `deleted` are accepted so that a response can be sent back as a request. */
const SCHEMA_FIELDS = [
  'schema',
  'schemaType',
  'references',
  'metadata',
  'id',
  'version',
  'guid',
  'subject',
  'ts',
  'deleted',
]
const CONFIG_FLAGS = ['normalize', 'validateNewSchemas']
const METADATA_FIELDS = ['properties', 'tags', 'sensitive']
/** Parts of Confluent's data contracts, and other settings that this registry does not implement. */
const UNSUPPORTED_FIELDS = [
  'ruleSet',
  'schemaTagsToAdd',
  'schemaTagsToRemove',
  'propagateSchemaTags',
  'alias',
  'aliasForDeks',
  'compatibilityGroup',
  'compatibilityPolicy',
  'defaultMetadata',
  'overrideMetadata',
  'defaultRuleSet',
  'overrideRuleSet',
  'validateFields',
  'validateRules',
]

export function schemaRequestOf(request: RouteRequest): SchemaRequest {
  const { subject, body } = request
  checkFields(body, SCHEMA_FIELDS)
  const { schema, references = [], metadata } = body
  if (schema === undefined || (typeof schema === 'string' && schema.trim() === '')) throw invalidSchema('Empty schema')
  if (typeof schema !== 'string') throw invalidSchema('the field schema must be a string that contains the schema')
  checkSchemaSize(schema)
  if (!Array.isArray(references)) throw invalidSchema('the field references must be an array')
  const definition = {
    schemaType: schemaTypeOf(body['schemaType']),
    schema,
    references: references.map(referenceOf),
    metadata: metadata === undefined ? undefined : metadataOf(metadata),
  }
  if (JSON.stringify([definition.references, definition.metadata]).length > ATTRIBUTE_BYTES_MAX) {
    throw registryError('schemaTooLarge', `The references and metadata have more than ${ATTRIBUTE_BYTES_MAX} bytes`)
  }
  const id = optionalNumber(body, 'id')
  const guid = body['guid'] || null
  if (guid !== null && !isGuid(guid)) throw invalidSchema('the field guid must be a UUID in lowercase')
  const isNormalized = request.flag('normalize')
  return {
    subject,
    definition,
    isNormalized,
    isForced: request.flag('force'),
    id,
    version: optionalNumber(body, 'version'),
    guid: id === null ? null : guid,
  }
}

export function configOf({ body }: RouteRequest): RegistryConfig {
  checkFields(body, ['compatibility', 'compatibilityLevel', ...CONFIG_FLAGS])
  const { compatibility = body['compatibilityLevel'] } = body
  const compatibilityLevel = choiceOf(COMPATIBILITY_LEVELS, compatibility)
  const flags = Object.entries(body).filter(([name]) => CONFIG_FLAGS.includes(name))
  if (compatibilityLevel === undefined && (compatibility !== undefined || flags.length === 0)) {
    const text = `Invalid compatibility level. Valid values are ${COMPATIBILITY_LEVELS.join(', ').toLowerCase()}`
    throw registryError('invalidCompatibilityLevel', text)
  }
  for (const [name, value] of flags) {
    if (typeof value !== 'boolean') throw registryError(422, `${name} must be true or false`)
  }
  return { ...(compatibilityLevel && { compatibilityLevel }), ...Object.fromEntries(flags) }
}

/** Returns null if the request clears the mode. */
export function modeOf({ body }: RouteRequest): RegistryMode | null {
  checkFields(body, ['mode'])
  if (body['mode'] === undefined) return null
  const mode = choiceOf(REGISTRY_MODES, body['mode'])
  if (mode !== undefined) return mode
  throw registryError('invalidMode', `Invalid mode. Valid values are ${REGISTRY_MODES.join(', ')}`)
}

function checkFields(object: Readonly<Record<string, unknown>>, known: readonly string[]): void {
  for (const [name, value] of Object.entries(object)) {
    if (known.includes(name)) continue
    if (!UNSUPPORTED_FIELDS.includes(name)) throw registryError(422, `Unrecognized field: ${shortText(name, 100)}`)
    if (isUnset(value) || (isObject(value) && Object.values(value).every(isUnset))) continue
    throw registryError(
      name === 'ruleSet' ? 'invalidRuleSet' : 'notPermitted',
      `This registry does not support ${name}`,
    )
  }
}

/** Clients send empty values for the fields that they do not use. */
function isUnset(value: unknown): boolean {
  return !value || (typeof value === 'object' && Object.keys(value).length === 0)
}

function choiceOf<Choice extends string>(choices: readonly Choice[], value: unknown): Choice | undefined {
  return typeof value === 'string' ? choices.find((choice) => choice === value.toUpperCase()) : undefined
}

function schemaTypeOf(value: unknown): SchemaType {
  const schemaType = value === undefined || value === '' ? 'AVRO' : choiceOf(SCHEMA_TYPES, value)
  if (schemaType !== undefined) return schemaType
  throw invalidSchema(
    `Invalid schema type ${typeof value === 'string' ? shortText(value, 50) : typeof value}; use one of ${SCHEMA_TYPES.join(', ')}`,
  )
}

/** Clients send 0 or -1 for an unset number. */
function optionalNumber(body: Readonly<Record<string, unknown>>, name: 'id' | 'version'): number | null {
  const value = body[name]
  if (value === undefined || value === 0 || value === -1) return null
  if (isPositiveInt32(value)) return value
  throw registryError(
    name === 'id' ? 422 : 'invalidVersion',
    `The field ${name} must be an integer from 1 to ${INT32_MAX}`,
  )
}

function referenceOf(json: unknown, index: number): SchemaReference {
  const { name, subject, version } = isObject(json) ? json : ({} as Record<string, unknown>)
  const number = version === 'latest' ? -1 : typeof version === 'string' ? Number(version) : version
  if (
    typeof name !== 'string' ||
    name === '' ||
    typeof subject !== 'string' ||
    !(number === -1 || isPositiveInt32(number))
  ) {
    throw invalidSchema(`reference ${index} must have a name, a subject and a version`)
  }
  return { name, subject: checkedSubject(subject), version: number as number }
}

/** Returns the metadata with sorted keys, so that equal metadata has equal JSON; undefined if it is empty. */
function metadataOf(json: unknown): SchemaMetadata | undefined {
  if (!isObject(json)) throw invalidSchema('the field metadata must be an object')
  checkFields(json, METADATA_FIELDS)
  if (!isUnset(json['sensitive']))
    throw registryError('notPermitted', 'This registry does not encrypt sensitive metadata')
  const isText = (value: unknown): boolean => typeof value === 'string'
  const properties = sortedMap('properties', json['properties'], isText, 'strings')
  const tags = sortedMap(
    'tags',
    json['tags'],
    (value) => Array.isArray(value) && value.every(isText),
    'arrays of strings',
  )
  return properties === null && tags === null ? undefined : { ...(tags && { tags }), ...(properties && { properties }) }
}

function sortedMap(name: string, json: unknown, isValid: (value: unknown) => boolean, expected: string): object | null {
  if (isUnset(json)) return null
  if (!isObject(json) || !Object.values(json).every(isValid))
    throw invalidSchema(`metadata.${name} must map names to ${expected}`)
  return Object.fromEntries(Object.entries(json).sort(([a], [b]) => (a < b ? -1 : 1)))
}
