import assert from 'node:assert/strict'
import { test } from 'node:test'
import { testRandom } from '@stratalog/test-support'
import type { stratalog } from '../../generated/messages.js'
import { DataFrameReader, dataFrame } from './data-frames.ts'

const random = testRandom('data-frames')

const BATCH_BYTES_MAX = 200_000

const RESPONSES: readonly stratalog.v1.FetchResponse.$Properties[] = [
  { data: [{ handle: 1, nextOffset: 7, recordBatches: random.bytes(150_000) }] },
  { data: [{ handle: 2, highWatermark: 2 ** 40 }] },
  {
    data: [
      { handle: 1, nextOffset: 9, recordBatches: random.bytes(10) },
      { handle: 2, endReached: true },
      { handle: 3, recordBatches: random.bytes(20_000) },
      { handle: 4, error: { code: 3, message: 'no' } },
    ],
  },
]

/** What a client makes of the bytes: handles with their batches. */
function summary(responses: readonly stratalog.v1.FetchResponse.$Properties[]): string[] {
  return responses.map(({ data }) =>
    data!
      .map(({ handle, nextOffset, recordBatches, endReached, error }) => {
        const batches = Buffer.from(recordBatches ?? []).toString('base64')
        return `${handle} ${nextOffset ?? 0} ${endReached ?? false} ${error?.message ?? ''} ${batches}`
      })
      .join('\n'),
  )
}

test('responses are reassembled however the network fragments them', () => {
  const bytes = Buffer.concat(RESPONSES.flatMap(dataFrame))
  for (let run = 0; run < 200; run++) {
    const received: stratalog.v1.FetchResponse.$Properties[] = []
    const reader = new DataFrameReader(BATCH_BYTES_MAX, (response) => received.push(response))
    const pieceMax = 10 ** random.integer(1, 6)
    for (let at = 0; at < bytes.length;) {
      const piece = bytes.subarray(at, at + random.integer(1, pieceMax + 1))
      if (run % 2 === 0) {
        const count = piece.copy(reader.place())
        reader.placed(count)
        at += count
      } else {
        reader.push(piece)
        at += piece.length
      }
    }
    assert.deepEqual(summary(received), summary(RESPONSES))
  }
})

test('impossible sizes are rejected before memory is allocated for them', () => {
  const refused = { code: 'CORRUPT_MESSAGE', message: /part of \d+ bytes/ }
  const reader = (): DataFrameReader => new DataFrameReader(BATCH_BYTES_MAX, () => assert.fail('unexpected response'))
  assert.throws(() => reader().push(Buffer.from([0xff, 0, 0, 0])), refused)
  assert.throws(() => reader().push(Buffer.alloc(4)), refused)
  assert.throws(() => reader().push(Buffer.from([0, 0, 0, 1, 0xff])), {
    code: 'CORRUPT_MESSAGE',
    message: /not a FetchResponse/,
  })
  const tooLarge = dataFrame({ data: [{ handle: 1, recordBatches: Buffer.alloc(BATCH_BYTES_MAX + 1) }] })
  assert.throws(() => reader().push(Buffer.concat(tooLarge)), refused)
})
