/** Work queues, for programs with nothing but HTTP. No connection holds a job here: only time ends its lock. */

import type { Job, QueuesOperations } from '@stratalog/proto/http-api'
import { invalidField } from '../../../service/invalid-field.ts'
import { PRIORITIES } from '../../../service/queue-api.ts'
import type { Delivery, JobResult } from '../../../service/queues/queue-messages.ts'
import { whileAuthorized } from '../../../service/request-context.ts'
import type { HandlerOptions, Handlers } from '../handlers.ts'
import type { HttpCall } from '../http-call.ts'
import { controlsAsJson } from './queue-controls.ts'
import { recordAsJson } from './records/record-json.ts'
import { withTrace } from './records/trace-headers.ts'

type Outcome = JobResult['outcome']
type Queues = HandlerOptions['services']['queues']

interface NewRecord {
  readonly key: Buffer | null
  readonly value: Buffer
  readonly headers: never[]
}

interface JobPath {
  readonly queue: string
  readonly job: string
  readonly group?: string
}

export function queueHandlers({ services }: HandlerOptions): Handlers<QueuesOperations> {
  const { queues, produce } = services
  const settle = async (call: HttpCall, { queue, job, group = '' }: JobPath, outcome: Outcome): Promise<null> => {
    const [error = null] = await queues.settle(call, queue, group, [{ delivery: deliveryOf(job), outcome }])
    if (error !== null) throw error
    return null
  }
  const put = async (call: HttpCall, topic: string, partition: number | null, record: NewRecord) => {
    const records = withTrace([record], call.request.headers)
    const [result] = await produce.appendRecords(call, { topic, partition, acks: 'all', timeoutMs: 0, records })
    if (result!.error !== null) throw result!.error
    return { id: `${result!.partition}@${result!.offset}` }
  }
  return {
    describeQueue: async (call, { queue, group = '' }) => {
      const state = await queues.describe(call, queue, group)
      const { ready, taken, delayed, scheduled, dead, oldestAtMs, waitingWorkers } = state
      return {
        ...{ queue, group: group === '' ? queue : group, readyCount: ready, takenCount: taken, delayedCount: delayed },
        ...{ scheduledCount: scheduled, deadCount: dead, oldestAtMs, waitingWorkerCount: waitingWorkers },
        controls: controlsAsJson(state.controls),
      }
    },
    putJob: async (call, { queue, key, priority, delayMs, id, ...times }) => {
      const record = { key: keyOf(key), value: await whileAuthorized(call, call.readBody()), headers: [] }
      const { priorities: hasPriorities } = await queues.topics.ensureToPut(call, queue, priority !== undefined)
      if (priority !== undefined && !hasPriorities) {
        throw invalidField('priority', `the queue '${queue}' has no priorities: it was created without`)
      }
      const level = PRIORITIES[priority ?? 'normal']
      const isNow = delayMs === 0 && times.everyMs === 0 && times.cron === ''
      if (isNow && id === '') {
        return await put(call, queue, hasPriorities ? level : null, record)
      }
      const job = {
        jobId: id || null,
        dueMs: queues.nowMs() + delayMs,
        ...times,
        ...record,
        priority: level,
        unlessPut: isNow,
      }
      return { id: (await queues.delay(call, queue, [job]))[0]! }
    },
    requestJob: (call, request) => requestJob(queues, call, request),
    cancelJob: async (call, { queue, job }) => ({ cancelled: await queues.cancel(call, queue, job) }),
    takeJobs: async (call, { queue, group = '', count, waitMs, lockMs }) => {
      return { jobs: (await queues.take(call, { queue, group, lockMs }, count, waitMs)).deliveries.map(jobAsJson) }
    },
    peekJobs: async (call, { queue, group = '', count }) => {
      return { jobs: (await whileAuthorized(call, queues.peek(call, queue, group, count))).map(jobAsJson) }
    },
    purgeQueue: async (call, { queue, group = '' }) => {
      await queues.purge(call, queue, group)
      return null
    },
    endJob: (call, path) => settle(call, path, { kind: 'done' }),
    retryJob: (call, path) => settle(call, path, { kind: 'retry', delayMs: path.delayMs ?? null }),
    failJob: (call, path) => settle(call, path, { kind: 'fail', reason: path.reason }),
    extendJob: (call, path) => settle(call, path, { kind: 'extend' }),
  }
}

async function requestJob(
  queues: Queues,
  call: HttpCall,
  { queue, key, timeoutMs }: { readonly queue: string; readonly key?: string; readonly timeoutMs: number },
): Promise<null> {
  const job = { key: keyOf(key), value: await whileAuthorized(call, call.readBody()), headers: [] }
  await queues.topics.ensureToPut(call, queue, false)
  const answer = await queues.request(call, { queue, job, timeoutMs })
  call.send(200, { 'content-type': 'application/octet-stream' }, answer ?? Buffer.alloc(0))
  return null
}

function jobAsJson({ partition, offset, attempt, epoch, content, lockedUntilMs }: Delivery): Job {
  const { timestampMs, ...rest } = content
  const {
    partition: _,
    offset: __,
    timestamp,
    ...fields
  } = recordAsJson(partition, {
    ...{ offset, timestamp: timestampMs, key: rest.key, value: rest.value, headers: [...rest.headers] },
  })
  return {
    ...{ job: `${partition}-${offset}-${attempt}-${epoch}`, id: `${partition}@${offset}`, attempt },
    putAtMs: timestamp,
    ...(lockedUntilMs > 0 ? { lockedUntilMs } : {}),
    ...fields,
  }
}

function keyOf(key: string | undefined): Buffer | null {
  return key === undefined ? null : Buffer.from(key)
}

/** Errors: INVALID_REQUEST. */
function deliveryOf(job: string): JobResult['delivery'] {
  const [, partition, offset, attempt, epoch] = /^(\d{1,10})-(\d{1,16})-(\d{1,9})-(\d{1,10})$/.exec(job) ?? []
  if (epoch === undefined) {
    throw invalidField(
      'job',
      `job is ${JSON.stringify(job)}; it must be the \`job\` of one that was taken, such as 0-4711-1-3`,
    )
  }
  return { partition: Number(partition), offset: Number(offset), attempt: Number(attempt), epoch: Number(epoch) }
}
