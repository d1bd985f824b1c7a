/** Assembles the services for delayed jobs and dead letters, which depend on each other. */

import type { ControllerClient } from '../../controller/controller-client.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import type { TopicLookup } from '../topics/topic-lookup.ts'
import { BatchAppend, type BatchAppendOptions } from './batch-append.ts'
import { DeadLetters, type DeadLettersOptions } from './dead-letters.ts'
import { serveDelayedJobs } from './delayed-job-messages.ts'
import { DelayedJobs, type DelayedJobsOptions } from './delayed-jobs.ts'
import { FIND_JOB } from './job-messages.ts'
import { JobWriter, type JobWriterOptions } from './job-writer.ts'
import { topicViewOf } from './topic-view.ts'
import type { UnroutedJobs } from './unrouted-jobs.ts'

export interface DelayedServicesOptions
  extends BatchAppendOptions,
    Pick<DeadLettersOptions, 'topics'>,
    Pick<JobWriterOptions, 'coordinators' | 'topicDefaults'>,
    Pick<DelayedJobsOptions, 'coordinator' | 'scheduleOwners' | 'clock' | 'warn'> {
  readonly brokerId: number
  readonly image: () => MetadataImage
  readonly lookup: TopicLookup
  readonly unroutedJobs: Pick<UnroutedJobs, 'workingGroups'>
  readonly controller: () => ControllerClient
}

export interface DelayedServices {
  readonly delayed: DelayedJobs
  readonly deadLetters: DeadLetters
  readonly writer: JobWriter
}

export function openDelayedServices(options: DelayedServicesOptions): DelayedServices {
  const { controller, requests } = options
  const producerOptions = { appender: new BatchAppend(options), newProducer: () => controller().producerIds.allocate() }
  const writer = new JobWriter({ ...options, ...producerOptions })
  const deadLetters = new DeadLetters({ ...options, writer })
  const delayed = new DelayedJobs({
    ...options,
    ...producerOptions,
    topicView: topicViewOf(options),
    findJob: async (queue, jobId) => {
      for (const groupId of await options.unroutedJobs.workingGroups(queue)) {
        const found = await options.coordinators.send(groupId, FIND_JOB, { queue, groupId, jobId })
        if (found !== null) return found
      }
      return null
    },
    onJobsRejected: (queue, jobs, error) => deadLetters.addRejected(queue, jobs, error),
  })
  serveDelayedJobs(requests, delayed)
  return { delayed, deadLetters, writer }
}
