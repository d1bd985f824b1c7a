/**
 * Keeps the cluster manifest current, on the active controller. It is written soon after a change of the
 * metadata or of the schemas. Groups and delayed jobs are checked at the shortest upload interval of any topic. Now and
 * then a check also lists the directory, and replaces what is missing. A cluster without a tiered topic makes no request.
 */
import {
  type BackupCredential,
  type ClusterState,
  ClusterWriter,
  listFoundingIds,
  type Omission,
  type SavedTopic,
  savedGroupsOf,
  saveJobs,
  type WriteFile,
} from '@stratalog/bucket'
import { InvariantError, isStratalogError, messageOf, StratalogError } from '@stratalog/proto'
import { withAbort } from '@stratalog/proto/waiting'
import { historyModeOf } from '../config/remote-storage-rules.ts'
import { describeTopicConfig, resolveTopicConfig } from '../config/topic-config.ts'
import { isTopicStored, type MetadataImage } from '../metadata/metadata-image.ts'
import type { SecurityImage } from '../metadata/security-image.ts'
import { isInternalTopic } from '../metadata/topic-name.ts'
import { Semaphore } from '../runtime/semaphore.ts'
import { definitionOf, listDeletedHistories, type TopicDefinition } from './deleted-histories.ts'
import { CHECK_INTERVAL_MS } from './history-checks.ts'
import { SchemaUploads } from './schema-uploads.ts'
import type { SharedTiering } from './shared-tiering.ts'
import type { TieringHost } from './tiering-types.ts'

const USERS_OMITTED: Omission = {
  code: 'USERS_NOT_SAVED',
  topicId: null,
  message: 'users were not saved, because remote.storage.save.users was false',
  hint: 'add them with `stratalog user add`',
}

const ACTIVITY = 'saving the cluster manifest'
const PAUSE_MS_MIN = 5000
/** The pause after a save is this multiple of its duration, which bounds the load in a large cluster. */
const PAUSE_FACTOR = 10
const PAUSE_MS_MAX = 60_000
/** Elections of coordinators make single attempts fail, so only this many in a row are reported. */
const REPORTED_FAILURE_COUNT = 3

/** What is created for each epoch in which this broker is the active controller. */
interface ControllerTerm {
  readonly writer: ClusterWriter
  readonly schemas: SchemaUploads
}

export class ClusterUploads {
  readonly #shared: SharedTiering
  readonly #turn = new Semaphore(1)
  #term: ControllerTerm | null = null
  /** The metadata at the last save of this writer. */
  #savedImage: MetadataImage | null = null
  #savedSchemaRevision: object | null = null
  /** Whether the last manifest of this writer lists a tiered topic, even a deleted one. */
  #listsTieredTopic = false
  #hasCheckedFoundings = false
  #failureCount = 0
  /** These are in monotonic time. */
  #verifiedAtMs = 0
  #notBeforeMs = 0
  #checkAtMs = 0

  constructor(shared: SharedTiering) {
    this.#shared = shared
  }

  /** Starts a save if one is due. */
  tick(): void {
    const { host, track } = this.#shared
    if (host.controllerEpoch() === null) return
    const { schemas } = this.#currentTerm()
    if (schemas.isPollDue && (this.#listsTieredTopic || this.#shortestIntervalMs(host.image()) !== null)) schemas.poll()
    const nowMs = host.clock.monotonicMs()
    if (nowMs < this.#notBeforeMs || schemas.isLoading) return
    const isChanged = host.image() !== this.#savedImage || schemas.revision !== this.#savedSchemaRevision
    if (!isChanged && nowMs < this.#checkAtMs) return
    this.#notBeforeMs = Number.POSITIVE_INFINITY
    void track(this.#saveInBackground())
  }

  /**
   * Saves the current state. Errors: NOT_CONTROLLER; the bucket's and the coordinators'; the registry's, after everything
   * else has been saved.
   */
  async sync(overwrites = false): Promise<void> {
    const cause = await this.#currentTerm().schemas.catchUp()
    await this.#turn.run(() => this.#save('always', overwrites))
    if (cause === null) return
    const code = isStratalogError(cause) ? cause.code : 'SCHEMA_REGISTRY_UNAVAILABLE'
    throw new StratalogError(code, `it may lack the latest schemas: ${messageOf(cause)}`, { cause })
  }

  /** Replaces the cluster manifest if it is missing. A failure is reported as a problem. */
  async checkNow(): Promise<void> {
    const { host } = this.#shared
    if (host.controllerEpoch() === null || !this.#listsTieredTopic) return
    try {
      const isIntact = await this.#turn.run(() => this.#currentTerm().writer.verify())
      if (!isIntact) await this.#turn.run(() => this.#save('if-due'))
    } catch (error) {
      if (!isStratalogError(error)) throw error
      if (error.code === 'NOT_CONTROLLER') return
      this.#shared.problems.record(ACTIVITY, error)
      this.#checkAtMs = 0
    }
  }

  async #saveInBackground(): Promise<void> {
    const { clock, onFatal } = this.#shared.host
    const startMs = clock.monotonicMs()
    try {
      await this.#turn.run(() => this.#save('if-due'))
    } catch (error) {
      if (error instanceof InvariantError) onFatal(error)
      else if (!isStratalogError(error, 'NOT_CONTROLLER') && ++this.#failureCount >= REPORTED_FAILURE_COUNT)
        this.#shared.problems.record(ACTIVITY, error)
    }
    const nowMs = clock.monotonicMs()
    this.#notBeforeMs = nowMs + Math.min(PAUSE_MS_MAX, Math.max(PAUSE_MS_MIN, PAUSE_FACTOR * (nowMs - startMs)))
  }

  /** @param verifies when to list the directory first. */
  async #save(verifies: 'always' | 'if-due', overwrites = false): Promise<void> {
    const { host, signal } = this.#shared
    const { writer, schemas } = this.#currentTerm()
    const image = host.image()
    const schemaRevision = schemas.revision
    const intervalMs = this.#shortestIntervalMs(image)
    if (intervalMs !== null || this.#listsTieredTopic) {
      if (!this.#hasCheckedFoundings) await this.#warnOfOtherFoundings()
      const nowMs = host.clock.monotonicMs()
      if (verifies === 'always' || nowMs - this.#verifiedAtMs >= CHECK_INTERVAL_MS) {
        await writer.verify(overwrites)
        this.#verifiedAtMs = nowMs
      }
      let listsTieredTopic = false
      await writer.save(async (writeFile, earlier) => {
        const state = await collectClusterState(host, this.#shared.options.savesUsers, writeFile, signal)
        listsTieredTopic = state.topics.some(({ isTiered }) => isTiered)
        const saved = await schemas.collect(writeFile, earlier)
        return { ...state, ...saved, omissions: [...state.omissions, ...saved.omissions] }
      })
      this.#listsTieredTopic = listsTieredTopic
    }
    if (writer === this.#term?.writer) this.#savedImage = image
    this.#savedSchemaRevision = schemaRevision
    this.#checkAtMs = host.clock.monotonicMs() + (intervalMs ?? PAUSE_MS_MAX)
    this.#failureCount = 0
    this.#shared.problems.record(ACTIVITY, null)
  }

  /** Only warns, because a cluster that is restored from a bucket may have the id of the lost one. Errors: the bucket's. */
  async #warnOfOtherFoundings(): Promise<void> {
    const { host, signal } = this.#shared
    const clusterId = host.image().clusterId!
    const foundingIds = await listFoundingIds(this.#shared.options.bucket, clusterId, { signal })
    this.#hasCheckedFoundings = true
    if (foundingIds.length === 0 || foundingIds.includes(host.foundingId())) return
    const hint = 'Unless this cluster replaces that one, see "The cluster was bootstrapped twice" in docs/runbook.md.'
    host.logger.warn({ clusterId, foundingIds, hint }, 'the bucket has the state of an earlier cluster with this id')
  }

  /** Returns null if no topic is tiered. */
  #shortestIntervalMs({ topicsById }: MetadataImage): number | null {
    let shortestMs: number | null = null
    for (const { name, configs } of topicsById.values()) {
      const { remoteStorage, remoteUploadIntervalMs } = resolveTopicConfig(configs, this.#shared.host.topicDefaults)
      if (remoteStorage === 'true' && !isInternalTopic(name))
        shortestMs = Math.min(shortestMs ?? remoteUploadIntervalMs, remoteUploadIntervalMs)
    }
    return shortestMs
  }

  #currentTerm(): ControllerTerm {
    const { host, options, signal } = this.#shared
    const { bucket, deleteDelayMs } = options
    const epoch = host.controllerEpoch()
    if (epoch === null) throw new StratalogError('NOT_CONTROLLER')
    if (this.#term?.writer.epoch === epoch) return this.#term
    const cluster = { clusterId: host.image().clusterId!, foundingId: host.foundingId() }
    const nowMs = (): number => host.clock.nowMs()
    this.#savedImage = null
    const log = host.controllerLeadership()
    const writer = new ClusterWriter({ bucket, cluster, epoch, deleteDelayMs, nowMs, signal, log })
    this.#term = { writer, schemas: new SchemaUploads(this.#shared) }
    return this.#term
  }
}

/**
 * Collects what the cluster manifest saves: the state that a backup has, other than records and schemas.
 *
 * Errors: those of the coordinators, the key-value store and `writeFile`.
 */
async function collectClusterState(
  host: TieringHost,
  savesUsers: boolean,
  writeFile: WriteFile,
  signal: AbortSignal,
): Promise<ClusterState> {
  const coordinators = host.coordinators()
  const groupEntries = await withAbort(coordinators.allGroupEntries(), signal, 'SHUTTING_DOWN')
  const image = host.image()
  const existing = [...image.topicsById.values()].filter(({ name }) => !isInternalTopic(name))
  const topics: SavedTopic[] = []
  for (const topic of existing) {
    const pageAfter = (afterId: string) =>
      withAbort(coordinators.delayedJobPage(topic.name, afterId), signal, 'SHUTTING_DOWN')
    const delayedJobs = await saveJobs(pageAfter, writeFile)
    topics.push({ ...savedTopicOf(host, definitionOf(image, topic), null), delayedJobs })
  }
  const { security } = image
  const users = await writeFile(Buffer.from(`${JSON.stringify(savesUsers ? credentialsOf(security) : [])}\n`))
  return {
    topics: [...topics, ...(await deletedTopicsOf(host, image))],
    groups: [...savedGroupsOf(groupEntries, new Map(existing.map(({ topicId, name }) => [topicId, name]))).values()],
    access: { users, acls: Array.from(security.acls.values(), ({ id: _, ...acl }) => acl), quotas: quotasOf(security) },
    settings: Array.from(image.brokerSettings, ([scope, settings]) => ({
      brokerId: scope === 'all' ? null : scope,
      settings: Object.fromEntries(settings),
    })),
    omissions: savesUsers || security.credentials.size === 0 ? [] : [USERS_OMITTED],
    brokers: Array.from(image.brokers.values(), ({ host, port }) => ({ host, port })),
  }
}

/** Returns the deleted topics that still have history. */
async function deletedTopicsOf(host: TieringHost, image: MetadataImage): Promise<SavedTopic[]> {
  const retained = Array.from(image.retainedTopics.values(), ({ topic, deletedAtMs }) => {
    return savedTopicOf(host, definitionOf(image, topic), deletedAtMs)
  })
  const purged = (await listDeletedHistories(host.store))
    .filter(({ topicId }) => !isTopicStored(image, topicId))
    .map((deleted) => savedTopicOf(host, deleted, deleted.deletedAtMs))
  return [...retained, ...purged].filter(({ isTiered }) => isTiered)
}

function savedTopicOf({ topicDefaults }: TieringHost, topic: TopicDefinition, deletedAtMs: number | null): SavedTopic {
  const { name, topicId, directoryName, partitionCount, replicationFactor, configs } = topic
  const own = new Map(Object.entries(configs))
  const resolved = resolveTopicConfig(own, topicDefaults)
  const inherited = describeTopicConfig(own, topicDefaults).filter((entry) => entry.source !== 'topic')
  return {
    name,
    topicId,
    directoryName,
    deletedAtMs,
    isTiered: resolved.remoteStorage === 'true',
    isUploading: historyModeOf(resolved) === 'copy',
    partitionCount,
    replicationFactor,
    ...(topic.hasDefaultReplicationFactor && { hasDefaultReplicationFactor: true }),
    configs,
    inheritedConfigs: Object.fromEntries(inherited.map(({ key, value }) => [key, value])),
    delayedJobs: null,
  }
}

function credentialsOf({ credentials }: SecurityImage): BackupCredential[] {
  return Array.from(credentials.values(), ({ user, mechanism, iterations, salt, storedKey, serverKey }) => {
    return { user, mechanism, iterations, salt, storedKey, serverKey }
  })
}

function quotasOf({ quotas }: SecurityImage): object[] {
  const byEntity = new Map<string, { readonly entity: object; readonly quotas: Record<string, number> }>()
  for (const { entity, key, value } of quotas.values()) {
    const saved = { user: entity.user, clientId: entity.clientId, ip: entity.address }
    const id = JSON.stringify(saved)
    byEntity.set(id, { entity: saved, quotas: { ...byEntity.get(id)?.quotas, [key]: value } })
  }
  return [...byEntity.values()]
}
