/** Which files of a backup a bucket source reads, and how it reports the offsets that no file has. */
import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { encodeBackupManifest, sha256Of } from '@stratalog/bucket'
import {
  BACKUP_FORMAT,
  type BackupFile,
  type BackupManifest,
  type BackupPartition,
  newPartition,
  partitionDirectory,
  recordFileName,
} from '@stratalog/bucket/backup'
import { RecordBatchBuilder, stampBatch } from '@stratalog/proto/records'
import { planReplay } from '../plan.ts'
import { readSplit } from '../read-split.ts'
import type { ReplaySource } from '../source.ts'
import { bucketSource } from './bucket-source.ts'

const TOPIC = { name: 't', topicId: '0'.repeat(32) }
const DIRECTORY = partitionDirectory(TOPIC, 0)

class Backup {
  readonly root = mkdtempSync(join(tmpdir(), 'backup-catalog-'))
  readonly source: ReplaySource = bucketSource(this.root)

  constructor(t: TestContext) {
    mkdirSync(join(this.root, DIRECTORY), { recursive: true })
    t.after(async () => {
      await this.source[Symbol.asyncDispose]()
      rmSync(this.root, { recursive: true })
    })
  }

  /** Writes a file with one record per offset, each with the given value. Returns its entry. */
  file(value: string, startOffset: number, endOffset: number): BackupFile {
    const batches = Array.from({ length: endOffset - startOffset }, (_, index) => {
      const builder = new RecordBatchBuilder({ codec: 'none' })
      builder.append({ key: null, value: Buffer.from(value), timestamp: 0 })
      const batch = builder.buildSync({})
      stampBatch(batch, 0, startOffset + index, 1)
      return batch
    })
    const body = Buffer.concat(batches)
    const sha256 = sha256Of(body)
    const path = `${DIRECTORY}/${recordFileName(startOffset, sha256)}`
    writeFileSync(join(this.root, path), body)
    return {
      path,
      startOffset,
      endOffset,
      bytes: body.length,
      sha256,
      batchCount: batches.length,
      recordCount: batches.length,
    }
  }

  save(partition: Partial<BackupPartition>, version = 2): void {
    const partitions = [{ ...newPartition(0), ...partition }]
    const settings = { replicationFactor: 1, configs: {}, inheritedConfigs: {} }
    const manifest: BackupManifest = {
      format: BACKUP_FORMAT,
      version: version as 2,
      release: '0.5.0',
      clusterId: 'c',
      foundingId: null,
      createdAt: new Date(0).toISOString(),
      asOf: new Date(0).toISOString(),
      topics: [{ ...TOPIC, ...settings, missingSince: null, delayedJobs: null, partitions }],
      groups: [],
      access: null,
      settings: null,
      omissions: [],
    }
    writeFileSync(join(this.root, 'backup.json'), encodeBackupManifest(manifest))
  }

  /** Returns each record's offset and file, and then the gaps. */
  async read(afterPlan: () => void = () => {}): Promise<string[]> {
    const { splits } = await planReplay(this.source, { topics: ['t'], onOutOfRange: 'clamp' })
    afterPlan()
    const records: string[] = []
    const gaps: string[] = []
    for (const split of splits) {
      const reader = readSplit(this.source, split, {
        skipCorrupt: true,
        onGap: ({ startOffset, endOffset, cause }) => gaps.push(`${startOffset}-${endOffset} ${cause}`),
      })
      for await (const batch of reader) for (const { offset, value } of batch) records.push(`${offset} ${value}`)
    }
    return [...records, ...gaps]
  }
}

test('a compacted copy replaces the files below its end, and deleted records are omitted', async (t) => {
  const backup = new Backup(t)
  const compacted = { endOffset: 3, files: [backup.file('copy', 0, 3)] }
  const files = [backup.file('old', 0, 3), backup.file('new', 4, 5)]
  backup.save({ logStartOffset: 1, endOffset: 5, files, compacted })
  assert.deepEqual(await backup.read(), ['1 copy', '2 copy', '4 new', '3-4 control'])
})

test('offsets that a backup run skipped or dropped are a loss', async (t) => {
  const backup = new Backup(t)
  const partition = { endOffset: 6, files: [backup.file('a', 1, 2), backup.file('b', 4, 5)] }
  backup.save(partition)
  assert.deepEqual(await backup.read(), ['1 a', '4 b', '0-1 control', '2-4 corrupt', '5-6 corrupt'])
  backup.save({ ...partition, hasLostFiles: true })
  assert.deepEqual(await backup.read(), ['1 a', '4 b', '0-1 corrupt', '2-4 corrupt', '5-6 corrupt'])
})

test('reading continues in the longer file with which a later run has replaced a planned one', async (t) => {
  const backup = new Backup(t)
  const short = backup.file('short', 0, 2)
  backup.save({ endOffset: 2, files: [short] })
  const read = await backup.read(() => {
    backup.save({ endOffset: 3, files: [backup.file('long', 0, 3)] })
    rmSync(join(backup.root, short.path))
  })
  assert.deepEqual(read, ['0 long', '1 long'])
})

test('a later format version, and a path outside the backup, are rejected', async (t) => {
  const backup = new Backup(t)
  backup.save({ endOffset: 0, files: [] }, 3)
  await assert.rejects(backup.read(), { code: 'UNSUPPORTED_FORMAT', message: /version 3/ })
  backup.save({ endOffset: 1, files: [{ ...backup.file('a', 0, 1), path: '../a' }] })
  await assert.rejects(backup.read(), { code: 'OBJECT_CORRUPT', message: /files\[0\]\.path cannot be/ })
})
