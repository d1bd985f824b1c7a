/** The recovery points in a broker's shared file protect a log as its own file does. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { SYSTEM_CLOCK } from '../runtime/clock.ts'
import { Semaphore } from '../runtime/semaphore.ts'
import { dataBatch } from '../testing/batches.ts'
import { FakeFileSystem } from '../testing/disk/fake-file-system.ts'
import { DEFAULT_LOG_CONFIG } from './log-config.ts'
import { OpenFileCache } from './open-file-cache.ts'
import { PartitionLog } from './partition-log.ts'
import { SharedRecoveryPoints } from './shared-recovery-points.ts'
import { SyncedState } from './synced-state.ts'

const SHARED_PATH = '/data/recovery-points'
const directoryOf = (partition: number): string => `/data/topics/t-${partition}`
let nowMs = Date.UTC(2026, 0, 1)

/** Returns a function that opens logs as one run of a broker does. Abandoning it is like a kill. */
async function startBroker(
  fileSystem: FakeFileSystem,
  isShared = true,
): Promise<(partition: number) => Promise<PartitionLog>> {
  await fileSystem.makeDirectory('/data/topics')
  const openFiles = new OpenFileCache({ fileSystem })
  const sharedPoints = isShared ? new SharedRecoveryPoints('/data/topics', openFiles) : undefined
  await sharedPoints?.load(fileSystem)
  const clock = { ...SYSTEM_CLOCK, nowMs: () => nowMs++ }
  const common = { fileSystem, openFiles, sharedPoints, clock, config: DEFAULT_LOG_CONFIG, flusher: new Semaphore(100) }
  return (partition) => PartitionLog.open({ ...common, directory: directoryOf(partition) })
}

async function append(log: PartitionLog, count: number): Promise<void> {
  for (let index = 0; index < count; index++) {
    log.append([dataBatch({ baseOffset: log.logEndOffset })])
    await log.flush()
  }
}

async function cutLastByte(fileSystem: FakeFileSystem, partition: number): Promise<void> {
  const file = await fileSystem.open(`${directoryOf(partition)}/${'0'.repeat(20)}.log`)
  await file.truncate((await file.size()) - 1)
}

test("flushes leave a log's own file alone, and yet corruption after a kill is not taken for a torn write", async () => {
  const fileSystem = new FakeFileSystem()
  const open = await startBroker(fileSystem)
  const logs = await Promise.all(Array.from({ length: 40 }, (_, partition) => open(partition)))
  const readOwn = (): Promise<Buffer> => fileSystem.readFile(`${directoryOf(39)}/recovery-point`)
  const before = await readOwn()
  await Promise.all(logs.map((log, partition) => append(log, 1 + (partition % 3))))
  assert.deepEqual(await readOwn(), before)
  assert.equal((await SyncedState.read(directoryOf(38), fileSystem)).endOffset, logs[38]!.logEndOffset)

  await cutLastByte(fileSystem, 39)
  for (const _ of ['first start', 'second start']) {
    const reopen = await startBroker(fileSystem)
    await assert.rejects(reopen(39), { code: 'LOG_SEGMENT_CORRUPT' })
    assert.equal((await reopen(38)).logEndOffset, logs[38]!.logEndOffset)
  }
})

test('on a saturated disk the shared file is written in the thread pool, and has the newest points', async () => {
  const fileSystem = new FakeFileSystem()
  const open = await startBroker(fileSystem)
  const logs = await Promise.all(Array.from({ length: 5 }, (_, partition) => open(partition)))
  fileSystem.writesBlock = true
  let operationCount = 0
  fileSystem.injectLatency = () => (++operationCount % 3 === 0 ? setImmediate() : null)
  await Promise.all(logs.map((log, partition) => append(log, 2 + partition)))
  for (const [partition, { logEndOffset }] of logs.entries())
    assert.equal((await SyncedState.read(directoryOf(partition), fileSystem)).endOffset, logEndOffset)
})

test('a closed log has its point in its own file, for a release without the shared one', async () => {
  const fileSystem = new FakeFileSystem()
  const log = await (await startBroker(fileSystem))(0)
  await append(log, 2)
  await log.close()
  await cutLastByte(fileSystem, 0)
  await assert.rejects((await startBroker(fileSystem, false))(0), { code: 'LOG_SEGMENT_CORRUPT' })
})

test('the point of a deleted directory does not apply to a new one of that name', async () => {
  const fileSystem = new FakeFileSystem()
  await append(await (await startBroker(fileSystem))(0), 3)
  const stale = await fileSystem.readFile(SHARED_PATH)
  await fileSystem.removeDirectory(directoryOf(0))
  const log = await (await startBroker(fileSystem))(0)
  await append(log, 1)
  await fileSystem.writeFileAtomic(SHARED_PATH, stale)
  assert.equal((await (await startBroker(fileSystem))(0)).logEndOffset, log.logEndOffset)
})

test('a corrupt shared file is ignored, and its slots are used again', async () => {
  const fileSystem = new FakeFileSystem()
  await append(await (await startBroker(fileSystem))(0), 1)
  await fileSystem.writeFileAtomic(SHARED_PATH, Buffer.alloc(1000, 0xff))
  for (let run = 0; run < 50; run++) await append(await (await startBroker(fileSystem))(0), 2)
  assert.equal(await fileSystem.size(SHARED_PATH), 4096)
})
