import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { runTestFile } from './test-process.ts'

const SKIPS = join(import.meta.dirname, 'testdata', 'skips.mjs')
const TIMEOUT_MS = 120_000

async function run(strict: string): Promise<{ counts: number[]; failures: string[] }> {
  const { passed, failed, skipped, failures } = await runTestFile(SKIPS, TIMEOUT_MS, { TEST_STRICT: strict })
  return { counts: [passed, failed, skipped], failures: failures.filter((text) => text.startsWith('FAILED')) }
}

test('a skip without a reason fails, and so does a missing tool with TEST_STRICT=1', async () => {
  const noReason = 'FAILED without a reason: skipped without a reason'
  assert.deepEqual(await run('0'), { counts: [1, 1, 2], failures: [noReason] })
  assert.deepEqual(await run('1'), {
    counts: [1, 2, 1],
    failures: [noReason, 'FAILED needs a tool: missing tool: hammer (TEST_STRICT=1)'],
  })
})
