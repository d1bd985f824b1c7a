/** A client of the Confluent Schema Registry API, which Stratalog's brokers and other registries serve. */
import { checkOptions, fallbackOn, isStratalogError, type OptionNames, StratalogError } from '@stratalog/proto'
import { checkSourceSize } from '../formats/check-limits.ts'
import { invalidSchema } from '../formats/format.ts'
import {
  type CompatibilityLevel,
  type RegistryMode,
  SCHEMA_TYPES,
  type SchemaDefinition,
  type SchemaKey,
  type SchemaMetadata,
  type SchemaReference,
  type SchemaResolver,
  type SchemaSource,
  type SchemaType,
  type SubjectVersion,
} from '../schema-types.ts'
import type { RegistryCallOptions, RegistryRequest, RegistryTransport } from './transport.ts'

/** A schema to register, look up or check. */
export interface NewSchema {
  /** Default `AVRO`. */
  readonly schemaType?: SchemaType | undefined
  readonly schema: string
  readonly references?: readonly SchemaReference[] | undefined
  readonly metadata?: SchemaMetadata | undefined
  /** This and the next two fields keep what another registry has assigned. They require import mode. */
  readonly id?: number | undefined
  readonly version?: number | undefined
  readonly guid?: string | undefined
}

export interface CompatibilityReport {
  readonly isCompatible: boolean
  /** The reasons why the schema is incompatible. */
  readonly messages: readonly string[]
}

/** The configuration of a subject or registry. Other registries have further fields. */
export interface SchemaConfig {
  readonly compatibilityLevel?: CompatibilityLevel | undefined
  /** Whether schemas are normalized before they are registered or looked up. */
  readonly normalize?: boolean | undefined
  /** False accepts new schemas with defects that do not prevent decoding. Default true. */
  readonly validateNewSchemas?: boolean | undefined
}

/** Call options plus boolean flags of the API, which are sent as query parameters. */
export type RegistryOptions<Flag extends string = never> = RegistryCallOptions & {
  readonly [Name in Flag]?: boolean | undefined
}

type Version = number | 'latest'

/** Where Apicurio 2 ends a list, with no way to read the rest. */
const TRUNCATED_LIST_LENGTH = 1000
const CALL_OPTION_NAMES: OptionNames<RegistryCallOptions> = { signal: true, timeoutMs: true }

/**
 * Errors of all methods: SCHEMA_NOT_FOUND, INVALID_SCHEMA, INCOMPATIBLE_SCHEMA and SCHEMA_REQUEST_REJECTED, with the
 * API's code in `metadata.registryCode`; SCHEMA_REGISTRY_UNAVAILABLE; authorization errors. A null subject stands for
 * the whole registry.
 */
export class SchemaRegistryClient implements SchemaResolver {
  readonly #transport: RegistryTransport

  constructor(transport: RegistryTransport) {
    this.#transport = transport
  }

  /** @param options `deleted` includes soft-deleted subjects, and likewise versions in the other methods. */
  subjects(options: RegistryOptions<'deleted'> = {}): Promise<string[]> {
    return this.#list(['subjects'], options)
  }

  versions(subject: string, options: RegistryOptions<'deleted'> = {}): Promise<number[]> {
    return this.#list(['subjects', subject, 'versions'], options)
  }

  async version(
    subject: string,
    version: Version = 'latest',
    options: RegistryOptions<'deleted'> = {},
  ): Promise<SubjectVersion> {
    return withDefaults(await this.#call('GET', ['subjects', subject, 'versions', version], options, ['deleted']))
  }

  /** Returns a schema by its id or GUID. */
  async schema(key: SchemaKey, options: RegistryOptions = {}): Promise<SchemaDefinition> {
    return withDefaults(
      await this.#call('GET', ['schemas', typeof key === 'number' ? 'ids' : 'guids', key], options, []),
    )
  }

  /** Lists the versions that have a schema. */
  versionsWithId(
    id: number,
    options: RegistryOptions<'deleted'> = {},
  ): Promise<Pick<SubjectVersion, 'subject' | 'version'>[]> {
    return this.#list(['schemas', 'ids', id, 'versions'], options)
  }

  /** Registers a schema unless the subject already has it, and returns its id. */
  async register(subject: string, schema: NewSchema, options: RegistryOptions<'normalize'> = {}): Promise<number> {
    const { id } = await this.#call<{ id: number }>(
      'POST',
      ['subjects', subject, 'versions'],
      options,
      ['normalize'],
      schema,
    )
    return id
  }

  /** Finds the version of a subject that has this schema. */
  async lookUp(
    subject: string,
    schema: NewSchema,
    options: RegistryOptions<'normalize' | 'deleted'> = {},
  ): Promise<SubjectVersion> {
    return withDefaults(await this.#call('POST', ['subjects', subject], options, ['normalize', 'deleted'], schema))
  }

  /** @param version the version to compare with; null = those that a registration would check. */
  async check(
    subject: string,
    schema: NewSchema,
    version: Version | null = null,
    options: RegistryOptions = {},
  ): Promise<CompatibilityReport> {
    const path = ['compatibility', 'subjects', subject, 'versions', ...(version === null ? [] : [version])]
    const report = await this.#call<{ is_compatible: boolean; messages?: string[] }>(
      'POST',
      path,
      options,
      [],
      schema,
      'verbose=true',
    )
    return { isCompatible: report.is_compatible, messages: report.messages ?? [] }
  }

  /** Returns the deleted versions. A `permanent` deletion must follow a soft one. */
  deleteSubject(subject: string, options: RegistryOptions<'permanent'> = {}): Promise<number[]> {
    return this.#call('DELETE', ['subjects', subject], options, ['permanent'])
  }

  deleteVersion(subject: string, version: Version, options: RegistryOptions<'permanent'> = {}): Promise<number> {
    return this.#call('DELETE', ['subjects', subject, 'versions', version], options, ['permanent'])
  }

  /** @param options `defaultToGlobal` returns the registry's level if the subject has none, instead of an error. */
  async compatibility(
    subject: string | null,
    options: RegistryOptions<'defaultToGlobal'> = {},
  ): Promise<CompatibilityLevel> {
    return (await this.config(subject, options)).compatibilityLevel!
  }

  /** @param level null removes the setting. */
  async setCompatibility(
    subject: string | null,
    level: CompatibilityLevel | null,
    options: RegistryOptions = {},
  ): Promise<void> {
    if (level === null) await this.#call('DELETE', scopePath('config', subject), options, [])
    else await this.#call('PUT', scopePath('config', subject), options, [], { compatibility: level })
  }

  /** Like {@link compatibility}, but returns the whole configuration. */
  config(subject: string | null, options: RegistryOptions<'defaultToGlobal'> = {}): Promise<SchemaConfig> {
    return this.#call('GET', scopePath('config', subject), options, ['defaultToGlobal'])
  }

  /** Sets the given fields, and keeps the others. */
  async setConfig(subject: string | null, config: SchemaConfig, options: RegistryOptions = {}): Promise<void> {
    const { compatibilityLevel: compatibility, ...others } = config
    await this.#call('PUT', scopePath('config', subject), options, [], { compatibility, ...others })
  }

  async mode(subject: string | null, options: RegistryOptions<'defaultToGlobal'> = {}): Promise<RegistryMode> {
    return (await this.#call<{ mode: RegistryMode }>('GET', scopePath('mode', subject), options, ['defaultToGlobal']))
      .mode
  }

  /**
   * @param mode null removes the setting.
   * @param options `force` allows import mode although there are schemas.
   */
  async setMode(
    subject: string | null,
    mode: RegistryMode | null,
    options: RegistryOptions<'force'> = {},
  ): Promise<void> {
    if (mode === null) await this.#call('DELETE', scopePath('mode', subject), options, ['force'])
    else await this.#call('PUT', scopePath('mode', subject), options, ['force'], { mode })
  }

  async resolve(key: SchemaKey, signal?: AbortSignal, timeoutMs?: number): Promise<SchemaSource | null> {
    const definition = await this.schema(key, { signal, timeoutMs }).catch(fallbackOn('SCHEMA_NOT_FOUND', null))
    return definition === null ? null : await this.sourceOf(definition, { signal, timeoutMs })
  }

  /** Fetches the direct and indirect references of a schema. */
  async sourceOf(
    { schemaType, schema, references }: SchemaDefinition,
    options: RegistryOptions = {},
  ): Promise<SchemaSource> {
    const dependencies: { name: string; schema: string }[] = []
    const seenNames = new Set<string>()
    let totalChars = schema.length
    const visit = async ({ name, subject, version }: SchemaReference): Promise<void> => {
      if (seenNames.has(name)) return
      seenNames.add(name)
      const referenced = await this.version(subject, version, { ...options, deleted: true }).catch((error: unknown) => {
        if (!isStratalogError(error, 'SCHEMA_NOT_FOUND')) throw error
        throw invalidSchema(`the referenced subject '${subject}' has no version ${version}`, error)
      })
      totalChars += referenced.schema.length
      checkSourceSize(seenNames.size, totalChars)
      for (const reference of referenced.references) await visit(reference)
      dependencies.push({ name, schema: referenced.schema })
    }
    for (const reference of references) await visit(reference)
    return { schemaType, schema, dependencies }
  }

  /** Reads all pages. No registry marks a list as incomplete, and some ignore `offset`. */
  async #list<Item>(segments: readonly (string | number)[], options: RegistryOptions<'deleted'>): Promise<Item[]> {
    const items = new Map<string, Item>()
    for (let offset = 0; ;) {
      // Apicurio filters a page after it has cut it, so only a limit reaches past other kinds of artifacts.
      const parameter = offset === 0 ? undefined : `offset=${offset}&limit=1000000`
      const request = this.#call<Item[]>('GET', segments, options, ['deleted'], undefined, parameter)
      const page = await (offset === 0 ? request : request.catch(fallbackOn('SCHEMA_NOT_FOUND', [])))
      if (!Array.isArray(page)) throw unexpectedResponse(`the list of ${segments.at(-1)} is no array`)
      const knownCount = items.size
      for (const item of page) items.set(JSON.stringify(item), item)
      offset += page.length
      if (items.size > knownCount) continue
      if (page.length !== TRUNCATED_LIST_LENGTH) return [...items.values()]
      const text = `the registry lists exactly ${page.length} ${segments.at(-1)} and ignores the offset, so some may be missing`
      throw new StratalogError('SCHEMA_REQUEST_REJECTED', text, {
        hint: "Raise the registry's limit, such as registry.ccompat.max-subjects. If the list is complete, add an entry.",
      })
    }
  }

  /** @param flags the options that this call accepts besides the call options. */
  async #call<Response>(
    method: RegistryRequest['method'],
    segments: readonly (string | number)[],
    options: RegistryOptions<string> | RegistryCallOptions,
    flags: readonly string[],
    body?: object,
    parameter?: string,
  ): Promise<Response> {
    const flagNames = Object.fromEntries(flags.map((name) => [name, true]))
    checkOptions('a schema registry call', options, { ...CALL_OPTION_NAMES, ...flagNames })
    if (segments.some((each) => each === '' || (typeof each !== 'string' && typeof each !== 'number'))) {
      throw new StratalogError('INVALID_REQUEST', 'a subject must be a non-empty string, and a version or id a number')
    }
    const setFlags = flags.filter((name) => (options as Record<string, unknown>)[name] === true)
    const query = [...setFlags.map((name) => `${name}=true`), ...(parameter === undefined ? [] : [parameter])].join('&')
    const path = `/${segments.map(encodeURIComponent).join('/')}${query === '' ? '' : `?${query}`}`
    const { signal, timeoutMs } = options as RegistryCallOptions
    const request = { method, path, body: body === undefined ? '' : JSON.stringify(body) }
    const text = await this.#transport(request, { signal, timeoutMs })
    try {
      return JSON.parse(text) as Response
    } catch (cause) {
      throw unexpectedResponse(`the response to ${method} ${path} is not JSON`, cause)
    }
  }
}

function scopePath(resource: string, subject: string | null): string[] {
  return subject === null ? [resource] : [resource, subject]
}

/** Registries omit the type of an Avro schema, and empty references. */
function withDefaults<Schema extends SchemaDefinition>(response: Schema): Schema {
  if (typeof response?.schema !== 'string') throw unexpectedResponse('a response contains no schema')
  const schemaType = response.schemaType ?? 'AVRO'
  if (!SCHEMA_TYPES.includes(schemaType)) throw invalidSchema(`the type ${schemaType} is not supported`)
  return { ...response, schemaType, references: response.references ?? [] }
}

function unexpectedResponse(text: string, cause?: unknown): StratalogError {
  return new StratalogError('SCHEMA_REQUEST_REJECTED', text, {
    cause,
    hint: 'Check that the URL is that of a schema registry.',
  })
}
