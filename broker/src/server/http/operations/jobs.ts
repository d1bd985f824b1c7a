/** HTTP handlers that list, get and remove the unfinished jobs of a queue. */
import { StratalogError } from '@stratalog/proto'
import type { JobEntry, JobsOperations } from '@stratalog/proto/http-api'
import type { JobStatus } from '../../../service/queues/job-messages.ts'
import type { HandlerOptions, Handlers } from '../handlers.ts'
import { delayedJobAsJson } from './delayed-jobs.ts'
import { jobAsJson } from './job-json.ts'

export function jobHandlers({ services: { jobs } }: HandlerOptions): Handlers<JobsOperations> {
  return {
    listJobs: async (call, { queue, group = '', state = null, count, pageToken }) => {
      const page = await jobs.list(call, { queue, group, state, count, pageToken })
      return { jobs: page.jobs.map(entryOf), nextPageToken: page.nextPageToken }
    },
    getJob: async (call, { queue, group = '', id }) => {
      const { job, delayed } = await jobs.get(call, { queue, group, id })
      if (job !== null) return { job: entryOf(job) }
      if (delayed !== null) return { delayed: delayedJobAsJson(delayed) }
      const hint = 'The job is finished, or has never existed. Dead letters are in the queue with the suffix `.dead`.'
      throw new StratalogError('RESOURCE_NOT_FOUND', `queue ${queue} has no unfinished job ${id}`, { hint })
    },
    removeJob: async (call, { queue, group = '', id }) => ({ removed: await jobs.remove(call, { queue, group, id }) }),
  }
}

function entryOf({ job, state, retryAtMs, progress, lastError }: JobStatus): JobEntry {
  const { job: _token, ...fields } = jobAsJson(job)
  return {
    ...fields,
    state,
    ...(retryAtMs !== null && { retryAtMs: Math.round(retryAtMs) }),
    ...(progress !== null && { progress: JSON.parse(progress) }),
    ...(lastError !== null && { lastError }),
  }
}
