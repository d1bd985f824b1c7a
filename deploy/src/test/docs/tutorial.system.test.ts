/** Runs the commands of docs/tutorial.md in a shell, and compares their output with what the page shows. */
import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { realpathSync } from 'node:fs'
import { join } from 'node:path'
import { text as readText } from 'node:stream/consumers'
import { test } from 'node:test'
import { TemporaryDirectory } from '@stratalog/test-support'
import { waitForOutput } from '../command-process.ts'
import { examplesOf, ROOT } from './examples.ts'

const PAGE = 'docs/tutorial.md'
/** The reader's directory in the output that the page shows. */
const SHOWN_DIRECTORY = '/srv/shop'
const DEADLINE_MS = 300_000
const CLI = `"${process.execPath}" "${join(ROOT, 'deploy/bin/stratalog.mjs')}"`

/** Times, durations, rates and the sizes that a query reads, which differ between runs. */
const VARYING = /\d{4}-\d\d-\d\dT[\d:.]+Z|(?:\d+ min )?[\d.]+ m?s\b|[\d.,]+ \w+\/s|(?<=\()[\d.]+ (?:Ki)?B(?=\))/g

/** Masks what varies. That includes the padding of columns, which depends on the masked values. */
function comparable(output: string): string {
  return output.replace(VARYING, '*').replace(/ +/g, ' ')
}

function startShell(script: string, cwd: string, variables: Readonly<Record<string, string>>): ChildProcess {
  // A reader's commands run without the import hooks of the test run.
  const env = { ...process.env, NODE_OPTIONS: '', ...variables }
  const args = ['-c', script.replaceAll('npx stratalog', CLI)]
  return spawn('bash', args, { cwd, env, stdio: ['ignore', 'pipe', 'pipe'], timeout: DEADLINE_MS })
}

test('each step of the tutorial prints what the page shows', async () => {
  const [start, ...steps] = examplesOf(PAGE, 'sh')
  const outputs = examplesOf(PAGE, 'text')
  assert.ok(steps.length > 0)
  assert.equal(outputs.length, steps.length, 'each block of commands after the first has a block of output')

  using directory = new TemporaryDirectory()
  const cwd = realpathSync(directory.path)
  const freePorts = { STRATALOG_LISTEN: '127.0.0.1:0', STRATALOG_PEER__LISTEN: '127.0.0.1:0' }
  const broker = startShell(`exec ${start!.text}`, cwd, freePorts)
  const stopped = once(broker, 'close')
  try {
    const [bootstrap] = /127\.0\.0\.1:\d+/.exec(await waitForOutput(broker, /serves at .*\n/))!
    for (const [index, { text }] of steps.entries()) {
      const shown = outputs[index]!.text
      const shell = startShell(`set -e\nexec 2>&1\n${text}`, cwd, { STRATALOG_BOOTSTRAP: bootstrap })
      const [printed, [status]] = await Promise.all([readText(shell.stdout!), once(shell, 'close')])
      assert.equal(comparable(printed.replaceAll(cwd, SHOWN_DIRECTORY)), comparable(shown))
      assert.equal(status, /^error: /m.test(shown) ? 1 : 0, text)
    }
  } finally {
    broker.kill('SIGINT')
    await stopped
  }
})
