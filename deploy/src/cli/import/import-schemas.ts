/** The part of `stratalog import` that copies Kafka's schema registry. */
import type { Client } from '@stratalog/client'
import { connectWithTls } from '@stratalog/registry/client'
import { usageError } from '../../diagnostics/command-error.ts'
import { registryAccessOf } from '../../kafka-import/client-properties.ts'
import type { Properties } from '../../kafka-import/properties-file.ts'
import { importRegistry, throwIfConflicting } from '../schema/import/run-import.ts'

export interface RegistryOutcome {
  readonly changeCount: number
  /** One sentence each. */
  readonly conflicts: readonly string[]
  readonly omissions: readonly string[]
  /** The omissions that leave records without their schema. */
  readonly missing: readonly string[]
}

/** Resolves with null if no registry was given. */
export type SchemaImport = (isDryRun: boolean) => Promise<RegistryOutcome | null>

export function schemaImportOf(
  options: { readonly fromRegistry?: string; readonly schemas: boolean; readonly timeout?: number },
  properties: Properties,
  client: Client,
  signal: AbortSignal,
): SchemaImport {
  const url = options.fromRegistry ?? properties.get('schema.registry.url')
  if (url === undefined || !options.schemas) return async () => null
  if (!/^https?:\/\//.test(url))
    throw usageError('the URL of the schema registry has no scheme', 'give --from-registry http://HOST:PORT')
  const access = registryAccessOf(properties, url)
  const source = connectWithTls(access.options, access.tls, options.timeout)
  return async (isDryRun) => {
    const result = await importRegistry(source, client.schemas, client, isDryRun, signal)
    if (!isDryRun) throwIfConflicting(result)
    const namesOf = (isMissing: boolean): string[] =>
      result.omissions.flatMap(({ subject, reason, isSchemaMissing }) =>
        isSchemaMissing === isMissing ? `${subject} (${reason})` : [],
      )
    return {
      changeCount: result.steps.length,
      conflicts: result.conflicts.map((each) => `schemas: ${each}`),
      omissions: namesOf(false),
      missing: namesOf(true),
    }
  }
}
