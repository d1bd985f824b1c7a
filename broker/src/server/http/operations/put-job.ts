/** Enqueues the body of an HTTP request as a job. The job's options are stored in record headers. */
import { JOB_HEADERS, jobPlacement } from '@stratalog/proto'
import type { PutAnswer, QueuesOperations } from '@stratalog/proto/http-api'
import type { RecordHeader } from '@stratalog/proto/records'
import type { ClientServices } from '../../../service/client-services.ts'
import { invalidField } from '../../../service/invalid-field.ts'
import { PRIORITIES } from '../../../service/queues/queue-api.ts'
import { whileAuthorized } from '../../../service/request-context.ts'
import type { HttpCall } from '../http-call.ts'
import { traceHeaders } from './records/trace-headers.ts'

type Services = Pick<ClientServices, 'queues' | 'produce'>
type PutParameters = Readonly<QueuesOperations['putJob']['parameters']>
type RequestParameters = Readonly<QueuesOperations['requestJob']['parameters']>

interface NewJob {
  readonly key: Buffer | null
  readonly value: Buffer
  readonly headers: RecordHeader[]
}

export async function putJob(services: Services, call: HttpCall, parameters: PutParameters): Promise<PutAnswer> {
  const { queues, produce } = services
  const { queue, priority, delayMs, everyMs, cron, timeZone, id } = parameters
  if (timeZone !== '' && cron === '') throw invalidField('timeZone', 'timeZone requires cron')
  const retryHeaders = retryHeadersOf(parameters)
  const job = await readJob(call, parameters, [...numberHeader('ttlMs', parameters.ttlMs), ...retryHeaders])
  const { priorities, byKey, warnings } = await queues.topics.ensureExistsForPut(call, queue, priority !== undefined)
  if (priority !== undefined && !priorities) {
    throw invalidField('priority', [`the queue '${queue}' has no priorities`, ...warnings.slice(-1)].join(': '))
  }
  const priorityLevel = PRIORITIES[priority ?? 'normal']
  const isImmediate = delayMs === 0 && everyMs === 0 && cron === ''
  const warningsField = warnings.length > 0 && { warnings }
  // A job with an id is stored as a delayed job even if it is due now. `unlessPut` then drops it as a duplicate if a
  // job with that id was enqueued recently.
  if (!isImmediate || id !== '') {
    const times = { dueMs: queues.nowMs() + delayMs, delayMs, everyMs, cron, timeZone }
    const delayed = { ...job, ...times, jobId: id || null, priority: priorityLevel, unlessPut: isImmediate }
    const { ids, duplicates } = await queues.delay(call, queue, [delayed])
    return { id: ids[0]!, ...(duplicates.length > 0 && { duplicate: true }), ...warningsField }
  }
  const { partition, priorityHeader } = jobPlacement(priorityLevel, byKey && job.key !== null)
  if (priorityHeader !== null) job.headers.push({ key: JOB_HEADERS.priority, value: Buffer.from(priorityHeader) })
  const request = { topic: queue, partition: priorities ? partition : null, records: [job] }
  const [result] = await produce.appendRecords(call, { ...request, acks: 'all', timeoutMs: 0 })
  if (result!.error !== null) throw result!.error
  return { id: `${result!.partition}@${result!.offset}`, ...warningsField }
}

/** Request-reply: enqueues the job, waits for its worker's response, and sends that as the HTTP response. */
export async function requestJob({ queues }: Services, call: HttpCall, parameters: RequestParameters): Promise<null> {
  const { queue, timeoutMs, ttlMs } = parameters
  const job = await readJob(call, parameters, numberHeader('ttlMs', ttlMs))
  await queues.topics.ensureExistsForPut(call, queue, false)
  const response = await queues.request(call, { queue, job, timeoutMs })
  call.send(200, { 'content-type': 'application/octet-stream' }, response ?? Buffer.alloc(0))
  return null
}

async function readJob(
  call: HttpCall,
  { key, header = [] }: Pick<PutParameters, 'key' | 'header'>,
  optionHeaders: readonly RecordHeader[],
): Promise<NewJob> {
  const userHeaders = header.map(headerOf)
  return {
    key: key === undefined ? null : Buffer.from(key),
    value: await whileAuthorized(call, call.readBody()),
    headers: [...userHeaders, ...optionHeaders, ...traceHeaders(call.request.headers, userHeaders)],
  }
}

/** Errors: INVALID_REQUEST. */
function headerOf(text: string): RecordHeader {
  const separator = text.indexOf('=')
  if (separator < 1) throw invalidField('header', `header is ${JSON.stringify(text)}; it must be NAME=VALUE`)
  return { key: text.slice(0, separator), value: Buffer.from(text.slice(separator + 1)) }
}

/** Errors: INVALID_REQUEST. */
function retryHeadersOf({ attempts, backoffMs, backoffMaxMs }: PutParameters): RecordHeader[] {
  if (backoffMs !== undefined && backoffMaxMs !== undefined && backoffMaxMs < backoffMs) {
    throw invalidField('backoffMaxMs', `backoffMaxMs is ${backoffMaxMs}; it must be at least backoffMs (${backoffMs})`)
  }
  return [
    ...numberHeader('attempts', attempts),
    ...numberHeader('backoffMs', backoffMs),
    ...numberHeader('backoffMaxMs', backoffMaxMs),
  ]
}

function numberHeader(name: keyof typeof JOB_HEADERS, value: number | undefined): RecordHeader[] {
  return value === undefined ? [] : [{ key: JOB_HEADERS[name], value: Buffer.from(String(value)) }]
}
