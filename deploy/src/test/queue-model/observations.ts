/** Compares the results of a real queue's read-only calls with the state of the test's in-memory model of the queue. */
import assert from 'node:assert/strict'
import { eventually } from '@stratalog/test-support'
import { DEADLINE_MS, GROUPS, type History } from './history.ts'

/** Repeats a check until it does not throw. Throws its last error at the deadline. */
export function withinDeadline(check: () => Promise<void>): Promise<void> {
  return eventually(check, DEADLINE_MS)
}

/**
 * Asserts that the broker agrees with the model. It retries, because due jobs are enqueued and failed jobs are
 * dead-lettered in the background.
 */
export async function assertMatchesModel(history: History): Promise<void> {
  await withinDeadline(async () => {
    await assertScheduledJobs(history)
    for (const group of GROUPS) await assertJobs(history, group)
    await assertDeadLetters(history)
  })
}

async function assertJobs(history: History, group: string): Promise<void> {
  const { model } = history
  const queue = history.queue(group)
  const entries = model.entriesOf(group)
  const states = entries.map(({ isTaken, readyDay }) => {
    if (isTaken) return 'taken'
    return readyDay > model.day ? 'delayed' : 'ready'
  })
  const expected = entries.map(({ spec }, index) => `${spec.value} ${states[index]} ${spec.key} ${spec.putId}`)
  const actual = (await Array.fromAsync(queue.jobs())).map((job) => `${job.value} ${job.state} ${job.key} ${job.putId}`)
  assert.deepEqual(actual.sort(), expected.sort(), `jobs of ${group}: ${actual}; expected ${expected}`)
  const { ready, taken, delayed, scheduled } = await queue.stats()
  assert.deepEqual(
    { group, open: ready + delayed + taken, taken, scheduled },
    {
      group,
      open: entries.length,
      taken: states.filter((each) => each === 'taken').length,
      scheduled: model.scheduled.size,
    },
  )
}

async function assertScheduledJobs(history: History): Promise<void> {
  const queue = history.queue()
  const jobs = [...(await Array.fromAsync(queue.schedules())), ...(await Array.fromAsync(queue.delayedJobs()))]
  const expected = [...history.model.scheduled].map(([id, { spec }]) => `${id} ${spec.value}`)
  assert.deepEqual(jobs.map(({ id, value }) => `${id} ${value}`).sort(), expected.sort())
}

async function assertDeadLetters(history: History): Promise<void> {
  const letters = await Array.fromAsync(history.queue().dead.jobs())
  const actual = letters.map(({ value, group, error }) => {
    const isThrown = error.message.startsWith('failure of')
    if (isThrown) assert.match(error.stack ?? '', /at drawOutcome /)
    return `${JSON.parse(value.toString())} ${group} ${isThrown ? error.message : null}`
  })
  const expected = history.model.deadLetters.map(({ spec, group, message }) => `${spec.value} ${group} ${message}`)
  assert.deepEqual(actual.sort(), expected.sort())
}
