/** The gRPC handlers of the Queues service, which serves work queues. */
import { QueuesService, stratalog } from '@stratalog/proto'
import { delayedJobOf } from '../../service/queues/delayed-job-messages.ts'
import type { QueueApi } from '../../service/queues/queue-api.ts'
import { jobMessage, jobResultOf, rejectionMessages, statsMessage } from '../../service/queues/queue-messages.ts'
import { jobResponseOf } from '../../service/queues/response-messages.ts'
import { whileAuthorized } from '../../service/request-context.ts'
import { chargeResponseMemory } from './charged-writes.ts'
import type { GrpcServer } from './grpc-server.ts'
import type { RequestLimits } from './request-limits.ts'
import { estimateJobBytes, WorkStreamHandler } from './work-stream-handler.ts'

/** Large enough for the results of thousands of jobs. */
const JOB_BATCH_LIMITS: RequestLimits = { bytesMax: 4 * 1024 * 1024, entriesMax: 100_000 }

/**
 * Registers the handlers with the server.
 * @param assertServing throws SHUTTING_DOWN while the broker stops.
 */
export function bindQueues(server: GrpcServer, queues: QueueApi, assertServing: () => void): void {
  server.bidirectional(
    QueuesService.work,
    (call) => {
      assertServing()
      new WorkStreamHandler(call, queues, (error) => server.toClientError(error, QueuesService.work.path))
    },
    JOB_BATCH_LIMITS,
  )
  server.unary(QueuesService.createQueue, async (request, context) => {
    return await queues.topics.create(context, request)
  })
  server.unary(QueuesService.takeJobs, async ({ start, count, waitMs }, context) => {
    const { deliveries } = await queues.take(context, start ?? stratalog.v1.WorkStart.create(), count, waitMs)
    chargeResponseMemory(context, estimateJobBytes(deliveries))
    return { jobs: deliveries.map(jobMessage) }
  })
  server.unary(
    QueuesService.settleJobs,
    async ({ queue, group, results }, context) => {
      return { refusals: rejectionMessages(await queues.applyResults(context, queue, group, results.map(jobResultOf))) }
    },
    JOB_BATCH_LIMITS,
  )
  server.unary(
    QueuesService.delayJobs,
    async ({ queue, jobs, requestId }, context) => {
      const nowMs = queues.nowMs()
      const delayed = jobs.map((job) => delayedJobOf(job, nowMs))
      const { ids, isPending, duplicates } = await queues.delay(context, queue, delayed, requestId)
      return { ids: [...ids], pending: isPending, duplicates: [...duplicates] }
    },
    JOB_BATCH_LIMITS,
  )
  server.unary(QueuesService.cancelJob, async ({ queue, id }, context) => {
    return { cancelled: await queues.cancel(context, queue, id) }
  })
  server.unary(QueuesService.requestJob, async ({ queue, key, value, headers, timeoutMs }, context) => {
    const response = await queues.request(context, { queue, job: { key, value, headers }, timeoutMs })
    return response === null ? {} : { value: response }
  })
  server.unary(QueuesService.answerJob, (request, context) =>
    queues.jobResponses.respond(context, request.queue, jobResponseOf(request)),
  )
  server.unary(QueuesService.describeQueue, async ({ queue, group }, context) => {
    const description = await queues.describe(context, queue, group)
    return { ...statsMessage(description), scheduled: description.scheduled, dead: description.dead ?? -1 }
  })
  server.unary(QueuesService.peekJobs, async ({ queue, group, count }, context) => {
    const deliveries = await whileAuthorized(context, queues.peek(context, queue, group, count))
    chargeResponseMemory(context, estimateJobBytes(deliveries))
    return { jobs: deliveries.map(jobMessage) }
  })
  server.unary(QueuesService.purgeQueue, ({ queue, group }, context) => queues.purge(context, queue, group))
}
