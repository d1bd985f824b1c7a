/** Lists delayed jobs and schedules, and redrives dead letters. */
import { bytesAsJson } from '@stratalog/proto'
import type { DelayedJob, DelayedJobList, DelayedOperations } from '@stratalog/proto/http-api'
import { invalidField } from '../../../service/invalid-field.ts'
import type { ListRequest } from '../../../service/queues/delayed-job-api.ts'
import type { DelayedJobStatus } from '../../../service/queues/delayed-job-listing.ts'
import { whileAuthorized } from '../../../service/request-context.ts'
import type { HandlerOptions, Handlers } from '../handlers.ts'
import type { HttpCall } from '../http-call.ts'

/** Indexed by priority level. */
const PRIORITY_NAMES = ['normal', 'high', 'low'] as const

export function delayedJobHandlers({ services }: HandlerOptions): Handlers<DelayedOperations> {
  const list = async (call: HttpCall, request: ListRequest): Promise<DelayedJobList> => {
    const { jobs, nextPageToken } = await whileAuthorized(call, services.delayedJobs.list(call, request))
    return { jobs: jobs.map(delayedJobAsJson), nextPageToken: nextPageToken || null }
  }
  return {
    listSchedules: (call, request) => list(call, { ...request, schedules: true }),
    listDelayedJobs: (call, request) => list(call, { ...request, schedules: false }),
    redriveJobs: async (call, { queue }, { ids, count = 0 }) => {
      if (ids?.length === 0)
        throw invalidField('ids', 'ids is empty: list the ids of dead letters, or omit it to select the oldest ones')
      return { redrivenCount: await services.redrives.redrive(call, { queue, ids: ids ?? [], count }) }
    },
  }
}

export function delayedJobAsJson(job: DelayedJobStatus): DelayedJob {
  return {
    id: job.jobId,
    runAtMs: job.dueMs,
    everyMs: job.everyMs || null,
    cron: job.cron || null,
    timeZone: job.timeZone || null,
    priority: PRIORITY_NAMES[job.priority] ?? 'normal',
    owner: job.owner || null,
    ...bytesAsJson('key', job.key),
    ...bytesAsJson('value', job.value),
    headers: job.headers.map(({ key, value }) => ({ key, ...bytesAsJson('value', value) })),
  }
}
