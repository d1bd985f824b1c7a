/** Computes the hashes by which the registry recognizes a schema. */
import { createHash } from 'node:crypto'
import { guidText } from '../records/wire-format.ts'
import type { SchemaDefinition, SchemaReference } from '../schema-types.ts'
import type { StoredSchema } from './entries.ts'

/**
 * @param definition with the text to store.
 * @param guid the GUID that another registry has issued; null derives one from the content.
 */
export function storedSchemaOf(
  definition: SchemaDefinition,
  normalizedText: string,
  guid: string | null,
): StoredSchema {
  const { schemaType, schema, references, metadata } = definition
  const digest = hashOf([schemaType, schema, references.map(referenceText)]).toString('base64url')
  const normalDigest = hashOf([schemaType, normalizedText, references.map(referenceText).sort()]).toString('base64url')
  return {
    schemaType,
    schema,
    references,
    ...(metadata === undefined ? {} : { metadata }),
    guid: guid ?? guidText(hashOf([digest, metadata])),
    digest,
    normalDigest,
  }
}

function referenceText({ name, subject, version }: SchemaReference): string {
  return JSON.stringify([name, subject, version])
}

function hashOf(json: unknown): Buffer {
  return createHash('sha256').update(JSON.stringify(json)).digest()
}
