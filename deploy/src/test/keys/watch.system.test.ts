/** `watch` against a model, and the warnings about missed deletions. */
import assert from 'node:assert/strict'
import { suite, test } from 'node:test'
import { createClient, jsonSerde, type OffsetResult, SILENT_LOGGER, STRING_SERDE } from '@stratalog/client'
import { createConsumer, type KeyWatch, watch } from '@stratalog/consumer'
import { createProducer, type Transaction } from '@stratalog/producer'
import { eventually, scaled, testRandom, until } from '@stratalog/test-support'
import { startBackupCluster } from '../backup/backup-fixture.ts'
import { createPartitions } from '../kafka-partitions.ts'

const COMPACTED = {
  'cleanup.policy': 'compact,delete',
  'retention.ms': '-1',
  'segment.ms': '50',
  'min.cleanable.dirty.ratio': '0',
  'delete.retention.ms': '0',
}
const TEXT = { valueSerde: STRING_SERDE }

async function start(partitionCount = 1) {
  const site = await startBackupCluster()
  const codes: string[] = []
  const logger = { ...SILENT_LOGGER, warn: (details: object) => void codes.push((details as { code: string }).code) }
  const reader = createClient({ bootstrap: site.bootstrap, logger })
  site.client.closeFirst(() => reader.close())
  const { producer } = site
  const create = () => site.client.admin.createTopic({ name: 't', partitionCount, configs: COMPACTED })
  await create()
  const put = (key: string, value: string | null) => producer.send({ topic: 't', key, value })
  /** Deletes the key, and waits until its tombstone is removed. */
  const erase = async (key: string): Promise<void> => {
    const { partition } = await put(key, null)
    await until(async () => {
      await producer.send({ topic: 't', partition, key: `filler ${partition}`, value: '' })
      return (await site.records('t')).every((record) => record.key !== key)
    }, 'the tombstone is removed')
  }
  return Object.assign(site, { reader, codes, create, put, erase })
}

/** Builds a copy from the changes alone. */
function copyOf(keys: KeyWatch<string, string>): Map<string, string> {
  const copy = new Map(keys)
  const follow = async (): Promise<void> => {
    for await (const { key, value } of keys.changes()) {
      if (value === null) assert.ok(copy.delete(key))
      else copy.set(key, value)
    }
  }
  void follow()
  return copy
}

suite('watch', { concurrency: true }, () => {
  test('equals a model through compaction, retention, restarts and a re-created topic', async () => {
    const random = testRandom('watch')
    await using site = await start(2)
    const { admin } = site.client
    const model = new Map<string, { value: string; partition: number; offset: number }>()
    await using keys = await watch(site.reader, 't', { ...TEXT, prefix: 'k' })
    const copy = copyOf(keys)
    const steps = [
      async () => {
        const [key = 'k0'] = model.keys()
        model.delete(key)
        await site.erase(key)
      },
      async () => {
        const { partition, offset } = [...model.values()].at(random.integer(0, model.size)) ?? {
          partition: 0,
          offset: 0,
        }
        await admin.deleteRecords({ topic: 't', partition, beforeOffset: offset })
        for (const [key, entry] of model) if (entry.partition === partition && entry.offset < offset) model.delete(key)
      },
      async () => {
        await admin.alterTopicConfig('t', { set: { 'retention.ms': '0' } })
        const queries = [0, 1].map((partition) => ({ topic: 't', partition, position: 'earliest' as const }))
        await until(
          async () => (await admin.listOffsets(queries)).every((each) => each.logStartOffset >= each.visibleEnd),
          'retention',
        )
        await admin.alterTopicConfig('t', { set: { 'retention.ms': '-1' } })
        await site.restart()
        model.clear()
      },
      () => site.restart(),
      async () => {
        await admin.deleteTopic('t')
        await site.create()
        await site.client.metadata.refresh(['t'])
        model.clear()
      },
    ]
    for (let round = 0; round < scaled(10); round++) {
      for (let count = 0; count < 20; count++) {
        const [key, value] = [`k${random.integer(0, 15)}`, random.fraction() < 0.3 ? null : `${round}.${count}`]
        const { partition, offset } = await site.put(key, value)
        if (value === null) model.delete(key)
        else model.set(key, { value, partition, offset })
      }
      await steps[round < steps.length ? round : random.integer(0, steps.length)]!()
      const expected = new Map([...model].map(([key, { value }]) => [key, value]))
      await keys.catchUp()
      assert.deepEqual(new Map(keys), expected, `round ${round}`)
      await eventually(async () => assert.deepEqual(copy, expected))
      await using fresh = await watch(site.reader, 't', { ...TEXT, prefix: 'k' })
      assert.deepEqual(new Map(fresh), expected, `round ${round}`)
    }
  })

  test('reloads after a missed deletion, of which a consumer warns', async () => {
    await using site = await start()
    await site.put('kept', 'a')
    const { offset } = await site.put('revoked', 'b')
    let isBlocked = false
    const { promise: unblocked, resolve } = Promise.withResolvers<void>()
    const load = async (fields: readonly { bytes: Buffer }[]) => {
      if (isBlocked) await unblocked
      return fields.map(
        ({ bytes }) =>
          () =>
            String(bytes),
      )
    }
    await using keys = await watch(site.reader, 't', {
      valueSerde: { ...STRING_SERDE, bindDeserializer: () => ({ load }) },
    })
    const copy = copyOf(keys)
    isBlocked = true
    // More than the watch prefetches.
    for (let count = 0; count < 24; count++) await site.put('large', String(count).padEnd(900_000))
    await site.erase('revoked')
    assert.equal(keys.get('revoked'), 'b')
    resolve()
    await keys.catchUp()
    assert.deepEqual([keys.get('kept'), keys.has('revoked')], ['a', false])
    await until(() => !copy.has('revoked'), 'the change')
    for (const [from, codes] of [
      ['earliest', []],
      [{ offset: offset + 1 }, ['TOMBSTONES_MISSED']],
    ] as const) {
      await using consumer = createConsumer(site.reader)
      await Array.fromAsync(await consumer.assign({ topics: ['t'], from, until: 'end' }))
      assert.deepEqual(site.codes, codes)
    }
  })

  test('follows new partitions, and omits a value that it cannot read only on request', async () => {
    await using site = await start()
    await site.put('{"a":1,"b":2}', '1')
    const serdes = { keySerde: jsonSerde<object>(), valueSerde: jsonSerde<number>() }
    await using keys = await watch(site.reader, 't', serdes)
    assert.equal(keys.get({ b: 2, c: null, a: 1 }), 1)
    await site.put('{"a":1,"b":2}', 'no JSON')
    await createPartitions(site.bootstrap, 't', 2)
    await site.producer.send({ topic: 't', partition: 1, key: '[]', value: '2' })
    await keys.catchUp()
    assert.equal(keys.get([]), 2)
    for (const read of [() => keys.get({ a: 1, b: 2 }), () => [...keys], () => keys.size])
      assert.throws(read, { code: 'SERIALIZATION_FAILED' })
    await using lenient = await watch(site.reader, 't', { ...serdes, onIncomplete: 'ignore' })
    assert.deepEqual([...lenient], [[[], 2]])
    for (const value of ['1', null]) await site.producer.send({ topic: 't', partition: 0, key: 'no JSON', value })
    await site.producer.send({ topic: 't', partition: 0, key: '{"a":1,"b":2}', value: null })
    await keys.catchUp()
    assert.deepEqual([...keys], [[[], 2]])
  })

  test('catches up with records that follow an open transaction', async () => {
    await using site = await start()
    await using keys = await watch(site.reader, 't', TEXT)
    const query = { topic: 't', partition: 0, position: 'latest' } as const
    let caughtUp: Promise<string | undefined> | undefined
    const work = async (transaction: Transaction): Promise<void> => {
      // A transaction is buffered until it exceeds 16 MiB.
      for (let count = 0; count < 20; count++)
        await transaction.send({ topic: 't', key: 'large', value: 'x'.repeat(900_000) })
      await until(async () => {
        const [{ lastStableOffset, highWatermark }] = (await site.client.admin.listOffsets([query])) as [OffsetResult]
        return lastStableOffset! < highWatermark
      }, 'the transaction is open')
      await using other = createProducer(site.client)
      await other.send({ topic: 't', key: 'a', value: 'new' })
      caughtUp = keys.catchUp().then(() => keys.get('a'))
      for (let count = 0; count < 20; count++) await site.reader.admin.listOffsets([query])
    }
    await site.producer.transaction(work, { timeoutMs: 120_000 })
    assert.equal(await caughtUp, 'new')
  })

  test('rejects invalid input, and serves nothing after its end', async () => {
    await using site = await start()
    await assert.rejects(watch(site.reader, 'missing'), { code: 'UNKNOWN_TOPIC_OR_PARTITION' })
    await assert.rejects(watch(site.reader, 't', { prefix: 5 as never }), { code: 'INVALID_CONFIG' })
    const keys = await watch({ bootstrap: site.bootstrap, logger: SILENT_LOGGER }, 't', { bytesMax: 1000 })
    const changes = keys.changes()
    await site.put('large', 'x'.repeat(1000))
    await assert.rejects(changes.next(), /bytesMax/)
    assert.throws(() => keys.get('large'), /bytesMax/)
    const controller = new AbortController()
    const aborted = await watch(site.reader, 't', { signal: controller.signal })
    controller.abort()
    assert.throws(() => aborted.size, { code: 'CANCELLED' })
    const closed = await watch(site.reader, 't')
    const next = closed.changes().next()
    await site.reader.close()
    assert.deepEqual([(await next).done, closed.isCurrent], [true, false])
  })
})
