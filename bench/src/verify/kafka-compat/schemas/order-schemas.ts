/** The schemas that the registry clients exchange, in each format. Each has a reference. */
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { SchemaType } from '@stratalog/registry'
import type { OrderSchema } from './job.ts'

/** The second version adds the field `note`, and the incompatible one changes its type. */
export type OrderSchemas = Readonly<Record<'first' | 'second' | 'incompatible', OrderSchema>>

/** The type of the field `note`; null if there is no such field. */
type NoteType = 'string' | 'boolean' | null
type SchemaTexts = Omit<OrderSchema, 'directory'>

const TEXTS: Readonly<Record<SchemaType, (noteType: NoteType) => SchemaTexts>> = {
  AVRO: avroTexts,
  PROTOBUF: protobufTexts,
  JSON: jsonTexts,
}

/** @param parentDirectory receives the Protobuf files. */
export async function createOrderSchemas(schemaType: SchemaType, parentDirectory: string): Promise<OrderSchemas> {
  const create = async (noteType: NoteType): Promise<OrderSchema> => {
    const { schema, reference } = TEXTS[schemaType](noteType)
    const directory = join(parentDirectory, `note-${noteType}`)
    if (schemaType === 'PROTOBUF') {
      await mkdir(directory)
      await writeFile(join(directory, 'order.proto'), schema)
      await writeFile(join(directory, reference.name), reference.schema)
    }
    return { schema, reference, directory }
  }
  return { first: await create(null), second: await create('string'), incompatible: await create('boolean') }
}

function avroTexts(noteType: NoteType): SchemaTexts {
  const record = (name: string, fields: object[]) => JSON.stringify({ type: 'record', name, namespace: 'shop', fields })
  const schema = record('Order', [
    { name: 'id', type: 'long' },
    { name: 'customer', type: 'shop.Customer' },
    { name: 'placedAt', type: { type: 'long', logicalType: 'timestamp-millis' } },
    { name: 'total', type: { type: 'bytes', logicalType: 'decimal', precision: 9, scale: 2 } },
    ...(noteType === null ? [] : [{ name: 'note', type: noteType, default: noteType === 'string' ? '' : false }]),
  ])
  const customer = record('Customer', [{ name: 'name', type: 'string' }])
  return { schema, reference: { name: 'shop.Customer', subject: 'customer.avsc', schema: customer } }
}

function protobufTexts(noteType: NoteType): SchemaTexts {
  const note = noteType === null ? '' : `${noteType === 'string' ? 'string' : 'bool'} note = 5;`
  const fields = (timeType: string) =>
    `int64 id = 1; Customer customer = 2; ${timeType} placedAt = 3; string total = 4; ${note}`
  const header = 'syntax = "proto3"; package shop;'
  const schema = `${header}
    import "customer.proto";
    import "google/protobuf/timestamp.proto";
    message Order { ${fields('int64')} }
    message Archive { message Entry { ${fields('google.protobuf.Timestamp')} } }`
  const customer = `${header} message Customer { string name = 1; }`
  return { schema, reference: { name: 'customer.proto', subject: 'customer.proto', schema: customer } }
}

function jsonTexts(noteType: NoteType): SchemaTexts {
  const name = 'https://shop.example/customer.json'
  const object = (attributes: object, properties: object) =>
    JSON.stringify({ ...attributes, type: 'object', properties, additionalProperties: false })
  const schema = object(
    { title: 'Order' },
    {
      id: { type: 'integer' },
      customer: { $ref: name },
      placedAt: { type: 'integer' },
      total: { type: 'string' },
      ...(noteType === null ? {} : { note: { type: noteType } }),
    },
  )
  const customer = object({ $id: name }, { name: { type: 'string' } })
  return { schema, reference: { name, subject: 'customer.json', schema: customer } }
}
