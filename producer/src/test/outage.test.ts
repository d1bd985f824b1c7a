import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { startTestBroker } from '@stratalog/broker/testing'
import { createClient } from '@stratalog/client'
import { completes, NEVER_MS, until } from '@stratalog/test-support'
import { createProducer, type DeliveryFailure, StratalogError } from '../index.ts'
import { valuesByPartition } from './read-back.ts'

test('restarts of the broker lose nothing, repeat nothing, and keep the order', async () => {
  await using broker = await startTestBroker()
  await using client = createClient({ bootstrap: broker.bootstrap })
  await client.admin.createTopic({ name: 'restarts', partitionCount: 3 })
  await using producer = createProducer(client)
  const acks: ReturnType<typeof producer.send>[] = []
  let sending = true
  const sender = (async () => {
    while (sending) {
      for (let count = 0; count < 20; count++) {
        const index = acks.length
        acks.push(producer.send({ topic: 'restarts', value: `${index}`, partition: index % 3 }))
      }
      await new Promise((resolve) => setImmediate(resolve))
      if (producer.stats().outstandingBatchCount > 200) await producer.flush()
    }
  })()
  for (let restart = 0; restart < 3; restart++) {
    const { recordsAcknowledged } = producer.stats()
    await until(() => producer.stats().recordsAcknowledged > recordsAcknowledged + 500)
    await broker.restart()
  }
  sending = false
  await sender
  const offsets = (await Promise.all(acks)).map(({ offset }) => offset)
  assert.ok(offsets.every((offset) => offset >= 0))
  const written = await valuesByPartition(client, 'restarts')
  for (let partition = 0; partition < 3; partition++) {
    const expected = acks.map((_, index) => index).filter((index) => index % 3 === partition)
    assert.deepEqual(written[partition]?.map(Number), expected)
  }
})

test('a broker that is down at first is waited for', async () => {
  const dataDir = await mkdtemp(join(tmpdir(), 'stratalog-late-'))
  const broker = await startTestBroker({ dataDir })
  await using client = createClient({ bootstrap: broker.bootstrap })
  await client.admin.createTopic({ name: 'late', partitionCount: 1 })
  await broker.stop()
  await using early = createProducer({ bootstrap: broker.bootstrap })
  const acks = Array.from({ length: 10 }, (_, index) => early.send({ topic: 'late', value: `${index}` }))
  await new Promise((resolve) => setTimeout(resolve, 100))
  await broker.restart()
  assert.deepEqual(
    (await Promise.all(acks)).map(({ offset }) => offset),
    [0, 1, 2, 3, 4, 5, 6, 7, 8, 9],
  )
  await early.close()
  await client.close()
  await broker[Symbol.asyncDispose]()
  await rm(dataDir, { recursive: true })
})

test('the system time may be set while a record waits for its broker', async (context) => {
  await using broker = await startTestBroker()
  await using client = createClient({ bootstrap: broker.bootstrap })
  await client.admin.createTopic({ name: 'set', partitionCount: 1 })
  await using producer = createProducer(client, { deliveryTimeoutMs: 20_000 })
  await producer.send({ topic: 'set', value: 'first' })
  await broker.stop()
  const waiting = producer.send({ topic: 'set', value: 'second' })
  const dateNow = Date.now
  let setByMs = 0
  context.mock.method(Date, 'now', () => dateNow() + setByMs)
  for (setByMs of [3_600_000, -3_600_000]) {
    // Longer than what a producer allows itself after a pause of its process.
    await new Promise((resolve) => setTimeout(resolve, 1500))
  }
  await broker.restart()
  const { timestamp } = await waiting
  const next = await producer.send({ topic: 'set', value: 'third' })
  assert.ok(
    Math.abs(next.timestamp - timestamp + 3_600_000) < 60_000,
    'record timestamps follow the changed system time',
  )
})

test('an undeliverable record fails with DELIVERY_TIMED_OUT and its cause, whether or not its topic is known', async () => {
  const broker = await startTestBroker()
  const { bootstrap } = broker
  await using client = createClient({ bootstrap })
  await client.admin.createTopic({ name: 'timing-out', partitionCount: 1 })
  const failures: DeliveryFailure[] = []
  await using producer = createProducer(client, {
    deliveryTimeoutMs: 400,
    onError: (failure) => failures.push(failure),
  })
  await producer.send({ topic: 'timing-out', value: 'first' })
  await broker[Symbol.asyncDispose]()
  producer.enqueue({ topic: 'timing-out', value: 'unawaited' })
  await assert.rejects(producer.send({ topic: 'timing-out', value: 'second' }), (error) => {
    assert.ok(error instanceof StratalogError)
    assert.equal(error.code, 'DELIVERY_TIMED_OUT')
    return true
  })
  assert.deepEqual(
    failures.map(({ topic, recordCount, error }) => [topic, recordCount, error.code]),
    [['timing-out', 1, 'DELIVERY_TIMED_OUT']],
  )
  await using outsider = createProducer({ bootstrap }, { deliveryTimeoutMs: 300 })
  await assert.rejects(outsider.send({ topic: 'timing-out', value: 'x' }), (error) => {
    assert.ok(error instanceof StratalogError)
    assert.equal(error.code, 'DELIVERY_TIMED_OUT')
    assert.match(error.message, new RegExp(bootstrap.replaceAll('.', '\\.')))
    return true
  })
})

test('a host that accepts connections but never responds does not delay close', async () => {
  const mute = createServer((socket) => socket.on('error', () => {}).resume())
  const port = await new Promise<number>((resolve) => {
    mute.listen(0, '127.0.0.1', () => resolve((mute.address() as { port: number }).port))
  })
  const producer = createProducer(
    { bootstrap: `127.0.0.1:${port}`, connectTimeoutMs: NEVER_MS },
    { deliveryTimeoutMs: NEVER_MS, closeTimeoutMs: NEVER_MS },
  )
  const lost = assert.rejects(producer.send({ topic: 't', value: 'x' }), { code: 'CLIENT_CLOSED' })
  await completes(Promise.all([producer.close({ timeoutMs: 50 }), lost]), 'close')
  mute.close()
})

test('close waits through a short outage, and gives up on a long one after a few seconds', async () => {
  await using broker = await startTestBroker()
  await using client = createClient({ bootstrap: broker.bootstrap })
  await client.admin.createTopic({ name: 'closing', partitionCount: 1 })
  const patient = createProducer(client)
  await patient.send({ topic: 'closing', value: 'first' })
  await broker.stop()
  const delivered = patient.send({ topic: 'closing', value: 'second' })
  const closed = patient.close()
  await broker.restart()
  assert.ok((await delivered).offset > 0)
  await closed
  const hurried = createProducer(client)
  await hurried.send({ topic: 'closing', value: 'third' })
  await broker.stop()
  const lost = assert.rejects(hurried.send({ topic: 'closing', value: 'fourth' }), (error) => {
    assert.ok(error instanceof StratalogError)
    assert.equal(error.code, 'CLIENT_CLOSED')
    // The outage ended it: after at least 3 s, and before the default timeout of 30 s.
    assert.match(error.message, /no broker had responded for ([3-9]|[12]\d) s/)
    return true
  })
  await hurried.close()
  await lost
})

test('a client first closes the producers that share it; a second close may shorten the timeout', async () => {
  await using broker = await startTestBroker()
  const client = createClient({ bootstrap: broker.bootstrap })
  await client.admin.createTopic({ name: 'shared', partitionCount: 1 })
  const producer = createProducer(client, { lingerMs: 60_000 })
  const sent = producer.send({ topic: 'shared', value: 'x' })
  await client.close()
  assert.equal((await sent).offset, 0)
  await broker.stop()
  const waiting = createProducer(
    { bootstrap: broker.bootstrap },
    { deliveryTimeoutMs: NEVER_MS, closeTimeoutMs: NEVER_MS },
  )
  const lost = assert.rejects(waiting.send({ topic: 'shared', value: 'y' }), { code: 'CLIENT_CLOSED' })
  const closing = waiting.close()
  await completes(Promise.all([closing, waiting.close({ timeoutMs: 100 }), lost]), 'close')
})

test('records for a deleted topic fail; the re-created topic accepts new ones', async () => {
  await using broker = await startTestBroker()
  await using client = createClient({ bootstrap: broker.bootstrap })
  await using producer = createProducer(client)
  await client.admin.createTopic({ name: 'again', partitionCount: 1 })
  for (let index = 0; index < 3; index++) await producer.send({ topic: 'again', value: `old ${index}` })
  await client.admin.deleteTopic('again')
  await assert.rejects(producer.send({ topic: 'again', value: 'gone' }), { code: 'UNKNOWN_TOPIC_OR_PARTITION' })
  await client.admin.createTopic({ name: 'again', partitionCount: 1 })
  const ack = await producer.send({ topic: 'again', value: 'new' })
  assert.equal(ack.offset, 0)
  await client.admin.deleteTopic('again')
  await client.admin.createTopic({ name: 'again', partitionCount: 1 })
  assert.equal((await producer.send({ topic: 'again', value: 'newer' })).offset, 0)
  assert.deepEqual(await valuesByPartition(client, 'again'), [['newer']])
})
