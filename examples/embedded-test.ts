/** Tests a delayed job against a broker in the test's own process, without waiting for the delay. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createQueue } from 'stratalog/queue'
import { startTestBroker } from 'stratalog/testing'

const DAY_MS = 24 * 3_600_000

test('a reminder is delivered after 30 days', async () => {
  await using broker = await startTestBroker()
  await using reminders = createQueue<string>({ bootstrap: broker.bootstrap }, 'reminders')
  await reminders.put('pay the rent', { delayMs: 30 * DAY_MS })

  broker.passTime(30 * DAY_MS)

  const job = await reminders.take()
  assert.equal(job.value, 'pay the rent')
  await job.done()
})
