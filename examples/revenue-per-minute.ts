/** Sums the revenue of each shop per minute, in euros. Each sale counts once, whatever restarts. */
import { createClient, jsonSerde, STRING_SERDE } from 'stratalog/client'
import { createConsumer, watch } from 'stratalog/consumer'
import { createProducer } from 'stratalog/producer'

const bootstrap = process.env['STRATALOG_BOOTSTRAP'] ?? '127.0.0.1:9400'

await using client = createClient({ bootstrap })
for (const name of ['sales', 'revenue']) await client.admin.createTopic({ name, ifNotExists: true })
await client.admin.createTopic({ name: 'rates', configs: { 'cleanup.policy': 'compact' }, ifNotExists: true })
await using producer = createProducer(client, { valueSerde: jsonSerde() })
await producer.send({ topic: 'rates', key: 'USD', value: 0.9 })
for (const timestamp of [Date.now() - 120_000, Date.now()])
  await producer.send({ topic: 'sales', key: 'shop-1', value: { cents: 1000, currency: 'USD' }, timestamp })

await using rates = await watch(client, 'rates', { valueSerde: jsonSerde<number>() })
const valueSerde = jsonSerde<{ cents: number; currency: string }>()
await using consumer = createConsumer(client, { keySerde: STRING_SERDE, valueSerde })
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => void consumer.close())
await consumer.run({
  group: 'revenue',
  topics: ['sales'],
  transactions: producer,
  state: { serde: jsonSerde<number>() },
  handler: ({ key, value }, { state }) => {
    const rate = rates.get(value!.currency)
    if (rate === undefined) throw new Error(`no rate for ${value!.currency}`)
    state.set(key, (state.get(key) ?? 0) + Math.round(value!.cents * rate))
  },
  window: {
    sizeMs: 60_000,
    graceMs: 5000,
    onClose: async ({ key, value: cents, start }, { tx }) => {
      await tx.send({ topic: 'revenue', key, value: { minute: new Date(start), cents } })
      console.log(`${key} took ${cents} euro cents`)
    },
    onLate: ({ key, offset }) => console.log(`the sale of ${key} at offset ${offset} is late`),
  },
})
