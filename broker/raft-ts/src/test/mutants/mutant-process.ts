/**
 * The child process of a mutation test. It runs with one mutant (a deliberate bug) applied, and simulates seed after
 * seed until an invariant is violated.
 */
import { drawOptions, runSeedsUntilViolation, simulate } from '../../testing/index.ts'
import type { Focus } from './mutant.ts'

const fixedOptions = JSON.parse(process.argv[2]!) as Focus

await runSeedsUntilViolation(async (seed) => {
  const seedOptions = drawOptions(seed)
  try {
    return simulate({ ...seedOptions, ...fixedOptions, raft: { ...seedOptions.raft, ...fixedOptions.raft } }).violation
  } catch (error) {
    return { invariant: 'exception', message: String(error) }
  }
})
