import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, beforeEach, describe, it } from 'node:test'
import { WireClient } from '@stratalog/broker/testing'
import { createClient, isStratalogError } from '@stratalog/client'
import { COMMITTED_OFFSETS_FILE, decodeCommittedOffsets, FetchService, stratalog } from '@stratalog/proto'
import { iterateBatches } from '@stratalog/proto/records'
import { ProcessCluster } from './process-cluster.ts'

const TOPIC = 'orders'

/** Returns the offsets that a broker's own replica serves in a range, or the error that ends the read. */
async function readCopy(address: string, offset: number, endOffset: number): Promise<number[] | string> {
  using client = new WireClient(address)
  const stream = client.stream(FetchService.fetchStream)
  const readClass = stratalog.v1.ReadClass.READ_CLASS_REPLAY
  const start = { handle: 1, topic: TOPIC, partition: 0, offset, endOffset, creditBytes: 1 << 20 }
  stream.send({ starts: [{ ...start, readClass, anyReplica: true }] })
  const last = await stream.next(({ data }) => data.find((one) => one.error || one.endReached), 'the end of a copy')
  stream.cancel()
  if (last.error) return last.error.reason ?? ''
  const offsets: number[] = []
  for (const { recordBatches } of stream.received.flatMap(({ data }) => data)) {
    if (!recordBatches) continue
    for (const { header } of iterateBatches(Buffer.from(recordBatches))) {
      for (let at = header.baseOffset; at <= header.lastOffset; at++) offsets.push(at)
    }
  }
  return offsets.filter((at) => at >= offset && at < endOffset)
}

describe('replicas of one cluster', () => {
  let cluster: ProcessCluster
  before(async () => {
    cluster = await ProcessCluster.start()
    await cluster.createTopic(TOPIC)
  })
  after(() => cluster[Symbol.asyncDispose]())
  beforeEach(() => cluster.waitForPreferredLeaders())

  it('records deleted through any broker are removed from every replica, across kills and leader changes', async () => {
    const { admin } = cluster.client
    await cluster.send(TOPIC, 600)
    const addresses = cluster.bootstrap.split(',')
    const status = async () => (await admin.describePartitions({ topics: [TOPIC] }))[0]!
    let deleted = 0
    for (const [round, address] of addresses.entries()) {
      await cluster.waitForPreferredLeaders()
      const { leaderId, visibleEnd } = await status()
      deleted = 20 + round * 30
      // Sent through each broker in turn; the leader executes it.
      await using client = createClient({ bootstrap: address })
      const done = await client.admin.deleteRecords({ topic: TOPIC, partition: 0, beforeOffset: deleted })
      assert.equal(done.logStartOffset, deleted)
      const brokerId = leaderId!
      await cluster.broker(brokerId).kill()
      await cluster.until(async () => ![null, brokerId].includes((await status()).leaderId), 'no replica takes over')
      assert.equal((await status()).logStartOffset, deleted, 'the next leader has the same log start offset')
      const [response] = await admin.listOffsets([{ topic: TOPIC, partition: 0, position: 'earliest' }])
      assert.equal(response?.offset, deleted)
      await assert.rejects(
        admin
          .planSplits([{ topic: TOPIC, partition: 0, startOffset: 0 }])
          .then(([split]) => Promise.reject(split?.error)),
        (error) =>
          isStratalogError(error, 'OFFSET_OUT_OF_RANGE') && error.metadata['logStartOffset'] === String(deleted),
      )
      await cluster.restart(brokerId)
      await cluster.waitUntilHealthy()
      for (const copy of addresses) {
        await cluster.until(
          async () => (await readCopy(copy, deleted - 1, visibleEnd!)) === 'OFFSET_OUT_OF_RANGE',
          `the copy at ${copy} still serves what was deleted`,
        )
        const read = await readCopy(copy, deleted, visibleEnd!)
        assert.equal(read[0], deleted, `the replica at ${copy}: ${String(read).slice(0, 100)}`)
        assert.equal(read.at(-1), visibleEnd! - 1)
      }
    }
  })

  it('every replica checkpoints its committed offset, including one that was killed', async () => {
    await cluster.send(TOPIC, 300)
    const { visibleEnd } = (await cluster.client.admin.describePartitions({ topics: [TOPIC] }))[0]!
    const markOf = async (brokerId: number) => {
      const bytes = await readFile(join(cluster.dataDir(brokerId), COMMITTED_OFFSETS_FILE))
      return decodeCommittedOffsets(bytes)?.find(({ topic, partition }) => topic === TOPIC && partition === 0)
    }
    for (const brokerId of [1, 2, 3]) {
      await cluster.until(
        async () => ((await markOf(brokerId))?.committedEnd ?? 0) >= visibleEnd!,
        `broker ${brokerId} does not say what is committed`,
      )
    }
    // The next leader begins with an entry of its own.
    const before = await markOf(3)
    await cluster.broker(2).kill()
    assert.equal((await markOf(2))?.committedEnd, before?.committedEnd)
  })
})
