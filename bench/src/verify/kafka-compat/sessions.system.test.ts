/**
 * Clients whose authenticated sessions last seconds write and read across several of them: nothing is lost, duplicated
 * or interrupted.
 */
import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, describe, test } from 'node:test'
import { TokenIssuer } from '@stratalog/broker/testing'
import { createClient } from '@stratalog/client'
import { createConsumer, stringDeserializer } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'
import { Kafka, logLevel } from 'kafkajs'
import { startTestBroker } from 'stratalog/testing'

const LIFETIME_MS = 4_000
const LIFETIME_COUNT = 3
const WAIT_MS = 60_000
/** The error that kafkajs logs, before it retries, while the first group creates the offsets topic. */
const NO_LEADER_YET = /no leader for this topic-partition/

const issuer = new TokenIssuer()
const directory = await mkdtemp(join(tmpdir(), 'stratalog-keys-'))
const keyFile = join(directory, 'keys.json')
await writeFile(keyFile, issuer.keys)
const broker = await startTestBroker({
  // The end of a session interrupts a waiting JoinGroup, and the default delay is almost as long as these sessions.
  settings: { auth: 'required', 'group.initial.rebalance.delay.ms': 0, ...issuer.settings(keyFile) },
})
const admin = createClient({ bootstrap: broker.bootstrap, auth: { token: issuer.tokenFor('admin', 600_000) } })
after(async () => {
  await admin.close()
  await broker.close()
  await rm(directory, { recursive: true })
})

/** Counts the tokens of one client. */
function tokens(user: string) {
  const issued = { count: 0 }
  const next = async (): Promise<string> => {
    issued.count++
    return issuer.tokenFor(user, LIFETIME_MS)
  }
  return { issued, next }
}

/**
 * Sends numbers one after the other for three lifetimes.
 * @returns what was sent.
 */
async function sendThroughout(send: (value: string) => Promise<unknown>): Promise<string[]> {
  const endMs = performance.now() + LIFETIME_COUNT * LIFETIME_MS
  const sent: string[] = []
  while (performance.now() < endMs) {
    const value = String(sent.length)
    await send(value)
    sent.push(value)
    await new Promise((resolve) => setTimeout(resolve, 5))
  }
  return sent
}

async function valuesOf(topic: string): Promise<string[]> {
  await using consumer = createConsumer(admin, { valueSerde: stringDeserializer })
  const values: string[] = []
  for await (const { value } of await consumer.assign({ topics: [topic], from: 'earliest', until: 'end' })) {
    values.push(String(value))
  }
  return values
}

async function received(values: readonly string[], count: number): Promise<void> {
  const deadlineMs = performance.now() + WAIT_MS
  while (values.length < count && performance.now() < deadlineMs) {
    await new Promise((resolve) => setTimeout(resolve, 20))
  }
}

// Both at the same time: each takes the time of three sessions.
describe('short sessions', { concurrency: true }, () => {
  test('streams of our clients continue with new tokens', async () => {
    await admin.admin.createTopic({ name: 'streams', partitionCount: 1 })
    const { issued, next } = tokens('alice')
    const auth = async () => ({ token: await next() })
    await using client = createClient({ bootstrap: broker.bootstrap, auth })
    await using producer = createProducer(client)
    await using consumer = createConsumer(client, { valueSerde: stringDeserializer })
    const read: string[] = []
    const subscription = await consumer.subscribe({ group: 'streams', topics: ['streams'], from: 'earliest' })
    const reading = subscription.run({ handler: async ({ value }) => void read.push(String(value)) })
    const sent = await sendThroughout((value) => producer.send({ topic: 'streams', value }))
    await received(read, sent.length)
    assert.deepEqual(read, sent)
    assert.deepEqual(await valuesOf('streams'), sent)
    assert.ok(issued.count >= LIFETIME_COUNT, `${issued.count} tokens`)
    await consumer.close()
    await reading
  })

  test('kafkajs re-authenticates over the same connections', async () => {
    await admin.admin.createTopic({ name: 'kafkajs', partitionCount: 1 })
    const { issued, next } = tokens('bob')
    const problems: string[] = []
    const kafka = new Kafka({
      brokers: [broker.bootstrap],
      sasl: { mechanism: 'oauthbearer', oauthBearerProvider: async () => ({ value: await next() }) },
      // Its default of ten seconds is for sessions of a minute and more.
      reauthenticationThreshold: LIFETIME_MS / 2,
      logLevel: logLevel.ERROR,
      logCreator:
        () =>
        ({ log }) => {
          const problem = `${log.message}: ${log['error']}`
          if (!NO_LEADER_YET.test(problem)) problems.push(problem)
        },
    })
    const producer = kafka.producer({ idempotent: true, maxInFlightRequests: 1 })
    const consumer = kafka.consumer({ groupId: 'kafkajs' })
    const read: string[] = []
    try {
      await Promise.all([producer.connect(), consumer.connect()])
      await consumer.subscribe({ topic: 'kafkajs', fromBeginning: true })
      await consumer.run({ eachMessage: async ({ message }) => void read.push(String(message.value)) })
      const sent = await sendThroughout((value) => producer.send({ topic: 'kafkajs', messages: [{ value }] }))
      await received(read, sent.length)
      assert.deepEqual(read, sent)
      assert.deepEqual(await valuesOf('kafkajs'), sent)
      assert.ok(issued.count >= 2 * LIFETIME_COUNT, `${issued.count} tokens`)
      assert.deepEqual(problems, [], 'no connection was lost')
    } finally {
      await Promise.all([producer.disconnect(), consumer.disconnect()])
    }
  })
})
