/**
 * Runs the CLI inside the test process, which takes a tenth of the time of a child process.
 *
 * Each run has its own standard streams and environment, even if runs are concurrent. To test signals, closed pipes or
 * the exit of the process, use command-process.ts instead.
 */
import assert from 'node:assert/strict'
import { AsyncLocalStorage } from 'node:async_hooks'
import { Readable, Writable } from 'node:stream'
import { CommandRun } from '../cli/command-run.ts'

/** The exit status and output of a run. */
export interface CommandResult {
  readonly status: number | null
  readonly stdout: Buffer
  readonly stderr: string
}

export interface CommandOutput {
  readonly stdout: string
  readonly stderr: string
}

/** The input of a run. */
export interface CommandInput {
  readonly bootstrap?: string
  readonly input?: Buffer | string
  readonly env?: Readonly<Record<string, string>>
}

type ProcessContext = Pick<NodeJS.Process, 'stdin' | 'stdout' | 'stderr' | 'env'>

const currentContext = new AsyncLocalStorage<ProcessContext>()
for (const name of ['stdin', 'stdout', 'stderr', 'env'] as const) {
  const { get, value } = Object.getOwnPropertyDescriptor(process, name)!
  const originalValue = (): unknown => (get === undefined ? value : get.call(process))
  Object.defineProperty(process, name, {
    configurable: true,
    get: () => currentContext.getStore()?.[name] ?? originalValue(),
  })
}

/** Runs the command to its end. */
export async function runCommand(args: readonly string[], options: CommandInput = {}): Promise<CommandResult> {
  const { STRATALOG_BOOTSTRAP: _, ...env } = process.env
  if (options.bootstrap !== undefined) env['STRATALOG_BOOTSTRAP'] = options.bootstrap
  const [stdout, stderr] = [new Collector(), new Collector()]
  const stdin = Readable.from(options.input === undefined ? [] : [Buffer.from(options.input)])
  const streams = { stdin, stdout, stderr, env: { ...env, ...options.env } } as unknown as ProcessContext
  const status = await currentContext.run(streams, () => new CommandRun(args).start())
  return { status, stdout: stdout.bytes, stderr: String(stderr.bytes) }
}

/** Runs the command, and asserts its exit status. */
export async function expectCommand(
  args: readonly string[],
  options?: CommandInput,
  expected = 0,
): Promise<CommandOutput> {
  const { status, stdout, stderr } = await runCommand(args, options)
  if (status !== expected) assert.fail(`stratalog ${args.join(' ')} exited with ${status}:\n${stdout}${stderr}`)
  return { stdout: String(stdout), stderr }
}

class Collector extends Writable {
  readonly #chunks: Buffer[] = []

  get bytes(): Buffer {
    return Buffer.concat(this.#chunks)
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: () => void): void {
    this.#chunks.push(chunk)
    done()
  }
}
