/** Collects what the cluster manifest saves: the state that a backup has, other than records and schemas. */
import {
  type BackupCredential,
  type ClusterState,
  type Omission,
  type SavedTopic,
  savedGroupsOf,
  saveJobs,
  type WriteFile,
} from '@stratalog/bucket'
import { withAbort } from '@stratalog/proto/waiting'
import { historyModeOf } from '../config/remote-storage-rules.ts'
import { describeTopicConfig, resolveTopicConfig } from '../config/topic-config.ts'
import { isTopicStored, type MetadataImage } from '../metadata/metadata-image.ts'
import type { SecurityImage } from '../metadata/security-image.ts'
import { isInternalTopic } from '../metadata/topic-name.ts'
import { definitionOf, listDeletedHistories, type TopicDefinition } from './deleted-histories.ts'
import type { TieringHost } from './tiering-types.ts'

const USERS_OMITTED: Omission = {
  code: 'USERS_NOT_SAVED',
  topicId: null,
  message: 'users were not saved, because remote.storage.save.users was false',
  hint: 'add them with `stratalog user add`',
}

/** Errors: those of the coordinators, the key-value store and `writeFile`. */
export async function collectClusterState(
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
  const inherited = describeTopicConfig(own, topicDefaults).filter(({ source }) => source !== 'topic')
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
