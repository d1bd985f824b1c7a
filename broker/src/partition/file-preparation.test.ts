import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { TickLoop } from '../runtime/tick-loop.ts'
import { appendBatches, LOG_FILE, logFixture } from '../testing/test-log.ts'
import { FilePreparation } from './file-preparation.ts'

test('many new partitions are prepared a few at a time, as long as that is wanted', async () => {
  const clock = new ManualClock()
  let isWanted = true
  let preparedCount = 0
  const preparation = new FilePreparation(new TickLoop(clock, 100), () => isWanted)
  const log = { prepareFiles: async () => void preparedCount++ }
  for (let count = 0; count < 63; count++) preparation.add(log)
  await clock.advance(1000)
  assert.equal(preparedCount, 0)
  preparation.add(log)
  await clock.advance(200)
  assert.equal(preparedCount, 32)
  isWanted = false
  await clock.advance(1000)
  assert.equal(preparedCount, 32)
})

test('a prepared log needs one sync for its first record, and a deleted one is not prepared', async () => {
  const { fileSystem, open } = await logFixture()
  const log = await open()
  await log.prepareFiles()
  const { syncs } = fileSystem.counters
  appendBatches(log, 1)
  await log.flush()
  assert.equal(fileSystem.counters.syncs - syncs, 1)
  await log.delete()

  const deleted = await open()
  await deleted.delete()
  await deleted.prepareFiles()
  assert.equal(await fileSystem.exists(LOG_FILE), false)
})
