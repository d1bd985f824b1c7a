/** Assembles the services for delayed jobs and dead letters, which depend on each other. */

import { BatchAppend } from './batch-append.ts'
import { DeadLetters } from './dead-letters.ts'
import { serveDelayedJobs } from './delayed-job-messages.ts'
import { DelayedJobs } from './delayed-jobs.ts'
import { FIND_JOB } from './job-messages.ts'
import { JobWriter } from './job-writer.ts'
import type { QueueContext } from './queue-context.ts'
import { topicViewOf } from './topic-view.ts'

export interface DelayedServices {
  readonly delayed: DelayedJobs
  readonly deadLetters: DeadLetters
  readonly writer: JobWriter
}

export function openDelayedServices(broker: QueueContext): DelayedServices {
  const { controller, requests } = broker
  const producerOptions = { appender: new BatchAppend(broker), newProducer: () => controller().producerIds.allocate() }
  const writer = new JobWriter({ ...broker, ...producerOptions })
  const deadLetters = new DeadLetters({ ...broker, writer })
  const delayed = new DelayedJobs({
    ...broker,
    ...producerOptions,
    topicView: topicViewOf(broker),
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
  return { delayed, deadLetters, writer }
}
