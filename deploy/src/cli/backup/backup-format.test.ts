/**
 * Tests the backup format with random logs and kills: the directory always holds a valid backup, and the next run
 * completes it.
 */
import assert from 'node:assert/strict'
import { readFileSync, truncateSync, writeFileSync } from 'node:fs'
import { test } from 'node:test'
import type { ReplaySource, SourceChunk } from '@stratalog/consumer'
import { type BatchView, iterateBatches, RecordBatchBuilder, stampBatch } from '@stratalog/proto/records'
import * as fc from '@stratalog/test-support/fast-check'
import { filesKilledAtOperation } from '../../test/backup/failing-files.ts'
import { TemporaryDirectory } from '../../test/temporary-directory.ts'
import { BackupDirectory } from './backup-directory.ts'
import { BACKUP_FILES, type BackupFiles } from './backup-files.ts'
import { type BackupManifest, newPartition } from './manifest.ts'
import { decodeManifest, encodeManifest } from './manifest-json.ts'
import { type CopyContext, PartitionCopy } from './partition-copy.ts'
import { readBatches } from './record-file-reader.ts'
import { verifyBackupDirectory } from './verify-backup.ts'

const TOPIC_ID = '0123456789abcdef0123456789abcdef'
const NEVER = new AbortController().signal

/** The record count of a batch, or a control batch, which readers do not receive. */
type Entry = number | 'control'

/** A partition log that is appended to and trimmed at its start. */
class FakeLog {
  readonly batches: Buffer[] = []
  startOffset = 0
  endOffset = 0

  append(entries: readonly Entry[]): void {
    for (const entry of entries) {
      if (entry === 'control') {
        this.endOffset++
        continue
      }
      const builder = new RecordBatchBuilder({})
      for (let i = 0; i < entry; i++) builder.append({ key: null, value: `${this.endOffset + i}`, timestamp: 1 })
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
async function run(log: FakeLog, path: string, files: BackupFiles): Promise<void> {
  const backupDirectory = new BackupDirectory(path, files)
  BACKUP_FILES.makeFolder(path)
  const manifest = backupDirectory.files.exists(backupDirectory.pathOf('backup.json'))
    ? backupDirectory.read()
    : newManifest()
  const [topic] = manifest.topics
  const partition = topic!.partitions[0]!
  partition.logStartOffset = log.startOffset
  const quiet = {
    onRead: () => {},
    onFile: () => backupDirectory.save(manifest),
    onMissed: () => {},
    onLostFile: () => {},
  }
  const context: CopyContext = {
    backupDirectory,
    source: log.source(),
    signal: NEVER,
    limiter: null,
    skipCorrupt: false,
    ...quiet,
  }
  await new PartitionCopy(context, topic!, partition).run(log.endOffset)
  backupDirectory.save(manifest)
  backupDirectory.removeUnreferenced(manifest)
}

function savedBytes(path: string): Buffer {
  const backupDirectory = new BackupDirectory(path)
  const files = backupDirectory.read().topics[0]!.partitions[0]!.files
  return Buffer.concat(
    files.flatMap((file) =>
      [...readBatches(backupDirectory.pathOf(file.path), file.bytes, 100)].map(({ bytes }) => bytes),
    ),
  )
}

test('property: after a kill at any point the manifest references only complete files, and the next run adds the rest', async () => {
  const entries = fc.array(fc.oneof(fc.integer({ min: 1, max: 5 }), fc.constant('control' as const)), { maxLength: 6 })
  const steps = fc.array(fc.tuple(entries, fc.integer({ min: 0, max: 30 })), { minLength: 1, maxLength: 5 })
  await fc.assert(
    fc.asyncProperty(steps, async (plan) => {
      using place = new TemporaryDirectory()
      const log = new FakeLog()
      const path = place.join('backup')
      for (const [added, operation] of plan) {
        log.append(added)
        await run(log, path, filesKilledAtOperation(operation)).catch((error: unknown) =>
          assert.match(String(error), /killed/),
        )
        if (!BACKUP_FILES.exists(`${path}/backup.json`)) continue
        const verdict = await verifyBackupDirectory(new BackupDirectory(path), NEVER, () => {})
        assert.deepEqual(verdict.problems, [])
        const saved = savedBytes(path)
        assert.ok(Buffer.concat(log.batches).subarray(0, saved.length).equals(saved))
      }
      await run(log, path, BACKUP_FILES)
      assert.ok(savedBytes(path).equals(Buffer.concat(log.batches)))
      const [partition] = new BackupDirectory(path).read().topics[0]!.partitions
      assert.equal(partition!.endOffset, log.endOffset)
      // Small runs continue one file.
      assert.ok(partition!.files.length <= 1)
    }),
    { numRuns: 30 },
  )
})

test('records deleted before a run leave a gap between files; records already backed up are kept', async () => {
  using place = new TemporaryDirectory()
  const path = place.join('backup')
  const log = new FakeLog()
  log.append([3, 2])
  await run(log, path, BACKUP_FILES)
  log.append([4, 5])
  log.startOffset = 9
  log.batches.splice(0, 3)
  await run(log, path, BACKUP_FILES)
  const [partition] = new BackupDirectory(path).read().topics[0]!.partitions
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
  await run(log, path, BACKUP_FILES)
  const other = new FakeLog()
  other.append([1, 6])
  await assert.rejects(run(other, path, BACKUP_FILES), {
    code: 'OFFSET_OUT_OF_RANGE',
    metadata: { reason: 'rewritten' },
  })
  assert.ok(savedBytes(path).equals(Buffer.concat(log.batches)))
})

test('batches of a leader that was elected after the end of the log was read are not saved', async () => {
  using place = new TemporaryDirectory()
  const manifest = newManifest()
  manifest.topics[0]!.partitions[0]!.leaderEpoch = 1
  new BackupDirectory(place.path).save(manifest)
  const log = new FakeLog()
  log.append([3, 2])
  stampBatch(log.batches[1]!, 0, 3, 100_001)
  await assert.rejects(run(log, place.path, BACKUP_FILES), { metadata: { reason: 'rewritten' } })
  assert.ok(savedBytes(place.path).equals(log.batches[0]!))
})

test('property: any change of the manifest or of a record file is noticed', async () => {
  using place = new TemporaryDirectory()
  const path = place.join('backup')
  const log = new FakeLog()
  log.append([3, 'control', 2, 4])
  await run(log, path, BACKUP_FILES)
  const backupDirectory = new BackupDirectory(path)
  const text = readFileSync(backupDirectory.pathOf('backup.json'), 'utf8')
  const file = backupDirectory.pathOf(backupDirectory.read().topics[0]!.partitions[0]!.files[0]!.path)
  const bytes = readFileSync(file)
  assert.equal(encodeManifest(decodeManifest(text, 'm')), text)
  const place01 = fc.double({ min: 0, max: 0.999, noNaN: true })
  await fc.assert(
    fc.asyncProperty(place01, place01, fc.integer({ min: 1, max: 127 }), async (first, second, change) => {
      const at = Math.floor(first * text.length)
      const changed = text.slice(0, at) + String.fromCharCode(text.charCodeAt(at) ^ change) + text.slice(at + 1)
      assert.throws(() => decodeManifest(changed, 'm'), { name: 'CommandError' })
      const damaged = Buffer.from(bytes)
      damaged[Math.floor(second * bytes.length)]! ^= change
      writeFileSync(file, damaged)
      assert.equal((await verifyBackupDirectory(backupDirectory, NEVER, () => {})).isSound, false)
    }),
    { numRuns: 100 },
  )
  writeFileSync(file, bytes)
  truncateSync(file, bytes.length - 1)
  assert.match((await verifyBackupDirectory(backupDirectory, NEVER, () => {})).problems.join(), /were written/)
})
