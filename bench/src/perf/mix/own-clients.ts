/** One case of `service-mix` with Stratalog's own libraries; the counterpart of KafkaMix.java. A failure ends the process. */
import { readFileSync } from 'node:fs'
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises'
import type { ClientOptions } from '@stratalog/client'
import { createConsumer } from '@stratalog/consumer'
import { createProducer, type Producer } from '@stratalog/producer'
import type { MixCase } from './mix-cases.ts'

interface MixRecord {
  readonly topic: string
  readonly key: Buffer | null
  readonly value: Buffer
}

/** Records that a writer sends between its checks of the turn and of the readers. */
const RUN_LENGTH = 1000
/** Each writer begins at another record. */
const WRITER_DISTANCE = 997

export class OwnClients {
  readonly #connection: ClientOptions
  readonly #options: Readonly<Record<string, string>>
  readonly #topic: string
  readonly #keys: readonly Buffer[]
  readonly #values: readonly Buffer[]
  readonly #works: Promise<void>[] = []
  readonly #streams: Producer[] = []
  readonly #readCounts: number[]
  readonly #closing = new AbortController()
  #turn = Promise.withResolvers<void>()
  #count = 0

  private constructor(connection: ClientOptions, options: Readonly<Record<string, string>>) {
    this.#connection = connection
    this.#options = options
    this.#topic = options['topic']!
    this.#keys = linesOf(options['keys']!)
    this.#values = linesOf(options['values']!)
    this.#readCounts = new Array(this.#number('readerCount')).fill(0)
  }

  static async open(connection: ClientOptions, options: Readonly<Record<string, string>>): Promise<OwnClients> {
    const clients = new OwnClients(connection, options)
    await clients.#open(options['kind'] as MixCase['kind'])
    return clients
  }

  get count(): number {
    return this.#streams.reduce((sum, each) => sum + each.stats().enqueuedAcknowledgedEnd, this.#count)
  }

  run(): void {
    this.#turn.resolve()
  }

  pause(): void {
    this.#turn = Promise.withResolvers()
  }

  async close(): Promise<void> {
    this.#closing.abort()
    this.run()
    await Promise.all(this.#works)
  }

  async #open(kind: MixCase['kind']): Promise<void> {
    const start = (countName: string, work: (index: number) => Promise<void>): void => {
      for (let index = 0; index < this.#number(countName); index++) this.#works.push(work(index))
    }
    if (kind === 'catch-up') {
      await using producer = this.#newProducer()
      await this.#enqueue(producer, 0, this.#number('recordCount'))
    } else if (kind === 'stream') start('writerCount', () => this.#stream())
    else if (kind === 'waiting') start('writerCount', (index) => this.#waitForEach(index))
    else start('writerCount', (index) => this.#transact(index))
    start('readerCount', (index) => this.#read(index, kind === 'catch-up'))
  }

  #number(name: string): number {
    return Number(this.#options[name])
  }

  /** Waits for this system's turn. Returns false when the case is closed. */
  async #awaitTurn(): Promise<boolean> {
    await this.#turn.promise
    return !this.#closing.signal.aborted
  }

  #newProducer(): Producer {
    return createProducer(this.#connection, {
      compression: this.#options['compression'] as MixCase['compression'],
      ...('batchBytes' in this.#options && { batchBytesMax: this.#number('batchBytes') }),
      onError: ({ error }) => void Promise.reject(error),
    })
  }

  #record(number: number): MixRecord {
    const key = this.#keys[number % this.#keys.length] ?? null
    return { topic: this.#topic, key, value: this.#values[number % this.#values.length]! }
  }

  async #enqueue(producer: Producer, from: number, end: number): Promise<void> {
    for (let number = from; number < end; number++) {
      while (!producer.enqueue(this.#record(number))) await producer.ready()
    }
  }

  async #stream(): Promise<void> {
    await using producer = this.#newProducer()
    this.#streams.push(producer)
    for (let sentCount = 0; await this.#awaitTurn(); await nextTurn()) {
      if (sentCount - Math.min(...this.#readCounts) > this.#number('lagMax')) await sleep(1)
      else {
        await this.#enqueue(producer, sentCount, sentCount + RUN_LENGTH)
        sentCount += RUN_LENGTH
      }
    }
  }

  async #waitForEach(index: number): Promise<void> {
    await using producer = this.#newProducer()
    for (let number = index * WRITER_DISTANCE; await this.#awaitTurn(); this.#count++)
      await producer.send(this.#record(number++))
  }

  async #transact(index: number): Promise<void> {
    await using producer = this.#newProducer()
    const length = this.#number('recordCount')
    for (let number = index * WRITER_DISTANCE; await this.#awaitTurn(); this.#count += length) {
      const records = Array.from({ length }, () => this.#record(number++))
      await producer.transaction((transaction) => transaction.sendBatch(records))
    }
  }

  /** @param rewinds whether the reader counts its records, and starts again before the end. */
  async #read(index: number, rewinds: boolean): Promise<void> {
    await using consumer = createConsumer(this.#connection)
    this.#closing.signal.addEventListener('abort', () => void consumer.close())
    while (await this.#awaitTurn()) {
      await using subscription = await consumer.assign({ topics: [this.#topic], from: 'earliest' })
      this.#readCounts[index] = 0
      for await (const { records } of subscription.batches()) {
        const readCount = Iterator.from(records).reduce((count) => count + 1, 0)
        this.#readCounts[index] += readCount
        if (rewinds) this.#count += readCount
        if (!(await this.#awaitTurn()) || (rewinds && this.#readCounts[index] >= this.#number('rewindCount'))) break
      }
    }
  }
}

function linesOf(path: string): Buffer[] {
  return Array.from(readFileSync(path, 'latin1').matchAll(/.+/g), ([line]) => Buffer.from(line, 'base64'))
}
