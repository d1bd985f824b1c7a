/** The files, topics and programs with which the workload `features` times one size of input. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync } from 'node:fs'
import { mkdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Client } from '@stratalog/client'
import { readProcessStats } from '../host-usage/process-stats.ts'
import { CLI_PATH } from '../systems/installed-command.ts'
import { type InputShape, PARTITION_COUNT, Records } from './input-shape.ts'
import type { TaskName } from './task-main.ts'

export interface Usage {
  readonly elapsedMs: number
  /** Of the program and the servers. */
  readonly cpuMs: number
  readonly peakMebibytes: number
}

export interface BedOptions {
  readonly shape: InputShape
  readonly megabytes: number
  readonly directory: string
  readonly client: Client
  readonly address: string
  readonly redisAddress: string
  readonly serverPids: readonly number[]
  readonly cliFlags: readonly string[]
  readonly nodeFlags: readonly string[]
}

const TASK_PATH = join(import.meta.dirname, `task-main${import.meta.filename.slice(-3)}`)
const LINES_PER_WRITE = 1000
/** A broker throttles bulk reads for a second after a write. */
const SETTLE_MS = 1100
const BUSY_INTERVAL_MS = 200

export class FeatureBed implements AsyncDisposable {
  readonly options: BedOptions
  /** One value per line. */
  readonly valueFile: string
  /** A key, a tab and a value per line. */
  readonly keyedFile: string
  /** A path that does not exist before a measurement. */
  readonly output: string
  readonly #topics = new Map<string, Promise<string>>()
  readonly #newTopics: string[] = []
  #topicCount = 0
  #recordCount = 0

  constructor(options: BedOptions) {
    this.options = options
    this.valueFile = join(options.directory, `${options.megabytes}.ndjson`)
    this.keyedFile = join(options.directory, `${options.megabytes}.txt`)
    this.output = join(options.directory, 'scratch', 'output')
    const records = new Records(options.shape)
    for (let bytes = 0; bytes < options.megabytes * 1e6; this.#recordCount += LINES_PER_WRITE) {
      const values = Array.from({ length: LINES_PER_WRITE }, (_, index) => records.valueAt(this.#recordCount + index))
      const lines = values.map((value) => `${JSON.stringify(value)}\n`)
      const chunk = Buffer.from(lines.join(''))
      appendFileSync(this.valueFile, chunk)
      appendFileSync(this.keyedFile, lines.map((line, index) => `${values[index]!['id']}\t${line}`).join(''))
      bytes += chunk.length
    }
  }

  /** Returns an empty topic, which {@link reset} deletes. */
  async newTopic(configs: Record<string, string> = {}): Promise<string> {
    const name = await this.#createTopic(configs)
    this.#newTopics.push(name)
    return name
  }

  /** Returns a topic into which kcat has written the records. */
  topic(configs: Record<string, string> = {}, overrides: Partial<InputShape> = {}): Promise<string> {
    const { batchBytes, codec } = { ...this.options.shape, ...overrides }
    return this.#shared(`${batchBytes} ${codec}`, configs, (name) => {
      const settings = [`batch.size=${batchBytes}`, 'linger.ms=200', 'partitioner=murmur2_random']
      return this.kcat('-Pt', name, '-z', codec, '-K\t', ...settings.map((each) => `-X${each}`), '-l', this.keyedFile)
    })
  }

  /** Returns a topic with the records in a serializer's format. */
  serializedTopic(serializer: string): Promise<string> {
    return this.#shared(serializer, {}, (name) => this.task('send', name, serializer))
  }

  /** Runs a measurement while another topic is written, as on any broker that is in use. */
  async whileBusy(measure: () => Promise<Usage>): Promise<Usage> {
    const url = `http://${this.options.address}/v1/topics/${await this.newTopic()}/records`
    const write = { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{"records":[{"value":1}]}' }
    let isDone = false
    const keepWriting = async (): Promise<void> => {
      while (!isDone)
        await Promise.all([fetch(url, write).then((response) => response.text()), sleep(BUSY_INTERVAL_MS)])
    }
    const [, usage] = await Promise.all([keepWriting(), measure().finally(() => (isDone = true))])
    return usage
  }

  /** Removes what a measurement has left. */
  async reset(): Promise<void> {
    for (const name of this.#newTopics.splice(0)) await this.options.client.admin.deleteTopic(name, { permanent: true })
    const scratch = join(this.output, '..')
    await rm(scratch, { recursive: true, force: true })
    await mkdir(scratch)
  }

  cli(...args: string[]): Promise<Usage> {
    const { cliFlags, nodeFlags, address } = this.options
    return this.run(
      process.execPath,
      ...process.execArgv,
      ...cliFlags,
      ...nodeFlags,
      CLI_PATH,
      ...args,
      '--bootstrap',
      address,
    )
  }

  task(name: TaskName, topic: string, detail = '', address: string = this.options.address): Promise<Usage> {
    return this.run(...this.#taskCommand(name, topic, detail, address))
  }

  kcat(...args: string[]): Promise<Usage> {
    return this.run('kcat', '-qb', this.options.address, ...args)
  }

  /** Pipes kcat's output into a task. No argument of kcat may contain a space. */
  kcatInto(args: readonly string[], name: TaskName, detail: string): Promise<Usage> {
    const { address } = this.options
    const task = this.#taskCommand(name, '', detail, address)
    return this.run('bash', '-o', 'pipefail', '-c', 'kcat $0 | "$@"', ['-qb', address, ...args].join(' '), ...task)
  }

  /** Measures the whole process, unless it prints the times of its work. */
  async run(...command: string[]): Promise<Usage> {
    const serverMs = (): number =>
      this.options.serverPids.reduce((sum, pid) => sum + readProcessStats(pid).cpuSeconds * 1000, 0)
    const [startMs, startServerMs] = [performance.now(), serverMs()]
    const child = spawn('time', ['-f', 'used %U %S %M', ...command], { stdio: ['ignore', 'ignore', 'pipe'] })
    const [log, [status]] = await Promise.all([text(child.stderr), once(child, 'close')])
    if (status !== 0) throw new Error(`${command.join(' ')} exited with status ${status}: ${log}`)
    const numbersAfter = (word: string): number[] | undefined =>
      new RegExp(`^${word} (.*)$`, 'm').exec(log)?.[1]?.split(' ').map(Number)
    const [userSeconds, systemSeconds, peakKibibytes] = numbersAfter('used')!
    const wholeCpuMs = 1000 * (userSeconds! + systemSeconds!) + serverMs() - startServerMs
    const [elapsedMs, cpuMs] = numbersAfter('timed') ?? [performance.now() - startMs, wholeCpuMs]
    return { elapsedMs: elapsedMs!, cpuMs: cpuMs!, peakMebibytes: peakKibibytes! / 1024 }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#newTopics.push(...(await Promise.all(this.#topics.values())))
    await this.reset()
  }

  #taskCommand(name: TaskName, topic: string, detail: string, address: string): string[] {
    const { shape, nodeFlags, serverPids } = this.options
    const options = JSON.stringify({ shape, recordCount: this.#recordCount, address, topic, serverPids, detail })
    return [process.execPath, ...process.execArgv, ...nodeFlags, TASK_PATH, name, options]
  }

  #shared(kind: string, configs: Record<string, string>, fill: (name: string) => Promise<unknown>): Promise<string> {
    const key = JSON.stringify([kind, configs])
    const create = async (): Promise<string> => {
      const name = await this.#createTopic(configs)
      await fill(name)
      await Promise.all([this.run('sync'), sleep(SETTLE_MS)])
      return name
    }
    if (!this.#topics.has(key)) this.#topics.set(key, create())
    return this.#topics.get(key)!
  }

  async #createTopic(configs: Record<string, string>): Promise<string> {
    const name = `input_${this.options.megabytes}_${this.#topicCount++}`.replace('.', '_')
    await this.options.client.admin.createTopic({ name, partitionCount: PARTITION_COUNT, configs })
    return name
  }
}
