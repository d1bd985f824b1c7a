/** Runs seeds of the broker simulation for a test. */
import assert from 'node:assert/strict'
import { runSeeds, type SimOutcome, type SimTask } from './run-seeds.ts'

/** Runs the seeds, and fails the test at the first violation. */
export async function assertSeeds(task: SimTask): Promise<SimOutcome['reports']> {
  const outcome = await runSeeds(task)
  if (outcome.violation !== null) assert.fail(outcome.violation)
  return outcome.reports
}
