/** See sender-simulation-suite.ts. TEST_DEPTH multiplies the number of scenarios. */
import { test } from 'node:test'
import * as suite from './sender-simulation-suite.ts'

const RUNS = 40
const PROPERTIES = [
  [
    suite.underFaults,
    'under random refusals, doubts, breaks, moves and expiry, order holds and nothing is lost or written twice',
  ],
  [suite.withoutFatalErrors, 'without fatal errors and expiry every record is acknowledged'],
  [suite.withoutIdempotence, 'without idempotence nothing is written twice either: what is in doubt fails instead'],
  [suite.afterCrash, "after a leader's crash delivery resumes soon after the election, without a repeat"],
  [suite.afterFreeze, "after a leader's freeze delivery resumes soon after the election, without a repeat"],
] as const

for (const [property, title] of PROPERTIES) test(title, () => property(RUNS))
