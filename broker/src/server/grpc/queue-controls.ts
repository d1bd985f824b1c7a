/** ListQueues and AlterQueue of the QueueAdmin service. */
import { QueueAdminService, type stratalog, toErrorDetail } from '@stratalog/proto'
import { controlsChangeOf, controlsMessage } from '../../service/queues/controls-messages.ts'
import type { QueueAdminServices } from '../../service/queues/queue-admin-services.ts'
import type { ListedGroup, ListedQueue } from '../../service/queues/queue-list.ts'
import type { GrpcServer } from './grpc-server.ts'
import type { RequestLimits } from './request-limits.ts'

/**
 * Size limits of an AlterQueue request. They are well above the limits on bindings (a group's job filters), so that a
 * client that exceeds a binding limit gets the more specific error, which names the field.
 */
const ALTER_QUEUE_LIMITS: RequestLimits = { bytesMax: 256 * 1024, fieldCountMax: 10_000, depth: 2 }

export function bindQueueControls(server: GrpcServer, { controls, list }: QueueAdminServices): void {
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
}

function queueMessage({ scheduled, dead, groups, ...queue }: ListedQueue): stratalog.v1.QueueSummary.$Properties {
  return { ...queue, scheduled: scheduled ?? -1, dead: dead ?? -1, groups: groups.map(groupMessage) }
}

function groupMessage({
  groupId,
  isPaused,
  counts,
  waitingWorkerCount,
}: ListedGroup): stratalog.v1.QueueGroupSummary.$Properties {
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
