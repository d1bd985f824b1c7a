/**
 * Verifies the key-value store at startup, and rebuilds what cannot be trusted.
 *
 * | Condition | Groups | Metadata image | Raft state |
 * |---|---|---|---|
 * | `groups-incomplete` | replayed | kept | kept |
 * | `unverified` | replayed | rebuilt from the log | kept |
 * | `corrupt` | replayed | rebuilt from the log | lost: see cluster/lost-votes.ts |
 *
 * Invariant: a broker uses no image that was not built from the metadata log, or protected by the digest since then. A
 * controller therefore decides on the same image as every other broker.
 * Invariant: after a crash at any step, the next start finds the same condition or the completed step.
 */

import { markLostReplicas } from '../cluster/lost-votes.ts'
import { appliedPositionRemovals } from '../coordinator/group-host/group-record-store.ts'
import { contradictionNotice } from '../metadata/committed-records.ts'
import { type RebuiltImage, rebuildImage } from '../metadata/image-rebuild.ts'
import { MetadataError } from '../metadata/metadata-error.ts'
import { haveSameRows } from '../metadata/metadata-rows.ts'
import { MetadataStore } from '../metadata/metadata-store.ts'
import { METADATA_PARTITION, METADATA_TOPIC, METADATA_TOPIC_ID } from '../metadata/metadata-topic.ts'
import { partitionDirectory } from '../partition/replica-directory.ts'
import { RaftGroupStateStore, raftGroupKey } from '../replication/raft-group-state-store.ts'
import type { EventLog } from '../runtime/event-log.ts'
import { DigestedStore } from '../storage/digested-store.ts'
import type { FileSystem } from '../storage/file-system.ts'
import { runsRow, storedRuns, withNewRun } from '../storage/incarnations.ts'
import {
  type KeyValueStore,
  keysWithPrefix,
  type PersistentStore,
  StoreError,
  type StoreOperation,
} from '../storage/key-value-store.ts'
import { readRepairMarker, repairMarkerRow } from '../storage/repair-marker.ts'
import type { CheckpointStorage, StoreCheckpoint } from '../storage/store-checkpoint.ts'
import { DIGEST_KEY, EMPTY_DIGEST, type StoreDigest } from '../storage/store-digest.ts'
import { inspectStore } from '../storage/store-inspection.ts'

export interface OpenStoreOptions {
  readonly brokerId: number
  readonly store: PersistentStore
  readonly checkpoint: CheckpointStorage
  /** Whether a broker is known to have run on this data directory. */
  readonly wasUsed: boolean
  readonly fileSystem: FileSystem
  /** `<data>/metadata`. */
  readonly metadataDirectory: string
  readonly randomBytes: (count: number) => Buffer
  readonly logger: EventLog
  /** Awaited with the id of this start, before that is recorded. */
  readonly onNewRun?: (run: string) => Promise<void>
}

export interface OpenedStore {
  readonly store: KeyValueStore
  /** The ids of the most recent starts, ending with this one. */
  readonly runs: readonly string[]
  /** Describes what was found and repaired, for operators. */
  readonly notices: readonly string[]
}

type VerifiedStore = Omit<OpenedStore, 'runs'>

/** Also records this start. Errors: StoreError, MetadataError, file system errors. */
export async function openStore(options: OpenStoreOptions): Promise<OpenedStore> {
  const checkpoint = await options.checkpoint.read()
  const { store, notices } = await verifyOrRebuild(checkpoint, options)
  for (const notice of notices) options.logger.error({}, notice)
  const runs = withNewRun(await storedRuns(store), options.randomBytes)
  await options.onNewRun?.(runs.at(-1)!)
  // The checkpoint comes first, because a run that only the store names is taken for one of an earlier release.
  await options.checkpoint.replace({ sequence: checkpoint?.sequence ?? 0, runs })
  await store.batch([runsRow(runs)], { sync: true })
  return { store, runs, notices }
}

async function verifyOrRebuild(checkpoint: StoreCheckpoint | null, options: OpenStoreOptions): Promise<VerifiedStore> {
  const condition = await inspectStore(options.store, checkpoint, options.wasUsed)
  if (condition.kind === 'corrupt') return await replaceStore(condition.reason, checkpoint, options)
  if (condition.kind === 'unverified') return await adoptStore(condition.digest, checkpoint, options)
  const store = new DigestedStore(options.store, options.checkpoint, condition.digest)
  if (condition.kind === 'groups-incomplete') {
    options.logger.warn({}, 'the key-value store lacks rows of groups; they are rebuilt from their logs')
    await store.batch(await appliedPositionRemovals(store), { sync: true })
  }
  return { store, notices: [] }
}

/** Gives a store of an earlier release its digest. That release may have run on a corrupt store without noticing. */
async function adoptStore(
  digest: StoreDigest,
  checkpoint: StoreCheckpoint | null,
  options: OpenStoreOptions,
): Promise<VerifiedStore> {
  const store = new DigestedStore(options.store, options.checkpoint, digest)
  const metadata = new MetadataStore(store)
  const stored = await metadata.load().catch((error: unknown) => {
    if (error instanceof MetadataError && error.code === 'METADATA_CORRUPT') return error
    throw error
  })
  if (stored instanceof MetadataError) return await replaceStore(stored.message, checkpoint, options)
  const hasVotes = (await store.get(raftGroupKey(METADATA_TOPIC_ID, METADATA_PARTITION))) !== null
  const rebuilt = await readImage(stored.metadataOffset, options)
  if (!hasVotes && rebuilt.logEnd > 0)
    return await replaceStore('it lacks the Raft state of the metadata log', checkpoint, options)
  // If the log ends early, other brokers supply the rest. Without them, the stored image is the only source.
  const isReplaced = rebuilt.logEnd >= stored.metadataOffset || stored.controllers.length > 1
  const isDifferent = rebuilt.logEnd >= stored.metadataOffset && !haveSameRows(stored, rebuilt.image)
  const marker = (await readRepairMarker(store)) ?? { corruption: null }
  const imageRows = isReplaced ? await metadata.replacementBy(rebuilt.image) : []
  await store.batch([...imageRows, ...(await appliedPositionRemovals(store)), repairMarkerRow(marker)], { sync: true })
  const difference = 'its stored metadata differed from the metadata log, and was rebuilt from that log'
  return { store, notices: [...(isDifferent ? [difference] : []), ...rebuilt.contradictions.map(contradictionNotice)] }
}

/** Continues with a new store, because the files of a corrupt one can fail again at any later read. */
async function replaceStore(
  reason: string,
  checkpoint: StoreCheckpoint | null,
  options: OpenStoreOptions,
): Promise<VerifiedStore> {
  const { image, latestImage, runs, contradictions } = await readImage(null, options)
  const localRows = await readableLocalRows(options.store)
  await options.store.setAside()
  const digest = { ...EMPTY_DIGEST, sequence: checkpoint?.sequence ?? 0 }
  const store = new DigestedStore(options.store, options.checkpoint, digest)
  // The logs are intact. Without the ids of its starts, the cluster would take the whole directory for an old copy.
  const knownRuns = [...new Set([...runs, ...(checkpoint?.runs ?? [])])]
  const imageRows = await new MetadataStore(store).replacementBy(image)
  const marker = { corruption: reason }
  await store.batch([...localRows, ...imageRows, runsRow(knownRuns), repairMarkerRow(marker)], { sync: true })
  await markLostReplicas(latestImage, marker, { ...options, groupStates: await RaftGroupStateStore.open(store) })
  const notice = `its key-value store was corrupt and was rebuilt from the logs; check the disk: ${reason}`
  return { store, notices: [notice, ...contradictions.map(contradictionNotice)] }
}

function readImage(committedEnd: number | null, options: OpenStoreOptions): Promise<RebuiltImage> {
  const { fileSystem, metadataDirectory, brokerId } = options
  const directory = partitionDirectory(metadataDirectory, METADATA_TOPIC, METADATA_PARTITION)
  return rebuildImage(fileSystem, directory, { brokerId, committedEnd })
}

/** The rows below `local/` name unfinished clean-ups of deleted topics, so even an outdated one is harmless. */
async function readableLocalRows(store: KeyValueStore): Promise<StoreOperation[]> {
  const rows: StoreOperation[] = []
  try {
    for await (const [key, value] of store.iterate(keysWithPrefix('local/')))
      if (key !== DIGEST_KEY) rows.push({ kind: 'put', key, value })
  } catch (error) {
    if (!(error instanceof StoreError)) throw error
  }
  return rows
}
