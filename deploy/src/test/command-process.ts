/** Runs the CLI from source as a child process, with the given input, and captures its output as bytes. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import type { CommandInput, CommandResult } from './run-command.ts'

const MAIN = fileURLToPath(new URL('../main.ts', import.meta.url))

/** Timeout for a command, so that one that hangs does not keep the test process alive. */
const RUN_TIMEOUT_MS = 120_000

/** Starts the command and leaves it running. */
export function startCommand(args: readonly string[], options: CommandInput = {}): ChildProcess {
  const { STRATALOG_BOOTSTRAP: _, ...env } = process.env
  return spawn(process.execPath, ['--conditions=typescript-source', MAIN, ...args], {
    stdio: ['pipe', 'pipe', 'pipe'],
    env: {
      ...env,
      ...(options.bootstrap === undefined ? {} : { STRATALOG_BOOTSTRAP: options.bootstrap }),
      ...options.env,
    },
  })
}

/** Runs the CLI as a process until it exits. Most tests need no process, and use `runCommand` of run-command.ts. */
export async function runProcess(args: readonly string[], options: CommandInput = {}): Promise<CommandResult> {
  const child = startCommand(args, options)
  const stdout: Buffer[] = []
  let stderr = ''
  child.stdout?.on('data', (chunk: Buffer) => stdout.push(chunk))
  child.stderr?.on('data', (chunk: Buffer) => {
    stderr += chunk.toString()
  })
  const timer = setTimeout(() => child.kill('SIGKILL'), RUN_TIMEOUT_MS)
  // A command that fails early closes its input while it is still being written.
  child.stdin?.on('error', () => {})
  child.stdin?.end(options.input ?? '')
  const [status] = (await once(child, 'close')) as [number | null]
  clearTimeout(timer)
  return { status, stdout: Buffer.concat(stdout), stderr }
}

/** Resolves with everything on standard output once it matches `pattern`. Rejects if the process exits first. */
export async function waitForOutput(child: ChildProcess, pattern: RegExp): Promise<string> {
  let text = ''
  let errors = ''
  child.stderr?.on('data', (chunk: Buffer) => {
    errors += chunk.toString()
  })
  return await new Promise((resolve, reject) => {
    child.stdout?.on('data', (chunk: Buffer) => {
      text += chunk.toString()
      if (pattern.test(text)) resolve(text)
    })
    child.once('close', (status) =>
      reject(new Error(`exited with ${status} before printing ${pattern}:\n${text}\n${errors}`)),
    )
  })
}
