/** Runs a client until it prints the expected text. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'

export interface RunUntilOptions {
  readonly command: readonly string[]
  readonly env: Readonly<Record<string, string>>
  readonly expected: RegExp
  readonly timeoutMs: number
}

export interface MatchedOutput {
  readonly tookMs: number
  /** The expected text and the rest of its line. */
  readonly text: string
}

const TEXT_CHARACTERS_MAX = 160

/**
 * Runs the client, and stops it once it has printed the expected text. It must be stopped because many clients retry
 * indefinitely after they are rejected.
 *
 * Throws if the client exits first or times out.
 */
export async function runUntil({ command, env, expected, timeoutMs }: RunUntilOptions): Promise<MatchedOutput> {
  const startedMs = performance.now()
  const [program = '', ...args] = command
  const child = spawn(program, args, { env: { ...process.env, ...env }, stdio: ['ignore', 'pipe', 'pipe'] })
  const kill = () => child.kill('SIGKILL')
  process.once('exit', kill)
  let text = ''
  let printed: MatchedOutput | null = null
  const onOutput = (chunk: string): void => {
    text += chunk
    const found = printed === null ? expected.exec(text) : null
    if (found === null) return
    const [line = ''] = text.slice(found.index).split('\n')
    printed = { tookMs: performance.now() - startedMs, text: line.slice(0, TEXT_CHARACTERS_MAX) }
    child.kill('SIGTERM')
  }
  for (const stream of [child.stdout, child.stderr]) stream.setEncoding('utf8').on('data', onOutput)
  const timer = setTimeout(kill, timeoutMs)
  const [status] = (await once(child, 'close')) as [number | null]
  clearTimeout(timer)
  process.off('exit', kill)
  if (printed !== null) return printed
  const how = status === null ? `did not print ${expected} within ${timeoutMs} ms` : `exited with status ${status}`
  throw new Error(`it ${how}: ${text.slice(-1500)}`)
}
