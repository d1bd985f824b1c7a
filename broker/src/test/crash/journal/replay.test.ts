/** Runs the scenarios of the journal's readers. */
import { test } from 'node:test'
import { ROLL_SCENARIOS } from './roll-scenarios.ts'

for (const [name, scenario] of Object.entries(ROLL_SCENARIOS)) test(name, scenario)
