/**
 * The child process of a mutation test for backup and restore. It runs random sequences of operations against code with
 * an injected bug, until one of them detects the bug.
 */
import { runSeedsUntilViolation } from '@stratalog/broker/simulation'
import { runRandomHistory } from './random-history.ts'

await runSeedsUntilViolation((seed) =>
  runRandomHistory(seed).then(
    () => null,
    (error: unknown) => ({
      invariant: 'exact restore',
      message: String(error)
        .split(/[\n\u2028]/, 40)
        .join('\n'),
    }),
  ),
)
