/** Runs seeds of the broker simulation for a test. */
import assert from 'node:assert/strict'
import { runInThread } from '@stratalog/broker/testing'
import type { runSeeds, SimOutcome, SimTask } from './run-seeds.ts'

/** Runs the seeds in a thread, and fails the test at the first violation. */
export async function assertSeeds(task: SimTask): Promise<SimOutcome['reports']> {
  const outcome = await runInThread<typeof runSeeds>(new URL('./run-seeds.ts', import.meta.url), 'runSeeds', task)
  if (outcome.violation !== null) assert.fail(outcome.violation)
  return outcome.reports
}
