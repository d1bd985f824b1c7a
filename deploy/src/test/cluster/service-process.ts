/**
 * A typical service in its own process: consumes a topic in a group, produces a result for each record to another
 * topic, and closes its consumer and producer on shutdown. It reports each record and its outcome to the test.
 *
 * Arguments: bootstrap, input topic, output topic.
 */
import { writeSync } from 'node:fs'
import { createClient } from '@stratalog/client'
import { createConsumer } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'
import { NEVER_MS } from '@stratalog/test-support'

const [bootstrap = '', input = '', output = ''] = process.argv.slice(2)
const client = createClient({ bootstrap, closeTimeoutMs: NEVER_MS })
const producer = createProducer(client)
const consumer = createConsumer(client)

function report(event: string, value = ''): void {
  writeSync(1, `${event} ${value}\n`)
}

process.once('SIGTERM', async () => {
  await consumer.close()
  await producer.close()
  await client.close()
  report('closed')
})

const subscription = await consumer.subscribe({ group: 'service', topics: [input], from: 'earliest' })
const running = subscription.run({
  concurrency: 50,
  handler: async ({ value }) => {
    const text = String(value)
    report('taken', text)
    try {
      await producer.send({ topic: output, value: text })
      report('acknowledged', text)
    } catch (error) {
      report('failed', text)
      throw error
    }
  },
})
await running.catch((error: Error) => report('stopped', error.message))
report('ended')
