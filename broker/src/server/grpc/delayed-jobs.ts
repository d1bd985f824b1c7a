/** The methods of the QueueAdmin service for delayed jobs and dead letters. */
import { QueueAdminService } from '@stratalog/proto'
import type { ClientServices } from '../../service/client-services.ts'
import { delayedStatusMessage } from '../../service/queues/delayed-job-messages.ts'
import { totalRecordBytes } from '../../service/record-bytes.ts'
import { whileAuthorized } from '../../service/request-context.ts'
import { chargeResponseMemory } from './charged-writes.ts'
import type { GrpcServer } from './grpc-server.ts'

export function bindDelayedJobs(server: GrpcServer, services: Pick<ClientServices, 'delayedJobs' | 'redrives'>): void {
  server.unary(QueueAdminService.listDelayedJobs, async (request, context) => {
    const { jobs, nextPageToken } = await whileAuthorized(context, services.delayedJobs.list(context, request))
    chargeResponseMemory(context, totalRecordBytes(jobs))
    return { jobs: jobs.map(delayedStatusMessage), nextPageToken }
  })
  server.unary(QueueAdminService.redriveJobs, async (request, context) => {
    return { redrivenCount: await services.redrives.redrive(context, request) }
  })
}
