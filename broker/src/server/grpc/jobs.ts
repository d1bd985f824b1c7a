/** The calls of the QueueAdmin service that concern single jobs. */
import { QueueAdminService } from '@stratalog/proto'
import { delayedStatusMessage } from '../../service/queues/delayed-job-messages.ts'
import { foundBytes, type JobApi, listedBytes } from '../../service/queues/job-api.ts'
import { jobStateOf, jobStatusMessage } from '../../service/queues/job-messages.ts'
import { chargeResponseMemory } from './charged-writes.ts'
import type { GrpcServer } from './grpc-server.ts'

export function bindJobs(server: GrpcServer, jobs: JobApi): void {
  server.unary(QueueAdminService.listJobs, async ({ queue, group, state, count, pageToken }, context) => {
    const page = await jobs.list(context, { queue, group, state: jobStateOf(state), count, pageToken })
    chargeResponseMemory(context, listedBytes(page))
    return { jobs: page.jobs.map(jobStatusMessage), nextPageToken: page.nextPageToken }
  })
  server.unary(QueueAdminService.getJob, async (request, context) => {
    const found = await jobs.get(context, request)
    chargeResponseMemory(context, foundBytes(found))
    const { job, delayed } = found
    return { job: job && jobStatusMessage(job), delayed: delayed && delayedStatusMessage(delayed) }
  })
  server.unary(QueueAdminService.removeJob, async (request, context) => {
    return { removed: await jobs.remove(context, request) }
  })
}
