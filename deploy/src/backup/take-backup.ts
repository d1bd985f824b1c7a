/**
 * One backup run: saves the changes since the last run while the cluster is online.
 *
 * The parts of the cluster's state are read in the order in which a queue job passes through them, so a job that
 * advances during the run is saved twice rather than missed:
 * ```
 *  group progress ──> delayed jobs ──> ends of the logs ──> schemas ──> records up to the ends ──> new manifest
 * ```
 * Until the last step, the manifest keeps the groups and delayed jobs of the previous run. The saved records cover
 * that older state too, so an interrupted run leaves a valid backup.
 */

import type { Omission } from '@stratalog/bucket'
import { BACKUP_FORMAT, BACKUP_VERSION, type BackupManifest, omissionsOf } from '@stratalog/bucket/backup'
import { type Client, isStratalogError } from '@stratalog/client'
import { type BackupPart, VERSION } from '@stratalog/proto'
import { compareHistories } from '@stratalog/proto/records'
import { CommandError } from '../diagnostics/command-error.ts'
import { EXIT_STATUS } from '../diagnostics/exit-status.ts'
import { type BackupOptions, BackupPass, type BackupProgress, type BackupRun, isSelectedName } from './backup-run.ts'
import type { BackupWriter } from './backup-writer.ts'
import { isDivergence } from './log-ends.ts'
import { mergePass, pruneManifest } from './merge-manifest.ts'
import { inParts } from './omissions.ts'
import { saveAccess } from './parts/access.ts'
import { saveDelayedJobs } from './parts/delayed-jobs.ts'
import { saveGroups } from './parts/groups.ts'
import { saveRecords } from './parts/save-records.ts'
import { saveSchemas } from './parts/save-schemas.ts'
import { saveSettings } from './parts/settings.ts'

export interface BackupReport extends BackupProgress {
  readonly manifest: BackupManifest
  /** What the backup lacks of the selected state, including the losses of earlier runs. */
  readonly omissions: readonly Omission[]
}

/** The founding id is a random id chosen when a cluster is bootstrapped. It tells apart clusters with the same id. */
type ClusterIdentity = Pick<BackupManifest, 'clusterId' | 'foundingId' | 'recoveryCount'>

/** The function that saves each part, in the order in which they run. `saveRecords` calls `saveSchemas` too. */
const PART_SAVERS: Readonly<Record<BackupPart, (run: BackupRun, pass: BackupPass) => Promise<void>>> = {
  access: saveAccess,
  settings: saveSettings,
  groups: saveGroups,
  'delayed-jobs': saveDelayedJobs,
  records: saveRecords,
  schemas: saveSchemas,
}

/** The maximum number of passes in a run. Each pass is shorter than the last, because it copies only what is new. */
const PASSES_MAX = 3

const NO_PROGRESS: BackupProgress = {
  offsetCount: 0,
  doneOffsetCount: 0,
  recordCount: 0,
  bytes: 0,
  partitionCount: 0,
  donePartitionCount: 0,
}

/**
 * Errors: BACKUP_MISMATCH for a backup of another cluster, or of records that the cluster has lost; cluster and
 * storage errors.
 */
export async function takeBackup(client: Client, writer: BackupWriter, options: BackupOptions): Promise<BackupReport> {
  const startedAt = new Date().toISOString()
  await writer.checkLocation()
  const { clusterId, foundingId = null, recoveryCount } = await client.admin.describeCluster({ signal: options.signal })
  const initialManifest = await beginManifest(
    writer,
    { clusterId, foundingId, ...(recoveryCount !== undefined && { recoveryCount }) },
    startedAt,
  )
  // Saved before any other file, so that the next run recognises the backup even if this run fails.
  if (initialManifest.topics.length === 0) await writer.save(initialManifest)
  const run: BackupRun = { client, writer, options, manifest: initialManifest, progress: NO_PROGRESS }
  const pass = await runPasses(run)
  const merged = { ...mergePass(run.manifest, pass, options.topics.length === 0), asOf: startedAt }
  const pruned = options.prune ? pruneManifest(merged, (name) => isSelectedName(options, name)) : merged
  const topics = pruned.topics.filter(
    ({ name, missingSince }) => missingSince === null && isSelectedName(options, name),
  )
  const parts = { schemas: options.withSchemas, settings: options.withSettings, groups: true }
  const omissions = inParts(omissionsOf(pruned, topics), parts)
  const accept = (each: Omission): Omission =>
    each.loss && omissions.includes(each) ? { ...each, loss: 'accepted' } : each
  const manifest = options.acceptsLosses ? { ...pruned, omissions: pruned.omissions.map(accept) } : pruned
  await writer.save(manifest)
  await writer.removeUnreferenced(manifest)
  return { ...run.progress, manifest, omissions }
}

/** @returns the last pass. */
async function runPasses(run: BackupRun): Promise<BackupPass> {
  let pass: BackupPass
  let passCount = 0
  try {
    do {
      pass = new BackupPass()
      for (const save of Object.values(PART_SAVERS)) await save(run, pass)
    } while (pass.needsAnotherPass && ++passCount < PASSES_MAX)
  } catch (error) {
    if (!isStratalogError(error) || !isDivergence(error)) throw error
    // The state that this run has read belongs to another history than the saved records, so it is discarded.
    await run.writer.removeUnreferenced(await run.writer.reader.readManifest())
    const hint = 'the cluster has lost records; keep this backup, and start another one in a new directory or prefix'
    throw new CommandError('BACKUP_MISMATCH', error.message, hint)
  }
  return pass
}

async function beginManifest(
  writer: BackupWriter,
  cluster: ClusterIdentity,
  createdAt: string,
): Promise<BackupManifest> {
  const saved = await writer.open()
  // A first run that failed before it saved anything does not tie the backup to its cluster.
  if (saved === null || (saved.asOf === null && saved.topics.length === 0)) {
    const emptyState = { asOf: null, topics: [], groups: [], access: null, settings: null, omissions: [] }
    return { format: BACKUP_FORMAT, version: BACKUP_VERSION, release: VERSION, ...cluster, createdAt, ...emptyState }
  }
  const relation = saved.clusterId === cluster.clusterId ? compareHistories(saved, cluster) : 'other'
  if (relation === 'older') {
    const message = `${writer.storage.url} continues a promotion or recovery that this cluster has missed`
    const hint =
      'stop the backups of the replaced site; after a restore from snapshots, start a backup in a new directory or prefix'
    throw new CommandError('BACKUP_MISMATCH', message, hint)
  }
  if (relation !== 'other')
    return { ...saved, ...cluster, release: VERSION, foundingId: saved.foundingId ?? cluster.foundingId }
  const nameOf = ({ clusterId, foundingId }: ClusterIdentity): string =>
    saved.clusterId === cluster.clusterId ? `${clusterId} with the founding id ${foundingId}` : clusterId
  const message = `${writer.storage.url} is a backup of the cluster ${nameOf(saved)}, and this is the cluster ${nameOf(cluster)}`
  throw new CommandError('BACKUP_MISMATCH', message, 'give each cluster its own directory or prefix', EXIT_STATUS.usage)
}
