/** A broker started through package manager shims exits when they are stopped, and only then. */
import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { TemporaryDirectory } from '@stratalog/test-support'
import { waitForOutput } from './command-process.ts'

const COMMAND = fileURLToPath(new URL('../../bin/stratalog.mjs', import.meta.url))
const DEADLINE_MS = 60_000
/** The launchers are looked at every 500 ms. */
const SEVERAL_LOOKS_MS = 2000
const skip = process.platform !== 'linux' && 'needs /proc'

interface Started extends Disposable {
  readonly launcher: ChildProcess
  readonly port: number
  readonly log: () => string
}

/** Starts `script`, in which $1 is Node, $2 the command and the rest its arguments; resolves when the broker serves. */
async function start(directory: TemporaryDirectory, name: string, script: string): Promise<Started> {
  const path = directory.join(name)
  mkdirSync(directory.join('node_modules', '.bin'), { recursive: true })
  writeFileSync(path, `#!/bin/sh\n${script}\n`)
  chmodSync(path, 0o755)
  const logPath = directory.join('broker.log')
  writeFileSync(logPath, '')
  const args = ['--data', directory.join('data'), '--listen', '127.0.0.1:0', '--set', 'peer.listen=127.0.0.1:0']
  const launcher = spawn(path, [process.execPath, COMMAND, 'broker', ...args, '--output', 'json'], {
    stdio: ['pipe', 'pipe', 'ignore'],
    env: { ...process.env, STRATALOG_FROM_SOURCE: '1', LOG: logPath },
  })
  const ready = JSON.parse(await waitForOutput(launcher, /\n/))
  return {
    launcher,
    port: Number(ready.address.split(':').at(-1)),
    log: () => readFileSync(logPath, 'utf8'),
    [Symbol.dispose]: () => end(ready.pid),
  }
}

/** Kills a process that a failed test has left behind. */
function end(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL')
  } catch {
    // It has ended, as it should.
  }
}

async function serves(port: number): Promise<boolean> {
  const socket = connect(port, '127.0.0.1')
  try {
    await once(socket, 'connect')
    return true
  } catch {
    return false
  } finally {
    socket.destroy()
  }
}

async function stopped({ port, log }: Started): Promise<void> {
  const deadlineMs = performance.now() + DEADLINE_MS
  while (await serves(port)) {
    assert.ok(performance.now() < deadlineMs, `the broker still serves:\n${log()}`)
    await sleep(50)
  }
  while (!log().includes('"msg":"stopped"')) {
    assert.ok(performance.now() < deadlineMs, log())
    await sleep(50)
  }
}

test('a broker stops gracefully when its shim script is terminated', { skip }, async () => {
  using directory = new TemporaryDirectory()
  // As pnpm writes it for a program without a script's first line: the shell stays, and passes no signal on.
  using started = await start(directory, 'node_modules/.bin/stratalog', '"$@" 2>"$LOG"\nexit $?')
  assert.ok(await serves(started.port))
  started.launcher.kill('SIGTERM')
  await stopped(started)
})

test('a broker stops gracefully when the launcher that started another Node is killed', { skip }, async () => {
  using directory = new TemporaryDirectory()
  using started = await start(directory, 'start.sh', 'exec "$@" 2>"$LOG"')
  started.launcher.kill('SIGKILL')
  await stopped(started)
})

test('a broker survives the exit of the script that started it, and SIGHUP', { skip }, async () => {
  using directory = new TemporaryDirectory()
  const script = 'nohup "$@" 2>"$LOG" </dev/null & echo $! >"$LOG.pid"; read -r line'
  using started = await start(directory, 'start.sh', script)
  const pid = Number(readFileSync(directory.join('broker.log.pid'), 'utf8'))
  started.launcher.kill('SIGKILL')
  process.kill(pid, 'SIGHUP')
  await sleep(SEVERAL_LOOKS_MS)
  assert.ok(await serves(started.port), started.log())
  process.kill(pid, 'SIGTERM')
  await stopped(started)
})
