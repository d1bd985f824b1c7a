/**
 * Handlers for work queues over plain HTTP. Jobs are not tied to a connection here, so a disconnect does not release a
 * lock.
 */

import type { JobFailure, QueuesOperations } from '@stratalog/proto/http-api'
import { invalidField } from '../../../service/invalid-field.ts'
import { type JobResult, jobErrorOf, progressOutcome } from '../../../service/queues/queue-messages.ts'
import { whileAuthorized } from '../../../service/request-context.ts'
import type { HandlerOptions, Handlers } from '../handlers.ts'
import type { HttpCall } from '../http-call.ts'
import { jobAsJson } from './job-json.ts'
import { putJob, requestJob } from './put-job.ts'
import { controlsAsJson } from './queue-controls.ts'

type Outcome = JobResult['outcome']

interface JobPath {
  readonly queue: string
  /** The token of a taken job (see `deliveryOf`). */
  readonly job: string
  readonly group?: string
}

export function queueHandlers({ services }: HandlerOptions): Handlers<QueuesOperations> {
  const { queues } = services
  const submitOutcome = async (
    call: HttpCall,
    { queue, job, group = '' }: JobPath,
    outcome: Outcome,
  ): Promise<null> => {
    const [error = null] = await queues.applyResults(call, queue, group, [{ delivery: deliveryOf(job), outcome }])
    if (error !== null) throw error
    return null
  }
  return {
    describeQueue: async (call, { queue, group = '' }) => {
      const state = await queues.describe(call, queue, group)
      const { ready, taken, delayed, scheduled, dead, oldestAtMs, waitingWorkers } = state
      return {
        queue,
        group: group === '' ? queue : group,
        readyCount: ready,
        takenCount: taken,
        delayedCount: delayed,
        scheduledCount: scheduled,
        deadCount: dead,
        oldestAtMs,
        waitingWorkerCount: waitingWorkers,
        controls: controlsAsJson(state.controls),
      }
    },
    putJob: (call, parameters) => putJob(services, call, parameters),
    requestJob: (call, parameters) => requestJob(services, call, parameters),
    cancelJob: async (call, { queue, job }) => ({ cancelled: await queues.cancel(call, queue, job) }),
    takeJobs: async (call, { queue, group = '', count, waitMs, lockMs }) => {
      const { deliveries, warnings } = await queues.take(call, { queue, group, lockMs }, count, waitMs)
      return { jobs: deliveries.map(jobAsJson), ...(warnings.length > 0 && { warnings }) }
    },
    peekJobs: async (call, { queue, group = '', count }) => {
      return { jobs: (await whileAuthorized(call, queues.peek(call, queue, group, count))).map(jobAsJson) }
    },
    purgeQueue: async (call, { queue, group = '' }) => {
      await queues.purge(call, queue, group)
      return null
    },
    endJob: (call, path) => submitOutcome(call, path, { kind: 'done' }),
    retryJob: (call, path, body) =>
      submitOutcome(call, path, { kind: 'retry', delayMs: path.delayMs ?? null, ...errorFieldOf(body) }),
    failJob: (call, path, body) => {
      const errorField = errorFieldOf(body)
      return submitOutcome(call, path, {
        kind: 'fail',
        reason: path.reason || (errorField.error?.message ?? ''),
        ...errorField,
      })
    },
    reportProgress: async (call, path) => {
      return await submitOutcome(call, path, progressOutcome(await whileAuthorized(call, call.readText())))
    },
    extendJob: (call, path) => submitOutcome(call, path, { kind: 'extend' }),
  }
}

function errorFieldOf({ error }: JobFailure): { readonly error?: ReturnType<typeof jobErrorOf> } {
  return error === undefined ? {} : { error: jobErrorOf(error) }
}

/** Parses the token of a taken job: `partition-offset-attempt-epoch`. Errors: INVALID_REQUEST. */
function deliveryOf(job: string): JobResult['delivery'] {
  const [, partition, offset, attempt, epoch] = /^(\d{1,10})-(\d{1,16})-(\d{1,9})-(\d{1,10})$/.exec(job) ?? []
  if (epoch === undefined) {
    throw invalidField(
      'job',
      `job is ${JSON.stringify(job)}; it must be the \`job\` field of a taken job, such as 0-4711-1-3`,
    )
  }
  return { partition: Number(partition), offset: Number(offset), attempt: Number(attempt), epoch: Number(epoch) }
}
