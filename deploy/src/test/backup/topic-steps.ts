/** The steps that change topics in the randomized backup test. A `History` is the state of one random run. */
import assert from 'node:assert/strict'
import { clientBatch, WireClient } from '@stratalog/broker/testing'
import { formatAddress } from '@stratalog/client'
import { createProducer } from '@stratalog/producer'
import { ProduceService, TransactionsService } from '@stratalog/proto'
import { eventually } from '@stratalog/test-support'
import type { InProcessCluster } from '../cluster/in-process-cluster.ts'
import { COMPACTED_TOPIC, type History, HOUR_MS, PLAIN_TOPICS } from './history.ts'

const CODECS = ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const
const KEYS = ['tea', 'rice', 'salt', 'oil']
export const COMPACTED_TOPIC_CONFIGS: Readonly<Record<string, string>> = {
  'cleanup.policy': 'compact',
  'segment.ms': '1',
  'delete.retention.ms': '0',
  'min.cleanable.dirty.ratio': '0',
}

export async function changeTopic(history: History): Promise<void> {
  const { admin } = history.cluster.client
  const topic = await history.ensureTopic(history.pick(PLAIN_TOPICS))
  const { name, partitions } = topic
  const draw = history.between(0, 9)
  if (draw === 0) return await admin.deleteTopic(name)
  await produce(history, name, partitions.length)
  if (draw === 1) await admin.addPartitions(name, partitions.length + 1)
  if (draw === 2) await admin.alterTopicConfig(name, { set: { 'retention.ms': history.pick(['-1', '8640000000']) } })
  if (draw === 3) await admin.alterTopicConfig(name, { set: { 'message.timestamp.type': 'LogAppendTime' } })
  if (draw === 4 || draw === 5) {
    const { partition, offset } = await history.randomPosition(topic)
    await admin.deleteRecords({ topic: name, partition, beforeOffset: offset })
  }
  const { partition, replicas } = history.pick(partitions)
  if (draw === 6 && replicas.length > 1) await admin.transferLeader(name, partition, history.pick(replicas))
}

async function produce(history: History, topic: string, partitionCount: number): Promise<void> {
  await using producer = createProducer({ bootstrap: history.cluster.bootstrap }, { compression: history.pick(CODECS) })
  const sends = Array.from({ length: history.between(1, 12) }, () => {
    return producer.send({
      topic,
      partition: history.between(0, partitionCount - 1),
      key: history.chance(0.5) ? history.pick(KEYS) : null,
      value: history.chance(0.9) ? history.uniqueValue() : null,
      headers: history.chance(0.3) ? { trace: history.uniqueValue(), empty: '' } : {},
    })
  })
  await Promise.all(sends)
}

/** Overwrites and deletes keys, and usually waits until compaction has removed the old values and the tombstones. */
export async function changeCompactedTopic(history: History): Promise<void> {
  const { cluster } = history
  const { admin } = cluster.client
  const { name: topic } = await history.ensureTopic(COMPACTED_TOPIC, {
    ...COMPACTED_TOPIC_CONFIGS,
    'segment.ms': String(HOUR_MS),
  })
  // Records are sent without a producer id, so that compaction may merge the emptied batches.
  const send = (key: string, value: Buffer | null): Promise<unknown> =>
    admin.produceRecords({ topic, partition: 0, records: [{ key, value }] })
  const setSegmentMs = (ms: number): Promise<unknown> =>
    admin.alterTopicConfig(topic, { set: { 'segment.ms': String(ms) } })
  for (let count = history.between(1, 6); count > 0; count--) {
    await send(history.pick(KEYS), history.chance(0.35) ? null : history.uniqueValue())
  }
  if (history.chance(0.75)) {
    // This extra tombstone forces the wait below to last for a second round of compaction, which also merges batches.
    await send('marker', null)
    await setSegmentMs(1)
    await eventually(async () => {
      await send('filler', Buffer.from('x'))
      const records = (await cluster.records(topic)).filter(({ key }) => key !== 'filler')
      assert.equal(new Set(records.map(({ key }) => key)).size, records.length, 'old values must be removed')
      assert.ok(
        records.every(({ value }) => value !== null),
        'tombstones must be removed',
      )
    })
    await setSegmentMs(HOUR_MS)
  }
  // These two batches share a segment, so a later backup may find its last saved batch merged with the previous one.
  for (let count = 0; count < 2; count++) await send('filler', Buffer.from('x'))
}

/** Commits or aborts a transaction, or leaves it open until after the next backup. */
export async function runTransaction(history: History): Promise<void> {
  const { name: topic } = await history.ensureTopic('ledger')
  const end = await openTransaction(history, topic)
  // An acknowledged record that the open transaction hides from read-committed consumers.
  if (history.chance(0.5)) await history.cluster.producer.send({ topic, partition: 0, value: history.uniqueValue() })
  const shouldCommit = history.chance(0.7)
  if (history.endTransaction === null && history.chance(0.3)) history.endTransaction = () => end(shouldCommit)
  else await end(shouldCommit)
}

/**
 * Opens a transaction that writes records and includes a group's offset. It uses the wire protocol, because the
 * producer would buffer a small transaction until its commit.
 * @returns a function that ends the transaction.
 */
export async function openTransaction(history: History, topic: string): Promise<(commit: boolean) => Promise<void>> {
  const { client } = history.cluster
  const groupId = 'exactly-once'
  const { transactions } = await eventually(() =>
    client.call(TransactionsService.init, { count: 1, timeoutMs: 600_000 }),
  )
  const transaction = { producerId: transactions[0]!.producerId!, producerEpoch: transactions[0]!.producerEpoch ?? 0 }
  const options = { ...transaction, recordCount: 2, transactional: true, timestamp: Date.now() }
  const recordBatch = clientBatch(history.uniqueValue().toString('hex'), options)
  const offset = await eventually(() => produceBatch(history.cluster, topic, recordBatch))
  await client.groups.commitOffsets(groupId, [{ topic, partition: 0, offset }], null, { transaction })
  return async (commit) => {
    const ending = { transaction, commit, partitions: [{ topic, partition: 0 }], groupIds: [groupId] }
    const { ended } = await client.call(TransactionsService.end, { endings: [ending] })
    assert.equal(ended[0]!.error ?? null, null)
  }
}

/** Sends an encoded batch to partition 0, and returns the batch's base offset. */
async function produceBatch({ client }: InProcessCluster, topic: string, recordBatch: Buffer): Promise<number> {
  await client.metadata.refresh([topic], {})
  using wire = new WireClient(formatAddress(await client.metadata.leader(topic, 0, {})))
  const stream = wire.stream(ProduceService.produceStream)
  stream.send({ batches: [{ correlationId: 1, topic, partition: 0, recordBatch }] })
  const { error, baseOffset } = await stream.next(({ acks }) => acks[0], 'the batch is acknowledged')
  assert.equal(error ?? null, null)
  return baseOffset ?? 0
}
