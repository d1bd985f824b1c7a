/**
 * A service as people write them, in a process of its own: reads a topic in a group, writes what it makes of each record to
 * another one, and closes its consumer and producer when it is told to end. It tells the test of each record that it takes on
 * and of what became of it.
 *
 * Arguments: bootstrap, topic to read, topic to write.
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

function tell(what: string, value = ''): void {
  writeSync(1, `${what} ${value}\n`)
}

process.once('SIGTERM', async () => {
  await consumer.close()
  await producer.close()
  await client.close()
  tell('closed')
})

const subscription = await consumer.subscribe({ group: 'service', topics: [input], from: 'earliest' })
const running = subscription.run({
  concurrency: 50,
  handler: async ({ value }) => {
    const text = String(value)
    tell('taken', text)
    try {
      await producer.send({ topic: output, value: text })
      tell('acknowledged', text)
    } catch (error) {
      tell('failed', text)
      throw error
    }
  },
})
await running.catch((error: Error) => tell('stopped', error.message))
tell('ended')
