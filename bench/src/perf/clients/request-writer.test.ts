import { deepEqual, equal, rejects } from 'node:assert/strict'
import { test } from 'node:test'
import type { LoadRecord } from './client.ts'
import { RequestWriter } from './request-writer.ts'

const BATCHING = { batchBytesMax: 30, lingerMs: 10_000, inFlightMax: 5, compression: 'none' } as const
/** Two partitions on broker 7, one on broker 8. */
const LEADERS = [7, 7, 8]

function record(partition: number | null, sequence: number): LoadRecord {
  return { partition, key: null, value: Buffer.alloc(10, sequence) }
}

/** A writer whose requests are completed by the test; `sent` has partition and first byte of each record by request. */
function makeWriter(requestsMax = 1) {
  const sent: string[][] = []
  const responses: { resolve: () => void; reject: (error: Error) => void }[] = []
  const writer = new RequestWriter({
    batching: BATCHING,
    leaders: LEADERS,
    inFlightRequestsMax: requestsMax,
    partitionOfKey: () => 2,
    close: async () => {},
    sendRequest: (records) => {
      sent.push(records.map(({ partition, value }) => `${partition}:${value[0]}`))
      return new Promise((resolve, reject) => responses.push({ resolve, reject }))
    },
  })
  return { writer, sent, answers: responses }
}

test('a request carries one batch per partition of a broker, and the next waits for its response', async () => {
  const { writer, sent, answers: responses } = makeWriter()
  for (let sequence = 0; sequence < 8; sequence++) equal(writer.enqueue(record(sequence % 2, sequence)), undefined)
  equal(writer.enqueue(record(null, 9)), undefined)
  const flushed = writer.flush()
  const first = ['0:0', '0:2', '0:4', '1:1', '1:3', '1:5']
  deepEqual(sent, [first, ['2:9']])
  responses[0]!.resolve()
  await new Promise(setImmediate)
  deepEqual(sent, [first, ['2:9'], ['0:6', '1:7']])
  responses[1]!.resolve()
  responses[2]!.resolve()
  await flushed
})

test('batches fill up to their size limit, and the number of requests in flight is limited', async () => {
  const { writer, sent, answers: responses } = makeWriter(2)
  for (let sequence = 0; sequence < 10; sequence++) equal(writer.enqueue(record(2, sequence)), undefined)
  const flushed = writer.flush()
  deepEqual(sent, [
    ['2:0', '2:1', '2:2'],
    ['2:3', '2:4', '2:5'],
  ])
  for (let acknowledged = 0; acknowledged < 4; acknowledged++) {
    responses[acknowledged]!.resolve()
    await new Promise(setImmediate)
  }
  await flushed
  deepEqual(sent.slice(2), [['2:6', '2:7', '2:8'], ['2:9']])
})

test('records sent in one tick share a request, and those sent while it is in flight share the next', async () => {
  const { writer, sent, answers: responses } = makeWriter()
  const first = [writer.send(record(0, 1)), writer.send(record(1, 2))]
  await Promise.resolve()
  const second = [writer.send(record(0, 3)), writer.send(record(0, 4))]
  await Promise.resolve()
  deepEqual(sent, [['0:1', '1:2']])
  responses[0]!.resolve()
  await Promise.all(first)
  deepEqual(sent[1], ['0:3', '0:4'])
  responses[1]!.reject(new Error('refused'))
  for (const each of second) await rejects(each, /refused/)
})

test('a value buffer can be reused after enqueue(), and a failed request rejects the flush', async () => {
  const { writer, sent, answers: responses } = makeWriter()
  const given = record(1, 7)
  equal(writer.enqueue(given), undefined)
  given.value.fill(9)
  const flushed = writer.flush()
  deepEqual(sent, [['1:7']])
  responses[0]!.reject(new Error('refused'))
  await rejects(flushed, /refused/)
  await writer[Symbol.asyncDispose]()
})
