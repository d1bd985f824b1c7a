/**
 * Runs random operations through the public client against a real broker, and compares every delivery and listing with
 * an in-memory model. The seed determines the random choices, though not the broker's timing.
 */
import assert from 'node:assert/strict'
import { messageOf } from '@stratalog/proto'
import { GROUPS, History } from './history.ts'
import { assertMatchesModel } from './observations.ts'
import {
  addPartitions,
  passDays,
  passTime,
  purge,
  recreate,
  redrive,
  removeJob,
  restart,
  togglePause,
} from './operator-steps.ts'
import { cancel, declareSchedule, put, putConcurrently, putDelayed } from './put-steps.ts'
import { abandonPoll, acknowledge, acknowledgeHeld, crash, take, work } from './worker-steps.ts'

type Step = (history: History) => Promise<void> | void

const STEP_COUNT = 30
/** Each kind of step, with its relative probability of being chosen. */
const WEIGHTS: readonly [Step, number][] = [
  [put, 16],
  [putConcurrently, 6],
  [putDelayed, 6],
  [declareSchedule, 5],
  [cancel, 2],
  [take, 14],
  [acknowledge, 10],
  [work, 8],
  [crash, 5],
  [abandonPoll, 3],
  [passTime, 8],
  [togglePause, 3],
  [redrive, 5],
  [removeJob, 2],
  [purge, 1],
  [addPartitions, 3],
  [restart, 3],
  [recreate, 1],
]
const STEPS: readonly Step[] = WEIGHTS.flatMap(([step, weight]) => Array.from({ length: weight }, () => step))

export async function runQueueHistory(seed: number): Promise<void> {
  await using history = await History.start(seed)
  try {
    await history.create()
    for (let count = 0; count < STEP_COUNT; count++) {
      await history.pick(STEPS)(history)
      await assertMatchesModel(history)
    }
    await drain(history)
  } catch (cause) {
    throw new Error(`seed ${seed}: ${messageOf(cause)}\nafter:\n${history.log.join('\n')}`, { cause })
  }
}

/** Processes all remaining jobs, and asserts that every one of them is delivered. */
async function drain(history: History): Promise<void> {
  for (const held of history.heldJobs) await acknowledgeHeld(history, held)
  for (const group of history.model.paused) await history.queue(group).resume()
  history.model.paused.clear()
  await assertMatchesModel(history)
  passDays(history, 2)
  await assertMatchesModel(history)
  for (const group of GROUPS) await work(history, group, false)
  assert.deepEqual(history.model.entries, [])
  await assertMatchesModel(history)
}
