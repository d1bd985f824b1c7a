/**
 * Writes or reads with Stratalog's client, which takes its credentials from STRATALOG_TLS_CA, STRATALOG_USER and
 * STRATALOG_PASSWORD. See README.md.
 */
import { createInterface } from 'node:readline'
import { setImmediate } from 'node:timers/promises'
import { createConsumer } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'

const [mode, brokers, topic, ...rest] = process.argv.slice(2)
process.env.STRATALOG_BOOTSTRAP = brokers

async function write(count) {
  await using producer = createProducer({ clientId: 'stratalog' })
  for (let number = 0; number < count; number++) {
    await producer.send({ topic, key: `key-${number}`, value: `stratalog-${number}` })
  }
}

async function read(group, count) {
  await using consumer = createConsumer({ clientId: 'stratalog' })
  let seen = 0
  const subscription = await consumer.subscribe({ group, topics: [topic], from: 'earliest' })
  for await (const record of subscription) {
    console.log(`${record.offset} ${record.value}`)
    subscription.done(record)
    if (++seen === count) break
  }
}

async function pipe() {
  await using producer = createProducer({ clientId: 'stratalog' })
  for await (const line of createInterface({ input: process.stdin })) {
    const sends = []
    for (const value of line.split(' ')) {
      sends.push(producer.send({ topic, value }))
      // Sends in one tick would share a batch.
      await setImmediate()
    }
    await Promise.all(sends)
    console.log('acked')
  }
}

if (mode === 'write') await write(Number(rest[0]))
else if (mode === 'pipe') await pipe()
else await read(rest[0], Number(rest[1]))
