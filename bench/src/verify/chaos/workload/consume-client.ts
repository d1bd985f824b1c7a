/**
 * Consumers of a fault-injection run. Each reads all partitions with a real client library and records every batch in
 * the history.
 *
 * Each consumer occasionally seeks backwards, or replaces its subscription with a new one. Meanwhile another client
 * polls the leaders for the end offsets.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { createClient, isStratalogError } from '@stratalog/client'
import type { ClientLibrary, ReadBatch, Reader } from '../libraries/client-library.ts'
import { HistoryFile } from './history-file.ts'
import type { ConsumeWorkload, RunningClient, RunPartition } from './job.ts'
import { appendBatch } from './value-runs.ts'

const RETRY_MS = 200
const END_OFFSET_POLL_MS_MIN = 50
/** Mean time between two seeks, and between two subscriptions, ms. */
const SEEK_EVERY_MS = 4000
const SUBSCRIBE_EVERY_MS = 15_000
const SEEK_DISTANCE_MAX = 3000

export function consume(job: ConsumeWorkload, library: ClientLibrary): RunningClient {
  const history = new HistoryFile(job.historyPath)
  const stopping = new AbortController()
  const counts = { batches: 0, records: 0, seeks: 0, subscriptions: 0, interruptions: 0, answers: 0 }
  const work = [
    ...job.consumers.map((consumer) =>
      new ConsumerLoad(job, library, consumer, history, stopping.signal, counts).run(),
    ),
    pollEndOffsets(job, history, stopping.signal, counts),
  ]
  const flushTimer = setInterval(() => history.flush(), 200)
  return {
    ended: new Promise(() => {}),
    stop: async () => {
      stopping.abort()
      await Promise.all(work)
      clearInterval(flushTimer)
      history.close()
      return counts
    },
  }
}

type Counts = { -readonly [Name in 'batches' | 'records' | 'seeks' | 'subscriptions' | 'interruptions']: number }

class ConsumerLoad {
  readonly #job: ConsumeWorkload
  readonly #library: ClientLibrary
  readonly #consumer: number
  readonly #history: HistoryFile
  readonly #stopping: AbortSignal
  readonly #counts: Counts
  readonly #partitions: Map<string, RunPartition>
  readonly #positions = new Map<number, number>()

  constructor(
    job: ConsumeWorkload,
    library: ClientLibrary,
    consumer: number,
    history: HistoryFile,
    stopping: AbortSignal,
    counts: Counts,
  ) {
    this.#job = job
    this.#library = library
    this.#consumer = consumer
    this.#history = history
    this.#stopping = stopping
    this.#counts = counts
    this.#partitions = new Map(job.partitions.map((each) => [`${each.topic}/${each.partition}`, each]))
  }

  async run(): Promise<void> {
    while (!this.#stopping.aborted) {
      try {
        await this.#subscribe()
      } catch (error) {
        if (this.#stopping.aborted) return
        this.#onError(error)
        await sleep(RETRY_MS)
      }
    }
  }

  async #subscribe(): Promise<void> {
    const { bootstrap, partitions } = this.#job
    const assignments = partitions.map(({ number, topic, partition }) => {
      return { topic, partition, offset: this.#positions.get(number) ?? 0 }
    })
    await using reader = await this.#library.openReader({
      bootstrap,
      clientId: `chaos-consumer-${this.#consumer}`,
      partitions: assignments,
      signal: this.#stopping,
    })
    this.#counts.subscriptions++
    for (const { number } of partitions) this.#recordSeek(number, this.#positions.get(number) ?? 0)
    let seekAtMs = randomDeadline(SEEK_EVERY_MS)
    const endAtMs = randomDeadline(SUBSCRIBE_EVERY_MS)
    for await (const batch of reader.batches()) {
      this.#recordBatch(batch)
      const nowMs = performance.now()
      if (nowMs > endAtMs) return
      if (nowMs > seekAtMs) {
        this.#seek(reader)
        seekAtMs = randomDeadline(SEEK_EVERY_MS)
      }
    }
  }

  #recordBatch(batch: ReadBatch): void {
    const { number } = this.#partitions.get(`${batch.topic}/${batch.partition}`)!
    this.#counts.records += appendBatch(this.#history, this.#consumer, number, batch)
    this.#counts.batches++
    this.#positions.set(number, batch.nextOffset)
  }

  /** Seeks backwards. Called between two batches, so that none is being delivered when the position changes. */
  #seek(reader: Reader): void {
    const { number, topic, partition } = this.#job.partitions[Math.floor(Math.random() * this.#job.partitions.length)]!
    const distance = Math.floor(Math.random() * SEEK_DISTANCE_MAX)
    const offset = Math.max(0, (this.#positions.get(number) ?? 0) - distance)
    this.#recordSeek(number, offset)
    this.#positions.set(number, offset)
    this.#counts.seeks++
    reader.seek({ topic, partition }, offset).catch((error: unknown) => this.#onError(error))
  }

  #recordSeek(partition: number, offset: number): void {
    this.#history.append({ kind: 'place', consumer: this.#consumer, partition, offset })
  }

  /**
   * Records an error as a violation if it is an out-of-range offset or a corrupt message. Other errors are transient.
   */
  #onError(error: unknown): void {
    this.#counts.interruptions++
    if (!isStratalogError(error)) throw error
    console.error(new Date().toISOString(), this.#consumer, error.code, error.message)
    if (error.code !== 'OFFSET_OUT_OF_RANGE' && error.code !== 'CORRUPT_MESSAGE') return
    const found = this.#partitions.get(`${error.topic}/${error.partition}`)
    this.#history.append({
      kind: 'refused',
      consumer: this.#consumer,
      partition: found?.number ?? -1,
      offset: this.#positions.get(found?.number ?? -1) ?? 0,
      reason: `${error.code}: ${error.message}`,
    })
  }
}

/** Queries the end offsets of the partitions in turn. Failed calls are not recorded. */
async function pollEndOffsets(
  job: ConsumeWorkload,
  history: HistoryFile,
  stopping: AbortSignal,
  counts: { answers: number },
): Promise<void> {
  await using client = createClient({ bootstrap: job.bootstrap, clientId: 'chaos-asker' })
  const asker = job.consumers[0] ?? 0
  for (let turn = 0; !stopping.aborted; turn++) {
    const { number, topic, partition } = job.partitions[turn % job.partitions.length]!
    // The history records the request as `ask` and the response as `bounds`. `asker` identifies this client.
    history.append({ kind: 'ask', asker, partition: number })
    try {
      const query = [{ topic, partition, position: 'latest' }] as const
      const [response] = await client.admin.listOffsets(query, { timeoutMs: 2000, signal: stopping })
      if (response !== undefined && response.error === null) {
        const { leaderEpoch: epoch, logStartOffset: logStart, visibleEnd, highWatermark } = response
        history.append({ kind: 'bounds', asker, partition: number, epoch, logStart, visibleEnd, highWatermark })
        counts.answers++
      }
    } catch (error) {
      if (!isStratalogError(error)) throw error
    }
    await sleep(Math.max(END_OFFSET_POLL_MS_MIN, job.endOffsetPollMs ?? 0))
  }
}

function randomDeadline(meanMs: number): number {
  return performance.now() + meanMs * (0.5 + Math.random())
}
