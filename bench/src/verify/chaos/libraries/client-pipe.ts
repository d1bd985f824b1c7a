/**
 * Runs a client program from bench/drivers as a child process. Commands go to its standard input and responses come
 * from its standard output, one per line.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import type { ProgramCommand } from '../../../perf/competitors/kafka/client-programs.ts'
import { killedWithParent } from '../../../perf/competitors/killed-with-parent.ts'

export class ClientPipe {
  readonly #child: ChildProcess
  readonly #exited: Promise<unknown>
  /** The program's output lines, until it exits. Supports only one reader. */
  readonly responses: AsyncIterable<string>

  constructor({ command, env }: ProgramCommand, args: readonly string[]) {
    const [file, ...commandArgs] = [...command, ...args]
    const child = spawn(...killedWithParent(file!, commandArgs), {
      stdio: ['pipe', 'pipe', 'inherit'],
      env: { ...process.env, ...env },
    })
    this.#child = child
    this.#exited = once(child, 'exit')
    this.responses = createInterface(child.stdout)
    // Commands to a program that has exited are lost; the exit is reported separately.
    child.stdin.on('error', () => {})
  }

  sendCommand(...words: readonly (string | number)[]): void {
    this.#child.stdin?.write(`${words.join(' ')}\n`)
  }

  /** Closes the program's standard input and waits for the program to exit. */
  async close(): Promise<void> {
    this.#child.stdin?.end()
    // Drain the output, because unread output would keep the program from exiting.
    this.#child.stdout?.resume()
    await this.#exited
  }
}
