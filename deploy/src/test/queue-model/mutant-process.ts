/**
 * The child process of the queue's mutation tests. It runs random sequences of queue operations against code with an
 * injected bug, one sequence per seed, until the queue disagrees with the reference model.
 */
import { runSeedsUntilViolation } from '@stratalog/broker/simulation'
import { runQueueHistory } from './run-history.ts'

await runSeedsUntilViolation((seed) =>
  runQueueHistory(seed).then(
    () => null,
    (error: unknown) => ({ invariant: 'agreement with the model', message: String(error) }),
  ),
)
