import assert from 'node:assert/strict'
import { test } from 'node:test'
import { validateClientHeader } from './client-header.ts'
import { RecordBatchBuilder } from './record-batch-builder.ts'
import { stampCrc } from './stamp.ts'

function edited(edit: (batch: Buffer) => unknown): Buffer {
  const builder = new RecordBatchBuilder()
  builder.append({ value: 'v', timestamp: 5 })
  const batch = builder.buildSync()
  edit(batch)
  stampCrc(batch, 0)
  return batch
}

test('flags that only brokers set are cleared, and negative values for "none" become -1', () => {
  const edits: readonly ((batch: Buffer) => unknown)[] = [
    (batch) => batch.writeUInt8(0x08, 22),
    (batch) => batch.writeUInt8(0x80, 22),
    (batch) => batch.writeInt32BE(-7, 12),
    (batch) => batch.writeBigInt64BE(-5n, 43),
  ]
  for (const edit of edits) {
    const batch = edited(edit)
    validateClientHeader(batch, 1000)
    assert.deepEqual(
      batch,
      edited(() => null),
    )
  }
})

test('an invalid header is CORRUPT_MESSAGE only if the CRC does not match', () => {
  const empty = edited((batch) => batch.writeInt32BE(0, 57))
  assert.throws(() => validateClientHeader(empty, 1000), { code: 'INVALID_RECORD' })
  const ancient = edited((batch) => batch.writeBigInt64BE(-5000n, 27))
  assert.throws(() => validateClientHeader(ancient, 1000), { code: 'INVALID_TIMESTAMP' })
  const flipped = edited(() => null)
  flipped[22] = 0x80
  assert.throws(() => validateClientHeader(flipped, 1000), { code: 'CORRUPT_MESSAGE' })
})
