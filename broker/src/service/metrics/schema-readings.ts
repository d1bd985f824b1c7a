/** Metrics of the schema registry and of schema validation. Reading them loads nothing. */
import type { LazySchemaServices } from '../schemas/lazy-schema-services.ts'
import { type Reading, reading } from './reading.ts'

export function* schemaReadings(schemas: Pick<LazySchemaServices, 'loaded' | 'sizeBytesMax'>): Generator<Reading> {
  const { loaded, sizeBytesMax } = schemas
  yield reading('stratalog_schema_registry_schemas', loaded?.link.state.schemaCount ?? 0)
  yield reading('stratalog_schema_registry_bytes', loaded?.link.state.sizeBytes ?? 0)
  yield reading('stratalog_schema_registry_bytes_max', sizeBytesMax)
  yield reading('stratalog_schema_validation_rejected_records_total', loaded?.validator.rejectedCount ?? 0)
  for (const [cause, count] of loaded?.records.decoder.failureCounts ?? []) {
    yield reading('stratalog_schema_decode_failures_total', count, { cause })
  }
  // Updates the copy for the next scrape. A broker without registry requests would otherwise report an old size.
  loaded?.link.current().catch(() => undefined)
}
