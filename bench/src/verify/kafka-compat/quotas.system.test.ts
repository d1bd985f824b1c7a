/**
 * Real clients exceed their quotas for half a minute: each is throttled to its quota, stays in its group, and does not
 * affect the others.
 */

import assert from 'node:assert/strict'
import { after, describe, test } from 'node:test'
import { createClient } from '@stratalog/client'
import { createProducer } from '@stratalog/producer'
import { until } from '@stratalog/test-support'
import { Kafka, logLevel } from 'kafkajs'
import { startTestBroker } from 'stratalog/testing'

const LIMIT = 50_000
const VALUE_BYTES = 5_000
const MEASURED_MS = 30_000
/** Quota unused in the last ten seconds is available as a burst. */
const FREE_BYTES = 10 * LIMIT
/** More than a client may move in that time. */
const RECORD_COUNT = (1.5 * (FREE_BYTES + (LIMIT * MEASURED_MS) / 1000)) / VALUE_BYTES

const broker = await startTestBroker()
const admin = createClient({ bootstrap: broker.bootstrap })
after(async () => {
  await admin.close()
  await broker.close()
})

/** Counts the bytes of a client that always tries to exceed its quota. */
class Meter {
  #bytes = 0
  #startMs = 0
  #lastMs = 0

  add(bytes: number): void {
    this.#lastMs = performance.now()
    if (this.#bytes === 0) this.#startMs = this.#lastMs
    this.#bytes += bytes
  }

  get isDone(): boolean {
    return this.#lastMs - this.#startMs >= MEASURED_MS
  }

  assertAtLimit(): void {
    const rate = ((this.#bytes - FREE_BYTES) * 1000) / (this.#lastMs - this.#startMs)
    assert.ok(Math.abs(rate - LIMIT) <= LIMIT / 10, `${Math.round(rate)} bytes per second`)
  }
}

async function fill(topic: string, count: number): Promise<void> {
  await using producer = createProducer(admin, { batchBytesMax: 2 * VALUE_BYTES })
  const value = Buffer.alloc(VALUE_BYTES)
  await Promise.all(Array.from({ length: count }, () => producer.send({ topic, value })))
}

describe('byte rate quotas', { concurrency: true }, () => {
  test('a producer', async () => {
    await admin.admin.createTopic({ name: 'written', partitionCount: 1 })
    await admin.admin.security.setQuotas({ clientId: 'writer' }, { set: { producer_byte_rate: LIMIT } })
    const options = { batchBytesMax: 2 * VALUE_BYTES }
    await using producer = createProducer({ bootstrap: broker.bootstrap, clientId: 'writer' }, options)
    const meter = new Meter()
    const value = Buffer.alloc(VALUE_BYTES)
    const sent = Array.from({ length: RECORD_COUNT }, async () => {
      await producer.send({ topic: 'written', value })
      meter.add(VALUE_BYTES)
    })
    let isOver = false
    const others = (async () => {
      let count = 0
      for (; !isOver; count += 50) {
        await fill('written', 50)
        await new Promise((resolve) => setTimeout(resolve, 500))
      }
      return count
    })()
    await until(() => meter.isDone)
    meter.assertAtLimit()
    isOver = true
    assert.ok((await others) > RECORD_COUNT, 'other clients are not limited by the quota')
    await admin.admin.security.setQuotas({ clientId: 'writer' }, { unset: ['producer_byte_rate'] })
    await Promise.all(sent)
  })

  test('a member of a group', async () => {
    await admin.admin.createTopic({ name: 'read', partitionCount: 1 })
    await fill('read', RECORD_COUNT)
    await admin.admin.security.setQuotas({ clientId: 'reader' }, { set: { consumer_byte_rate: LIMIT } })
    const kafka = new Kafka({ brokers: [broker.bootstrap], clientId: 'reader', logLevel: logLevel.NOTHING })
    const consumer = kafka.consumer({
      groupId: 'readers',
      sessionTimeout: 6_000,
      maxBytesPerPartition: 20 * VALUE_BYTES,
    })
    let joinCount = 0
    consumer.on(consumer.events.GROUP_JOIN, () => void joinCount++)
    const meter = new Meter()
    try {
      await consumer.subscribe({ topic: 'read', fromBeginning: true })
      await consumer.run({ eachMessage: async ({ message }) => meter.add(message.value?.length ?? 0) })
      await until(() => meter.isDone)
      meter.assertAtLimit()
      assert.equal(joinCount, 1, 'the consumer never had to rejoin')
    } finally {
      await consumer.disconnect()
    }
  })
})
