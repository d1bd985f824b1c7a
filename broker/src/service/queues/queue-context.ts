/** What the services of queues, delayed jobs and share groups share. */

import type { GroupApi } from '../groups/group-api.ts'
import type { GroupLocator } from '../groups/group-locator.ts'
import type { ServiceContext } from '../service-context.ts'
import type { TopicApi } from '../topics/topic-api.ts'
import type { CoordinatorRequests } from './coordinator-requests.ts'
import type { DoneJobs } from './done-jobs.ts'
import type { ReadRecords } from './job-reader.ts'
import type { JobResponses } from './job-responses.ts'
import type { OpenQueues } from './open-queues.ts'
import type { QueueTopics } from './queue-topics.ts'
import type { ScheduleOwners } from './schedule-owners.ts'
import type { UnroutedJobs } from './unrouted-jobs.ts'

export interface QueueContext extends ServiceContext {
  readonly topics: TopicApi
  readonly groups: GroupApi
  readonly locator: GroupLocator
  readonly coordinators: CoordinatorRequests
  readonly queueTopics: QueueTopics
  readonly openQueues: OpenQueues
  readonly doneJobs: DoneJobs
  readonly unroutedJobs: UnroutedJobs
  readonly jobResponses: JobResponses
  readonly scheduleOwners: ScheduleOwners
  readonly read: ReadRecords
  readonly warn: (error: unknown, text: string) => void
}
