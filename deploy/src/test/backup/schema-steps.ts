/** The steps that change the schema registry in the randomized backup test, and schemas for other tests. */
import { isStratalogError } from '@stratalog/client'
import type { SchemaReference } from '@stratalog/registry'
import type { NewSchema } from '@stratalog/registry/client'
import type { InProcessCluster } from '../cluster/in-process-cluster.ts'
import { type History, SUBJECTS } from './history.ts'

/** All these schemas are compatible with each other. @param doc distinguishes them. */
export function avroSchema(doc: string, references: readonly SchemaReference[] = []): NewSchema {
  const referring = references.map(({ name }) => ({ name: name.toLowerCase(), type: ['null', name], default: null }))
  const fields = [{ name: 'id', type: 'int' }, ...referring]
  return { schema: JSON.stringify({ type: 'record', name: 'Event', doc, fields }), references }
}

/** Registers a type, and returns a reference to it. */
export async function registerAddress({ client }: Pick<InProcessCluster, 'client'>): Promise<SchemaReference> {
  await client.schemas.register('address', { schema: '{"type":"record","name":"Address","fields":[]}' })
  return { name: 'Address', subject: 'address', version: 1 }
}

/** A record value that has the schema id of an {@link avroSchema} without references. */
export function valueWithSchema(id: number): Buffer {
  const value = Buffer.from([0, 0, 0, 0, 0, 2])
  value.writeInt32BE(id, 1)
  return value
}

/** Returns the id that the registry gives to a new schema. */
export function issueSchemaId({ client }: Pick<InProcessCluster, 'client'>): Promise<number> {
  return client.schemas.register('new', avroSchema('new'))
}

export async function changeSchemas(history: History): Promise<void> {
  const { schemas } = history.cluster.client
  const subject = history.pick(SUBJECTS)
  await schemas.setMode(subject, 'READWRITE')
  const references = history.chance(0.3) ? [await registerAddress(history.cluster)] : []
  const schema = avroSchema(history.uniqueValue().toString('hex'), references)
  await schemas.register(subject, history.chance(0.2) ? { ...schema, metadata: { properties: { a: 'b' } } } : schema)
  const draw = history.between(0, 5)
  if (draw <= 2) {
    const version = await schemas.deleteVersion(subject, 'latest')
    if (draw <= 1) await schemas.deleteVersion(subject, version, { permanent: true })
  }
  if (draw === 3) await importSchema(history, subject)
  if (history.chance(0.4)) await schemas.setCompatibility(history.pick([null, subject]), history.pick(['FULL', 'NONE']))
  if (history.chance(0.3)) await schemas.setMode(subject, 'READONLY')
}

/** Imports a schema with the id and GUID of another registry. */
async function importSchema(history: History, subject: string): Promise<void> {
  const { schemas } = history.cluster.client
  await schemas.setMode(subject, 'IMPORT', { force: true })
  const guid = `${history.random.bytes(4).toString('hex')}-0000-4000-8000-000000000000`
  await schemas.register(subject, { ...avroSchema(guid), id: history.between(100, 50_000), guid }).catch((error) => {
    // The id is in use.
    if (!isStratalogError(error, 'SCHEMA_REQUEST_REJECTED')) throw error
  })
}
