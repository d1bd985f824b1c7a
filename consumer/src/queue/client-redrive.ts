/**
 * Redrives dead letters (moves them back to their queue) from the client. Used with brokers of release 0.2.0, which do
 * not support RedriveJobs.
 *
 * A dead letter is acknowledged only after the new job is durable. A failure in between can duplicate the job but
 * cannot lose it.
 */
import { withAbort } from '@stratalog/client'
import { createProducer, type Producer } from '@stratalog/producer'
import { DEAD_LETTER_HEADER_PREFIX, DEAD_LETTER_HEADERS, DEAD_SUFFIX, JOB_HEADERS } from '@stratalog/proto'
import type { HeldJob } from './job-locks.ts'
import { headersOf, headerText, idOf, type JobDelivery, type JobMessage } from './job-messages.ts'
import type { JobRecord } from './job-tracing.ts'
import { PRIORITIES } from './put-options.ts'
import type { QueueCalls } from './queue-calls.ts'
import { QueueSetup } from './queue-setup.ts'
import { WorkStream } from './work-stream.ts'

export interface RedriveRequest {
  readonly queue: string
  /** How many dead letters to examine, starting with the oldest. */
  readonly count: number
  /** The ids of the dead letters to redrive; null = all. */
  readonly ids: ReadonlySet<string> | null
}

const LETTERS_PER_BATCH = 100
const LOCK_MS = 30_000
/**
 * How long to wait for more dead letters when fewer than `count` have arrived. The coordinator may still be reading
 * them, or another client may have taken them.
 */
const TAKE_WAIT_MS = 2000
/**
 * A placeholder job that keeps the locks of all taken dead letters renewed. One is enough, because each renewal covers
 * all locks of a stream.
 */
const LOCK_RENEWAL_PLACEHOLDER: HeldJob = { delivery: {}, lose: () => undefined }
const DEFAULT_QUEUE_LAYOUT = { partitionCount: undefined, order: undefined, priorities: undefined }
const REPLACED_HEADERS: ReadonlySet<string> = new Set([JOB_HEADERS.ttlMs, JOB_HEADERS.onlyGroup, JOB_HEADERS.redriven])

/** @returns how many letters were redriven. */
export async function redriveInClient(
  calls: QueueCalls,
  request: RedriveRequest,
  signal: AbortSignal,
): Promise<number> {
  const { client } = calls
  const name = request.queue + DEAD_SUFFIX
  const target = new QueueSetup(calls, request.queue, DEFAULT_QUEUE_LAYOUT)
  await target.ensure({ signal })
  const deadLetterQueue = new QueueSetup(calls, name, DEFAULT_QUEUE_LAYOUT)
  const stream = new WorkStream({
    client,
    queue: name,
    group: name,
    lockMs: LOCK_MS,
    exclusive: false,
    prepare: async (closing) => (await deadLetterQueue.lookUp(closing))?.topicId.toString('hex') ?? null,
    onJobs: () => undefined,
    onEnded: () => undefined,
  })
  const producer = createProducer(client)
  try {
    return await withAbort(moveLetters(stream, producer, request, target.hasPriorities), signal)
  } finally {
    stream.close()
    await producer.close({ timeoutMs: 0 })
  }
}

async function moveLetters(
  stream: WorkStream,
  producer: Producer,
  { queue, count, ids }: RedriveRequest,
  hasPriorities: boolean,
): Promise<number> {
  const skipped: JobDelivery[] = []
  let movedCount = 0
  for (let remainingCount = count; remainingCount > 0 && movedCount !== ids?.size; ) {
    const untilMs = performance.now() + TAKE_WAIT_MS
    const letters = await stream.take({
      count: Math.min(remainingCount, LETTERS_PER_BATCH),
      untilMs,
      signal: undefined,
    })
    if (letters.length === 0) break
    remainingCount -= letters.length
    stream.hold(LOCK_RENEWAL_PLACEHOLDER)
    const chosen: JobMessage[] = []
    for (const letter of letters) {
      const delivery = letter.delivery ?? {}
      if (ids?.has(idOf(delivery)) ?? true) chosen.push(letter)
      // These stay locked, so that the next take skips them.
      else skipped.push(delivery)
    }
    if (chosen.length > 0) await producer.sendBatch(chosen.map((letter) => recordOf(letter, queue, hasPriorities)))
    await Promise.all(chosen.map(({ delivery }) => stream.settle(delivery ?? {}, { done: true })))
    movedCount += chosen.length
  }
  await Promise.all(skipped.map((delivery) => stream.giveBack({ delivery })))
  return movedCount
}

function recordOf(letter: JobMessage, topic: string, hasPriorities: boolean): JobRecord {
  const originalHeaders = headersOf(letter.headers)
  const headers = originalHeaders.filter(
    ({ key }) => !key.startsWith(DEAD_LETTER_HEADER_PREFIX) && !REPLACED_HEADERS.has(key),
  )
  const sourcePartition = Number(headerText(originalHeaders, DEAD_LETTER_HEADERS.partition))
  // Partition -1 marks a delayed job that could not be written to its topic. It is redriven to all groups.
  const group = sourcePartition < 0 ? null : headerText(originalHeaders, DEAD_LETTER_HEADERS.group)
  // Brokers of release 0.2.0 ignore these headers. They take effect once the brokers are upgraded.
  headers.push({ key: JOB_HEADERS.redriven, value: Buffer.from(topic) })
  if (group !== null) headers.push({ key: JOB_HEADERS.onlyGroup, value: Buffer.from(group) })
  const partition = hasPriorities ? (sourcePartition in PRIORITIES ? sourcePartition : 0) : undefined
  return { topic, key: letter.key ?? null, value: letter.value ?? null, headers, partition }
}
