/**
 * Crashes at every write and sync of a compaction; see compaction-crash-suite.ts. A deep run tries all losses at each
 * point.
 */
import { test } from 'node:test'
import { IS_DEEP } from '@stratalog/test-support'
import { runInThread } from '../../testing/suite-thread.ts'
import type { runCompactionCrashSuite } from './compaction-crash-suite.ts'

const SUITE = new URL('./compaction-crash-suite.ts', import.meta.url)

test('a crash at any point of a compaction loses nothing', async (context) => {
  context.diagnostic(await runInThread<typeof runCompactionCrashSuite>(SUITE, 'runCompactionCrashSuite', IS_DEEP))
})
