/** Runs in a child process with a mutant applied: simulates seeds until one violates an invariant. */
import { drawOptions, huntSeeds, simulate } from '../../testing/index.ts'
import type { Focus } from './mutant.ts'

const focus = JSON.parse(process.argv[2]!) as Focus

await huntSeeds(async (seed) => {
  const drawn = drawOptions(seed)
  try {
    return simulate({ ...drawn, ...focus, raft: { ...drawn.raft, ...focus.raft } }).violation
  } catch (error) {
    return { invariant: 'exception', message: String(error) }
  }
})
