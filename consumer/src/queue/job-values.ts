/** Deserializes the values of jobs. For an asynchronous deserializer, jobs must be loaded before they are read. */
import { type AsyncDeserializer, type Deserialize, waitForSerde } from '@stratalog/client'
import { bufferOf, messageOf, StratalogError } from '@stratalog/proto'
import { headersOf, type JobMessage } from './job-messages.ts'
import type { QueueCalls } from './queue-calls.ts'

/** A job or a delayed job. */
export type StoredJob = Pick<JobMessage, 'value' | 'headers'>

export class JobValues<T> {
  readonly #calls: QueueCalls
  readonly queue: string
  readonly #serde: Deserialize<T>
  readonly #deserializer: AsyncDeserializer<T> | null
  readonly #readers = new WeakMap<StoredJob, () => T>()

  constructor(calls: QueueCalls, queue: string, serde: Deserialize<T>) {
    this.#calls = calls
    this.queue = queue
    this.#serde = serde
    this.#deserializer = serde.bindDeserializer?.({ client: calls.client, part: 'value', signal: calls.ended }) ?? null
  }

  get needsLoading(): boolean {
    return this.#deserializer !== null
  }

  /**
   * Fetches whatever is needed to read the jobs. Errors: permanent errors of the registry; REQUEST_TIMED_OUT; CANCELLED;
   * CLIENT_CLOSED.
   * @param timeoutMs default: the client's `requestTimeoutMs`.
   */
  async load(
    jobs: readonly (StoredJob | null | undefined)[],
    callerSignal: AbortSignal | undefined,
    timeoutMs: number = this.#calls.client.options.requestTimeoutMs,
  ): Promise<void> {
    const deserializer = this.#deserializer
    if (deserializer === null) return
    const topic = this.queue
    const withValues = jobs.filter((job): job is StoredJob => Boolean(job?.value))
    const fields = withValues.map((job) => ({ bytes: bufferOf(job.value)!, headers: headersOf(job.headers) }))
    const readers = await this.#calls.abortable(callerSignal, (signal) =>
      waitForSerde(
        { topic, timeoutMs, timeoutCode: 'REQUEST_TIMED_OUT', signal, outage: () => deserializer.outage },
        async (waitSignal) => await deserializer.load(fields, topic, waitSignal),
      ),
    )
    for (const [index, job] of withValues.entries()) this.#readers.set(job, readers[index]!)
  }

  /** Errors: SERIALIZATION_FAILED. */
  read(job: StoredJob, id: string): T {
    const bytes = bufferOf(job.value)
    if (bytes === null) return null as T
    try {
      return this.#deserializer === null ? this.#serde.deserialize(bytes, this.queue) : this.#readers.get(job)!()
    } catch (cause) {
      const text = `job ${id} of ${this.queue} cannot be read: ${messageOf(cause)}`
      throw new StratalogError('SERIALIZATION_FAILED', text, { cause, topic: this.queue })
    }
  }
}
