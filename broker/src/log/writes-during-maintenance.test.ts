/** Rolls, checkpoints and retention delay no acknowledgement, and a crash during them loses none. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toOffset } from '@stratalog/proto'
import { completes } from '@stratalog/test-support'
import { SYSTEM_CLOCK } from '../runtime/clock.ts'
import { Semaphore } from '../runtime/semaphore.ts'
import { dataBatch } from '../testing/batches.ts'
import { FakeFileSystem } from '../testing/disk/fake-file-system.ts'
import { readAll } from '../testing/log-model.ts'
import { DEFAULT_LOG_CONFIG, type LogConfig } from './log-config.ts'
import { OpenFileCache } from './open-file-cache.ts'
import { PartitionLog } from './partition-log.ts'

async function open(fileSystem: FakeFileSystem, config: Partial<LogConfig>): Promise<PartitionLog> {
  await fileSystem.makeDirectory('/data')
  return await PartitionLog.open({
    directory: '/data/t-0',
    fileSystem,
    config: { ...DEFAULT_LOG_CONFIG, indexIntervalBytes: 200, segmentBytesMax: 20_000, ...config },
    flusher: new Semaphore(8),
    openFiles: new OpenFileCache({ fileSystem }),
    clock: SYSTEM_CLOCK,
  })
}

async function append(log: PartitionLog, count: number): Promise<void> {
  for (let index = 0; index < count; index++) await completes(appendAtOnce(log, 1), 'the flush')
}

function appendAtOnce(log: PartitionLog, count: number): Promise<unknown> {
  for (let index = 0; index < count; index++)
    log.append([dataBatch({ baseOffset: log.logEndOffset, recordCount: 1, valueBytes: 1000 })])
  return log.flush()
}

const CASES: Record<string, [Partial<LogConfig>, (log: PartitionLog) => Promise<unknown>]> = {
  'a full segment is sealed': [{}, (log) => appendAtOnce(log, 15)],
  'a segment is sealed on request': [{}, (log) => log.roll()],
  'a checkpoint is written': [{ checkpointIntervalBytes: 8000 }, (log) => appendAtOnce(log, 4)],
  'segments are deleted': [{}, (log) => log.deleteTo(toOffset(10))],
}

for (const [name, [config, begin]] of Object.entries(CASES)) {
  test(`writes are acknowledged while ${name}`, async () => {
    const fileSystem = new FakeFileSystem()
    const log = await open(fileSystem, config)
    await append(log, 10)
    await log.roll()
    await append(log, 5)
    const hanging = Promise.withResolvers<void>()
    fileSystem.writeFileAtomic = () => {
      hanging.resolve()
      return new Promise(() => undefined)
    }
    void begin(log)
    await hanging.promise
    await append(log, 5)
    const buffer = Buffer.alloc(4096)
    for (let step = await log.scrub(null, buffer); step.next !== null;) step = await log.scrub(step.next, buffer)
    const recovered = await open(fileSystem.crash({ keep: 'none' }), config)
    assert.equal(recovered.logEndOffset, log.logEndOffset)
    assert.ok((await readAll(recovered)).length >= 1000 * (log.logEndOffset - 10))
  })
}
