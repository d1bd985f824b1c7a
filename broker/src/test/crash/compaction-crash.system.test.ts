/**
 * Crashes at every write and sync of a compaction; see compaction-crash-suite.ts. A deep run tries all losses at each
 * point.
 */
import { test } from 'node:test'
import { IS_DEEP } from '@stratalog/test-support'
import { runCompactionCrashSuite } from './compaction-crash-suite.ts'

test('a crash at any point of a compaction loses nothing', async (context) => {
  context.diagnostic(await runCompactionCrashSuite(IS_DEEP))
})
