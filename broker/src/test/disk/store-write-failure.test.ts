/** A broker whose store temporarily rejects writes: what continues, what is rejected, and its automatic recovery. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isStratalogError } from '@stratalog/proto'
import { ManualClock, settled } from '@stratalog/test-support/manual-clock'
import { BrokerCore } from '../../testing/broker-core.ts'
import { clientBatch } from '../../testing/client-batches.ts'
import { FakeFileSystem } from '../../testing/disk/fake-file-system.ts'
import { MemoryStore } from '../../testing/disk/memory-store.ts'

async function startOn(store: MemoryStore, fileSystem = new FakeFileSystem()) {
  const clock = new ManualClock()
  const core = await BrokerCore.start({ fileSystem, store, clock })
  return { clock, fileSystem, core }
}

test('records are accepted, metadata changes fail immediately, and all resumes once there is space', async () => {
  const store = new MemoryStore()
  const { clock, fileSystem, core } = await startOn(store)
  await core.createTopic('t')
  let isFull = true
  store.shouldFail = (step) => isFull && step !== 'read'
  const waiting = core.createTopic('waiting')
  await settled()
  await clock.advance(500)
  assert.equal((await core.produce('t', clientBatch('a'))).kind, 'ok')
  await assert.rejects(
    core.createTopic('refused'),
    (error) => isStratalogError(error, 'STORAGE_ERROR') && error.retriable,
  )
  isFull = false
  await clock.advance(5000)
  await waiting
  await core.createTopic('after')
  assert.deepEqual(
    core.logLines.filter(({ level }) => level === 'error').map(({ message }) => message),
    ['a write to the store has failed; reopening the store'],
  )
  const again = await startOn(store.crash(), fileSystem.crash({ keep: 'none' }))
  for (const topic of ['t', 'waiting', 'after']) assert.equal(again.core.partition(topic).isServing, true, topic)
  await again.core.stop()
})

test('a broker whose store rejects writes stops cleanly, without a fatal error', async () => {
  const store = new MemoryStore()
  const { clock, core } = await startOn(store)
  await core.createTopic('t')
  store.shouldFail = (step) => step !== 'read'
  core.createTopic('waiting').catch(() => undefined)
  await settled()
  await clock.advance(500)
  await core.produce('t', clientBatch('a'))
  await core.stop()
  assert.ok(core.logLines.every(({ message }) => message !== 'the broker cannot go on'))
})
