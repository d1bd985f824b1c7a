import assert from 'node:assert/strict'
import { join, relative } from 'node:path'
import { test } from 'node:test'
import { temporaryDirectory } from '@stratalog/test-support'
import { TestBundle } from './test-bundle.ts'
import { runTestFile, TestProcess } from './test-process.ts'
import { ROOT } from './tidy/source-tree.ts'

const TIMEOUT_MS = 120_000

function pathOf(name: string): string {
  return join(import.meta.dirname, 'testdata', `${name}.mjs`)
}

async function runSkips(strict: string): Promise<{ counts: number[]; failures: string[] }> {
  const { passed, failed, skipped, failures } = await runTestFile(pathOf('skips'), TIMEOUT_MS, { TEST_STRICT: strict })
  return { counts: [passed, failed, skipped], failures: failures.filter((text) => text.startsWith('FAILED')) }
}

test('a skip without a reason fails, and so does a missing tool with TEST_STRICT=1', async () => {
  const noReason = 'FAILED without a reason: skipped without a reason'
  assert.deepEqual(await runSkips('0'), { counts: [1, 1, 2], failures: [noReason] })
  assert.deepEqual(await runSkips('1'), {
    counts: [1, 2, 1],
    failures: [noReason, 'FAILED needs a tool: missing tool: hammer (TEST_STRICT=1)'],
  })
})

test('files in one process have their own hooks and counts, and a failure ends the use of the process', async (t) => {
  const testProcess = new TestProcess()
  t.after(() => testProcess.close())
  const first = await testProcess.run(pathOf('hooks'), TIMEOUT_MS)
  assert.deepEqual([first.passed, first.failed, testProcess.isReusable], [1, 0, true])
  assert.ok(first.cpuMs !== null && first.cpuMs > 0)
  const second = await testProcess.run(pathOf('fails'), TIMEOUT_MS)
  assert.deepEqual([second.passed, second.failed, testProcess.isReusable], [0, 1, false])
  assert.match(second.failures[0]!, /on line 4/)
})

test('a file fails if it is missing, exits, never ends, has a late error or changes its process', async () => {
  const cases: readonly (readonly [name: string, failure: RegExp, timeoutMs?: number])[] = [
    ['missing', /ERR_MODULE_NOT_FOUND/],
    ['exits', /its process ended with 0/],
    ['leaks', /did not end within 1 s/, 1000],
    ['late-error', /uncaught error: Error: too late/],
    ['changes-environment', /Name it \*\.isolated\.test\.ts/],
    ['changes-flags', /Name it \*\.isolated\.test\.ts/],
  ]
  for (const [name, failure, timeoutMs = TIMEOUT_MS] of cases) {
    const { failed, failures } = await runTestFile(pathOf(name), timeoutMs)
    assert.equal(failed, 1, name)
    assert.match(failures[0]!, failure)
  }
})

test('a failure in the bundle is reported at its line in the source', async (t) => {
  const directory = temporaryDirectory(t)
  const bundle = await TestBundle.build(directory, [relative(ROOT, pathOf('fails'))])
  const NODE_OPTIONS = `--import=${new URL('./quick-imports.mjs', import.meta.url).href}`
  const { failures } = await runTestFile(pathOf('fails'), TIMEOUT_MS, {
    TEST_BUNDLE: bundle.manifestPath,
    NODE_OPTIONS,
  })
  assert.match(failures[0]!, /tests\.mjs:\d+/)
  assert.ok(bundle.mapToSources(failures[0]!).includes(`${pathOf('fails')}:4:9`))
})
