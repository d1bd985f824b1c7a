/** The two npm clients authenticate, and report the reason when they are rejected. */
import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { Producer, stringSerializers } from '@platformatic/kafka'
import { Kafka, logLevel, type SASLOptions } from 'kafkajs'
import { startTestBroker } from 'stratalog/testing'

const PASSWORD = 'a=b,c ü'

const directory = await mkdtemp(join(tmpdir(), 'stratalog-password-'))
const file = join(directory, 'password')
await writeFile(file, PASSWORD)
const settings = { auth: 'required', 'super.users': 'User:admin', 'super.password.file': file }
const broker = await startTestBroker({ settings })
test.after(async () => {
  await broker.close()
  await rm(directory, { recursive: true })
})

async function sendWithKafkajs(mechanism: string, password: string): Promise<void> {
  const sasl = { mechanism: mechanism.toLowerCase(), username: 'admin', password } as SASLOptions
  const retry = { retries: 1 }
  const kafka = new Kafka({ brokers: [broker.bootstrap], sasl, retry, logLevel: logLevel.NOTHING })
  const producer = kafka.producer()
  try {
    await producer.connect()
    await producer.send({ topic: 'orders', messages: [{ value: mechanism }] })
  } finally {
    await producer.disconnect()
  }
}

async function sendWithPlatformatic(mechanism: string, password: string): Promise<void> {
  const producer = new Producer({
    clientId: 'test',
    bootstrapBrokers: [broker.bootstrap],
    retries: 1,
    retryDelay: 10,
    sasl: { mechanism: mechanism as 'PLAIN', username: 'admin', password },
    autocreateTopics: true,
    serializers: stringSerializers,
  })
  try {
    await producer.send({ messages: [{ topic: 'orders', value: mechanism }] })
  } finally {
    await producer.close()
  }
}

/** The texts of an error and of all that led to it. */
function textsOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  const causes: unknown[] = error instanceof AggregateError ? error.errors : []
  return [error.message, ...[error.cause, ...causes].filter(Boolean).map(textsOf)].join('\n')
}

/** Each client with its error for a wrong password; the second one drops the broker's message. */
const CLIENTS = [
  { name: 'kafkajs', send: sendWithKafkajs, refusal: /Invalid username or password/ },
  { name: '@platformatic/kafka', send: sendWithPlatformatic, refusal: /SASL authentication failed/ },
]

for (const { name, send, refusal } of CLIENTS) {
  for (const mechanism of ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512']) {
    test(`${name} authenticates with ${mechanism}, and reports a wrong password`, async () => {
      await send(mechanism, PASSWORD)
      await assert.rejects(send(mechanism, 'wrong'), (error) => {
        assert.match(textsOf(error), refusal)
        return true
      })
    })
  }
}
