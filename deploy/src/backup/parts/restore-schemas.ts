/**
 * Restores the schema registry, before any record that may name its ids. The id sequence is imported first, so the
 * cluster does not issue a saved id even if the restore is interrupted.
 */

import { effectiveConfig } from '@stratalog/bucket/backup'
import { isStratalogError, StratalogError, sendRequest } from '@stratalog/client'
import { SchemasService } from '@stratalog/proto'
import { subjectOf } from '@stratalog/registry'
import { RegistryCopy, RegistryState } from '@stratalog/registry/state'
import { CommandError } from '../../diagnostics/command-error.ts'
import { corruptBackupError, isCorruptBackupError } from '../backup-storage.ts'
import { formatNames } from '../backup-summary.ts'
import { catchUpWithCluster, readSavedRegistry } from '../registry-copies.ts'
import type { RestoreRun } from '../restore-run.ts'
import { type PlannedSchemas, type SavedSchemas, schemaChanges } from '../schema-plan.ts'
import type { RestoreSource } from '../tiered-source.ts'

/** An import request ends with the first entry that reaches this size. */
const REQUEST_CHARS = 512 * 1024
const VALIDATION_KEYS = [
  ['key', 'schema.key.validation'],
  ['value', 'schema.validation'],
] as const
const CONFLICT_HINT =
  'restore into a cluster with an empty registry, or give --no-schemas and accept that clients decode the records with the wrong schemas'

/**
 * Returns null if no registry was saved. Errors: BACKUP_DAMAGED; the storage's.
 * @param withDeleted whether to read the schemas that the cluster had deleted permanently.
 */
export async function readSavedSchemas(source: RestoreSource, withDeleted: boolean): Promise<SavedSchemas | null> {
  const { manifest, reader, isTiered } = source
  const { schemas, deletedSchemas = [], clusterId, foundingId } = manifest
  if (schemas === undefined && deletedSchemas.length === 0) return null
  try {
    const current = schemas === undefined ? new RegistryState() : await readSavedRegistry(reader, schemas)
    const deleted: RegistryState[] = []
    for (const file of withDeleted ? deletedSchemas : []) deleted.push(await readSavedRegistry(reader, file))
    return { current, deleted, unsavedIdsOf: isTiered ? { clusterId, foundingId } : null }
  } catch (error) {
    if (!isCorruptBackupError(error)) throw error
    throw corruptBackupError(error.message, 'use another copy, or restore everything else with --no-schemas')
  }
}

/**
 * Compares the saved registry with the cluster's, and fills `run.schemaEntries`. It writes nothing.
 * Errors: SCHEMA_CONFLICT; cluster errors.
 */
export async function checkSchemas(run: RestoreRun): Promise<void> {
  const registry = run.plan.schemas === null ? null : await findChanges(run, run.plan.schemas)
  await warnOfMissingSubjects(run, registry)
}

/** @returns the registry as it will be after the restore. */
async function findChanges(run: RestoreRun, planned: PlannedSchemas): Promise<RegistryState> {
  const { client, options } = run
  const { signal, onWarning } = options
  const copy = new RegistryCopy()
  await catchUpWithCluster(client, copy, signal).catch(rethrowWithHint)
  const { unsavedIdsOf: source } = planned
  const { clusterId, foundingId = null } = await client.admin.describeCluster({ signal })
  // The source cluster itself knows all the ids that it has issued.
  const skipsIds = source !== null && (source.clusterId !== clusterId || source.foundingId !== foundingId)
  try {
    const { entries, warnings } = schemaChanges(planned, copy.state, skipsIds)
    run.schemaEntries = entries
    for (const warning of warnings) onWarning(warning)
    return copy.state
  } catch (error) {
    if (!isStratalogError(error, 'SCHEMA_REQUEST_REJECTED')) throw error
    throw new CommandError('SCHEMA_CONFLICT', error.message, CONFLICT_HINT)
  }
}

/** Restored records are not validated, but new ones are. @param registry null if no schemas are restored. */
async function warnOfMissingSubjects(run: RestoreRun, registry: RegistryState | null): Promise<void> {
  const { client, plan, options } = run
  const validated = plan.topics.flatMap(({ name, saved }) =>
    VALIDATION_KEYS.flatMap(([part, key]) =>
      (effectiveConfig(saved, key) ?? 'off') === 'off' ? [] : subjectOf(name, part),
    ),
  )
  if (validated.length === 0) return
  const subjects = new Set(
    registry?.subjects().filter((subject) => registry.versions(subject).length > 0) ??
      (await client.schemas.subjects({ signal: options.signal })),
  )
  const missing = validated.filter((subject) => !subjects.has(subject))
  if (missing.length === 0) return
  options.onWarning({
    code: 'NO_SUBJECT',
    message: `topics with schema.validation are restored with all their records, but may reject new ones, because these subjects do not exist: ${formatNames(missing)}`,
    hint: 'register the schemas under these subjects with `stratalog schema register`, or set schema.validation=off',
  })
}

/** Imports the entries that {@link checkSchemas} has found. Errors: cluster errors, which abort the restore. */
export async function restoreSchemas({ client, options, schemaEntries }: RestoreRun): Promise<void> {
  let entries: string[] = []
  let chars = 0
  for (const [index, entry] of schemaEntries.entries()) {
    entries.push(JSON.stringify(entry))
    chars += entries.at(-1)!.length
    if (chars < REQUEST_CHARS && index < schemaEntries.length - 1) continue
    await sendRequest(client, SchemasService.import, { entries }, { signal: options.signal }).catch(rethrowWithHint)
    entries = []
    chars = 0
  }
}

function rethrowWithHint(error: unknown): never {
  if (!isStratalogError(error) || error.code === 'CANCELLED') throw error
  const hint = `${error.hint} No record was restored by this run. To restore without schemas, give --no-schemas.`
  throw new StratalogError(error.code, `the schemas could not be restored: ${error.message}`, { cause: error, hint })
}
