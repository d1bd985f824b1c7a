/** Asks the workers of a queue, and answers for a worker. The broker that the caller asks passes the answer on; see Queues.RequestJob. */
import { type Client, checkedInteger, delay, jsonSerde, type NumberRange } from '@stratalog/client'
import { checkOptions, isStratalogError, messageOf, type OptionNames, QueuesService } from '@stratalog/proto'
import type { RecordBytes } from '@stratalog/proto/records'
import type { Job } from './job.ts'
import { type PutOptions, resolvePutOptions } from './queue-options.ts'

export interface RequestOptions extends Pick<PutOptions, 'key' | 'headers' | 'ttlMs' | 'signal'> {
  /** How long to wait for the answer, ms. Default 30,000; 1 h at most. */
  readonly timeoutMs?: number
}

const REQUEST: OptionNames<RequestOptions> = { key: true, headers: true, ttlMs: true, signal: true, timeoutMs: true }
const TIMEOUT_MS: NumberRange = { default: 30_000, min: 1, max: 3_600_000 }
/** The broker is to say first that time is up. */
const NETWORK_MS = 2000
/** For brokers that fail while an answer is on its way. */
const ANSWER_MS = 10_000
const RETRY_MS = 100
const ANSWERS = jsonSerde<unknown>()

/**
 * Errors: JOB_FAILED with the reason when the job went to the dead letters; REQUEST_TIMED_OUT, CANCELLED, NETWORK_EXCEPTION and
 * SESSION_ENDED, after which it may be done all the same.
 */
export async function requestJob(
  client: Client,
  queue: string,
  value: RecordBytes,
  options: RequestOptions,
): Promise<unknown> {
  checkOptions('request', options, REQUEST)
  const { key, signal, timeoutMs: _, ...rest } = options
  const timeoutMs = checkedInteger('timeoutMs', options.timeoutMs, TIMEOUT_MS)
  const headers = Object.entries(resolvePutOptions(rest).headers).map(([name, text]) => ({
    key: name,
    value: bytesOf(text),
  }))
  const job = { value: bytesOf(value), ...(key === undefined ? {} : { key: bytesOf(key) }), headers }
  const call = { signal, timeoutMs: timeoutMs + NETWORK_MS }
  const answer = await client.call(QueuesService.requestJob, { queue, ...job, timeoutMs }, call)
  return answer.value ? ANSWERS.deserialize(Buffer.from(answer.value), queue) : undefined
}

/** Sends what the handler has returned to whoever waits for it, if anybody does. Never rejects: the work is done. */
export async function answerJob(client: Client, queue: string, job: Job<unknown>, value: unknown): Promise<void> {
  const [replyTo, correlationId] = ['reply-to', 'correlation-id'].map((name) => {
    return job.headers.findLast(({ key }) => key === name)?.value?.toString()
  })
  if (!replyTo || !correlationId) return
  try {
    const answer = contentOf(value, queue)
    await repeated(() => client.call(QueuesService.answerJob, { queue, replyTo, correlationId, ...answer }))
  } catch (error) {
    client.options.logger.warn({ queue, job: job.id, err: error }, 'the answer to a job did not reach its caller')
  }
}

/** Again through other brokers when one fails: the first answer counts. */
async function repeated(send: () => Promise<unknown>): Promise<void> {
  const untilMs = performance.now() + ANSWER_MS
  for (;;) {
    try {
      await send()
      return
    } catch (error) {
      if (!isStratalogError(error) || !error.retriable || performance.now() >= untilMs) throw error
      await delay(RETRY_MS)
    }
  }
}

function contentOf(value: unknown, queue: string): { readonly value?: Uint8Array; readonly failure?: string } {
  if (value === undefined) return {}
  try {
    return { value: bytesOf(ANSWERS.serialize(value, queue)) ?? Buffer.from('null') }
  } catch (error) {
    return { failure: `the job is done, but its answer is no JSON: ${messageOf(error)}` }
  }
}

function bytesOf(content: RecordBytes): Uint8Array | null {
  return typeof content === 'string' ? Buffer.from(content) : content
}
