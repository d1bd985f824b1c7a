import { deepEqual, equal, ok, rejects } from 'node:assert/strict'
import { test } from 'node:test'
import type { LoadRecord } from './client.ts'
import { WindowWriter } from './window-writer.ts'

function record(sequence: number): LoadRecord {
  return { partition: 0, key: null, value: Buffer.of(sequence) }
}

/** A writer with a window of two, whose records the test acknowledges. */
function makeWriter() {
  const sent: Buffer[] = []
  const responses: { resolve: () => void; reject: (error: Error) => void }[] = []
  const writer = new WindowWriter({
    partitionCount: 1,
    inFlightRecordsMax: 2,
    close: async () => {},
    sendRecord: (_partition, value) => {
      sent.push(value)
      return new Promise<void>((resolve, reject) => responses.push({ resolve, reject }))
    },
  })
  return { writer, sent, answers: responses }
}

test('a full window applies backpressure until a response arrives', async () => {
  const { writer, sent, answers: responses } = makeWriter()
  const given = record(1)
  equal(writer.enqueue(given), undefined)
  given.value.fill(9)
  const full = writer.enqueue(record(2))
  ok(full !== undefined)
  responses[0]!.resolve()
  await full
  deepEqual(sent, [Buffer.of(1), Buffer.of(2)])
  responses[1]!.resolve()
  await writer.flush()
})

test('a rejected record fails the flush', async () => {
  const { writer, answers: responses } = makeWriter()
  equal(writer.enqueue(record(1)), undefined)
  responses[0]!.reject(new Error('refused'))
  await rejects(writer.flush(), /refused/)
})

test('send() uses the single-record call if the client has one', async () => {
  const calls: string[] = []
  const options = {
    partitionCount: 1,
    inFlightRecordsMax: 2,
    close: async () => {},
    sendRecord: async () => calls.push('any'),
  }
  await new WindowWriter(options).send(record(1))
  await new WindowWriter({ ...options, sendSingle: async () => calls.push('single') }).send(record(1))
  deepEqual(calls, ['any', 'single'])
})
