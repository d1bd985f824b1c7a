/**
 * Producers of a fault-injection run. Each is an idempotent producer of a real client library, and sends unique values
 * at a steady rate.
 *
 * Values are sent when they are due, without waiting for acknowledgements. At most `IN_FLIGHT_MAX` are in flight.
 * Each burst of a few values goes to one partition. An occasional value exceeds the topic's size limit, and must be
 * rejected and never read.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { encodeValue } from '../../history/index.ts'
import type { ClientLibrary, Sender, SentRecord } from '../libraries/client-library.ts'
import { HistoryFile } from './history-file.ts'
import type { ProduceWorkload, RunningClient } from './job.ts'
import { OutcomeRuns } from './outcome-runs.ts'

/** A slow producer checks less often whether values are due. */
const TICK_MS_MIN = 5
const BURST_MAX = 8
const IN_FLIGHT_MAX = 20_000
/** How long `close` waits for acknowledgements, ms. Values that are still unacknowledged have an unknown outcome. */
const CLOSE_TIMEOUT_MS = 30_000
const OVERSIZED_CHANCE = 0.001
/**
 * Minimum delivery timeout for libraries that lose exactly-once delivery after a failed send. It is long enough that no
 * value times out.
 */
const DELIVERY_TIMEOUT_MS_MIN = 120_000
/**
 * How many producer numbers are reserved for each producer of the job. A producer number identifies a producer instance
 * in the history. After a fatal error, the instance is replaced by one with the next number.
 */
const PRODUCER_NUMBER_RANGE = 1000

type ProducerSpec = ProduceWorkload['producers'][number]

export function produce(job: ProduceWorkload, library: ClientLibrary): RunningClient {
  const history = new HistoryFile(job.historyPath)
  const outcomes = new OutcomeRuns(history)
  const loads = job.producers.map((spec) => new ProducerLoad(job, spec, library, history, outcomes))
  const flushTimer = setInterval(() => history.flush(), 200)
  return {
    ended: new Promise(() => {}),
    stop: async () => {
      const counts = await Promise.all(loads.map((load) => load.stop()))
      clearInterval(flushTimer)
      outcomes.flush()
      history.close()
      return sum(counts)
    },
  }
}

class ProducerLoad {
  readonly #job: ProduceWorkload
  readonly #spec: ProducerSpec
  readonly #library: ClientLibrary
  readonly #history: HistoryFile
  readonly #outcomes: OutcomeRuns
  readonly #timer: NodeJS.Timeout
  readonly #startedMs = performance.now()
  readonly #counts = { sent: 0, ok: 0, refused: 0, unknown: 0, duplicates: 0, producers: 1 }
  #sender: Sender
  #producerNumber: number
  #nextSequences: number[]
  #inFlightCount = 0
  #scheduledCount = 0

  constructor(
    job: ProduceWorkload,
    spec: ProducerSpec,
    library: ClientLibrary,
    history: HistoryFile,
    outcomes: OutcomeRuns,
  ) {
    this.#job = job
    this.#spec = spec
    this.#library = library
    this.#history = history
    this.#outcomes = outcomes
    this.#producerNumber = spec.producer * PRODUCER_NUMBER_RANGE
    this.#sender = this.#openSender()
    this.#nextSequences = job.partitions.map(() => 0)
    this.#timer = setInterval(() => this.#tick(), Math.max(TICK_MS_MIN, 1000 / spec.rate))
  }

  async stop(): Promise<Record<string, number>> {
    clearInterval(this.#timer)
    await this.#sender.close(CLOSE_TIMEOUT_MS)
    while (this.#inFlightCount > 0) await sleep(5)
    return this.#counts
  }

  #openSender(): Sender {
    const { acks } = this.#spec
    const { bootstrap } = this.#job
    const timeoutMsMin = this.#library.staysIdempotentAfterFailure ? 0 : DELIVERY_TIMEOUT_MS_MIN
    const deliveryTimeoutMs = Math.max(timeoutMsMin, this.#spec.deliveryTimeoutMs)
    return this.#library.openSender({ bootstrap, clientId: `chaos-${this.#producerNumber}`, acks, deliveryTimeoutMs })
  }

  #tick(): void {
    const dueCount = ((performance.now() - this.#startedMs) * this.#spec.rate) / 1000
    while (this.#scheduledCount < dueCount) {
      const count = Math.min(1 + Math.floor(Math.random() * BURST_MAX), Math.ceil(dueCount - this.#scheduledCount))
      this.#scheduledCount += count
      if (this.#inFlightCount + count <= IN_FLIGHT_MAX) this.#sendBurst(count)
    }
  }

  #sendBurst(count: number): void {
    const index = Math.floor(Math.random() * this.#job.partitions.length)
    const { number: partition, topic, partition: topicPartition } = this.#job.partitions[index]!
    const first = this.#nextSequences[index]!
    this.#nextSequences[index] = first + count
    const producer = this.#producerNumber
    this.#history.append({ kind: 'invoke', producer, partition, first, count })
    const { valueBytesMin, valueBytesMax } = this.#spec
    for (let sequence = first; sequence < first + count; sequence++) {
      const isOversized = this.#library.staysIdempotentAfterFailure && Math.random() < OVERSIZED_CHANCE
      const length = isOversized
        ? this.#job.recordBytesMax + 1
        : valueBytesMin + Math.floor(Math.random() * (valueBytesMax - valueBytesMin + 1))
      const value = encodeValue({ producer, partition, sequence }, length)
      void this.#send(producer, partition, sequence, { topic, partition: topicPartition, value })
    }
  }

  async #send(producer: number, partition: number, sequence: number, record: SentRecord): Promise<void> {
    this.#inFlightCount++
    this.#counts.sent++
    const outcome = await this.#sender.send(record)
    this.#inFlightCount--
    if (outcome.kind === 'ok') {
      const { isDuplicate, ...acknowledged } = outcome
      this.#counts.ok++
      if (isDuplicate) this.#counts.duplicates++
      this.#outcomes.add(producer, partition, sequence, { ...acknowledged, acks: this.#spec.acks })
      return
    }
    const { kind, error, isFatal } = outcome
    this.#counts[kind === 'fail' ? 'refused' : 'unknown']++
    this.#outcomes.add(producer, partition, sequence, { kind, error })
    if (producer === this.#producerNumber && isFatal) this.#replaceSender()
  }

  #replaceSender(): void {
    const old = this.#sender
    this.#producerNumber++
    this.#counts.producers++
    this.#nextSequences = this.#job.partitions.map(() => 0)
    this.#sender = this.#openSender()
    old.close(0).catch((error: unknown) => console.error(error))
  }
}

function sum(counts: readonly Record<string, number>[]): Record<string, number> {
  const total: Record<string, number> = {}
  for (const each of counts) for (const [name, count] of Object.entries(each)) total[name] = (total[name] ?? 0) + count
  return total
}
