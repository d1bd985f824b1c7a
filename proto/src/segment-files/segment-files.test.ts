import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toLeaderEpoch, toOffset } from '../ids.ts'
import { RecordBatchBuilder } from '../record-batch/record-batch-builder.ts'
import { stampBatch } from '../record-batch/stamp.ts'
import {
  decodeEpochCheckpoint,
  decodeLogCheckpoint,
  decodePartitionMetadata,
  decodeRecoveryPoints,
  digestEpochs,
  encodeEpochCheckpoint,
  encodeLogCheckpoint,
  encodePartitionMetadata,
  encodeRecoveryPoint,
  findBatchFault,
  type LogCheckpoint,
  nextBatch,
  parseSegmentFileName,
  RECOVERY_SLOT_BYTES,
  readOffsetIndexEntry,
  readTimeIndexEntry,
  segmentFileName,
  writeOffsetIndexEntry,
  writeTimeIndexEntry,
} from './index.ts'

const epochs = (
  ...entries: [number, number][]
): { epoch: ReturnType<typeof toLeaderEpoch>; startOffset: ReturnType<typeof toOffset> }[] =>
  entries.map(([epoch, start]) => ({ epoch: toLeaderEpoch(epoch), startOffset: toOffset(start) }))

test('files of a segment are named by an offset of 20 digits', () => {
  assert.equal(segmentFileName(2 ** 53 - 1, 'timeindex'), '00009007199254740991.timeindex')
  assert.deepEqual(parseSegmentFileName('00000000000000000042.log'), { offset: 42, kind: 'log' })
  for (const name of ['42.log', '00000000000000000042.txt', '99999999999999999999.log', 'x00000000000000000042.log']) {
    assert.equal(parseSegmentFileName(name), null, name)
  }
})

test('index entries have the bytes that Kafka writes', () => {
  const bytes = Buffer.alloc(20)
  writeOffsetIndexEntry(bytes, 0, 100, { lastOffset: 150, position: 0x01020304 })
  writeTimeIndexEntry(bytes, 8, 100, { timestamp: 1_700_000_002_500, lastOffset: 150 })
  assert.equal(bytes.toString('hex'), '00000032010203040000018bcfe571c400000032')
  assert.deepEqual(readOffsetIndexEntry(bytes, 0, 100), { lastOffset: 150, position: 0x01020304 })
  assert.deepEqual(readTimeIndexEntry(bytes, 8, 100), { timestamp: 1_700_000_002_500, lastOffset: 150 })
})

test('the epoch checkpoint is the text that Kafka writes, and other texts are refused', () => {
  const text = encodeEpochCheckpoint(epochs([1, 0], [12, 345]))
  assert.equal(text.toString(), '0\n2\n1 0\n12 345\n')
  assert.deepEqual(decodeEpochCheckpoint(text), epochs([1, 0], [12, 345]))
  assert.deepEqual(decodeEpochCheckpoint(Buffer.from('0\n0\n')), [])
  const wrong = ['', '1\n0\n', '0\n2\n1 0\n', '0\n1\n1 x\n', '0\n2\n2 0\n1 5\n', '0\n2\n1 5\n2 5\n', '0\n1\n-1 0\n']
  for (const bad of wrong) assert.equal(decodeEpochCheckpoint(Buffer.from(bad)), null, JSON.stringify(bad))
})

test('partition.metadata is the text that Kafka writes', () => {
  const topicId = '00112233445566778899aabbccddeeff'
  assert.equal(encodePartitionMetadata(topicId).toString(), 'version: 0\ntopic_id: ABEiM0RVZneImaq7zN3u_w')
  assert.equal(decodePartitionMetadata(Buffer.from('version: 0\ntopic_id: ABEiM0RVZneImaq7zN3u_w\n')), topicId)
  for (const bad of ['', 'version: 1\ntopic_id: ABEiM0RVZneImaq7zN3u_w', 'version: 0\ntopic_id: short']) {
    assert.equal(decodePartitionMetadata(Buffer.from(bad)), null, bad)
  }
})

test('a log checkpoint is valid only if no byte of it has changed', () => {
  const checkpoint: LogCheckpoint = {
    version: 1,
    generation: 7,
    logStartOffset: 100,
    flushedEndOffset: 300,
    sealed: [{ baseOffset: 100, endOffset: 200, sizeBytes: 4096, maxTimestamp: 1_700, sealedAtMs: 1_800 }],
    scan: {
      segmentBaseOffset: 200,
      offset: 300,
      position: 2048,
      offsetIndexCount: 1,
      timeIndexCount: 1,
      maxTimestamp: 1_900,
      maxTimestampOffset: 250,
      lastIndexedTimestamp: 1_900,
      firstAppendMs: null,
    },
    epochs: [[3, 100]],
    controlRuns: [],
    redo: null,
  }
  const bytes = encodeLogCheckpoint(checkpoint)
  assert.equal(bytes.toString(), `15b5f51a\n${JSON.stringify(checkpoint)}\n`)
  assert.deepEqual(decodeLogCheckpoint(bytes), checkpoint)
  assert.equal(decodeLogCheckpoint(encodeLogCheckpoint({ ...checkpoint, version: 2 })), null)
  for (const length of [0, 8, bytes.length - 1]) assert.equal(decodeLogCheckpoint(bytes.subarray(0, length)), null)
  bytes[20]! ^= 1
  assert.equal(decodeLogCheckpoint(bytes), null)
})

test('the newest valid recovery point comes first', () => {
  const point = {
    generation: 7,
    flushedEndOffset: 300,
    epochDigest: digestEpochs(epochs([3, 100], [4, 250]), 200, 300),
    times: { firstAppendMs: 1_700_000_002_500, newestMs: null },
  }
  const file = Buffer.alloc(512 + RECOVERY_SLOT_BYTES)
  const slot = Buffer.alloc(RECOVERY_SLOT_BYTES)
  for (const sequence of [8, 9]) {
    const position = encodeRecoveryPoint(slot, sequence, { ...point, flushedEndOffset: 291 + sequence })
    slot.copy(file, position)
  }
  assert.equal(
    slot.toString('hex'),
    '534c52500000000100000000000000070000000000000009000000000000012c6d233023c4e859870000018bcfe571c4ffffffffffffffffc98de014',
  )
  const { points, sequence } = decodeRecoveryPoints(file)
  assert.equal(sequence, 9)
  assert.deepEqual(
    points.map(({ flushedEndOffset, times }) => [flushedEndOffset, times]),
    [
      [300, point.times],
      [299, point.times],
    ],
  )
  file[512 + 30]! ^= 1
  assert.equal(decodeRecoveryPoints(file).sequence, 8)
  // The first releases wrote the first 40 bytes only: what follows belongs to an older slot.
  file.writeUInt32BE(0, RECOVERY_SLOT_BYTES - 4)
  assert.equal(decodeRecoveryPoints(file).points[0]?.times, null)
})

test('a batch is found if complete, needs more bytes if partial, and is reported with a reason if invalid', () => {
  const builder = new RecordBatchBuilder()
  builder.append({ key: null, value: Buffer.from('value'), timestamp: 1 })
  const batch = builder.buildSync()
  stampBatch(batch, 0, 10, 2)
  const found = nextBatch(batch, 0, batch.length)
  assert.ok(typeof found === 'object' && found !== null)
  assert.equal(found.sizeBytes, batch.length)
  assert.equal(nextBatch(batch.subarray(0, 30), 0, batch.length), null)
  assert.equal(nextBatch(batch, 0, 30), '30 bytes are too few for a batch header')
  assert.match(String(nextBatch(batch, 0, batch.length - 1)), /runs past the end/)
  assert.match(String(nextBatch(Buffer.alloc(100), 0, 100)), /\w/)
  assert.equal(findBatchFault(batch, 0, batch.length, 10, 2), null)
  assert.equal(findBatchFault(batch, 0, batch.length, 11, 2), 'base offset is 10, not 11')
  assert.equal(findBatchFault(batch, 0, batch.length, 10, 3), 'leader epoch is 2 after 3')
  batch[batch.length - 1]! ^= 1
  assert.equal(findBatchFault(batch, 0, batch.length, 10, 2), 'CRC-32C does not match')
})
