/** The real schema services of a simulated broker. Their checks take virtual time, and their peer responses can be lost. */
import { StratalogError } from '@stratalog/proto'
import { type ParseSchema, RecordSchema } from '@stratalog/registry'
import type { CommandResult, FeedCursor, FeedPage } from '@stratalog/registry/state'
import type { Random } from 'raft-ts/testing'
import type { SchemaServicesFactory } from '../../../service/schemas/lazy-schema-services.ts'
import { SCHEMA_CHANGES, SCHEMA_COMMAND } from '../../../service/schemas/peer-requests.ts'
import type { SchemaOptions } from '../../../service/schemas/schema-options.ts'
import { SchemaServices } from '../../../service/schemas/schema-services.ts'
import type { ParsedSchemas } from '../../../service/schemas/worker/parsed-schemas.ts'
import { SCHEMA_TASKS } from '../../../service/schemas/worker/schema-tasks.ts'
import type { SchemaTaskRunner } from '../../../service/schemas/worker/schema-thread.ts'
import type { SimProcess } from '../sim-process.ts'
import type { SchemaCoverage, SchemaSimOptions } from './schema-options.ts'

/** What the schema services of all brokers share. */
export interface SchemaEnvironment {
  readonly options: SchemaSimOptions
  readonly coverage: SchemaCoverage
  readonly random: Random
  /** Loaded before the run, because an import would take real time. */
  readonly parseAvro: ParseSchema
}

export function simulatedSchemaServices(environment: SchemaEnvironment, process: SimProcess): SchemaServicesFactory {
  const { feedLimits } = environment.options
  return (options) =>
    new SchemaServices(
      { ...options, feedLimits, requests: lossyRequests(environment, options.requests) },
      inlineTasks(environment, process),
    )
}

function inlineTasks({ options, random, parseAvro }: SchemaEnvironment, process: SimProcess): SchemaTaskRunner {
  return {
    async run(name, input, sources) {
      await process.sleep(random.between(1, options.checkMsMax))
      const get = (key: string): RecordSchema => {
        const { source, isStrict } = sources.find((each) => each.key === key)!
        return new RecordSchema('AVRO', parseAvro(source, { isStrict }))
      }
      return SCHEMA_TASKS[name]({ get } as ParsedSchemas, input as never) as never
    },
    close: () => undefined,
  }
}

function lossyRequests(
  { options, coverage, random }: SchemaEnvironment,
  requests: SchemaOptions['requests'],
): SchemaOptions['requests'] {
  return {
    serve: (type, handle) => requests.serve(type, handle),
    async send(brokerId, type, request) {
      const response = await requests.send(brokerId, type, request)
      if (random.chance(options.responseLoss)) {
        coverage.lostResponses++
        throw new StratalogError('REQUEST_TIMED_OUT')
      }
      if (type.kind === SCHEMA_COMMAND.kind && (response as CommandResult).isOutdated) coverage.outdatedCommands++
      if (type.kind === SCHEMA_CHANGES.kind) countPage(coverage, request as FeedCursor, response as FeedPage)
      return response
    },
  }
}

function countPage(coverage: SchemaCoverage, { feedId }: FeedCursor, page: FeedPage): void {
  if (!page.isComplete) coverage.incompletePages++
  if (feedId !== '' && feedId !== page.cursor.feedId) coverage.feedRestarts++
}
