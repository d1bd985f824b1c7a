import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { runTestBatch } from './test-file.ts'

const SKIPS = join(import.meta.dirname, 'testdata', 'skips.mjs')
const TIMEOUT_MS = 120_000

async function run(strict: string): Promise<{ counts: number[]; failures: string[] }> {
  // `node:test` does not start a run inside another one, which it detects by this variable.
  const env = { TEST_STRICT: strict, NODE_TEST_CONTEXT: undefined }
  const { passed, failed, skipped, failures } = await runTestBatch([SKIPS], TIMEOUT_MS, env)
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
