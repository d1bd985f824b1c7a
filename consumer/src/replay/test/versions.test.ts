/** Filters and chosen fields find a value in every version of its schema. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseWhere } from '../engine/record-filter.ts'
import { parseFields } from '../sinks/columns.ts'
import { avroRecord, exportRecords, parquetRows, TestSchemas } from './schema-export.ts'

async function csvOf(schemas: TestSchemas, records: Buffer[], fields: string, ...where: string[]): Promise<string> {
  const options = {
    format: 'csv',
    place: false,
    fields: parseFields(fields, 'auto'),
    filter: { where: where.map(parseWhere) },
  } as const
  return String((await exportRecords(schemas, records, options)).bytes)
    .split('\n')
    .slice(1, -1)
    .join(' ')
}

test('aliases, defaults, unions and bytes do not hide a value', async () => {
  const schemas = new TestSchemas()
  const [card, bank] = [avroRecord('Card', { last4: 'string' }), avroRecord('Bank', { iban: 'string' })]
  const v1 = await schemas.add(
    'AVRO',
    avroRecord('Order', { amount: 'int', who: 'string', state: 'string', pay: ['null', card] }),
  )
  const fields = [
    { name: 'cents', aliases: ['amount'], type: 'int' },
    { name: 'who', type: ['string', 'long'] },
    { name: 'state', type: 'bytes' },
    { name: 'pay', type: ['null', card, bank] },
    { name: 'currency', type: 'string', default: 'EUR' },
  ]
  const v2 = await schemas.add('AVRO', { type: 'record', name: 'Order', fields })
  const records = [
    v1({ amount: 5, who: 'ann', state: 'paid', pay: { last4: '11' } }),
    v2({
      cents: 7,
      who: { string: 'ann' },
      state: Buffer.from('paid'),
      pay: { Card: { last4: '11' } },
      currency: 'EUR',
    }),
    v2({ cents: 1, who: { long: 3n }, state: Buffer.from('open'), pay: null, currency: 'USD' }),
  ]
  for (const where of [
    'cents>=5',
    'amount>=5',
    'who=ann',
    'state=paid',
    'state!=open',
    'pay.last4="11"',
    'pay.last4!=x',
    'currency=EUR',
  ]) {
    assert.equal(await csvOf(schemas, records, 'cents', where), '5 7', where)
  }
  assert.equal(await csvOf(schemas, records, 'cents', 'state=cGFpZA==', 'pay.Card.last4="11"', 'who.string=ann'), '7')
  const all = await csvOf(schemas, records, 'who,pay.last4,pay._type,currency,_type,_schema_id')
  assert.equal(all, 'ann,11,Card,EUR,Order,1 ann,11,Card,EUR,Order,2 3,,,USD,Order,2')
  const inferred = String((await exportRecords(schemas, records.slice(0, 2), { format: 'csv', place: false })).bytes)
  assert.match(inferred, /^cents,who,state,pay,currency\n5,ann,paid,.*,EUR\n7,ann,paid,.*,EUR\n$/)
})

test('a union of records can still be addressed as the field value', async () => {
  const schemas = new TestSchemas()
  const encode = await schemas.add(
    'AVRO',
    ['A', 'B'].map((name) => avroRecord(name, { n: 'int' })),
  )
  const records = [encode({ A: { n: 1 } }), encode({ B: { n: 2 } })]
  assert.equal(await csvOf(schemas, records, 'value.B.n', 'value.B.n=2'), '2')
  assert.equal(await csvOf(schemas, records, '_type,n', 'n>0'), 'A,1 B,2')
})

test("Connect's decimals and dates in JSON Schema are compared and exported as such", async () => {
  const schemas = new TestSchemas()
  const price = { title: 'org.apache.kafka.connect.data.Decimal', 'connect.parameters': { scale: '2' } }
  const encode = await schemas.add('JSON', {
    properties: { price, day: { title: 'org.apache.kafka.connect.data.Date' } },
  })
  const records = [encode({ price: 'A+c=', day: 1 }), encode({ price: 'JxA=', day: 2 })]
  assert.equal(await csvOf(schemas, records, 'price,day', 'price>50'), '100.00,1970-01-03')
})

test('filters and CSV read a renamed enum value, and an integer that became a time, as Parquet does', async () => {
  const enums = new TestSchemas()
  const withSymbol = async (e: string): Promise<Buffer> =>
    (await enums.add('PROTOBUF', `syntax = "proto3"; message M { enum E { Z = 0; ${e} = 1; } E e = 1; }`))({ e })
  const renamed = [await withSymbol('OLD'), await withSymbol('NEW')]
  assert.equal(await csvOf(enums, renamed, 'e', 'e=NEW'), 'NEW NEW')
  assert.equal(await csvOf(enums, renamed, 'e', 'e!=NEW'), '')
  const times = new TestSchemas()
  const v1 = await times.add('AVRO', avroRecord('R', { t: 'long' }))
  await times.add('AVRO', avroRecord('R', { t: { type: 'long', logicalType: 'timestamp-millis' } }))
  const records = [v1({ t: 1_700_000_000_001n }), v1({ t: 2n ** 62n })]
  for (const where of ['t>=2023-01-01', 't=1700000000001']) {
    assert.equal(await csvOf(times, records, 't', where), '2023-11-14T22:13:20.001Z')
  }
  const { bytes } = await exportRecords(times, records, { format: 'csv', place: false })
  assert.equal(String(bytes), `t\n2023-11-14T22:13:20.001Z\n${2n ** 62n}\n`)
})

test('an appended column follows its field through renames, and not a new field with its name', async () => {
  const schemas = new TestSchemas()
  const version = (...fields: object[]) =>
    schemas.add('AVRO', { type: 'record', name: 'R', fields: fields.map((field) => ({ type: 'int', ...field })) })
  const v1 = await version({ name: 'price' })
  let { form } = await exportRecords(schemas, [v1({ price: 1 })], { format: 'parquet' })
  const v2 = await version({ name: 'net', aliases: ['price'] })
  const v3 = await version({ name: 'net' }, { name: 'price' })
  const v4 = await version({ name: 'base', aliases: ['net'] })
  const records = [v1({ price: 1 }), v2({ net: 2 }), v3({ net: 3, price: 300 }), v4({ base: 4 })]
  for (let run = 0; run < 2; run++) {
    const appended = await exportRecords(schemas, records, { format: 'parquet', existing: form })
    const expected = [1, 2, 3, 4].map((price) => ({ price, _rest: price === 3 ? { price: 300 } : null }))
    assert.deepEqual(await parquetRows(appended.bytes), expected)
    form = appended.form
  }
})
