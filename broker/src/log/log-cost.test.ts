/**
 * Appends and starts do not cost more for a longer log, measured in file operations and bytes.
 */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toOffset } from '@stratalog/proto'
import { SYSTEM_CLOCK } from '../runtime/clock.ts'
import { Semaphore } from '../runtime/semaphore.ts'
import { dataBatch } from '../testing/batches.ts'
import { type FakeCounters, FakeFileSystem } from '../testing/disk/fake-file-system.ts'
import { DEFAULT_LOG_CONFIG, type LogConfig } from './log-config.ts'
import { OpenFileCache } from './open-file-cache.ts'
import { PartitionLog } from './partition-log.ts'

const CONFIG = {
  ...DEFAULT_LOG_CONFIG,
  segmentBytesMax: 20_000,
  checkpointIntervalBytes: 8_000,
  closeWithoutCheckpointBytes: 0,
  indexIntervalBytes: 500,
  retentionMs: -1,
}

async function open(
  fileSystem: FakeFileSystem,
  openFilesMax = 8,
  config: LogConfig = CONFIG,
): Promise<{ log: PartitionLog; openFiles: OpenFileCache }> {
  await fileSystem.makeDirectory('/data')
  const openFiles = new OpenFileCache({ fileSystem, openFilesMax })
  const log = await PartitionLog.open({
    directory: '/data/t-0',
    fileSystem,
    config,
    flusher: new Semaphore(8),
    openFiles,
    clock: { ...SYSTEM_CLOCK, nowMs: () => 1_000 },
  })
  return { log, openFiles }
}

async function fill(log: PartitionLog, count: number): Promise<void> {
  for (let index = 0; index < count; index++) {
    log.append([dataBatch({ baseOffset: log.logEndOffset, valueBytes: 1_000 })])
    await log.flush()
  }
}

function since(counters: FakeCounters, before: FakeCounters): FakeCounters {
  const keys = Object.keys(counters) as (keyof FakeCounters)[]
  return Object.fromEntries(keys.map((key) => [key, counters[key] - before[key]])) as unknown as FakeCounters
}

test('an append takes one write and one sync, however long the log is', async () => {
  for (const earlier of [3, 300]) {
    const fileSystem = new FakeFileSystem()
    const { log } = await open(fileSystem)
    await fill(log, earlier)
    await log.roll()
    await fill(log, 1)
    const before = { ...fileSystem.counters }
    await fill(log, 1)
    const cost = since(fileSystem.counters, before)
    // The batch and the recovery point.
    assert.equal(cost.writes, 2)
    assert.equal(cost.syncs, 1)
    assert.equal(cost.reads, 0)
    assert.equal(cost.opens, 0)
  }
})

test('a start reads the checkpoint, and after a crash the batches since, not the whole log', async () => {
  const costs: FakeCounters[] = []
  for (const count of [40, 400]) {
    const fileSystem = new FakeFileSystem()
    const { log } = await open(fileSystem)
    await fill(log, count)
    await log.close()
    const clean = fileSystem.crash({ keep: 'all' })
    const { log: again } = await open(clean)
    assert.equal(again.logEndOffset, count)
    const { readBytes, writes, opens } = clean.counters
    // About 90 bytes for each sealed segment of 20,000: its line in the checkpoint.
    assert.ok(readBytes < 1_500 + again.segments.length * 100, `${readBytes} bytes read`)
    assert.equal(writes, 0)
    assert.equal(opens, 0)

    await fill(again, 5)
    const crashed = clean.crash({ keep: 'none' })
    const { log: recovered } = await open(crashed)
    assert.equal(recovered.logEndOffset, count + 5)
    // The scanned batches are durable and recorded. There is no checkpoint yet, as a thousand logs may start
    // concurrently.
    assert.ok(crashed.counters.syncs <= 1, `${crashed.counters.syncs} syncs`)
    assert.ok(crashed.counters.writes <= 2, `${crashed.counters.writes} writes`)
    costs.push(crashed.counters)
  }
  const [small, large] = costs
  assert.ok(
    large!.readBytes < small!.readBytes + 4_000,
    `${large!.readBytes} bytes read, ${small!.readBytes} for a log a tenth the size`,
  )
  assert.equal(large!.opens, small!.opens)
})

test('a close writes a checkpoint only when much was written since the last one, and the next start is as cheap', async () => {
  const config = { ...CONFIG, closeWithoutCheckpointBytes: 4_000 }
  const fileSystem = new FakeFileSystem()
  const { log } = await open(fileSystem, 8, config)
  await fill(log, 3)
  const little = { ...fileSystem.counters }
  await log.close()
  assert.equal(since(fileSystem.counters, little).mutations, 0)

  const started = { ...fileSystem.counters }
  const { log: again } = await open(fileSystem, 8, config)
  assert.equal(again.logEndOffset, 3)
  // The scanned batches are known to be durable.
  assert.equal(since(fileSystem.counters, started).mutations, 0)

  await fill(again, 3)
  const much = { ...fileSystem.counters }
  await again.close()
  assert.ok(since(fileSystem.counters, much).syncs > 0)
  const { log: last } = await open(fileSystem, 8, config)
  assert.equal(last.logEndOffset, 6)
})

test('a read by offset reads about what it returns', async () => {
  const fileSystem = new FakeFileSystem()
  const { log } = await open(fileSystem)
  await fill(log, 400)
  await log.close()
  const { log: again } = await open(fileSystem)
  await again.read(toOffset(205), toOffset(400), 1_000)
  const before = { ...fileSystem.counters }
  await again.read(toOffset(206), toOffset(400), 1_000)
  assert.ok(since(fileSystem.counters, before).readBytes <= 3_000)
})

test('open files are bounded however many segments are read', async () => {
  const fileSystem = new FakeFileSystem()
  const { log, openFiles } = await open(fileSystem, 3)
  await fill(log, 200)
  assert.ok(log.segments.length > 8)
  await log.close()
  const { log: again, openFiles: files } = await open(fileSystem, 3)
  for (let offset = 0; offset < 200; offset += 7) {
    await again.read(toOffset(offset), toOffset(200), 10)
    assert.ok(files.openCount <= 3)
  }
  await again.close()
  await files.close()
  await openFiles.close()
  assert.equal(fileSystem.openFileCount, 0)
})

test('a long scan after a crash is not repeated by the next start', async () => {
  let fileSystem = new FakeFileSystem()
  const config = { ...CONFIG, segmentBytesMax: 1e9, checkpointIntervalBytes: 1e9 }
  const { log } = await open(fileSystem, 8, config)
  for (let index = 0; index < 9; index++) {
    log.append([dataBatch({ baseOffset: log.logEndOffset, valueBytes: 1024 * 1024 })])
    await log.flush()
  }
  const readBytes: number[] = []
  for (let start = 0; start < 2; start++) {
    fileSystem = fileSystem.crash({ keep: 'none' })
    const { log: again } = await open(fileSystem, 8, config)
    assert.equal(again.logEndOffset, 9)
    readBytes.push(fileSystem.counters.readBytes)
  }
  assert.ok(readBytes[0]! > 9e6 && readBytes[1]! < 1e5, `${readBytes} bytes read`)
})
