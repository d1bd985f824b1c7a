/**
 * Crashes at every write and sync of a workload, and during recovery; see log-crash-suite.ts.
 *
 * Prints its figures. A deep run has more workloads, and tries all losses at each point.
 */
import { test } from 'node:test'
import { fixedSeeds, IS_DEEP } from '@stratalog/test-support'
import { runInThread } from '../../testing/suite-thread.ts'
import type { CrashTask, runCrashTask } from './log-crash-suite.ts'

const SUITE = new URL('./log-crash-suite.ts', import.meta.url)

const run = (task: CrashTask): Promise<string> => runInThread<typeof runCrashTask>(SUITE, 'runCrashTask', task)

test('recovery keeps all acknowledged data after any crash', async (context) => {
  context.diagnostic(await run({ kind: 'workload', seeds: fixedSeeds(1), allLosses: IS_DEEP }))
})

test('the log recovers from a crash during recovery', async (context) => {
  context.diagnostic(await run({ kind: 'recovery', seeds: [1], allLosses: false }))
})
