/** Uses @kafkajs/confluent-schema-registry: see README.md. */
import assert from 'node:assert/strict'
import { job, orderOf, plainValueOf, readRecords, requireClient, writeRecords } from './node-job.mjs'

const { SchemaRegistry } = requireClient('@kafkajs/confluent-schema-registry')
const Long = requireClient('long')

const { schemaType: type } = job
const subject = `${job.topic}-value`
const registry = new SchemaRegistry({ host: job.registryUrls[0] })

/** Registers the reference, and returns the schema that uses it. This client does not report versions. */
async function schemaOf({ schema, reference }) {
  await registry.register({ type, schema: reference.schema }, { subject: reference.subject })
  return { type, schema, references: [{ name: reference.name, subject: reference.subject, version: 1 }] }
}

async function serialize(record) {
  const { id } = await registry.register(await schemaOf(record), { subject })
  const value = plainValueOf(record.order)
  return await registry.encode(id, type === 'PROTOBUF' ? { ...value, id: Long.fromString(record.order.id) } : value)
}

async function admin() {
  const [first, second, incompatible] = await Promise.all(job.records.map(schemaOf))
  const { id: firstId } = await registry.register(first, { subject, compatibility: 'NONE' })
  const { id: secondId } = await registry.register(second, { subject, compatibility: 'NONE' })
  assert.equal(await registry.getRegistryId(subject, 1), firstId)
  assert.equal(await registry.getLatestSchemaId(subject), secondId)
  await assert.rejects(registry.register(incompatible, { subject }), /Compatibility does not match the configuration/)
  await assert.rejects(registry.getRegistryId(subject, 3), { status: 404 })
}

const write = () => writeRecords(serialize, (error) => error.status)
const read = () => readRecords(async ({ value }) => orderOf(await registry.decode(value)))
await { write, read, admin }[process.argv[2]]()
