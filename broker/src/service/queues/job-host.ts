/** Handles other brokers' requests to list, find and remove jobs. Runs on the queue group's coordinator. */

import { FIND_JOB, formatJobPosition, LIST_JOBS, REMOVE_JOB } from './job-messages.ts'
import type { QueueContext } from './queue-context.ts'
import type { QueueHost } from './queue-host.ts'

export interface JobHostOptions extends QueueContext {
  readonly queues: Pick<QueueHost, 'open'>
}

export function serveJobRequests({ requests, queues, unroutedJobs, jobResponses }: JobHostOptions): void {
  requests.serve(LIST_JOBS, async (request) => (await queues.open(request)).listJobs(request))
  requests.serve(FIND_JOB, async (request) => (await queues.open(request)).findJob(request.jobId))
  requests.serve(REMOVE_JOB, async (request) => {
    const queue = await queues.open(request)
    const found = await queue.findJob(request.jobId)
    // Check this first, so that an unknown job id does not create a group, as `queue.begin` would.
    if (found === null) return false
    let isRemoved = await unroutedJobs.remove(request, found.job)
    if (!isRemoved) {
      await queue.begin()
      isRemoved = await queue.removeJob(formatJobPosition(found.job))
    }
    // If the job was removed for the queue's default group, notify a client that waits for the job's response.
    if (isRemoved && request.groupId === request.queue) {
      void jobResponses.reportFailure(request.queue, found.job.content.headers, 'the job was removed')
    }
    return isRemoved
  })
}
