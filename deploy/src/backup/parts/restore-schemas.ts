/**
 * Restores the schema registry, before any record that may name its ids. The id sequence is imported first, so the
 * cluster does not issue a saved id even if the restore is interrupted.
 */

import { effectiveConfig, expandFiles } from '@stratalog/bucket/backup'
import { isStratalogError, StratalogError, sendRequest } from '@stratalog/client'
import { mapConcurrently, SchemasService } from '@stratalog/proto'
import { decodeBatch, type LogRecord } from '@stratalog/proto/records'
import { type SchemaKey, schemaKeyOf, subjectOf } from '@stratalog/registry'
import { RegistryCopy, RegistryState } from '@stratalog/registry/state'
import { CommandError } from '../../diagnostics/command-error.ts'
import { corruptBackupError, isCorruptBackupError } from '../backup-storage.ts'
import { formatNames } from '../backup-summary.ts'
import { catchUpWithCluster, readSavedRegistry } from '../registry-copies.ts'
import { type RestoreRun, skipTopic } from '../restore-run.ts'
import {
  type PlannedSchemas,
  planSchemas,
  type SavedSchemas,
  schemaChanges,
  unmatchedVersions,
} from '../schema-plan.ts'
import type { RestoreSource } from '../tiered-source.ts'
import { jobMessage } from './delayed-jobs.ts'

/** An import request ends with the first entry that reaches this size. */
const REQUEST_CHARS = 512 * 1024
const VALIDATION_KEYS = [
  ['key', 'schema.key.validation'],
  ['value', 'schema.validation'],
] as const
/** Binary keys and values may begin like a schema id, but rarely like a low one. */
export const LIKELY_ID_MAX: number = 2 ** 24
const CONFLICT_HINT = 'restore into a cluster with an empty registry'

/**
 * Errors: BACKUP_DAMAGED if `isRequired`; the storage's.
 * @param withDeleted whether to read the schemas that the cluster had deleted permanently.
 */
export async function readSavedSchemas(
  source: RestoreSource,
  withDeleted: boolean,
  isRequired: boolean,
): Promise<SavedSchemas> {
  const { manifest, reader, isTiered } = source
  const { schemas, deletedSchemas = [], hasAllSchemas = schemas !== undefined } = manifest
  const saved = { current: new RegistryState(), deleted: [] as RegistryState[] }
  try {
    if (schemas !== undefined) saved.current = await readSavedRegistry(reader, schemas)
    for (const file of withDeleted ? deletedSchemas : []) saved.deleted.push(await readSavedRegistry(reader, file))
  } catch (error) {
    if (!isCorruptBackupError(error)) throw error
    if (isRequired)
      throw corruptBackupError(error.message, 'use another copy, or restore everything else with --no-schemas')
  }
  return {
    ...saved,
    source: manifest,
    hasUnsavedIds: isTiered && schemas !== undefined,
    lacksRegistry: !isTiered && !hasAllSchemas,
  }
}

/**
 * Compares the saved registry with the cluster's, and fills `run.schemaEntries`. It writes nothing.
 * Errors: SCHEMA_CONFLICT; INCOMPLETE; cluster errors.
 */
export async function checkSchemas(run: RestoreRun): Promise<void> {
  const registry = run.plan.schemas === null ? null : await findChanges(run, run.plan.schemas)
  await warnOfMissingSubjects(run, registry)
}

/**
 * The records are read only if the registries would differ in some id, or if the backup lacks its registry.
 * @returns the registry as it will be after the restore; null if there was no need to read it.
 */
async function findChanges(run: RestoreRun, planned: PlannedSchemas): Promise<RegistryState | null> {
  const { client, options, plan } = run
  const { signal } = options
  const { source, current, deleted } = planned
  const { clusterId, foundingId = null } = await client.admin.describeCluster({ signal })
  // The source cluster itself knows all the ids that it has issued.
  const isOther = source.clusterId !== clusterId || source.foundingId !== foundingId
  if (!isOther && current.sizeBytes + deleted.length === 0) return null
  const copy = new RegistryCopy()
  await catchUpWithCluster(client, copy, signal).catch(rethrowWithHint)
  let kept: readonly string[] = []
  let usedId = 0
  const apply = (schemas: PlannedSchemas): RegistryState => {
    const target = RegistryState.of(copy.state.entries())
    try {
      const changes = schemaChanges(schemas, target, isOther && planned.hasUnsavedIds, usedId)
      plan.schemas = schemas
      run.schemaEntries = changes.entries
      kept = changes.kept
      return target
    } catch (error) {
      if (!isStratalogError(error, 'SCHEMA_REQUEST_REJECTED')) throw error
      throw new CommandError('SCHEMA_CONFLICT', error.message, `${CONFLICT_HINT}, or give --no-schemas`)
    }
  }
  let target = apply(planned)
  const wantsSchemas = planned.subjects?.size !== 0
  const saved = [current, ...deleted]
  const wrongIds = (): number[] => [
    ...unmatchedVersions(planned, target).flatMap(({ id }) => (wantsSchemas || target.schema(id) ? id : [])),
    ...[...copy.state.entries()].flatMap((entry) =>
      isOther && entry.kind === 'schema' && saved.every((state) => !state.schema(entry.id)) ? entry.id : [],
    ),
  ]
  const candidates = new Set(wrongIds())
  const reservesUsedIds = isOther && planned.lacksRegistry
  if (candidates.size > 0 || reservesUsedIds) {
    const { topicsById, lastId } = await findUsedIds(run, saved, candidates)
    if (reservesUsedIds) {
      usedId = lastId
      target = apply(planned)
    }
    if (wantsSchemas && planned.subjects !== null) {
      const used = unmatchedVersions(planned, target).flatMap(({ id, subject }) => (topicsById.has(id) ? subject : []))
      target = apply(planSchemas(planned, new Set([...planned.subjects, ...used])))
    }
    const id = wrongIds().find((each) => topicsById.has(each))
    if (id !== undefined && !options.allowsIncomplete) {
      const message = `records of ${topicsById.get(id)} name the schema id ${id}, for which this cluster has ${target.schema(id) ? 'another schema' : 'none'}`
      const hint = `${CONFLICT_HINT}; or give --allow-incomplete if clients do not decode them with this cluster's registry`
      throw new CommandError('SCHEMA_CONFLICT', message, hint)
    }
  }
  const message = `the cluster's registry keeps its own: ${formatNames(kept)}`
  if (kept.length > 0) options.onWarning({ code: 'SCHEMAS_KEPT', message, hint: 'change them with `stratalog schema`' })
  return target
}

/** Returns the schemas that a record's key and value name. */
export function schemaKeysOf(record: Pick<LogRecord, 'key' | 'value' | 'headers'>): SchemaKey[] {
  return (['key', 'value'] as const).flatMap((part) => schemaKeyOf(record[part], record.headers, part) ?? [])
}

/** Returns a topic for each of the `ids` that the planned records and delayed jobs name, and their greatest id. */
async function findUsedIds(
  run: RestoreRun,
  saved: readonly RegistryState[],
  ids: ReadonlySet<number>,
): Promise<{ topicsById: Map<number, string>; lastId: number }> {
  const { reader, plan, options } = run
  const topicsById = new Map<number, string>()
  let lastId = 0
  await mapConcurrently(plan.topics, options.parallelism, async ({ name, partitions, saved: { delayedJobs } }) => {
    const note = (record: Parameters<typeof schemaKeysOf>[0]): void => {
      for (const key of schemaKeysOf(record))
        for (const id of typeof key === 'number' ? [key] : saved.map((state) => state.idOf(key))) {
          if (id !== null && ids.has(id)) topicsById.set(id, name)
          if (id !== null && id < LIKELY_ID_MAX) lastId = Math.max(lastId, id)
        }
    }
    try {
      for await (const file of expandFiles(
        partitions.flatMap(({ files }) => files),
        () => true,
      ))
        for await (const { bytes, batches } of reader.readBatches(file))
          for (const { position } of batches) for (const record of await decodeBatch(bytes, position)) note(record)
      if (delayedJobs !== null)
        for await (const line of reader.readLines(delayedJobs)) note(jobMessage(JSON.parse(line)))
    } catch (error) {
      if (!isCorruptBackupError(error)) throw error
      skipTopic(run, name, error)
    }
  })
  return { topicsById, lastId }
}

/** Restored records are not validated, but new ones are. @param registry null if it was not read. */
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
  const hint = `${error.hint} No record was restored by this run. To restore without schemas, give --no-schemas and --allow-incomplete.`
  throw new StratalogError(error.code, `the schemas could not be restored: ${error.message}`, { cause: error, hint })
}
