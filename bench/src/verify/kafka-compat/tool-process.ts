/** Runs Kafka's command line tools one after another in one Java process: see programs/kafka/KafkaTools.java. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface, type Interface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { installKafka, JVM_FLAGS } from './kafka-jars.ts'
import { outputOf, runProcess } from './run-process.ts'

const PROGRAM = fileURLToPath(new URL('../../../programs/kafka/KafkaTools.java', import.meta.url))

export interface ToolOutcome {
  /** The exit status that the tool would have had as a process; `late` if it timed out. */
  readonly status: string
  readonly stdout: string
  readonly stderr: string
}

export class ToolProcess implements AsyncDisposable {
  readonly #java: ChildProcess
  readonly #lines: Interface
  readonly #directory: string

  private constructor(java: ChildProcess, directory: string) {
    this.#java = java
    this.#directory = directory
    this.#lines = createInterface({ input: java.stdout! })
  }

  static async start(): Promise<ToolProcess> {
    const jars = await installKafka()
    const directory = await mkdtemp(join(tmpdir(), 'stratalog-tool-process-'))
    await outputOf(['javac', '-d', directory, '-cp', jars, PROGRAM])
    const args = [...JVM_FLAGS, '-cp', `${directory}:${jars}`, 'KafkaTools']
    return new ToolProcess(spawn('java', args, { stdio: ['pipe', 'pipe', 'inherit'] }), directory)
  }

  /** Runs a tool. Calls must not overlap. */
  async run(mainClass: string, args: readonly string[], input: string): Promise<ToolOutcome> {
    const words = [input, mainClass, ...args].map((word) => Buffer.from(word).toString('base64'))
    const outcome = this.#nextOutcome()
    this.#java.stdin!.write(`${words.join(' ')}\n`)
    const [status = '', stdout = '', stderr = ''] = (await outcome).slice(1).split(' ')
    return { status, stdout: decodeBase64(stdout), stderr: decodeBase64(stderr) }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const isRunning = this.#java.exitCode === null && this.#java.signalCode === null
    if (isRunning && this.#java.kill('SIGKILL')) await once(this.#java, 'exit')
    await rm(this.#directory, { recursive: true, force: true })
  }

  /** Returns the next result line, which begins with `@`. Other lines are library logs. */
  async #nextOutcome(): Promise<string> {
    for (;;) {
      const [line] = (await once(this.#lines, 'line')) as [string]
      if (line.startsWith('@')) return line
    }
  }
}

/** Runs a tool in a process of its own. */
export async function runInOwnProcess(mainClass: string, args: readonly string[], input: string): Promise<ToolOutcome> {
  const command = ['java', ...JVM_FLAGS, '-cp', await installKafka(), mainClass, ...args]
  const { status, stdout, stderr } = await runProcess(command, { input })
  return { status: String(status ?? 'late'), stdout, stderr }
}

function decodeBase64(word: string): string {
  return Buffer.from(word, 'base64').toString()
}
