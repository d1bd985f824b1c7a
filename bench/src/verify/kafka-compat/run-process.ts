/** Runs third-party programs to completion. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'

const TIMEOUT_MS = 300_000

export interface ProcessOptions {
  readonly env?: Readonly<Record<string, string>>
  readonly cwd?: string
  readonly input?: string
  readonly timeoutMs?: number
}

export interface ProcessResult {
  /** The exit status, or null if the process was killed by a signal, as it is after a timeout. */
  readonly status: number | null
  readonly stdout: string
  readonly stderr: string
}

export async function runProcess(command: readonly string[], options: ProcessOptions = {}): Promise<ProcessResult> {
  const { env, cwd, input = '', timeoutMs = TIMEOUT_MS } = options
  const [program = '', ...args] = command
  const child = spawn(program, args, {
    cwd,
    env: { ...process.env, ...env },
    timeout: timeoutMs,
    killSignal: 'SIGKILL',
  })
  const output = { stdout: '', stderr: '' }
  for (const name of ['stdout', 'stderr'] as const) {
    child[name].setEncoding('utf8').on('data', (text: string) => {
      output[name] += text
    })
  }
  child.stdin.on('error', () => {})
  child.stdin.end(input)
  const [status] = (await once(child, 'close')) as [number | null]
  return { status, ...output }
}

/** Runs the command and returns its output. Throws on a non-zero exit status or a timeout. */
export async function outputOf(command: readonly string[], options: ProcessOptions = {}): Promise<string> {
  const { status, stdout, stderr } = await runProcess(command, options)
  if (status === 0) return stdout
  const reason = status === null ? 'timed out' : `exited with status ${status}`
  throw new Error(`${command.slice(0, 2).join(' ')} ${reason}: ${(stderr || stdout).slice(-1500)}`)
}
