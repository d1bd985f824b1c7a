import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'

/** Longer than the time in which all signals from one Ctrl-C arrive. */
const NEXT_PRESS_MS = 700

/**
 * Sends two signals to a command with a slow graceful shutdown.
 * @returns its exit status.
 */
async function statusAfterTwo(signal: 'SIGINT' | 'SIGTERM'): Promise<number> {
  const script = `
    import { ShutdownSignal } from '${new URL('./shutdown-signal.ts', import.meta.url)}'
    const shutdown = new ShutdownSignal()
    process.stdin.resume().on('end', () => process.exit(3))
    process.stdout.write('ready')
    await shutdown.received
    process.stdout.write('asked')`
  const args = ['--conditions=typescript-source', '--input-type=module', '-e', script]
  const command = spawn(process.execPath, args, { stdio: ['pipe', 'pipe', 'inherit'] })
  const ended = once(command, 'exit')
  await once(command.stdout, 'data')
  command.kill(signal)
  await once(command.stdout, 'data')
  await sleep(NEXT_PRESS_MS)
  command.kill(signal)
  // The second signal is handled before this input arrives.
  setTimeout(() => command.stdin.end(), NEXT_PRESS_MS)
  return (await ended)[0]
}

test('a second Ctrl-C exits immediately, but a second SIGTERM lets the graceful shutdown continue', async () => {
  assert.equal(await statusAfterTwo('SIGTERM'), 3)
  assert.equal(await statusAfterTwo('SIGINT'), 130)
})
