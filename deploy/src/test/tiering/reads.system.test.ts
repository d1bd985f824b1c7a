/** Clients of every protocol read a tiered topic as they would an untiered one. */
import assert from 'node:assert/strict'
import { suite, test } from 'node:test'
import { clientBatch, openTransaction, requestHttp, WireClient } from '@stratalog/broker/testing'
import { clusterSource, createQueue, planReplay, readSplit } from '@stratalog/consumer'
import { kafkaErrorName } from '@stratalog/kafka'
import { TransactionsService } from '@stratalog/proto'
import { until } from '@stratalog/test-support'
import { epochEnd, fetch, listOffset, produce, readCommitted, SPECIAL_TIMESTAMPS } from './kafka-reads.ts'
import { createTiered, readKeys, startTiered, waitUntilOffloaded, writeKeys } from './tiering-fixture.ts'

const offsetsOf = (records: readonly string[]): number[] => records.map((record) => Number.parseInt(record, 10))

suite('reads from the bucket', { concurrency: true }, () => {
  test('gRPC, Kafka, HTTP and replays read across the local start', async () => {
    await using cluster = await startTiered()
    await createTiered(cluster, 't')
    assert.deepEqual([await cluster.offset('t', 'latestTiered'), await cluster.offset('t', 'pending')], [-1, -1])
    const written = await writeKeys(cluster, 't', 2000, 10_000)
    await cluster.restart()
    written.push(...(await writeKeys(cluster, 't', 10)))
    await waitUntilOffloaded(cluster, 't')
    const remoteEnd = await cluster.offset('t', 'latest')
    cluster.faults.hold(({ kind }) => kind === 'put')
    written.push(...(await writeKeys(cluster, 't', 10)))
    const positions = ['earliest', 'earliestLocal', 'latestTiered', 'pending'] as const
    const found = await Promise.all(positions.map((position) => cluster.offset('t', position)))
    assert.deepEqual(found, [0, remoteEnd, remoteEnd - 1, remoteEnd])

    assert.deepEqual(await readKeys(cluster, 't'), written)
    using kafka = await cluster.connectToLeader('t')
    assert.deepEqual(await readCommitted(kafka, 't', 0), offsetsOf(written))
    assert.equal(await epochEnd(kafka, 't', 1), remoteEnd, 'a reader in an old epoch must not see a truncation')
    const response = await requestHttp(cluster.bootstrap, '/v1/topics/t/records?partition=0&from=1500&limit=1')
    assert.match(response.text, /"k1500"/)
    const source = clusterSource(cluster.client)
    const { splits } = await planReplay(source, { topics: ['t'], splitBytes: 4 * 1024 * 1024 })
    assert.ok(splits.length >= 4)
    const replayed: string[] = []
    for (const split of splits) {
      for await (const batch of readSplit(source, split))
        for (const { offset, key } of batch) replayed.push(`${offset} ${key}`)
    }
    assert.deepEqual(replayed, written)
  })

  test('time lookups give the results of an untiered topic', async () => {
    await using cluster = await startTiered()
    await createTiered(cluster, 't')
    await cluster.client.admin.createTopic({ name: 'plain', partitionCount: 1 })
    using kafka = await cluster.connectToLeader('t')
    const write = async (first: number, count: number): Promise<void> => {
      for (let index = first; index < first + count; index++) {
        // The greatest timestamp is in the middle of the history, and far in the future.
        const timestamp = index === 20 ? 4e12 : 1000 + 10 * index + ((index * 7919) % 200)
        const batch = (): Buffer => clientBatch('r', { recordCount: 5, valueBytes: 20_000, timestamp })
        await Promise.all(['t', 'plain'].map((topic) => produce(kafka, topic, batch())))
      }
    }
    await write(0, 50)
    await waitUntilOffloaded(cluster, 't')
    cluster.faults.hold(({ kind }) => kind === 'put')
    await write(50, 10)
    for (const beforeOffset of [0, 52, 106]) {
      for (const topic of ['t', 'plain'])
        await cluster.client.admin.deleteRecords({ topic, partition: 0, beforeOffset })
      for (const timestamp of [
        SPECIAL_TIMESTAMPS.max,
        5e12,
        ...Array.from({ length: 120 }, (_, index) => 990 + 7 * index),
      ]) {
        assert.equal(
          await listOffset(kafka, 't', timestamp),
          await listOffset(kafka, 'plain', timestamp),
          `at ${timestamp}`,
        )
      }
    }
  })

  test('aborted records stay hidden, and a Kafka client reaches the end of a log that ends with them', async () => {
    await using cluster = await startTiered()
    await createTiered(cluster, 't')
    using wire = new WireClient(cluster.bootstrap)
    const begin = async (): Promise<(commit: boolean) => Promise<void>> => {
      const transaction = await openTransaction(wire, 't')
      return async (commit) => {
        const endings = [{ transaction, commit, partitions: [{ topic: 't', partition: 0 }] }]
        assert.equal((await wire.call(TransactionsService.end, { endings })).ended[0]!.error ?? null, null)
      }
    }
    const waitForMarkers = (): Promise<void> =>
      until(async () => (await wire.call(TransactionsService.list, {})).transactions.length === 0)
    const check = async (expected: readonly number[]): Promise<void> => {
      assert.deepEqual(offsetsOf(await readKeys(cluster, 't')), expected)
      using kafka = await cluster.connectToLeader('t')
      assert.deepEqual(await readCommitted(kafka, 't', 0), expected)
    }
    const writeOne = async (): Promise<number> => offsetsOf(await writeKeys(cluster, 't', 1))[0]!
    const [endCommitted, endAborted] = [await begin(), await begin()]
    const expected = [0, await writeOne()]
    await endCommitted(true)
    await until(async () => (await cluster.offset('t', 'pending')) > 0)
    assert.equal(await cluster.offset('t', 'pending'), 1, 'an open transaction was uploaded')
    await endAborted(false)
    await waitForMarkers()
    await waitUntilOffloaded(cluster, 't')

    const release = cluster.faults.hold(({ kind }) => kind === 'put')
    await (await begin())(false)
    expected.push(await writeOne())
    await (await begin())(false)
    await waitForMarkers()
    await check(expected)
    release()
    await waitUntilOffloaded(cluster, 't')
    await check(expected)
  })

  test('a slow download outlives its fetch, and does not delay another partition in it', async () => {
    await using cluster = await startTiered()
    await createTiered(cluster, 'cold')
    await cluster.client.admin.createTopic({ name: 'hot', partitionCount: 1 })
    await Promise.all([writeKeys(cluster, 'cold', 10), writeKeys(cluster, 'hot', 10)])
    await waitUntilOffloaded(cluster, 'cold')
    cluster.faults.requests.length = 0
    const release = cluster.faults.hold(({ key }) => key.endsWith('.log'))
    using kafka = await cluster.connectToLeader('cold')
    for (let count = 0; count < 3; count++) {
      const [cold, hot] = await fetch(kafka, { cold: 0, hot: 0 })
      assert.deepEqual([cold!.errorCode, cold!.records!.length, hot!.records!.length > 0], [0, 0, true])
    }
    const waiting = fetch(kafka, { cold: 0 }, { maxWaitMs: 600_000 })
    release()
    assert.ok((await waiting)[0]!.records!.length > 10_000)
    assert.equal(cluster.faults.requests.filter(({ key }) => key.endsWith('.log')).length, 1)
  })

  test('an outage or wrong bytes give a retriable error, and a consumer continues without a gap', async () => {
    await using cluster = await startTiered()
    await createTiered(cluster, 't')
    const written = await writeKeys(cluster, 't', 100)
    await waitUntilOffloaded(cluster, 't')
    cluster.faults.goDown()
    await cluster.restart()
    assert.equal(await cluster.offset('t', 'earliest'), 0)
    const reading = readKeys(cluster, 't')
    using kafka = await cluster.connectToLeader('t')
    const errorOfFetch = async (): Promise<string> => kafkaErrorName((await fetch(kafka, { t: 0 }))[0]!.errorCode)
    assert.equal(await errorOfFetch(), 'KAFKA_STORAGE_ERROR')
    assert.match(await cluster.problems(), /reading from the bucket fails: the store is down/)
    assert.match(await cluster.problems(), /"unavailable","title":"Broker 1: tiered storage cannot be read/)
    cluster.faults.heal()
    // This changes the first base offset, which a batch's own CRC does not cover.
    cluster.faults.afterGet = (key, body) => (key.endsWith('.log') ? body.fill(1, 7, 8) : body)
    await until(
      async () =>
        (await errorOfFetch()) === 'KAFKA_STORAGE_ERROR' && /the CRC of offsets 0 to/.test(await cluster.problems()),
    )
    assert.match(await cluster.problems(), /"urgent","consequence":"records-lost"/)
    const metrics = await globalThis.fetch(`http://${cluster.brokers[0]!.bootstrap}/metrics`)
    assert.match(await metrics.text(), /^stratalog_broker_problems\{consequence="records-lost"\} 1$/m)
    cluster.faults.heal()
    assert.deepEqual(await reading, written)
  })

  test("a queue's backlog is delivered from the bucket", async () => {
    await using cluster = await startTiered()
    await createTiered(cluster, 'jobs', { 'queue.unfinished.jobs': 'keep', 'retention.bytes': '1' })
    await using queue = createQueue<number>(cluster.client, 'jobs')
    await queue.put(0)
    await (await queue.take()).done()
    await queue.close()
    await using resumed = createQueue<number>(cluster.client, 'jobs')
    await Promise.all(Array.from({ length: 20 }, (_, index) => resumed.put(index + 1)))
    await waitUntilOffloaded(cluster, 'jobs')
    await cluster.restart()
    const values: number[] = []
    while (values.length < 20) {
      const job = await resumed.take()
      values.push(job.value)
      await job.done()
    }
    assert.deepEqual(
      values,
      Array.from({ length: 20 }, (_, index) => index + 1),
    )
  })
})
