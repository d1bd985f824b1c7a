/**
 * `stratalog bucket remove-cluster`: deletes the history of a lost cluster, which no broker would ever delete.
 *
 * An idle cluster writes nothing to its bucket, and a running one may be unreachable from here. So the cluster counts as
 * lost only if both signs agree: none of its brokers accepts a connection, and it has not written for a while.
 */
import {
  deleteKeys,
  listClusterManifests,
  listObjects,
  type ObjectStore,
  openStore,
  parsePathOrUrl,
} from '@stratalog/bucket'
import { type Client, formatAddress } from '@stratalog/client'
import { formatCount, mapConcurrently, pluralize } from '@stratalog/proto'
import { formatNames } from '../../backup/backup-summary.ts'
import { selectCluster } from '../../backup/tiered-source.ts'
import { CommandError } from '../../diagnostics/command-error.ts'
import { type ClusterOptions, withClient } from '../cluster/connect.ts'
import { probeConnection } from '../cluster/probe-connection.ts'
import { confirm } from '../confirm.ts'
import { printDocument, printDone } from '../output/printer.ts'
import { formatBytes, formatDuration } from '../output/quantity.ts'
import { type Column, leftColumn, renderTable, rightColumn } from '../output/table.ts'
import { printWarning } from '../output/warning.ts'
import { type ClusterHistory, findBorrowers, readClusterHistory } from './cluster-history.ts'

export interface RemoveClusterOptions extends ClusterOptions<'dryRun' | 'yes'> {
  /** A cluster id or a founding id. */
  readonly clusterId: string
  /** In ms. */
  readonly idleFor: number
  readonly reusedAddress?: readonly string[]
}

interface RemovedTopic {
  readonly topic: string
  readonly topicId: string
  readonly objectCount: number
  readonly bytes: number
  /** Whether the cluster that the command is connected to has a topic of this name. */
  readonly isInThisCluster: boolean
}

const DELETED_PAGE_KEYS_MAX = 1000

const COLUMNS: readonly Column<RemovedTopic>[] = [
  leftColumn('TOPIC', ({ topic }) => topic),
  rightColumn('OBJECTS', ({ objectCount }) => formatCount(objectCount)),
  rightColumn('SIZE', ({ bytes }) => formatBytes(bytes)),
  leftColumn('IN THIS CLUSTER', ({ isInThisCluster }) => (isInThisCluster ? 'yes' : 'no')),
]

/** Errors: HISTORY_IN_USE; USAGE; those of the cluster and the store. */
export async function removeCluster(url: string, options: RemoveClusterOptions): Promise<void> {
  const bucket = openStore(parsePathOrUrl(url))
  try {
    await withClient(options, (client) => confirmAndRemove(client, bucket, options))
  } finally {
    await bucket.close()
  }
}

async function confirmAndRemove(client: Client, bucket: ObjectStore, options: RemoveClusterOptions): Promise<void> {
  const { clusterId: name, output, dryRun, yes } = options
  const printOutcome = (line: string): void => {
    if (output === 'table') printDone(line, null, output)
  }
  let history = await findRemovable(client, bucket, options)
  const { manifest, topics, state } = history
  const { clusterId, foundingId } = manifest
  const existing = new Set((await client.admin.listTopics()).map((topic) => topic.name))
  const rows = topics.map(({ name: topic, location: { topicId }, objectCount, bytes }) => {
    return { topic, topicId, objectCount, bytes, isInThisCluster: existing.has(topic) }
  })
  const objectCount = rows.reduce((sum, row) => sum + row.objectCount, state.objectCount)
  const bytes = rows.reduce((sum, row) => sum + row.bytes, state.bytes)
  const subject = `${pluralize(objectCount, 'object')} (${formatBytes(bytes)}) of cluster ${clusterId} in ${bucket.url}`
  const text = `${renderTable(COLUMNS, rows)}with the saved groups, schemas and settings: ${subject}\n`
  printDocument({ url: bucket.url, clusterId, foundingId, topics: rows, objectCount, bytes }, () => text, output)
  if (manifest.brokers === undefined) {
    const message = `cluster ${clusterId} has not saved the addresses of its brokers, so it may be running but idle`
    printWarning({ code: 'BROKERS_UNKNOWN', message, hint: 'make sure that all its brokers are gone' }, output)
  }
  if (dryRun) return printOutcome('nothing was deleted (--dry-run)')
  const warning = `This permanently deletes ${subject}. The cluster can then no longer be restored from there.`
  await confirm({ warning, name, declinedMessage: `the history of cluster ${clusterId} was not deleted` }, yes === true)
  // The user may have taken long to answer.
  if (!yes) history = await findRemovable(client, bucket, options)
  await deleteHistory(bucket, history)
  printOutcome(`deleted the history of cluster ${clusterId}`)
}

/** Errors: HISTORY_IN_USE unless the cluster is lost and nothing needs its history. */
async function findRemovable(
  client: Client,
  bucket: ObjectStore,
  options: RemoveClusterOptions,
): Promise<ClusterHistory> {
  const { clusterId, foundingId = null, brokers } = await client.admin.describeCluster()
  const stored = await listClusterManifests(bucket)
  const lost = selectCluster(bucket.url, stored, options.clusterId)
  const others = stored.filter((each) => each !== lost)
  const mayBeSame = foundingId === null || lost.foundingId === null || lost.foundingId === foundingId
  if (lost.clusterId === clusterId && mayBeSame) {
    throw inUseError(
      `cluster ${clusterId} is running: this command is connected to it`,
      'name the cluster that was lost',
    )
  }
  const sharesClusterId = lost.clusterId === clusterId || others.some((other) => other.clusterId === lost.clusterId)
  const history = await readClusterHistory(bucket, lost, sharesClusterId)
  const ownAddresses = brokers.flatMap(({ address }) => (address === null ? [] : formatAddress(address)))
  await assertNoBrokerResponds(history, [...ownAddresses, ...(options.reusedAddress ?? [])])
  const borrowers = await findBorrowers(bucket, history, others)
  if (borrowers.length > 0) {
    const message = `restored topics still need the objects of cluster ${lost.clusterId}: ${formatNames(borrowers)}`
    throw inUseError(message, 'wait until their leaders have copied them; `stratalog bucket status` shows any problem')
  }
  assertIdle(history, options.idleFor)
  return history
}

/** It only opens connections, so that no credentials go to an address from the bucket. */
async function assertNoBrokerResponds({ manifest }: ClusterHistory, reusedAddresses: readonly string[]): Promise<void> {
  const saved = (manifest.brokers ?? []).map((broker) => ({ ...broker, brokerId: null }))
  const probed = saved.filter((broker) => !reusedAddresses.includes(formatAddress(broker)))
  const results = await mapConcurrently(probed, async (broker) => (await probeConnection(broker)) === null)
  const listening = probed.filter((_, index) => results[index]).map(formatAddress)
  if (listening.length === 0) return
  const message = `cluster ${manifest.clusterId} may be running: its brokers' addresses accept connections: ${formatNames(listening)}`
  throw inUseError(
    message,
    'stop its brokers; if another server has taken over an address, name it with --reused-address',
  )
}

function assertIdle({ manifest, topics, state }: ClusterHistory, idleMsMin: number): void {
  const modifiedMs = topics.reduce((latest, topic) => Math.max(latest, topic.modifiedMs), state.modifiedMs)
  if (Math.max(0, Date.now() - modifiedMs) >= idleMsMin) return
  const message = `cluster ${manifest.clusterId} may be running: its history was written at ${new Date(modifiedMs).toISOString()}, less than ${formatDuration(idleMsMin)} ago`
  throw inUseError(message, 'wait, or lower --idle-for if you know that all its brokers are gone')
}

/**
 * A cluster is found by its manifest, and only while it has a topic. So that an interrupted run can be repeated, one key
 * of a topic and the current manifest are deleted last.
 */
async function deleteHistory(bucket: ObjectStore, { manifest, topics, state }: ClusterHistory): Promise<void> {
  const manifestKey = `${state.prefix}${manifest.stamp}.json`
  let topicKey: string | undefined
  let keys: string[] = []
  for (const { prefix } of [...topics, state]) {
    for await (const { key } of listObjects(bucket, prefix)) {
      if (prefix !== state.prefix) topicKey ??= key
      if (key !== topicKey && key !== manifestKey) keys.push(key)
      if (keys.length < DELETED_PAGE_KEYS_MAX) continue
      await deleteKeys(bucket, keys, {})
      keys = []
    }
  }
  await deleteKeys(bucket, keys, {})
  await deleteKeys(bucket, topicKey === undefined ? [manifestKey] : [manifestKey, topicKey], {})
}

function inUseError(message: string, hint: string): CommandError {
  return new CommandError('HISTORY_IN_USE', message, hint)
}
