/** A command-line program that produces or consumes records with kafkajs; see README.md. */
import { readFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { CompressionTypes, Kafka, logLevel } from 'kafkajs'

const [mode, brokers, topic, ...modeArgs] = process.argv.slice(2)
const { KAFKA_CA: ca, KAFKA_MECHANISM: mechanism, KAFKA_USER: username, KAFKA_PASSWORD: password } = process.env
const token = { oauthBearerProvider: async () => ({ value: password }) }
const login = mechanism && {
  ssl: { ca: readFileSync(ca) },
  sasl: { mechanism: mechanism.toLowerCase(), ...(mechanism === 'OAUTHBEARER' ? token : { username, password }) },
}
const kafka = new Kafka({ clientId: 'kafkajs', brokers: brokers.split(','), logLevel: logLevel.ERROR, ...login })

async function write(count) {
  const producer = kafka.producer()
  await producer.connect()
  for (let number = 0; number < count; number++) {
    const messages = [{ key: `key-${number}`, value: `kafkajs-${number}` }]
    await producer.send({ topic, messages, acks: -1, compression: CompressionTypes.GZIP })
  }
  await producer.disconnect()
}

async function read(groupId, count) {
  const consumer = kafka.consumer({ groupId })
  await consumer.connect()
  await consumer.subscribe({ topics: [topic], fromBeginning: true })
  let receivedCount = 0
  const offsetToCommit = await new Promise((resolve, reject) => {
    consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || reject(payload.error))
    const eachMessage = async ({ partition, message }) => {
      console.log(`${message.offset} ${message.value}`)
      if (++receivedCount === count) resolve({ topic, partition, offset: String(Number(message.offset) + 1) })
    }
    consumer.run({ autoCommit: false, eachMessage }).catch(reject)
  })
  await consumer.commitOffsets([offsetToCommit])
  await consumer.disconnect()
}

async function pipe(transactionalId) {
  const producer = kafka.producer({ idempotent: true, transactionalId })
  await producer.connect()
  for await (const line of createInterface({ input: process.stdin })) {
    const transaction = transactionalId && (await producer.transaction())
    await (transaction ?? producer).send({ topic, messages: line.split(' ').map((value) => ({ value })) })
    await transaction?.commit()
    console.log('acked')
  }
  await producer.disconnect()
}

if (mode === 'write') await write(Number(modeArgs[0]))
else if (mode === 'pipe') await pipe(modeArgs[0])
else await read(modeArgs[0], Number(modeArgs[1]))
