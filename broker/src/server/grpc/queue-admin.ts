/** The QueueAdmin service: queues and their controls, single jobs, delayed jobs and dead letters. */
import { QueueAdminService, type stratalog, toErrorDetail } from '@stratalog/proto'
import type { ClientServices } from '../../service/client-services.ts'
import { controlsChangeOf, controlsMessage } from '../../service/queues/controls-messages.ts'
import { delayedStatusMessage } from '../../service/queues/delayed-job-messages.ts'
import { foundBytes, listedBytes } from '../../service/queues/job-api.ts'
import { jobStateOf, jobStatusMessage } from '../../service/queues/job-messages.ts'
import type { ListedGroup, ListedQueue } from '../../service/queues/queue-list.ts'
import { totalRecordBytes } from '../../service/record-bytes.ts'
import { whileAuthorized } from '../../service/request-context.ts'
import { chargeResponseMemory } from './charged-writes.ts'
import type { GrpcServer } from './grpc-server.ts'
import type { RequestLimits } from './request-limits.ts'

/**
 * Size limits of an AlterQueue request. They are well above the limits on bindings (a group's job filters), so that a
 * client that exceeds a binding limit gets the more specific error, which names the field.
 */
const ALTER_QUEUE_LIMITS: RequestLimits = { bytesMax: 256 * 1024, entriesMax: 10_000 }

export function bindQueueAdmin(server: GrpcServer, services: ClientServices): void {
  const { controls, list } = services.queueAdmin
  server.unary(QueueAdminService.listQueues, async (_, context) => {
    const { queues, errors } = await list.list(context)
    return { queues: queues.map(queueMessage), errors: errors.map((error) => toErrorDetail(error)) }
  })
  server.unary(
    QueueAdminService.alterQueue,
    async (request, context) => {
      const altered = await controls.alter(context, request.queue, request.group, controlsChangeOf(request))
      return { controls: controlsMessage(altered) }
    },
    ALTER_QUEUE_LIMITS,
  )
  server.unary(QueueAdminService.listJobs, async ({ queue, group, state, count, pageToken }, context) => {
    const page = await services.jobs.list(context, { queue, group, state: jobStateOf(state), count, pageToken })
    chargeResponseMemory(context, listedBytes(page))
    return { jobs: page.jobs.map(jobStatusMessage), nextPageToken: page.nextPageToken }
  })
  server.unary(QueueAdminService.getJob, async (request, context) => {
    const found = await services.jobs.get(context, request)
    chargeResponseMemory(context, foundBytes(found))
    const { job, delayed } = found
    return { job: job && jobStatusMessage(job), delayed: delayed && delayedStatusMessage(delayed) }
  })
  server.unary(QueueAdminService.removeJob, async (request, context) => {
    return { removed: await services.jobs.remove(context, request) }
  })
  server.unary(QueueAdminService.listDelayedJobs, async (request, context) => {
    const { jobs, nextPageToken } = await whileAuthorized(context, services.delayedJobs.list(context, request))
    chargeResponseMemory(context, totalRecordBytes(jobs))
    return { jobs: jobs.map(delayedStatusMessage), nextPageToken }
  })
  server.unary(QueueAdminService.redriveJobs, async (request, context) => {
    return { redrivenCount: await services.redrives.redrive(context, request) }
  })
}

function queueMessage({ scheduled, dead, groups, ...queue }: ListedQueue): stratalog.v1.QueueSummary.$Properties {
  return { ...queue, scheduled: scheduled ?? -1, dead: dead ?? -1, groups: groups.map(groupMessage) }
}

function groupMessage(group: ListedGroup): stratalog.v1.QueueGroupSummary.$Properties {
  const { groupId, isPaused, counts, waitingWorkerCount } = group
  return {
    group: groupId,
    ready: counts?.ready ?? -1,
    taken: counts?.taken ?? -1,
    delayed: counts?.delayed ?? -1,
    oldestAtMs: counts?.oldestAtMs ?? -1,
    waitingWorkers: waitingWorkerCount ?? -1,
    paused: isPaused,
  }
}
