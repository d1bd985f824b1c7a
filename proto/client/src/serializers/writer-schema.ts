/** Finds or registers the schema that a serializer writes with. This file is loaded on first use. */
import { StratalogError } from '@stratalog/proto'
import { parseSchema, RecordSchema, type SchemaDefinition, ValueError } from '@stratalog/registry'
import type { RegistryCallOptions, SchemaRegistryClient } from '@stratalog/registry/client'
import type { SchemaSerdeConfig } from './schema-options.ts'

export interface WriterSchema {
  readonly id: number
  readonly schema: RecordSchema
  /** Returns the value in the wire format. Errors: ValueError. */
  readonly encode: (value: unknown) => Buffer
}

export interface WriterRequest {
  readonly config: SchemaSerdeConfig
  readonly subject: string
  readonly registry: SchemaRegistryClient
  readonly options: RegistryCallOptions
}

/**
 * Errors: those of the registry, such as INCOMPATIBLE_SCHEMA and SCHEMA_NOT_FOUND; INVALID_SCHEMA; INVALID_CONFIG.
 * @param current the schema in use, which is returned if it is still the right one.
 */
export async function loadWriterSchema(request: WriterRequest, current: WriterSchema | null): Promise<WriterSchema> {
  const { config, subject, registry, options } = request
  const { definition, normalize } = config
  if (definition === null) {
    const stored = await storedSchema(request)
    return stored.id === current?.id ? current : writerOf(await parse(request, stored), stored.id, config)
  }
  // Parse first, so that nothing is registered for a serializer that cannot work.
  const schema = current?.schema ?? (await parse(request, definition))
  const id = config.autoRegister
    ? await registry.register(subject, definition, { ...options, normalize })
    : (await registry.lookUp(subject, definition, { ...options, normalize })).id
  return id === current?.id ? current : writerOf(schema, id, config)
}

async function storedSchema(request: WriterRequest): Promise<SchemaDefinition & { readonly id: number }> {
  const { config, subject, registry, options } = request
  const { id } = config
  if (id === null) return await registry.version(subject, config.version, options)
  if (config.subject !== undefined) {
    const versions = await registry.versionsWithId(id, options)
    if (!versions.some((version) => version.subject === subject)) {
      throw new StratalogError('SCHEMA_NOT_FOUND', `schema ${id} is not a version of the subject '${subject}'`)
    }
  }
  return { ...(await registry.schema(id, options)), id }
}

async function parse(request: WriterRequest, definition: SchemaDefinition): Promise<RecordSchema> {
  const { config, subject, registry, options } = request
  const { schemaType, message } = config
  const name = config.id === null ? `the schema of '${subject}'` : `schema ${config.id}`
  if (definition.schemaType !== schemaType) {
    const text = `${name} has the type ${definition.schemaType}, but the serializer writes ${schemaType}`
    throw new StratalogError('INVALID_CONFIG', text, { hint: "Use the serializer for the schema's format." })
  }
  const schema = new RecordSchema(schemaType, await parseSchema(await registry.sourceOf(definition, options)))
  try {
    // The id does not matter for checking that the message exists.
    schema.encoder(0, message)
  } catch (cause) {
    if (!(cause instanceof ValueError)) throw cause
    throw new StratalogError('INVALID_CONFIG', `${name} cannot be used: ${cause.message}`, {
      cause,
      hint: 'Set the option message to the name of a message in the schema.',
      metadata: { field: 'message' },
    })
  }
  return schema
}

function writerOf(schema: RecordSchema, id: number, { message }: SchemaSerdeConfig): WriterSchema {
  return { id, schema, encode: schema.encoder(id, message) }
}
