/** The options of the Avro, Protobuf and JSON Schema serializers, and their validation. */
import { checkOptions, messageOf, type OptionNames } from '@stratalog/proto'
import {
  connectSchemaRegistry,
  type SchemaDefinition,
  type SchemaReference,
  type SchemaRegistryClient,
  type SchemaRegistryOptions,
  type SchemaType,
} from '@stratalog/registry/client'
import { checkedInteger, invalidOption, type NumberRange } from '../option-check.ts'

/** The options that all formats share. A deserializer needs none. */
export interface SchemaSerdeOptions {
  /** The subject, or a function that is called once for each topic. Default: `TOPIC-key` or `TOPIC-value`. */
  readonly subject?: string | ((topic: string, part: 'key' | 'value') => string) | undefined
  /** The schemas that `schema` imports. */
  readonly references?: readonly SchemaReference[] | undefined
  /** Whether `schema` is registered if the subject lacks it; Confluent's `auto.register.schemas`. Default true. */
  readonly autoRegister?: boolean | undefined
  /** Whether the registry normalizes `schema` before it compares it; Confluent's `normalize.schemas`. Default false. */
  readonly normalize?: boolean | undefined
  /** Writes with this version of the subject, instead of `schema`. Default: the latest. */
  readonly version?: number | 'latest' | undefined
  /** Writes with the schema that has this id, instead of `schema`; Confluent's `use.schema.id`. */
  readonly id?: number | undefined
  /** How often the latest version, or the id of `schema`, is requested again; 1..86,400,000 ms, default 60,000. */
  readonly refreshMs?: number | undefined
  /** Another registry, by URL or as a client. Default: that of the client's cluster, with the client's credentials. */
  readonly registry?: string | SchemaRegistryOptions | SchemaRegistryClient | undefined
}

export interface AvroOptions extends SchemaSerdeOptions {
  /** The schema to write with, as JSON text or an object. For a deserializer it is the reader schema. */
  readonly schema?: string | object | undefined
}

export interface ProtobufOptions extends SchemaSerdeOptions {
  /** The schema to write with: the text of a `.proto` file. */
  readonly schema?: string | undefined
  /** The message's full or unqualified name. By default, the file's first message is written, and any is read. */
  readonly message?: string | undefined
}

export interface JsonSchemaOptions extends SchemaSerdeOptions {
  /** The schema to write with, as JSON text or an object. */
  readonly schema?: string | object | undefined
  /** Whether a deserializer validates each value against the writer's schema. Default true. */
  readonly validateOnRead?: boolean | undefined
}

export interface SchemaSerdeConfig {
  readonly schemaType: SchemaType
  /** The application's schema; null if the registry provides it. */
  readonly definition: SchemaDefinition | null
  readonly subject: SchemaSerdeOptions['subject']
  readonly autoRegister: boolean
  readonly normalize: boolean
  readonly version: number | 'latest'
  readonly id: number | null
  /** Infinity if a version or an id is pinned. */
  readonly refreshMs: number
  readonly message: string | undefined
  readonly validateOnRead: boolean
  /** null = the registry of the client's cluster. */
  readonly registry: SchemaRegistryClient | null
}

type AnyOptions = AvroOptions & JsonSchemaOptions & Pick<ProtobufOptions, 'message'>

const COMMON_NAMES: OptionNames<AvroOptions> = {
  schema: true,
  subject: true,
  references: 'list',
  autoRegister: true,
  normalize: true,
  version: true,
  id: true,
  refreshMs: true,
  registry: true,
}
const FORMATS = {
  AVRO: { name: 'avro', optionNames: COMMON_NAMES },
  PROTOBUF: { name: 'protobuf', optionNames: { ...COMMON_NAMES, message: true } },
  JSON: { name: 'jsonSchema', optionNames: { ...COMMON_NAMES, validateOnRead: true } },
} as const
const REFERENCE_NAMES: OptionNames<SchemaReference> = { name: true, subject: true, version: true }
const ID_RANGE: NumberRange = { default: 0, min: 1, max: 2 ** 31 - 1 }
const REFRESH_MS: NumberRange = { default: 60_000, min: 1, max: 86_400_000 }

/** Errors: INVALID_CONFIG naming the option, its value and what is allowed. */
export function resolveSchemaOptions(schemaType: SchemaType, options: AnyOptions): SchemaSerdeConfig {
  const { name, optionNames } = FORMATS[schemaType]
  checkOptions(name, options as AvroOptions, optionNames)
  checkCombination(options)
  const { schema, subject, version = 'latest', id, message } = options
  if (subject !== undefined && typeof subject !== 'function') checkedName('subject', subject)
  const isPinned = id !== undefined || version !== 'latest'
  const references = Array.from(options.references ?? [], checkedReference)
  return {
    schemaType,
    definition: schema === undefined ? null : { schemaType, schema: schemaText(schemaType, schema), references },
    subject,
    autoRegister: checkedFlag('autoRegister', options.autoRegister ?? true),
    normalize: checkedFlag('normalize', options.normalize ?? false),
    version: version === 'latest' ? version : checkedInteger('version', version, ID_RANGE),
    id: id === undefined ? null : checkedInteger('id', id, ID_RANGE),
    refreshMs: isPinned ? Infinity : checkedInteger('refreshMs', options.refreshMs, REFRESH_MS),
    message: message === undefined ? undefined : checkedName('message', message),
    validateOnRead: checkedFlag('validateOnRead', options.validateOnRead ?? true),
    registry: registryOf(options.registry),
  }
}

/** Errors: INVALID_CONFIG. */
export function checkedName(option: string, value: string): string {
  if (typeof value === 'string' && value !== '') return value
  throw invalidOption(option, value, 'a string that is not empty')
}

/** Rejects the options that would have no effect. */
function checkCombination(options: AnyOptions): void {
  const [source, otherSource] = (['schema', 'version', 'id'] as const).filter((name) => options[name] !== undefined)
  if (otherSource !== undefined) throw invalidOption(otherSource, options[otherSource], `omitted if ${source} is set`)
  if (source === 'schema') return
  if (options.refreshMs !== undefined && source !== undefined && options.version !== 'latest') {
    throw invalidOption('refreshMs', options.refreshMs, `omitted if ${source} is set`)
  }
  for (const name of ['autoRegister', 'normalize', 'references'] as const) {
    if (options[name]) throw invalidOption(name, 'set', 'omitted unless schema is set')
  }
}

function schemaText(schemaType: SchemaType, schema: string | object): string {
  if (typeof schema === 'string') return checkedName('schema', schema)
  if (schemaType === 'PROTOBUF') throw invalidOption('schema', typeof schema, 'the text of a .proto file')
  const expected = 'JSON text, or an object that has a JSON form'
  if (typeof schema !== 'object' || schema === null) throw invalidOption('schema', schema, expected)
  if (schema instanceof Uint8Array) throw invalidOption('schema', 'bytes', expected)
  // The JSON Schema that a validator generates may have the first of these properties too.
  if ('~standard' in schema && 'parse' in schema) {
    throw invalidOption('schema', 'a validator', `${expected}; pass a validator to json()`)
  }
  try {
    return JSON.stringify(schema)
  } catch (error) {
    throw invalidOption('schema', `not JSON (${messageOf(error)})`, expected)
  }
}

function checkedReference(reference: SchemaReference, index: number): SchemaReference {
  const option = `references[${index}]`
  checkOptions(option, reference, REFERENCE_NAMES)
  return {
    name: checkedName(`${option}.name`, reference.name),
    subject: checkedName(`${option}.subject`, reference.subject),
    version: checkedInteger(`${option}.version`, reference.version ?? Number.NaN, ID_RANGE),
  }
}

function checkedFlag(option: string, value: boolean): boolean {
  if (typeof value === 'boolean') return value
  throw invalidOption(option, value, 'true or false')
}

function registryOf(registry: SchemaSerdeOptions['registry']): SchemaRegistryClient | null {
  if (registry === undefined) return null
  if (typeof registry === 'string') return connectSchemaRegistry(registry)
  if (typeof registry !== 'object' || registry === null) {
    throw invalidOption('registry', registry, 'a URL, an object with a url, or a SchemaRegistryClient')
  }
  // `instanceof` would reject a client from another installed copy of this package.
  return 'sourceOf' in registry ? registry : connectSchemaRegistry(registry)
}
