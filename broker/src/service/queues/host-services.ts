/** Assembles the parts that run on a queue's coordinator, and serves the requests that other brokers send to them. */

import { serveBackupRequests } from '../backup/backup-host.ts'
import { IMPORT_DELAYED_JOBS } from '../backup/backup-messages.ts'
import { BatchAppend } from './batch-append.ts'
import { DeadLetters } from './dead-letters.ts'
import { serveDelayedJobs } from './delayed-job-messages.ts'
import { DelayedJobs } from './delayed-jobs.ts'
import { RELEASE_IDS, RESERVE_IDS, releaseIds } from './id-release.ts'
import { FIND_JOB, formatJobPosition, LIST_JOBS, REMOVE_JOB } from './job-messages.ts'
import { JobWriter } from './job-writer.ts'
import type { QueueContext } from './queue-context.ts'
import { QueueHost } from './queue-host.ts'
import { RedriveHost } from './redrive-host.ts'
import { topicViewOf } from './topic-view.ts'

export function createQueueHost(broker: QueueContext): QueueHost {
  const { controller, requests } = broker
  const producerOptions = { appender: new BatchAppend(broker), newProducer: () => controller().producerIds.allocate() }
  const writer = new JobWriter({ ...broker, ...producerOptions })
  const deadLetters = new DeadLetters({ ...broker, writer })
  const delayed = new DelayedJobs({
    ...broker,
    ...producerOptions,
    topicView: topicViewOf(broker),
    importJobs: (queue, request) => broker.coordinators.send(queue, IMPORT_DELAYED_JOBS, { queue, ...request }),
    findJob: async (queue, jobId) => {
      for (const groupId of await broker.unroutedJobs.workingGroups(queue)) {
        const found = await broker.coordinators.send(groupId, FIND_JOB, { queue, groupId, jobId })
        if (found !== null) return found
      }
      return null
    },
    onJobsRejected: (queue, jobs, error) => deadLetters.addRejected(queue, jobs, error),
  })
  serveDelayedJobs(requests, delayed)
  requests.serve(RELEASE_IDS, ({ queue, job }) => delayed.releaseIds(queue, job).then(() => null))
  requests.serve(RESERVE_IDS, ({ queue, jobIds }) => delayed.reserveIds(queue, jobIds).then(() => null))
  const queues = new QueueHost({ ...broker, deadLetters, delayed })
  new RedriveHost({ ...broker, host: queues, writer })
  serveJobRequests(broker, queues)
  serveBackupRequests({ ...broker, queues, delayed })
  return queues
}

/** Handles other brokers' requests to list, find and remove jobs. Runs on the queue group's coordinator. */
function serveJobRequests(broker: QueueContext, queues: QueueHost): void {
  const { requests, unroutedJobs, jobResponses } = broker
  requests.serve(LIST_JOBS, async (request) => (await queues.open(request)).listJobs(request))
  requests.serve(FIND_JOB, async (request) => (await queues.open(request)).findJob(request.jobId))
  requests.serve(REMOVE_JOB, async (request) => {
    const queue = await queues.open(request)
    const found = await queue.findJob(request.jobId)
    // Check this first, so that an unknown job id does not create a group, as `queue.begin` would.
    if (found === null) return false
    // First, so that a failure leaves the request safe to repeat.
    await releaseIds(broker, request, found.job.content)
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
