/**
 * An open-loop load generator: it sends each record at its scheduled (due) time, without waiting for earlier
 * acknowledgements. Latency is measured from the due time to the acknowledgement. The record's value contains the due
 * time, so that the consumer can measure latency too.
 */
import type { Client, ClientTarget, Writer } from '../clients/client.ts'
import type { LoadJob } from './job.ts'
import { LatencyHistogram, type LatencySummary } from './latency-histogram.ts'
import type { Meter } from './meter.ts'
import { generateKeys, keyOf, partitionOf } from './numbering.ts'
import { nowNs, pace } from './pacer.ts'
import { makePayloadPool, type PayloadPool, stampDueTime } from './payload.ts'
import { Schedule } from './schedule.ts'

/** Delay between connecting and the due time of the first record. */
const START_DELAY_NS = 200e6
/**
 * Limit on unacknowledged records, which bounds the memory of the process. At the limit, further records are sent late.
 * Their latency is still measured from their due time.
 */
const OUTSTANDING_MAX = 200_000

export async function pacedProduceLoad(
  job: LoadJob,
  client: Client,
  target: ClientTarget,
  meter: Meter,
): Promise<Record<string, LatencySummary>> {
  await using writer = await client.openWriter(target)
  return await new PacedSender(job, writer, await makePayloadPool(job.valueBytes, job.valueKind), meter).run()
}

/**
 * Sends records on schedule. It keeps no state for acknowledged records, because with millions of them garbage
 * collection would distort the latencies.
 */
class PacedSender {
  readonly #job: LoadJob
  readonly #writer: Writer
  readonly #meter: Meter
  readonly #schedule: Schedule
  readonly #pool: PayloadPool
  readonly #keys: readonly Buffer[]
  readonly #produceLatency = new LatencyHistogram()
  readonly #sendDelay = new LatencyHistogram()
  #resolveFinished = (): void => {}
  readonly #finished = new Promise<void>((resolve) => {
    this.#resolveFinished = resolve
  })
  /** The index of the next record to send; 0 for the first record of this load job. */
  #nextIndex = 0
  #outstandingCount = 0
  #startNs = 0
  #failure: Error | null = null

  constructor(job: LoadJob, writer: Writer, pool: PayloadPool, meter: Meter) {
    this.#job = job
    this.#writer = writer
    this.#meter = meter
    this.#schedule = new Schedule(job.ratePerSecond ?? 1)
    this.#pool = pool
    this.#keys = generateKeys(job)
  }

  async run(): Promise<Record<string, LatencySummary>> {
    const { recordCount } = this.#job
    const startNs = nowNs() + START_DELAY_NS
    this.#startNs = startNs
    const tickCount = Math.ceil(this.#schedule.dueNs(recordCount - 1) / this.#schedule.groupIntervalNs) + 1
    await pace({ startNs, intervalNs: this.#schedule.groupIntervalNs, count: tickCount }, () => {
      if (this.#failure !== null) throw this.#failure
      this.#sendDue()
    })
    await this.#finished
    if (this.#failure !== null) throw this.#failure
    return { produce: this.#produceLatency.summary(), sendDelay: this.#sendDelay.summary() }
  }

  #sendDue(): void {
    const now = nowNs()
    while (
      this.#nextIndex < this.#job.recordCount &&
      this.#outstandingCount < OUTSTANDING_MAX &&
      this.#startNs + this.#schedule.dueNs(this.#nextIndex) <= now
    ) {
      this.#sendNext()
    }
  }

  #sendNext(): void {
    const index = this.#nextIndex++
    const sequence = index + (this.#job.firstRecord ?? 0)
    const warmUpCount = this.#job.warmUpCount ?? 0
    if (index === warmUpCount) this.#meter.start()
    const isMeasured = index >= warmUpCount
    const dueNs = this.#startNs + this.#schedule.dueNs(index)
    const value = Buffer.from(this.#pool.value(sequence))
    stampDueTime(value, dueNs)
    this.#outstandingCount++
    if (isMeasured) this.#sendDelay.record(nowNs() - dueNs)
    const record = { partition: partitionOf(sequence, this.#job), key: keyOf(sequence, this.#keys), value }
    this.#writer.send(record).then(
      () => {
        if (isMeasured) this.#produceLatency.record(nowNs() - dueNs)
        this.#onSendFinished()
      },
      (error: Error) => {
        this.#failure ??= error
        this.#onSendFinished()
      },
    )
  }

  #onSendFinished(): void {
    const wasFull = this.#outstandingCount-- === OUTSTANDING_MAX
    if (wasFull && this.#failure === null) this.#sendDue()
    const isDoneSending = this.#nextIndex === this.#job.recordCount || this.#failure !== null
    if (this.#outstandingCount === 0 && isDoneSending) this.#resolveFinished()
  }
}
