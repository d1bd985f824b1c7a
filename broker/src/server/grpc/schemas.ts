/** The Schemas service: the schema registry for gRPC clients, and its export and import for backups. */
import { SchemasService } from '@stratalog/proto'
import { loadModule } from '../../runtime/load-module.ts'
import type { ClientServices } from '../../service/client-services.ts'
import { invalidField } from '../../service/invalid-field.ts'
import { checkJsonEntries } from '../request-json.ts'
import type { GrpcServer } from './grpc-server.ts'
import { DEFAULT_REQUEST_LIMITS } from './request-limits.ts'

/** A schema of the maximum size can grow sixfold as a JSON string. */
const LIMITS = { ...DEFAULT_REQUEST_LIMITS, bytesMax: 8 * 1024 * 1024 }

export function bindSchemas(server: GrpcServer, services: Pick<ClientServices, 'schemas' | 'quotas'>): void {
  server.unary(
    SchemasService.call,
    async ({ method, path, body }, context) => {
      const { findRoute } = await loadModule(() => import('../registry/registry-router.ts'))
      return { body: await findRoute(method, path).serve(services, context, body) }
    },
    LIMITS,
  )
  server.unary(SchemasService.export, async ({ feedId, position }, context) => {
    const { reads } = await services.schemas.load()
    const { cursor, entries, isComplete } = await reads.export(context, { feedId, position: Math.max(0, position) })
    return { ...cursor, entries: entries.map((entry) => JSON.stringify(entry)), isComplete }
  })
  server.unary(
    SchemasService.import,
    async ({ entries }, context) => (await services.schemas.load()).writes.restore(context, parseEntries(entries)),
    LIMITS,
  )
}

function parseEntries(entries: readonly string[]): unknown[] {
  checkJsonEntries(entries.join(), 'entries')
  return entries.map((text, index) => {
    try {
      return JSON.parse(text)
    } catch {
      throw invalidField('entries', `entry ${index} is not JSON`)
    }
  })
}
