import assert from 'node:assert/strict'
import { test } from 'node:test'
import { settled } from '@stratalog/test-support/manual-clock'
import { QueueSaves } from './queue-saves.ts'

/** Saves whose writes complete only when the test releases them. */
function heldSaves() {
  const writes: PromiseWithResolvers<void>[] = []
  const log: string[] = []
  const write = (): Promise<void> => {
    writes.push(Promise.withResolvers<void>())
    return writes.at(-1)!.promise
  }
  const saves = new QueueSaves(write, () => log.push('saved'))
  const run = (name: string): void => {
    saves.run().then(
      () => log.push(name),
      () => log.push(`${name} failed`),
    )
  }
  return { writes, log, run }
}

test('two saves run concurrently and complete in order; later changes share the next save', async () => {
  const { writes, log, run } = heldSaves()
  for (const name of ['a', 'b', 'c', 'd']) run(name)
  await settled()
  assert.equal(writes.length, 2)
  writes[1]!.resolve()
  await settled()
  assert.deepEqual([log, writes.length], [[], 2])
  writes[0]!.resolve()
  await settled()
  assert.deepEqual([log, writes.length], [['saved', 'a', 'saved', 'b'], 3])
  writes[2]!.resolve()
  await settled()
  assert.deepEqual(log.slice(4), ['saved', 'c', 'd'])
})

test('a save fails if the previous one fails', async () => {
  const { writes, log, run } = heldSaves()
  for (const name of ['a', 'b']) run(name)
  writes[1]!.resolve()
  writes[0]!.reject(new Error('the disk is gone'))
  await settled()
  assert.deepEqual(log, ['a failed', 'b failed'])
})
