/** Uses the serializers and the registry client of @confluentinc/schemaregistry: see README.md. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { job, orderOf, plainValueOf, readRecords, requireClient, writeRecords } from './node-job.mjs'

const confluent = requireClient('@confluentinc/schemaregistry')
const protobuf = requireClient('@bufbuild/protobuf')
const { FileDescriptorSetSchema, timestampFromMs, timestampMs } = requireClient('@bufbuild/protobuf/wkt')

const { topic, schemaType } = job
const { VALUE } = confluent.SerdeType
const registry = new confluent.SchemaRegistryClient({ baseURLs: job.registryUrls })

/** Registers the reference, and returns the schema that uses it. */
async function schemaOf({ schema, reference: { name, subject, schema: referenced } }) {
  const { version } = await registry.registerFullResponse(subject, { schemaType, schema: referenced })
  return { schemaType, schema, references: [{ name, subject, version }] }
}

async function serializeProtobuf({ order, directory, isNested }, config, headers) {
  const image = execFileSync(process.execPath, [requireClient.resolve('@bufbuild/buf/bin/buf'), 'build', '-o', '-'], {
    cwd: directory,
  })
  const types = protobuf.createFileRegistry(protobuf.fromBinary(FileDescriptorSetSchema, image))
  const message = protobuf.create(types.getMessage(isNested ? 'shop.Archive.Entry' : 'shop.Order'), {
    ...plainValueOf(order),
    id: BigInt(order.id),
    placedAt: isNested ? timestampFromMs(order.placedAt) : BigInt(order.placedAt),
  })
  const options = { ...config, autoRegisterSchemas: true, registry: protobuf.createMutableRegistry(types) }
  return await new confluent.ProtobufSerializer(registry, VALUE, options).serialize(topic, message, headers)
}

async function serialize(record, headers) {
  const config = record.isIdInHeader ? { schemaIdSerializer: confluent.HeaderSchemaIdSerializer } : {}
  if (schemaType === 'PROTOBUF') return await serializeProtobuf(record, config, headers)
  // These serializers take no schema, so applications register it first.
  await registry.register(`${topic}-value`, await schemaOf(record))
  registry.clearLatestCaches()
  const Serializer = schemaType === 'AVRO' ? confluent.AvroSerializer : confluent.JsonSerializer
  const serializer = new Serializer(registry, VALUE, { ...config, useLatestVersion: true })
  return await serializer.serialize(topic, plainValueOf(record.order), headers)
}

async function read() {
  const Deserializer = {
    AVRO: confluent.AvroDeserializer,
    PROTOBUF: confluent.ProtobufDeserializer,
    JSON: confluent.JsonDeserializer,
  }[schemaType]
  const deserializer = new Deserializer(registry, VALUE, {})
  await readRecords(async ({ value, headers }) => {
    const decoded = await deserializer.deserialize(topic, value, headers)
    const isNested = decoded.$typeName === 'shop.Archive.Entry'
    return orderOf(isNested ? { ...decoded, placedAt: timestampMs(decoded.placedAt) } : decoded)
  })
}

async function admin() {
  const subject = `${topic}-value`
  const [first, second, incompatible] = await Promise.all(job.records.map(schemaOf))
  await assert.rejects(registry.getAllVersions(subject), { errorCode: 40401 })
  const firstId = await registry.register(subject, first)
  assert.equal(await registry.testSubjectCompatibility(subject, second), true)
  const secondId = await registry.register(subject, second, true)
  assert.equal(await registry.testCompatibility(subject, 2, incompatible), false)
  registry.clearCaches()
  assert.ok((await registry.getAllSubjects()).includes(subject))
  assert.deepEqual(await registry.getAllVersions(subject), [1, 2])
  assert.equal(await registry.getId(subject, first), firstId)
  assert.equal(await registry.getVersion(subject, second, true), 2)
  const latest = await registry.getLatestSchemaMetadata(subject)
  assert.equal(latest.id, secondId)
  assert.deepEqual((await registry.getByGuid(latest.guid)).references, second.references)
  await registry.updateCompatibility(subject, confluent.Compatibility.NONE)
  assert.equal((await registry.getConfig(subject)).compatibilityLevel, 'NONE')
  assert.equal(await registry.testSubjectCompatibility(subject, incompatible), true)
  assert.equal((await registry.getDefaultConfig()).compatibilityLevel, 'BACKWARD')
  assert.equal(await registry.deleteSubjectVersion(subject, 1), 1)
  assert.equal((await registry.getSchemaMetadata(subject, 1, true)).id, firstId)
  assert.deepEqual(await registry.deleteSubject(subject), [2])
  assert.deepEqual(await registry.deleteSubject(subject, true), [1, 2])
}

const write = () => writeRecords(serialize, (error) => error.status)
await { write, read, admin }[process.argv[2]]()
await registry.close()
