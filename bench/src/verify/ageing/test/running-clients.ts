/** Clients that keep running through the whole test. Each writes unique values, and most read all of their topic. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { createClient, isStratalogError, SILENT_LOGGER } from '@stratalog/client'
import { createConsumer, createQueue } from '@stratalog/consumer'
import { createKeyStore, createProducer } from '@stratalog/producer'
import type { ClientProgram } from '../../kafka-compat/client-programs.ts'
import { TOPICS } from './two-sites.ts'

export interface RunningClient {
  readonly name: string
  readonly topic: string
  /** Resolves with whether the write was acknowledged. */
  readonly write: (value: string) => Promise<boolean>
  /** The values that it has received; null if it only writes. */
  readonly received: ReadonlySet<string> | null
  /** What it has reported, for the message of a failure. */
  readonly errors: readonly string[]
  readonly close: () => Promise<void>
}

export type StartClient = (bootstrap: string) => RunningClient

const WRITE_TIMEOUT_MS = 20_000
const RESTART_MS = 200

/** What an application does with errors: it notes them, and tries again with the same objects. */
class Application {
  readonly received = new Set<string>()
  readonly errors: string[] = []
  readonly #stopping = new AbortController()
  #running: Promise<void> = Promise.resolve()

  succeeds(write: Promise<unknown>): Promise<boolean> {
    return write.then(
      () => true,
      (error: unknown) => this.#note(error),
    )
  }

  keepRunning(run: (signal: AbortSignal) => Promise<unknown>): void {
    const { signal } = this.#stopping
    this.#running = (async () => {
      for (; !signal.aborted; await sleep(RESTART_MS)) await this.succeeds(run(signal))
    })()
  }

  async stop(): Promise<void> {
    this.#stopping.abort()
    await this.#running
  }

  #note(error: unknown): false {
    if (!isStratalogError(error)) throw error
    this.errors.push(`${error.code}: ${error.message}`)
    return false
  }
}

function startProducerAndConsumer(bootstrap: string): RunningClient {
  const topic = TOPICS.events
  const application = new Application()
  const { received, errors } = application
  const producer = createProducer({ bootstrap, logger: SILENT_LOGGER }, { deliveryTimeoutMs: WRITE_TIMEOUT_MS })
  const consumer = createConsumer({ bootstrap, logger: SILENT_LOGGER })
  application.keepRunning((signal) =>
    consumer.run({
      group: 'stratalog',
      topics: [topic],
      from: 'earliest',
      handler: ({ value }) => void received.add(String(value)),
      signal,
    }),
  )
  const write = (value: string): Promise<boolean> => application.succeeds(producer.send({ topic, key: value, value }))
  const close = async (): Promise<void> => {
    await application.stop()
    await Promise.all([consumer.close(), producer.close()])
  }
  return { name: 'stratalog', topic, write, received, errors, close }
}

function startWorker(bootstrap: string): RunningClient {
  const application = new Application()
  const { received, errors } = application
  const queue = createQueue<string>({ bootstrap, logger: SILENT_LOGGER }, TOPICS.jobs)
  application.keepRunning((signal) => queue.run({ signal, handler: ({ value }) => void received.add(value) }))
  const write = (value: string): Promise<boolean> => application.succeeds(queue.put(value, { key: value }))
  const close = (): Promise<void> => application.stop().then(() => queue.close())
  return { name: 'worker', topic: TOPICS.jobs, write, received, errors, close }
}

function startKeyStore(bootstrap: string): RunningClient {
  const application = new Application()
  const client = createClient({ bootstrap, logger: SILENT_LOGGER })
  const store = createKeyStore(client)
  const options = { ifVersion: 'absent', timeoutMs: WRITE_TIMEOUT_MS } as const
  const write = (value: string): Promise<boolean> =>
    application.succeeds(store.append(TOPICS.keys, value, [{ value }], options))
  const close = (): Promise<void> => store.close().then(() => client.close())
  return { name: 'key-store', topic: TOPICS.keys, write, received: null, errors: application.errors, close }
}

export const STRATALOG_CLIENTS: readonly StartClient[] = [startProducerAndConsumer, startWorker, startKeyStore]

/** Runs the command `follow` of a program in `bench/programs/kafka`. */
export function programClient({ name: fullName, command: [program = '', ...args], env }: ClientProgram): StartClient {
  return (bootstrap) => {
    const name = fullName.split(' ')[0]!
    const topic = TOPICS.events
    const child = spawn(program, [...args, 'follow', bootstrap, topic, name], { env: { ...process.env, ...env } })
    const received = new Set<string>()
    const errors: string[] = []
    const writes = new Map<string, (isAcknowledged: boolean) => void>()
    createInterface({ input: child.stderr }).on('line', (line) => errors.push(line))
    createInterface({ input: child.stdout }).on('line', (line) => {
      const [event, value = ''] = line.split(' ')
      if (event === 'read') received.add(value)
      else if (event === 'acked' || event === 'failed') writes.get(value)!(event === 'acked')
      else errors.push(line)
    })
    const exited = once(child, 'close')
    const write = (value: string): Promise<boolean> =>
      new Promise((resolve, reject) => {
        writes.set(value, resolve)
        child.stdin.write(`${value}\n`, () => undefined)
        void exited.then(() => reject(new Error(`${name} has exited: ${errors.slice(-10).join('\n')}`)))
      })
    child.stdin.on('error', () => undefined)
    const close = async (): Promise<void> => {
      child.kill('SIGKILL')
      await exited
    }
    return { name, topic, write, received, errors, close }
  }
}
