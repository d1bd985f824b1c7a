/** Runs the scenarios of the journal's readers. */
import { test } from 'node:test'
import { LOSS_SCENARIOS } from './loss-scenarios.ts'
import { ROLL_SCENARIOS } from './roll-scenarios.ts'

for (const [name, scenario] of Object.entries({ ...ROLL_SCENARIOS, ...LOSS_SCENARIOS })) test(name, scenario)
