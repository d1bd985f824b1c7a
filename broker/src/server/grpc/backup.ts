/** Binds the methods of the gRPC Backup service to the broker's BackupApi. */
import { BackupService } from '@stratalog/proto'
import type { BackupApi } from '../../service/backup/backup-api.ts'
import {
  entryMessage,
  groupExportOf,
  groupImportOf,
  jobPageMessage,
  queueImportOf,
} from '../../service/backup/backup-messages.ts'
import { whileAuthorized } from '../../service/request-context.ts'
import type { GrpcServer } from './grpc-server.ts'
import type { RequestLimits } from './request-limits.ts'

/** Limits for importing group state. They allow for 200,000 unfinished queue jobs in a partition, in three lists. */
const GROUP_STATE_LIMITS: RequestLimits = { bytesMax: 8 * 1024 * 1024, entriesMax: 700_000 }

/** @param messageBytesMax the broker's maximum message size, which also limits requests that import delayed jobs. */
export function bindBackup(server: GrpcServer, backup: BackupApi, messageBytesMax: number): void {
  server.unary(BackupService.exportGroups, async (request, context) => {
    const { entries, next, deniedGroups } = await whileAuthorized(
      context,
      backup.exportGroups(context, groupExportOf(request)),
    )
    return { entries: entries.map(entryMessage), next, deniedGroups: [...deniedGroups] }
  })
  server.unary(
    BackupService.importGroupState,
    (request, context) => backup.importGroupState(context, groupImportOf(request)),
    GROUP_STATE_LIMITS,
  )
  server.unary(BackupService.exportDelayedJobs, async ({ queue, afterId }, context) => {
    return jobPageMessage(await whileAuthorized(context, backup.exportDelayedJobs(context, { queue, afterId })))
  })
  server.unary(
    BackupService.importDelayedJobs,
    (request, context) => backup.importDelayedJobs(context, queueImportOf(request)),
    { bytesMax: messageBytesMax, entriesMax: 200_000 },
  )
  server.unary(BackupService.exportSettings, async (_, context) => {
    const scopes = Array.from(await whileAuthorized(context, backup.exportSettings(context)), ([scope, settings]) => {
      return { brokerId: scope === 'all' ? null : scope, settings: Object.fromEntries(settings) }
    })
    return { scopes }
  })
}
