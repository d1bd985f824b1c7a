/**
 * Writes as fast as the client and the system allow, until `recordCount` records are written or `secondsMax` has
 * passed. Waits for every acknowledgement.
 */
import type { Client, ClientTarget, LoadRecord, Writer } from '../clients/client.ts'
import type { LoadJob } from './job.ts'
import type { Meter } from './meter.ts'
import { generateKeys, keyOf, partitionOf, writerOf } from './numbering.ts'
import { makePayloadPool } from './payload.ts'

export interface ProduceLoadResult {
  /** The number of records written during the measurement. */
  readonly records: number
  /** The number of records written in total, including the warm-up. */
  readonly writtenCount: number
}

export async function produceLoad(
  job: LoadJob,
  client: Client,
  target: ClientTarget,
  meter: Meter,
): Promise<ProduceLoadResult> {
  await using stack = new AsyncDisposableStack()
  const opening = Array.from({ length: job.writerCount ?? 1 }, () => client.openWriter(target))
  const writers = (await Promise.all(opening)).map((writer) => stack.use(new WarmStartWriter(writer)))
  const first = job.firstRecord ?? 0
  const { warmUpCount = 0, recordCount } = job
  const measuredFrom = warmUpCount === 0 ? first : await writeRange(job, writers, first, first + warmUpCount)
  meter.start()
  const end = await writeRange(job, writers, measuredFrom, measuredFrom + recordCount - warmUpCount)
  return { records: end - measuredFrom, writtenCount: end - first }
}

/**
 * Writes the records with sequence numbers in [first, end).
 * @returns the sequence number after the last record written: `end`, or less if the time limit was reached
 */
async function writeRange(
  job: LoadJob,
  writers: readonly WarmStartWriter[],
  first: number,
  end: number,
): Promise<number> {
  const pool = await makePayloadPool(job.valueBytes, job.valueKind)
  const keys = generateKeys(job)
  const deadlineMs = performance.now() + (job.secondsMax ?? Number.POSITIVE_INFINITY) * 1000
  let sequence = first
  for (; sequence < end; sequence++) {
    if (sequence % RECORDS_PER_DEADLINE_CHECK === 0 && performance.now() > deadlineMs) break
    const writer = writers[writerOf(sequence, job)]!
    const value = pool.value(sequence)
    const backpressure = writer.enqueue({ partition: partitionOf(sequence, job), key: keyOf(sequence, keys), value })
    if (backpressure !== undefined) await backpressure
  }
  await Promise.all(writers.map((writer) => writer.flush()))
  return sequence
}

const RECORDS_PER_DEADLINE_CHECK = 256

/**
 * A writer that waits for the acknowledgement of its first record before sending more, so that the client has connected
 * and found the leaders.
 */
class WarmStartWriter implements AsyncDisposable {
  readonly #writer: Writer
  #hasSentFirstRecord = false

  constructor(writer: Writer) {
    this.#writer = writer
  }

  enqueue(record: LoadRecord): Promise<void> | undefined {
    if (this.#hasSentFirstRecord) return this.#writer.enqueue(record)
    this.#hasSentFirstRecord = true
    return this.#writer.send(record)
  }

  async flush(): Promise<void> {
    if (this.#hasSentFirstRecord) await this.#writer.flush()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#writer[Symbol.asyncDispose]()
  }
}
