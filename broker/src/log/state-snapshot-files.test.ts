/** No snapshot may describe batches that were truncated. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toOffset } from '@stratalog/proto'
import { SYSTEM_CLOCK } from '../runtime/clock.ts'
import { Semaphore } from '../runtime/semaphore.ts'
import { dataBatch } from '../testing/batches.ts'
import { FakeFileSystem } from '../testing/disk/fake-file-system.ts'
import { DEFAULT_LOG_CONFIG } from './log-config.ts'
import { OpenFileCache } from './open-file-cache.ts'
import { PartitionLog } from './partition-log.ts'

const DIRECTORY = '/data/t-0'

test('a truncation of pending batches deletes a snapshot that covers them', async () => {
  const fileSystem = new FakeFileSystem()
  await fileSystem.makeDirectory('/data')
  let duringSync: (() => void) | null = null
  const recovered: (number | null)[] = []
  const log = await PartitionLog.open({
    directory: DIRECTORY,
    fileSystem,
    config: DEFAULT_LOG_CONFIG,
    flusher: new Semaphore(8),
    openFiles: new OpenFileCache({ fileSystem }),
    clock: { ...SYSTEM_CLOCK, nowMs: () => 1_000 },
    listener: {
      onFlushed: () => {
        duringSync?.()
        duringSync = null
      },
    },
    derivedState: {
      takeSnapshot: () => Buffer.from('state'),
      onRecoveredSnapshot: (snapshot) => recovered.push(snapshot?.offset ?? null),
      onRecoveredBatch: () => undefined,
    },
  })
  const append = (): void => log.append([dataBatch({ baseOffset: log.logEndOffset })])

  append()
  duringSync = append
  await log.checkpoint()
  assert.equal(log.logEndOffset, 2)
  assert.equal(log.writtenEndOffset, 1, 'the second batch is pending, and the checkpoint has its state')

  await log.truncateTo(toOffset(1))
  append()
  append()
  await log.truncateTo(toOffset(2), { replay: true })
  assert.equal(recovered.at(-1), null, 'the batches of the snapshot at 2 were truncated and replaced')

  await log.close()
})
