/** Builds the JSON of schemas in registry responses. */
import { registryError, type SubjectVersion } from '@stratalog/registry'
import type { IdentifiedSchema } from '../../service/schemas/registry-reads.ts'
import type { SchemaServices } from '../../service/schemas/schema-services.ts'
import type { RouteRequest } from './route-request.ts'

/** Limits the schema texts in one list. */
const LIST_CHARS_MAX = 16 * 1024 * 1024

/** Returns the schema with its text in the form that the query parameter `format` selects. */
export async function formatted<Schema extends IdentifiedSchema>(
  { reads }: SchemaServices,
  request: RouteRequest,
  schema: Schema,
): Promise<Schema> {
  const format = request.query.get('format')?.toLowerCase()
  // Confluent's registry ignores a format that does not apply to the schema.
  const applies =
    (format === 'serialized' && schema.schemaType === 'PROTOBUF') ||
    (format === 'resolved' && schema.schemaType === 'AVRO')
  if (applies) return { ...schema, schema: await reads.formatted(schema.id, format) }
  if (format === 'logical' || (format === 'ignore_extensions' && schema.schemaType === 'PROTOBUF')) {
    throw registryError('notPermitted', `This registry does not support format=${format}`)
  }
  return schema
}

export function schemaJson({ guid, schemaType, references, metadata, schema }: IdentifiedSchema): object {
  return { guid, schemaType, ...(references.length === 0 ? {} : { references }), metadata, schema }
}

export function versionJson(found: SubjectVersion): object {
  const { subject, version, id, deleted } = found
  return { subject, version, id, ...schemaJson(found), ...(deleted === true ? { deleted } : {}) }
}

export function versionListJson(versions: readonly SubjectVersion[]): object[] {
  if (versions.reduce((sum, { schema }) => sum + schema.length, 0) <= LIST_CHARS_MAX) return versions.map(versionJson)
  throw registryError(
    422,
    `The schemas have more than ${LIST_CHARS_MAX} characters; request fewer with offset and limit`,
  )
}
