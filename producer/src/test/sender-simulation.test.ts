/** See sender-simulation-suite.ts. TEST_DEPTH multiplies the number of scenarios. */
import { test } from 'node:test'
import * as suite from './sender-simulation-suite.ts'

const RUNS = 40
const PROPERTIES = {
  underFaults:
    'under random refusals, doubts, breaks, moves and expiry, order holds and nothing is lost or written twice',
  withoutFatalErrors: 'without fatal errors and expiry every record is acknowledged',
  withoutIdempotence: 'without idempotence nothing is written twice either: what is in doubt fails instead',
  afterCrash: "after a leader's crash delivery resumes soon after the election, without a repeat",
  afterFreeze: "after a leader's freeze delivery resumes soon after the election, without a repeat",
}

for (const [property, title] of Object.entries(PROPERTIES)) {
  test(title, () => suite[property as keyof typeof PROPERTIES](RUNS))
}
