/** A stored batch with a valid CRC and unreadable records, as brokers of release 0.1.0 accepted from any client. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startTestBroker } from '@stratalog/broker/testing'
import { type Client, createClient, isStratalogError, type StratalogError } from '@stratalog/client'
import { ProduceService, stratalog } from '@stratalog/proto'
import { crc32c, RecordBatchBuilder } from '@stratalog/proto/records'
import { createConsumer } from '../index.ts'
import { numberedRecords, produceRaw } from './raw-produce.ts'

/** The broker trusts this encoder, so it takes the batch as an older broker does. */
async function produceUnreadable(client: Client): Promise<void> {
  const builder = new RecordBatchBuilder()
  for (const record of numberedRecords(0, 2)) builder.append(record)
  const recordBatch = builder.buildSync()
  recordBatch[61] = 0x7e
  recordBatch.writeUInt32BE(crc32c(recordBatch, 21, recordBatch.length), 17)
  const leader = await client.metadata.leader('t', 0)
  const recordEncoder = stratalog.v1.RecordEncoder.RECORD_ENCODER_STRATALOG
  await new Promise<void>((resolve, reject) => {
    const stream = client.openStream(ProduceService.produceStream, leader, 'produce', {
      onMessage: ({ acks }) => {
        stream.close()
        if (acks[0]?.error) reject(acks[0].error)
        else resolve()
      },
      onEnd: reject,
    })
    stream.write({ recordEncoder, batches: [{ correlationId: 1, topic: 't', partition: 0, recordBatch }] }, 100)
  })
}

test('is an error that names topic, partition and offset, and the offset to resume at', async () => {
  await using broker = await startTestBroker({})
  await using client = createClient({ bootstrap: broker.bootstrap })
  await client.admin.createTopic({ name: 't', partitionCount: 1 })
  await produceRaw(client, { topic: 't', batches: [numberedRecords(0, 3)] })
  await produceUnreadable(client)
  await produceRaw(client, { topic: 't', batches: [numberedRecords(5, 2)] })

  await using consumer = createConsumer(client)
  const subscription = await consumer.assign({ topics: ['t'], from: 'earliest', until: 'end' })
  const values: string[] = []
  const read = async (): Promise<StratalogError | null> => {
    try {
      for await (const { value } of subscription.records()) values.push(String(value))
      return null
    } catch (error) {
      assert.ok(isStratalogError(error, 'CORRUPT_MESSAGE'), String(error))
      return error
    }
  }
  const error = await read()
  assert.deepEqual(values, ['0', '1', '2'])
  assert.match(error?.message ?? '', /^t-0 cannot be read at offset 3: .*record length is 63/)
  assert.deepEqual([error?.topic, error?.partition], ['t', 0])
  assert.deepEqual(error?.metadata, { offset: '3', nextOffset: '5' })
  assert.match(error?.hint ?? '', /Seek to 5 .*group seek GROUP --topic t:0 --to 5/)
  await subscription.seek({ topic: 't', partition: 0 }, { offset: Number(error?.metadata['nextOffset']) })
  assert.equal(await read(), null)
  assert.deepEqual(values, ['0', '1', '2', '5', '6'])
})
