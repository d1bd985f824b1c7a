/** The parts that the Node programs share: the job, the transport of records with KafkaJS, and value conversions. */
import { createRequire } from 'node:module'
import { json } from 'node:stream/consumers'
import { Kafka, logLevel } from 'kafkajs'

export const job = await json(process.stdin)
/** Loads a package from the directory in NODE_PATH. */
export const requireClient = createRequire(import.meta.url)

const kafka = new Kafka({ brokers: job.brokers.split(','), logLevel: logLevel.NOTHING })
const { topic, records } = job

/** @param statusOf returns the HTTP status of a registry's error, and undefined for other errors. */
export async function writeRecords(serialize, statusOf) {
  const producer = kafka.producer()
  await producer.connect()
  for (const record of records) {
    try {
      const headers = {}
      await producer.send({ topic, messages: [{ value: await serialize(record, headers), headers }] })
      console.log('written')
    } catch (error) {
      if (statusOf(error) === undefined) throw error
      console.log('rejected', statusOf(error))
    }
  }
  await producer.disconnect()
}

export async function readRecords(deserialize) {
  const consumer = kafka.consumer({ groupId: topic, maxWaitTimeInMs: 100 })
  await consumer.connect()
  await consumer.subscribe({ topic, fromBeginning: true })
  const messages = []
  await new Promise((resolve, reject) => {
    const eachMessage = async ({ message }) => {
      if (messages.push(message) === records.length) resolve()
    }
    consumer.run({ eachMessage }).catch(reject)
  })
  await consumer.disconnect()
  for (const message of messages) console.log(JSON.stringify(await deserialize(message)))
}

/** Without logical types, which are off by default, avsc takes a decimal as bytes. */
export function plainValueOf(order) {
  const value = { ...order, id: Number(order.id), customer: { name: order.customer } }
  if (job.schemaType !== 'AVRO') return value
  const total = Buffer.alloc(4)
  total.writeInt32BE(Number(order.total.replace('.', '')))
  return { ...value, total }
}

export function orderOf({ id, customer, placedAt, total, note }) {
  return {
    id: String(id),
    customer: customer.name,
    placedAt: Number(placedAt),
    total: Buffer.isBuffer(total) ? (total.readIntBE(0, total.length) / 100).toFixed(2) : total,
    note,
  }
}
