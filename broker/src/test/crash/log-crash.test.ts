/**
 * Crashes at every write and sync of a workload, and during recovery; see log-crash-suite.ts.
 *
 * Prints its figures. A deep run has more workloads, and tries all losses at each point.
 */
import { test } from 'node:test'
import { fixedSeeds, IS_DEEP } from '@stratalog/test-support'
import { runCrashTask } from './log-crash-suite.ts'

test('recovery keeps all acknowledged data after any crash', async (context) => {
  context.diagnostic(await runCrashTask({ kind: 'workload', seeds: fixedSeeds(1), allLosses: IS_DEEP }))
})

test('the log recovers from a crash during recovery', async (context) => {
  context.diagnostic(await runCrashTask({ kind: 'recovery', seeds: [1], allLosses: false }))
})
