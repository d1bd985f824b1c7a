/** A handler that never returns keeps its job locked, which must not be silent. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { until } from '@stratalog/test-support'
import { createQueue } from '../../index.ts'
import { QueueFixture } from './queue-world.ts'

const fixture = new QueueFixture()

test('run warns of a job that is held for ten lock periods, and still completes it', async () => {
  await using queue = createQueue<string>(fixture.client, 'stalled', { lockMs: 1000 })
  await queue.put('a')
  const stop = new AbortController()
  const hasWarned = (): boolean => fixture.warnings.some((text) => text.endsWith('has not been ended'))
  await queue.run({ signal: stop.signal, handler: () => until(hasWarned, 'the warning').finally(() => stop.abort()) })
  assert.ok(hasWarned())
  assert.equal((await queue.stats()).ready, 0)
})
