/**
 * Adds a topic of mostly idle partitions to a fault-injection run. Every second partition gets a record before the
 * faults begin. During the faults, records go to random partitions. At the end, each partition gets a record and
 * everything is read back.
 *
 * Each write is retried for up to two minutes and must succeed, so every record must be present, once and in order.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { createConsumer } from '@stratalog/consumer'
import { createProducer, type Producer } from '@stratalog/producer'
import { createTopic } from '../../perf/cluster/topics.ts'

export interface IdleReport {
  readonly partitionCount: number
  readonly createMs: number
  /** Records written during the faults. */
  readonly randomWriteCount: number
  /** How long the final write of one record to each partition took. */
  readonly writeMs: number
  /** How long reading all records back took. */
  readonly readMs: number
}

const TOPIC = 'idle'
const RANDOM_WRITE_INTERVAL_MS = 100
const READ_TIMEOUT_MS = 180_000
const STALL_TIMEOUT_MS = 5000
const DIFFERENCES_SHOWN_MAX = 5

export class IdlePartitions implements AsyncDisposable {
  readonly #bootstrap: string
  readonly #random: () => number
  readonly #producer: Producer
  /** Values by partition, in the order in which they were sent. */
  readonly #sent: string[][]
  readonly #createMs: number
  readonly #stopRandomWrites = new AbortController()
  #randomWrites: Promise<number> = Promise.resolve(0)

  private constructor(bootstrap: string, random: () => number, partitionCount: number, createMs: number) {
    this.#bootstrap = bootstrap
    this.#random = random
    this.#createMs = createMs
    this.#sent = Array.from({ length: partitionCount }, () => [])
    this.#producer = createProducer({ bootstrap, clientId: 'chaos-idle' })
  }

  /** Creates the topic. */
  static async create(
    bootstrap: string,
    { partitionCount, replicationFactor }: { readonly partitionCount: number; readonly replicationFactor: number },
    random: () => number,
  ): Promise<IdlePartitions> {
    const startedMs = performance.now()
    await createTopic(bootstrap, { name: TOPIC, partitionCount, replicationFactor })
    return new IdlePartitions(bootstrap, random, partitionCount, performance.now() - startedMs)
  }

  /** Writes a record to every second partition. */
  async fill(): Promise<void> {
    await this.#writeEach((partition) => partition % 2 === 0)
  }

  /** Starts writing records to random partitions, until {@link finish} is called. */
  startRandomWrites(): void {
    this.#randomWrites = this.#writeToRandomPartitions()
    // `finish` reports the error.
    this.#randomWrites.catch(() => {})
  }

  /** Writes to every partition and reads all back. Throws if a write takes over two minutes or the records differ. */
  async finish(): Promise<IdleReport> {
    this.#stopRandomWrites.abort()
    const randomWriteCount = await this.#randomWrites
    const startedMs = performance.now()
    await this.#writeEach(() => true)
    const writtenMs = performance.now()
    this.#assertMatchesSent(await this.#readAll())
    const readMs = performance.now() - writtenMs
    const partitionCount = this.#sent.length
    return { partitionCount, createMs: this.#createMs, randomWriteCount, writeMs: writtenMs - startedMs, readMs }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopRandomWrites.abort()
    await this.#producer.close({ timeoutMs: 0 })
  }

  async #writeToRandomPartitions(): Promise<number> {
    const written: Promise<void>[] = []
    while (!this.#stopRandomWrites.signal.aborted) {
      written.push(this.#write(Math.floor(this.#random() * this.#sent.length)))
      written.at(-1)!.catch(() => {})
      await sleep(RANDOM_WRITE_INTERVAL_MS)
    }
    await Promise.all(written)
    return written.length
  }

  async #writeEach(isSelected: (partition: number) => boolean): Promise<void> {
    await Promise.all([...this.#sent.keys()].filter(isSelected).map((partition) => this.#write(partition)))
  }

  async #write(partition: number): Promise<void> {
    const values = this.#sent[partition]!
    const value = `${partition}/${values.length}`
    values.push(value)
    await this.#producer.send({ topic: TOPIC, partition, value })
  }

  async #readAll(): Promise<readonly string[][]> {
    const signal = AbortSignal.timeout(READ_TIMEOUT_MS)
    const read: string[][] = this.#sent.map(() => [])
    const partitions = [...this.#sent.keys()].map((partition) => ({ topic: TOPIC, partition, offset: 0 }))
    const client = { bootstrap: this.#bootstrap, clientId: 'chaos-idle' }
    await using consumer = createConsumer(client, { stallTimeoutMs: STALL_TIMEOUT_MS })
    const subscription = await consumer.assign({ partitions, until: 'end' }, { signal })
    for await (const batch of subscription.batches()) {
      for (const { rawValue } of batch) read[batch.partition]!.push(String(rawValue && Buffer.from(rawValue)))
    }
    return read
  }

  #assertMatchesSent(read: readonly string[][]): void {
    const differing = [...this.#sent.keys()].filter((each) => String(read[each]) !== String(this.#sent[each]))
    if (differing.length === 0) return
    const shown = differing
      .slice(0, DIFFERENCES_SHOWN_MAX)
      .map((each) => `partition ${each} has ${read[each]} instead of ${this.#sent[each]}`)
    throw new Error(`${differing.length} idle partitions do not hold what was written: ${shown.join('; ')}`)
  }
}
