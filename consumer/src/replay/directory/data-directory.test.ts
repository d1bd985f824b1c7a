import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdir, open, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { encodePartitionMetadata, PARTITION_METADATA_FILE } from '@stratalog/proto/segment-files'
import { temporaryDirectory } from '@stratalog/test-support'
import { DataDirectory } from './data-directory.ts'

const TOPIC_ID = '0123456789abcdef0123456789abcdef'

test('a partition whose id and first segment appear while it is looked for is found', async (t) => {
  const path = temporaryDirectory(t)
  const directory = join(path, 'topics', 't-0')
  const metadataPath = join(directory, PARTITION_METADATA_FILE)
  await mkdir(directory, { recursive: true })
  // The first look at the id waits at a pipe, and finds nothing there.
  execFileSync('mkfifo', [metadataPath])
  const found = new DataDirectory(path).partition('t', 0)
  const pipe = await open(metadataPath, 'w')
  await rm(metadataPath)
  await writeFile(metadataPath, encodePartitionMetadata(TOPIC_ID))
  await writeFile(join(directory, `${'0'.repeat(20)}.log`), '')
  await pipe.close()
  assert.equal((await found).topicId, TOPIC_ID)
})
