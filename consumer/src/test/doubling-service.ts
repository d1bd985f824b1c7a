/**
 * A test process that reads numbers from one topic and writes each number, doubled, to another topic in a transaction.
 * It runs until it is killed. Arguments: bootstrap address, input topic, output topic.
 */
import { createClient, createProducer } from '@stratalog/producer'
import { createConsumer } from '../index.ts'

process.once('disconnect', () => process.exit())
const [bootstrap = '', from = '', to = ''] = process.argv.slice(2)
const client = createClient({ bootstrap })
const consumer = createConsumer(client)
await consumer.run({
  group: `readers of ${from}`,
  topics: [from],
  from: 'earliest',
  sessionTimeoutMs: 2_000,
  concurrency: 8,
  transactions: createProducer(client),
  handler: async ({ value }, { tx }) => {
    await tx.send({ topic: to, value: String(2 * Number(value)) })
  },
})
