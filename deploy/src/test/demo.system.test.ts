import assert from 'node:assert/strict'
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { test } from 'node:test'
import { completes, NEVER_MS, TemporaryDirectory, until } from '@stratalog/test-support'
import { runProcess, startCommand, waitForOutput } from './command-process.ts'
import { runCommand } from './run-command.ts'

async function stop(child: ChildProcess, signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
  const ended = once(child, 'close')
  child.kill(signal)
  assert.deepEqual(await ended, [0, null])
}

test('the demo loads once, reads back, and keeps its data across restarts', async () => {
  using directory = new TemporaryDirectory()
  const args = ['demo', '--data', directory.path, '--port', '0']
  const first = startCommand(args)
  const text = await waitForOutput(first, /stop with Ctrl-C/)
  assert.match(text, /created topic flights with 6 partitions/)
  assert.match(text, /loaded 20,000 flights/)
  assert.match(text, /acknowledged as fsynced/)
  assert.match(text, /group flight-readers, two members, read 20,000, .*; no duplicates/)
  const shares = [...text.matchAll(/^reader-[12] +([-,0-9]+) +([0-9,]+)$/gm)].map(([, , count]) => count ?? '')
  assert.equal(shares.length, 2)
  assert.equal(
    shares.reduce((sum, count) => sum + Number(count.replaceAll(',', '')), 0),
    20_000,
  )
  const bootstrap = /serves at (\S+)/.exec(text)?.[1] ?? ''
  const { stdout } = await runCommand(['consume', 'flights', '--count', '2', '--format', '%k\n'], { bootstrap })
  assert.match(String(stdout), /^[A-Z]{3}\n[A-Z]{3}\n$/)
  const described = String((await runCommand(['group', 'describe', 'flight-readers'], { bootstrap })).stdout)
  assert.match(described, /^state: +stable$/m)
  assert.match(described, /^members: +2$/m)
  const prints = async (pattern: RegExp, ...words: string[]): Promise<boolean> =>
    pattern.test(String((await runCommand(words, { bootstrap })).stdout))
  await until(() => prints(/^delay-notices /m, 'queue', 'list'), 'the queue')
  await until(() => prints(/^departures /m, 'table', 'list'), 'the table')
  await until(() => prints(/^departure-board /m, 'group', 'list'), 'the group')
  await runCommand(['produce', 'flights'], { bootstrap, input: 'one more\n' })
  await stop(first, 'SIGINT')

  const second = startCommand(['demo'], { env: { STRATALOG_DEMO_DATA: directory.path, STRATALOG_DEMO_PORT: '0' } })
  const again = await waitForOutput(second, /stop with Ctrl-C/)
  assert.match(again, /topic flights is already loaded: nothing was sent/)
  assert.match(again, /two members, (resumes from its committed offsets|read 1 more)/)

  const third = await runProcess(args)
  assert.equal(third.status, 75)
  assert.match(third.stderr, /error: DATA_DIRECTORY_IN_USE: /)
  await stop(second)
})

test('dev serves and writes tables until it is stopped, and no broker outlives it', async () => {
  using directory = new TemporaryDirectory()
  const args = ['dev', '--data', directory.path, '--port', '0', '--output', 'json']
  const dev = startCommand(args)
  const ready = JSON.parse(await waitForOutput(dev, /\n/))
  assert.equal(ready.event, 'ready')
  const bootstrap: string = ready.bootstrap
  const created = await runCommand(['topic', 'create', 'kept', '--partitions', '1'], { bootstrap })
  assert.equal(created.status, 0, created.stderr)

  const ended = once(dev, 'close')
  dev.kill('SIGKILL')
  await ended
  await waitUntilGone(ready.brokers[0].pid)

  const next = startCommand(args)
  const { bootstrap: nextBootstrap } = JSON.parse(await waitForOutput(next, /\n/))
  const listed = await runCommand(['topic', 'list'], { bootstrap: nextBootstrap })
  assert.match(String(listed.stdout), /^kept /m)
  await runCommand(['produce', 'kept'], { bootstrap: nextBootstrap, input: '{"id":1}\n' })
  // The writer then waits for the next commit, which must not delay the shutdown.
  const configs = [`table.location=${directory.join('table')}`, `table.commit.interval.ms=${NEVER_MS}`]
  await runCommand(['topic', 'alter', 'kept', ...configs.flatMap((each) => ['--set', each])], {
    bootstrap: nextBootstrap,
  })
  await until(async () => {
    const { stdout } = await runCommand(['table', 'describe', 'kept', '--json'], { bootstrap: nextBootstrap })
    const { writerName, contents } = JSON.parse(String(stdout))
    return writerName === 'dev' && contents?.rowCount === 1
  }, 'the table has the record')
  await completes(stop(next), 'the shutdown')
})

async function waitUntilGone(pid: number): Promise<void> {
  const deadlineMs = performance.now() + 60_000
  while (performance.now() < deadlineMs) {
    try {
      process.kill(pid, 0)
    } catch {
      return
    }
    await new Promise((resolve) => setTimeout(resolve, 20))
  }
  assert.fail(`process ${pid} is still running`)
}
