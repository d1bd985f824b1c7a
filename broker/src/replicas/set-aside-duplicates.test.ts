import assert from 'node:assert/strict'
import { dirname } from 'node:path'
import { test } from 'node:test'
import { encodePartitionMetadata, PARTITION_METADATA_FILE, segmentFileName } from '@stratalog/proto/segment-files'
import { readIntactBatches } from '../log/repair/batch-source.ts'
import { dataBatch } from '../testing/batches.ts'
import { FakeFileSystem } from '../testing/disk/fake-file-system.ts'
import { SetAsideDuplicates } from './set-aside-duplicates.ts'
import { setAsidePath } from './superseded-replicas.ts'

const TOPIC_ID = 'ab'.repeat(16)
const SET_ASIDE = `/data/${setAsidePath(TOPIC_ID, 0)}/topics/orders-0`
const SILENT = { info: () => undefined, warn: () => undefined, error: () => undefined }

/** One batch of two records in a segment of its own. */
type Segment = readonly [baseOffset: number, epoch: number, isCorrupt?: true]

async function writeReplica(
  fileSystem: FakeFileSystem,
  directory: string,
  segments: readonly Segment[],
): Promise<void> {
  await fileSystem.makeDirectory(directory)
  await fileSystem.writeFileAtomic(`${directory}/${PARTITION_METADATA_FILE}`, encodePartitionMetadata(TOPIC_ID))
  for (const [baseOffset, epoch, isCorrupt] of segments) {
    const batch = dataBatch({ baseOffset, epoch, recordCount: 2 })
    if (isCorrupt) batch[batch.length - 1]! ^= 1
    await fileSystem.writeFileAtomic(`${directory}/${segmentFileName(baseOffset, 'log')}`, batch)
  }
}

async function isRemoved(setAside: readonly Segment[], voter: readonly Segment[], isHealthy = true): Promise<boolean> {
  const fileSystem = new FakeFileSystem()
  await writeReplica(fileSystem, SET_ASIDE, setAside)
  await writeReplica(fileSystem, '/voter', voter)
  await new SetAsideDuplicates({
    fileSystem,
    dataDirectory: '/data',
    logger: SILENT,
    peers: {
      peersOf: () => ({ brokerIds: [2], majority: 1 }),
      fetchCopies: async (_, __, query) => ({ ...(await readIntactBatches(fileSystem, '/voter', query!)), isHealthy }),
    },
  }).remove(() => false)
  return (await fileSystem.readDirectory(dirname(SET_ASIDE))).length === 0
}

const [A, B, C]: [Segment, Segment, Segment] = [
  [0, 1],
  [2, 1],
  [4, 1],
]

test('a set-aside replica is removed if a voter has all its batches', async () => {
  assert.ok(await isRemoved([A, B], [A, B]))
  assert.ok(await isRemoved([A, B], [A, B, [4, 9]]))
})

test('a set-aside replica is kept if it may have a record that the partition lacks', async () => {
  assert.ok(!(await isRemoved([A, B, C], [A, B])), 'longer')
  assert.ok(!(await isRemoved([A, B], [A, [2, 9]])), 'diverged')
  assert.ok(!(await isRemoved([A, B], [[0, 1, true], B])), 'corrupt on the voter')
  assert.ok(!(await isRemoved([A, [2, 1, true]], [A, B])), 'corrupt here')
  assert.ok(!(await isRemoved([A, C], [A, B])), 'a missing segment hides the last one')
  assert.ok(!(await isRemoved([A, B], [A, B], false)), 'no healthy voter')
})
