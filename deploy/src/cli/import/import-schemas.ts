/** The part of `stratalog import` that copies Kafka's schema registry. */
import { connectWithTls } from '@stratalog/registry/client'
import { usageError } from '../../diagnostics/command-error.ts'
import { registryAccessOf } from '../../kafka-import/client-properties.ts'
import type { ImportContext } from '../../kafka-import/import-plan.ts'
import type { Properties } from '../../kafka-import/properties-file.ts'
import { digestOf } from '../../kafka-import/stage.ts'
import type { Importable } from '../schema/import/importable.ts'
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
export type SchemaImport = (run: {
  readonly isDryRun: boolean
  readonly importsRecords: boolean
}) => Promise<RegistryOutcome | null>

export function schemaImportOf(
  options: { readonly fromRegistry?: string; readonly schemas: boolean; readonly timeout?: number },
  properties: Properties,
  { client, kafka, stage, target }: ImportContext,
): SchemaImport {
  const url = options.fromRegistry ?? properties.get('schema.registry.url')
  if (url === undefined || !options.schemas) return async () => null
  if (!/^https?:\/\//.test(url))
    throw usageError('the URL of the schema registry has no scheme', 'give --from-registry http://HOST:PORT')
  const access = registryAccessOf(properties, url)
  const source = connectWithTls(access.options, access.tls, options.timeout)
  return async ({ isDryRun, importsRecords }) => {
    const earlier = new Set(await stage.readDigests(target.foundingId))
    const digests = new Set(earlier)
    const isNew = (item: object): boolean => digests.add(digestOf(item)) && !earlier.has(digestOf(item))
    // A later run must not undo what was changed in the target. Imported records need their schemas, though.
    const select = ({ versions, settings, omissions }: Importable): Importable => ({
      versions: versions.filter(
        ({ subject, version, id, deleted }) => isNew([subject, version, id, deleted]) || importsRecords,
      ),
      settings: new Map(
        Array.from(settings, ([subject, { config, mode }]) => [
          subject,
          // A source is usually made read-only for the migration.
          {
            config: isNew([subject, config]) ? config : null,
            mode: subject !== null && isNew([subject, mode]) ? mode : null,
          },
        ]),
      ),
      omissions,
    })
    const result = await importRegistry(source, client.schemas, client, isDryRun, kafka.signal, select)
    if (!isDryRun) throwIfConflicting(result)
    const isWhole = !result.omissions.some(({ isSchemaMissing }) => isSchemaMissing)
    if (!isDryRun && isWhole) await stage.writeDigests(target.foundingId, [...digests])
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
