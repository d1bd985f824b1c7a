/**
 * The part of a backup that saves the schema registry. It is saved whole, because a record can name any id.
 *
 * Invariant: every manifest has the schemas of its records, or an omission. An interrupted run keeps its records, so the
 * registry is read after each log end and before the records up to it, and enters the manifest immediately.
 * Invariant: a schema that the cluster has deleted permanently stays until `--prune`, like the records that may need it.
 */
import { type Omission, type SchemasFile, type StoredFile, saveSchemaFiles, textParts } from '@stratalog/bucket'
import { schemasFileName } from '@stratalog/bucket/backup'
import { isStratalogError } from '@stratalog/client'
import { entriesOfVersions, RegistryState } from '@stratalog/registry/state'
import { type BackupPass, type BackupRun, nonFatalError, recordLoss } from '../backup-run.ts'
import { isCorruptBackupError } from '../backup-storage.ts'
import { catchUpWithCluster, readSavedRegistry } from '../registry-copies.ts'

const NOT_AUTHORIZED: Omission = {
  code: 'NOT_AUTHORIZED',
  topicId: null,
  part: 'schemas',
  message: 'schemas were not saved, because that needs DescribeConfigs on the cluster',
  hint: 'grant the permission, or give --no-schemas if the records have no schema ids',
}

const FILE_LOST: Omission = {
  code: 'FILE_LOST',
  topicId: null,
  part: 'schemas',
  message: 'a file of schemas was missing or corrupt, so schemas that the cluster has deleted permanently may be lost',
  hint: 'check the disk or bucket of the backup, and run `stratalog backup verify`',
}

/** Updates the schemas in `run.manifest`. Concurrent calls run in order. Throws only fatal errors. */
export function saveSchemas(run: BackupRun, pass: BackupPass): Promise<void> {
  pass.savingSchemas = pass.savingSchemas.then(async () => {
    if (!run.options.withSchemas) run.manifest = { ...run.manifest, hasAllSchemas: false }
    if (!run.options.withSchemas || pass.hasOmittedSchemas) return
    const previousCursor = pass.registry.cursor
    if (!(await readRegistry(run, pass))) pass.hasOmittedSchemas = true
    else if (pass.registry.cursor !== previousCursor || !pass.hasSavedSchemas) await storeRegistry(run, pass)
    const otherOmissions = run.manifest.omissions.filter(({ part, loss }) => part !== 'schemas' || loss !== undefined)
    const omissions = [...otherOmissions, ...pass.omissions.filter(({ part }) => part === 'schemas')]
    run.manifest = { ...run.manifest, omissions, hasAllSchemas: !pass.hasOmittedSchemas }
  })
  return pass.savingSchemas
}

/** @returns whether `pass.registry` is now current. */
async function readRegistry({ client, options }: BackupRun, pass: BackupPass): Promise<boolean> {
  try {
    await catchUpWithCluster(client, pass.registry, options.signal)
    return true
  } catch (error) {
    if (isStratalogError(error, 'CLUSTER_AUTHORIZATION_FAILED')) pass.omissions.push(NOT_AUTHORIZED)
    else pass.recordFailure(nonFatalError(error), null, 'schemas')
    return false
  }
}

async function storeRegistry(run: BackupRun, pass: BackupPass): Promise<void> {
  const { state } = pass.registry
  const { schemas: previous, deletedSchemas: earlierFiles = [] } = run.manifest
  const writeFile = (body: Buffer): Promise<StoredFile> => run.writer.writeFileOnce(schemasFileName, body)
  const schemas = state.sizeBytes === 0 ? undefined : await saveSchemaFiles(state, writeFile)
  const deletedSchemas: SchemasFile[] = []
  if (previous !== undefined && JSON.stringify(previous) !== JSON.stringify(schemas)) {
    const deleted = deletedSince(await readPrevious(run, previous), state)
    if (deleted.schemaCount > 0) deletedSchemas.push(await saveSchemaFiles(deleted, writeFile))
  }
  for (const file of earlierFiles) {
    const exists = await Promise.all(textParts(file).map((part) => run.writer.hasFile(part)))
    if (exists.every(Boolean)) deletedSchemas.push(file)
    else recordLoss(run, FILE_LOST)
  }
  run.manifest = { ...run.manifest, schemas, deletedSchemas: deletedSchemas.length > 0 ? deletedSchemas : undefined }
  pass.hasSavedSchemas = true
}

/** Returns an empty registry if the file is lost. */
async function readPrevious(run: BackupRun, file: SchemasFile): Promise<RegistryState> {
  try {
    return await readSavedRegistry(run.writer.reader, file)
  } catch (error) {
    if (!isCorruptBackupError(error)) throw error
    recordLoss(run, FILE_LOST)
    return new RegistryState()
  }
}

/** Returns the schemas that `current` lacks, with their references. Versions that are gone become soft-deleted. */
function deletedSince(previous: RegistryState, current: RegistryState): RegistryState {
  const versions = previous
    .subjects()
    .flatMap((subject) => previous.versions(subject, true))
    .filter(({ id }) => current.schema(id)?.digest !== previous.schema(id)?.digest)
  return RegistryState.of(
    entriesOfVersions(previous, versions).map((entry) => {
      if (entry.kind !== 'version') return entry
      const { id } = entry.value!
      const existing = current.version(entry)
      return { ...entry, value: { id, deleted: existing?.id !== id || existing.deleted } }
    }),
  )
}
