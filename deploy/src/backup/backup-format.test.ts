/**
 * Tests the backup format with random logs and kills: the storage always holds a valid backup, and the next run
 * completes it.
 */
import assert from 'node:assert/strict'
import { readFileSync, truncateSync, writeFileSync } from 'node:fs'
import { test } from 'node:test'
import {
  decodeBackupManifest,
  encodeBackupManifest,
  listObjects,
  parsePathOrUrl,
  saveJobs,
  sha256Of,
} from '@stratalog/bucket'
import {
  type BackupFile,
  type BackupManifest,
  delayedJobsPath,
  newPartition,
  withoutContentHash,
} from '@stratalog/bucket/backup'
import { MemoryStore } from '@stratalog/bucket/testing'
import type { ReplaySource, SourceChunk } from '@stratalog/consumer'
import { type BatchView, iterateBatches, RecordBatchBuilder, stampBatch } from '@stratalog/proto/records'
import { TemporaryDirectory } from '@stratalog/test-support'
import * as fc from '@stratalog/test-support/fast-check'
import { directoryKilledAt, readerOf, readManifest, storageKilledAt } from '../test/backup/test-storage.ts'
import { BackupReader } from './backup-reader.ts'
import { BackupStorage } from './backup-storage.ts'
import { BackupWriter } from './backup-writer.ts'
import { LEASE_MS } from './bucket-lease.ts'
import { type CopyContext, FILE_BYTES_MAX, PartitionCopy } from './partition-copy.ts'
import { verifyBackupContents } from './verify-backup.ts'

const MIB = 1024 * 1024
/** Only its kind matters, because the tests supply the store. */
const BUCKET = parsePathOrUrl('s3://memory?endpoint=http://127.0.0.1:1')
const TOPIC_ID = '0123456789abcdef0123456789abcdef'
const NEVER = new AbortController().signal

/** The record count of a batch, or a control batch, which readers do not receive. */
type Entry = number | 'control'

/** A partition log that is appended to and trimmed at its start. */
class FakeLog {
  readonly batches: Buffer[] = []
  startOffset = 0
  endOffset = 0

  append(entries: readonly Entry[], valueBytes = 0): void {
    for (const entry of entries) {
      if (entry === 'control') {
        this.endOffset++
        continue
      }
      const builder = new RecordBatchBuilder({})
      for (let offset = this.endOffset; offset < this.endOffset + entry; offset++) {
        builder.append({ key: null, value: `${offset}`.padEnd(valueBytes), timestamp: 1000 + offset })
      }
      const batch = builder.buildSync()
      stampBatch(batch, 0, this.endOffset, 1)
      this.batches.push(batch)
      this.endOffset += entry
    }
  }

  /** Like a fetch response, each chunk ends before a control batch. */
  source(): ReplaySource {
    const { batches } = this
    async function* read(split: { readonly endOffset: number }, options: { readonly fromOffset: number }) {
      let next = options.fromOffset
      for (const bytes of batches) {
        const all: BatchView[] = [...iterateBatches(bytes)]
        const { lastOffset } = all[0]!.header
        if (lastOffset < options.fromOffset || lastOffset >= split.endOffset) continue
        next = lastOffset + 1
        const chunk: SourceChunk = { bytes, batches: all, nextOffset: next, file: null, corrupt: null }
        yield chunk
      }
      if (next < split.endOffset) {
        yield { bytes: Buffer.alloc(0), batches: [], nextOffset: split.endOffset, file: null, corrupt: null }
      }
    }
    return { read } as unknown as ReplaySource
  }
}

function newManifest(): BackupManifest {
  const settings = { replicationFactor: 1, configs: {}, inheritedConfigs: {} }
  const topic = {
    name: 'orders',
    topicId: TOPIC_ID,
    missingSince: null,
    ...settings,
    delayedJobs: null,
    partitions: [newPartition(0)],
  }
  const head = { format: 'stratalog-backup', version: 2, release: '0.3.0', clusterId: 'c', foundingId: null } as const
  const state = { groups: [], access: null, settings: null, omissions: [] }
  return { ...head, createdAt: new Date(0).toISOString(), asOf: null, topics: [topic], ...state }
}

/** The steps of takeBackup for one partition. */
async function run(log: FakeLog, storage: BackupStorage): Promise<void> {
  await using writer = new BackupWriter(storage)
  const manifest = (await writer.open()) ?? newManifest()
  const [topic] = manifest.topics
  const partition = topic!.partitions[0]!
  partition.logStartOffset = log.startOffset
  const quiet = {
    onRead: () => {},
    onFile: () => writer.save(manifest),
    onMissed: () => {},
    onLostFile: () => {},
  }
  const context: CopyContext = {
    writer,
    source: log.source(),
    signal: NEVER,
    limiter: null,
    skipCorrupt: false,
    ...quiet,
  }
  await new PartitionCopy(context, topic!, partition).run(log.endOffset)
  await writer.save(manifest)
  await writer.removeUnreferenced(manifest)
}

async function savedFiles(reader: BackupReader): Promise<BackupFile[]> {
  return (await reader.readManifest()).topics[0]!.partitions[0]!.files
}

async function savedBytes(reader: BackupReader): Promise<Buffer> {
  const pieces: Buffer[] = []
  for (const file of await savedFiles(reader))
    for await (const { bytes } of reader.readBatches(file)) pieces.push(bytes)
  return Buffer.concat(pieces)
}

async function problemsOf(reader: BackupReader): Promise<readonly string[]> {
  return (await verifyBackupContents(reader, () => {})).problems
}

/** A bucket that fails the test if any key but the manifest's is written with two contents. */
class WriteOnceStore extends MemoryStore {
  readonly #hashes = new Map<string, string>()

  override put(key: string, body: Buffer): Promise<void> {
    const hash = sha256Of(body)
    if (key !== 'backup.json') assert.equal(this.#hashes.get(key) ?? hash, hash, key)
    this.#hashes.set(key, hash)
    return super.put(key, body)
  }
}

for (const kind of ['directory', 'bucket']) {
  test(`property: a kill at any point leaves a valid backup in a ${kind}, and the next run completes it`, async () => {
    const entry = fc.oneof(fc.integer({ min: 1, max: 5 }), fc.constant('control' as const))
    const point = fc.integer({ min: 0, max: kind === 'directory' ? 8 : 26 })
    const steps = fc.array(fc.tuple(fc.array(entry, { maxLength: 6 }), point), { minLength: 1, maxLength: 5 })
    await fc.assert(
      fc.property(steps, async (plan) => {
        using place = new TemporaryDirectory()
        const path = place.join('backup')
        let nowMs = 0
        const bucket = new WriteOnceStore({ nowMs: () => nowMs })
        const storageAt = (point: number): BackupStorage =>
          kind === 'directory' ? directoryKilledAt(point, path) : storageKilledAt(point, BUCKET, bucket)
        const storage = storageAt(Number.POSITIVE_INFINITY)
        const reader = new BackupReader(storage)
        const log = new FakeLog()
        for (const [added, point] of plan) {
          log.append(added)
          await run(log, storageAt(point)).catch((error: unknown) => assert.match(String(error), /killed/))
          nowMs += LEASE_MS
          if ((await reader.findManifest()) === null) continue
          assert.deepEqual(await problemsOf(reader), [])
          const saved = await savedBytes(reader)
          assert.ok(Buffer.concat(log.batches).subarray(0, saved.length).equals(saved))
        }
        await run(log, storage)
        assert.ok((await savedBytes(reader)).equals(Buffer.concat(log.batches)))
        const [partition] = (await reader.readManifest()).topics[0]!.partitions
        assert.equal(partition!.endOffset, log.endOffset)
        // Small runs continue one file.
        assert.ok(partition!.files.length <= 1)
        const keys: string[] = []
        for await (const { key } of listObjects(storage, '')) keys.push(key)
        assert.deepEqual(keys.sort(), ['backup.json', ...partition!.files.map((file) => file.path)])
      }),
      { numRuns: kind === 'directory' ? 30 : 200 },
    )
  })
}

test('a record file has at most 16 MiB, or one larger batch', async () => {
  const storage = new BackupStorage(BUCKET, new WriteOnceStore())
  const log = new FakeLog()
  log.append([1, 2], MIB)
  await run(log, storage)
  log.append([17, 7, 7, 3], MIB)
  await run(log, storage)
  const reader = new BackupReader(storage)
  const files = await savedFiles(reader)
  assert.deepEqual(
    files.map(({ startOffset, endOffset, maxTimestamp, bytes }) => [
      startOffset,
      endOffset,
      maxTimestamp,
      bytes > FILE_BYTES_MAX,
    ]),
    [
      [0, 3, 1002, false],
      [3, 20, 1019, true],
      [20, 34, 1033, false],
      [34, 37, 1036, false],
    ],
  )
  assert.ok((await savedBytes(reader)).equals(Buffer.concat(log.batches)))
})

test('a file of release 0.2.0 is continued, also if an interrupted run has made it longer', async () => {
  const bucket = new MemoryStore()
  const storage = new BackupStorage(BUCKET, bucket)
  const reader = new BackupReader(storage)
  const log = new FakeLog()
  log.append([3, 2])
  await run(log, storage)
  const manifest = await reader.readManifest()
  const { files } = manifest.topics[0]!.partitions[0]!
  const { maxTimestamp: _, path, ...file } = files.pop()!
  files.push({ ...file, path: withoutContentHash(path) })
  log.append([4])
  await bucket.delete(path)
  await bucket.put(withoutContentHash(path), Buffer.concat(log.batches))
  await bucket.put('backup.json', Buffer.from(encodeBackupManifest(manifest)))
  assert.deepEqual(await problemsOf(reader), [])
  await run(log, storage)
  assert.ok((await savedBytes(reader)).equals(Buffer.concat(log.batches)))
  assert.equal(bucket.objects.size, 2)
})

test('a large text is stored in parts, all of which are kept, verified and read', async () => {
  const bucket = new MemoryStore()
  await using writer = new BackupWriter(new BackupStorage(BUCKET, bucket))
  await writer.open()
  const ids = ['a', 'b', 'c', 'd', 'e'].map((letter) => letter + '€'.repeat(MIB))
  const pageAfter = async (afterId: string) => {
    const index = Number(afterId)
    return { jobs: [{ id: ids[index]! }], nextAfterId: index + 1 < ids.length ? String(index + 1) : '' }
  }
  const manifest = newManifest()
  const topic = manifest.topics[0]!
  const text = (await saveJobs(pageAfter, (body) =>
    writer.writeFile((sha256) => delayedJobsPath(topic, sha256), body),
  ))!
  assert.deepEqual([text.moreParts?.length, text.delayedJobCount], [2, ids.length])
  topic.delayedJobs = text
  await writer.save(manifest)
  await writer.removeUnreferenced(manifest)
  let count = 0
  for await (const line of writer.reader.readLines(text)) assert.ok(JSON.parse(line).id === ids[count++])
  assert.equal(count, ids.length)
  await bucket.delete(text.moreParts![1]!.path)
  assert.match((await problemsOf(writer.reader)).join(), /delayed-jobs-.* is missing/)
})

test('a run that has lost its lease neither writes the manifest nor removes files', async () => {
  let nowMs = 0
  const bucket = new MemoryStore({ nowMs: () => nowMs })
  const storage = new BackupStorage(BUCKET, bucket)
  const log = new FakeLog()
  log.append([3])
  await run(log, storage)
  await using stalled = new BackupWriter(storage)
  await stalled.open()
  nowMs += LEASE_MS
  await run(log, storage)
  await assert.rejects(stalled.save(newManifest()), { code: 'OUTPUT_IN_USE' })
  await assert.rejects(stalled.removeUnreferenced(newManifest()), { code: 'OUTPUT_IN_USE' })
  assert.ok((await savedBytes(stalled.reader)).equals(Buffer.concat(log.batches)))
})

test('a directory has one writer at a time, and reports the errors of its file system', async () => {
  using place = new TemporaryDirectory()
  await using first = new BackupWriter(BackupStorage.open(place.path))
  await first.open()
  await assert.rejects(run(new FakeLog(), BackupStorage.open(place.path)), { code: 'OUTPUT_IN_USE' })
  writeFileSync(place.join('file'), '')
  const writer = new BackupWriter(BackupStorage.open(place.join('file')))
  await assert.rejects(writer.checkLocation(), { code: 'OUTPUT_FAILED' })
  await assert.rejects(writer.reader.readManifest(), { code: 'FILE_UNREADABLE' })
})

test('records deleted before a run leave a gap between files; records already backed up are kept', async () => {
  using place = new TemporaryDirectory()
  const path = place.join('backup')
  const log = new FakeLog()
  log.append([3, 2])
  await run(log, BackupStorage.open(path))
  log.append([4, 5])
  log.startOffset = 9
  log.batches.splice(0, 3)
  await run(log, BackupStorage.open(path))
  const [partition] = (await readManifest(path)).topics[0]!.partitions
  const ranges = partition!.files.map(({ startOffset, endOffset, recordCount }) => [
    startOffset,
    endOffset,
    recordCount,
  ])
  assert.deepEqual(ranges, [
    [0, 5, 5],
    [9, 14, 5],
  ])
})

test('a re-created log is not mixed with the saved one', async () => {
  using place = new TemporaryDirectory()
  const path = place.join('backup')
  const log = new FakeLog()
  log.append([3, 2])
  await run(log, BackupStorage.open(path))
  const other = new FakeLog()
  other.append([1, 6])
  await assert.rejects(run(other, BackupStorage.open(path)), {
    code: 'OFFSET_OUT_OF_RANGE',
    metadata: { reason: 'rewritten' },
  })
  assert.ok((await savedBytes(readerOf(path))).equals(Buffer.concat(log.batches)))
})

test('batches of a leader that was elected after the end of the log was read are not saved', async () => {
  using place = new TemporaryDirectory()
  const manifest = newManifest()
  manifest.topics[0]!.partitions[0]!.leaderEpoch = 1
  writeFileSync(place.join('backup.json'), encodeBackupManifest(manifest))
  const log = new FakeLog()
  log.append([3, 2])
  stampBatch(log.batches[1]!, 0, 3, 100_001)
  await assert.rejects(run(log, BackupStorage.open(place.path)), { metadata: { reason: 'rewritten' } })
  assert.ok((await savedBytes(readerOf(place.path))).equals(log.batches[0]!))
})

test('property: any change of the manifest or of a record file is noticed', async () => {
  using place = new TemporaryDirectory()
  const path = place.join('backup')
  const log = new FakeLog()
  log.append([3, 'control', 2, 4])
  await run(log, BackupStorage.open(path))
  const reader = readerOf(path)
  const text = readFileSync(`${path}/backup.json`, 'utf8')
  const file = `${path}/${(await savedFiles(reader))[0]!.path}`
  const bytes = readFileSync(file)
  assert.equal(encodeBackupManifest(decodeBackupManifest(text, 'm')), text)
  const place01 = fc.double({ min: 0, max: 0.999, noNaN: true })
  await fc.assert(
    fc.property(place01, place01, fc.integer({ min: 1, max: 127 }), async (first, second, change) => {
      const at = Math.floor(first * text.length)
      const changed = text.slice(0, at) + String.fromCharCode(text.charCodeAt(at) ^ change) + text.slice(at + 1)
      assert.throws(() => decodeBackupManifest(changed, 'm'), { code: /^(OBJECT_CORRUPT|UNSUPPORTED_FORMAT)$/ })
      const damaged = Buffer.from(bytes)
      damaged[Math.floor(second * bytes.length)]! ^= change
      writeFileSync(file, damaged)
      assert.equal((await verifyBackupContents(reader, () => {})).isSound, false)
    }),
    { numRuns: 100 },
  )
  writeFileSync(file, bytes)
  truncateSync(file, bytes.length - 1)
  assert.match((await problemsOf(reader)).join(), new RegExp(`has fewer than ${bytes.length} bytes`))
})
