/** Writes the orders of the scenario `avro-export`. Each third of the topic has a later version of their Avro schema. */
import type { Client } from '@stratalog/client'
import { createProducer } from '@stratalog/producer'
import { decimalText, parseSchema, RecordSchema, subjectOf } from '@stratalog/registry'

/** Exact sums of the written orders, with the names that drivers/avro_export_check.py prints. */
export type OrderTotals = Record<'count' | 'id' | 'total' | 'points' | 'placed_at' | 'items' | 'labels', bigint>

const VERSIONS = [1, 2, 3]
const SEND_COUNT = 10_000
const FIRST_ID = 2n ** 62n + 1n
const FIRST_TIME_MICROS = 1_767_225_600_000_000n
const STATUSES = ['PLACED', 'PAID', 'SHIPPED', 'RETURNED']
const COUNTRIES = ['BR', 'DE', 'FR', 'IN', 'JP', 'NG', 'PT', 'US']

export async function writeOrders(client: Client, topic: string, recordCount: number): Promise<OrderTotals> {
  const encoders: ((order: unknown) => Buffer)[] = []
  for (const version of VERSIONS) {
    const schema = JSON.stringify(orderSchema(version))
    const id = await client.schemas.register(subjectOf(topic, 'value'), { schema })
    const parsed = await parseSchema({ schemaType: 'AVRO', schema, dependencies: [] })
    encoders.push(new RecordSchema('AVRO', parsed).encoder(id))
  }
  const totals: OrderTotals = { count: 0n, id: 0n, total: 0n, points: 0n, placed_at: 0n, items: 0n, labels: 0n }
  await using producer = createProducer(client)
  for (let start = 0; start < recordCount; start += SEND_COUNT) {
    const records = Array.from({ length: Math.min(SEND_COUNT, recordCount - start) }, (_, index) => {
      const number = start + index
      const versionIndex = Math.floor((number * VERSIONS.length) / recordCount)
      const order = nextOrder(number, VERSIONS[versionIndex]!, totals)
      return { topic, key: `order-${number}`, value: encoders[versionIndex]!(order) }
    })
    await producer.sendBatch(records)
  }
  return totals
}

/** Version 2 widens `points` and adds two fields. Version 3 adds a map. */
function orderSchema(version: number): object {
  const decimal = (precision: number): object => ({ type: 'bytes', logicalType: 'decimal', precision, scale: 2 })
  const record = (name: string, types: object): object => {
    return { type: 'record', name, fields: Object.entries(types).map(([name, type]) => ({ name, type })) }
  }
  const optional = (name: string, type: unknown): object => ({ name, type: ['null', type], default: null })
  const fields = [
    { name: 'id', type: 'long' },
    { name: 'placed_at', type: { type: 'long', logicalType: 'timestamp-micros' } },
    { name: 'status', type: { type: 'enum', name: 'Status', symbols: STATUSES } },
    { name: 'total', type: decimal(20) },
    { name: 'points', type: version === 1 ? 'int' : 'long' },
    { name: 'customer', type: record('Customer', { name: 'string', country: 'string', is_member: 'boolean' }) },
    {
      name: 'items',
      type: { type: 'array', items: record('Item', { sku: 'string', quantity: 'int', price: decimal(9) }) },
    },
    ...(version >= 2 ? [optional('due_on', { type: 'int', logicalType: 'date' }), optional('note', 'string')] : []),
    ...(version >= 3 ? [optional('labels', { type: 'map', values: 'string' })] : []),
  ]
  return { type: 'record', name: 'Order', fields }
}

/** Returns an order that depends only on its number, and adds it to the totals. */
function nextOrder(number: number, version: number, totals: OrderTotals): object {
  const draw = (salt: number, end: number): number => {
    const mixed = Math.imul(number * 16 + salt, 0x9e3779b1)
    return (Math.imul(mixed ^ (mixed >>> 15), 0x85ebca6b) >>> 8) % end
  }
  const id = FIRST_ID + BigInt(number) * 7n
  const placedAt = FIRST_TIME_MICROS + BigInt(number * 1000 + draw(0, 1000))
  const cents = BigInt(draw(1, 1_000_000) - 50_000)
  const points = draw(2, 5000)
  const items = Array.from({ length: 1 + draw(3, 3) }, (_, index) => ({
    sku: `SKU-${draw(4 + index, 5000)}`,
    quantity: 1 + draw(7 + index, 9),
    price: decimalText(BigInt(99 + draw(4 + index, 5000) * 10), 2),
  }))
  totals.count++
  totals.id += id
  totals.total += cents
  totals.points += BigInt(points)
  totals.placed_at += placedAt
  totals.items += BigInt(items.length)
  if (version >= 3) totals.labels++
  const note = draw(10, 4) === 0 ? `Leave the parcel at door ${draw(11, 100_000)}, please` : null
  return {
    id,
    placed_at: placedAt,
    status: STATUSES[draw(12, STATUSES.length)],
    total: decimalText(cents, 2),
    points,
    customer: {
      name: `Customer ${draw(13, 1_000_000)}`,
      country: COUNTRIES[draw(14, COUNTRIES.length)],
      is_member: draw(15, 2) === 0,
    },
    items,
    ...(version >= 2 ? { due_on: 20_454 + draw(0, 90), note } : {}),
    ...(version >= 3 ? { labels: { channel: draw(1, 2) === 0 ? 'web' : 'app', campaign: `c${draw(2, 40)}` } } : {}),
  }
}
