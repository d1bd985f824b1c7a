/** The subcommands of `stratalog group`, except `seek`. */

import {
  type AdminClient,
  type Client,
  delay,
  type GroupDescription,
  type GroupListing,
  type GroupState,
  isStratalogError,
  StratalogError,
} from '@stratalog/client'
import { formatCount, pluralize } from '@stratalog/proto'
import { cli } from '@stratalog/proto/terminal-text'
import { CommandError, usageError } from '../../diagnostics/command-error.ts'
import { EXIT_STATUS } from '../../diagnostics/exit-status.ts'
import { type ClusterOptions, withClient } from '../cluster/connect.ts'
import { confirm } from '../confirm.ts'
import { LiveScreen } from '../output/live-screen.ts'
import { type OutputFormat, printDocument, printDone, printListing } from '../output/printer.ts'
import { writeOutput } from '../output/standard-streams.ts'
import { leftColumn, renderTable, rightColumn } from '../output/table.ts'
import { ShutdownSignal } from '../shutdown-signal.ts'
import { showAllLags, throwIfIncomplete } from './all-lags.ts'
import { withGroupSuggestion } from './find-group.ts'
import { exceededLimits, type GroupLagOptions, type LagTotal, totalLag } from './group-lag.ts'
import { formatGroupType, lagText, partitionColumns, reasonsText, renderGroup } from './group-text.ts'
import { formatTopicPartitions, groupByTopic, isSelected, parseTopicSelections } from './partition-selection.ts'

interface Snapshot {
  readonly group: GroupDescription
  /** When the snapshot was taken, in ms on the monotonic clock. */
  readonly atMs: number
}

/** Prints the groups of all coordinators that responded, and then throws if any coordinator did not. */
export async function listGroups(options: ClusterOptions & { readonly state?: readonly GroupState[] }): Promise<void> {
  const { state: states, output } = options
  const { groups, errors } = await withClient(options, ({ admin }) => admin.listGroups(states && { states }))
  printListing<GroupListing>(
    groups,
    [
      leftColumn('GROUP', ({ groupId }) => groupId),
      leftColumn('STATE', ({ state }) => state),
      rightColumn('MEMBERS', ({ memberCount }) => memberCount),
      rightColumn('COORDINATOR', ({ coordinatorId }) => coordinatorId),
      leftColumn('TYPE', formatGroupType),
    ],
    output,
  )
  throwIfIncomplete(errors)
}

export async function describeGroup(
  groupId: string,
  options: ClusterOptions<'watch'> & { readonly interval: number },
): Promise<void> {
  const { output } = options
  if (options.watch === undefined) {
    const group = await withClient(options, ({ admin }) => describe(admin, groupId))
    printDocument(group, () => renderGroup(group, Date.now()), output)
    return
  }
  using shutdown = new ShutdownSignal()
  await withClient(options, (client) => watchGroup(client, groupId, options, shutdown.signal))
}

/**
 * Prints the lag of one group, or of all groups if `groupId` is undefined.
 * Errors: `LAGGING` (exit status 6) if the lag exceeds a limit; LEADER_NOT_AVAILABLE (status 5) if it is unknown.
 */
export async function showLag(groupId: string | undefined, options: GroupLagOptions): Promise<void> {
  if (groupId === undefined) return await showAllLags(options)
  const selections = options.topic === undefined ? null : parseTopicSelections(options.topic)
  const group = await withClient(options, ({ admin }) => describe(admin, groupId))
  const partitions = group.partitions.filter((partition) => selections === null || isSelected(selections, partition))
  if (selections !== null && partitions.length === 0) throw nothingSelectedError(groupId, options.topic ?? [])
  const total = totalLag(partitions)
  printDocument(
    { groupId, total, partitions, reasons: group.reasons },
    () => renderLag(group, partitions, total),
    options.output,
  )
  checkLag(groupId, total, options)
}

export async function deleteOffsets(
  groupId: string,
  options: ClusterOptions<'yes'> & { readonly topic: readonly string[] },
): Promise<void> {
  const selections = parseTopicSelections(options.topic)
  await withClient(options, async ({ admin }) => {
    const all = await withGroupSuggestion(admin, groupId, admin.fetchOffsets(groupId))
    const offsets = all.filter((partition) => partition.offset !== null && isSelected(selections, partition))
    if (offsets.length === 0) throw nothingSelectedError(groupId, options.topic)
    const partitionsText = formatTopicPartitions(offsets)
    const warning = `This deletes the committed offsets of group ${groupId} for ${partitionsText}.`
    await confirm({ warning, name: groupId, declinedMessage: 'no offsets were deleted' }, options.yes === true)
    const outcomes = await admin.deleteOffsets(groupId, groupByTopic(offsets))
    const failed = outcomes.find(({ error }) => error !== null)
    if (failed?.error) throw failed.error
    const deleted = offsets.map(({ topic, partition, offset }) => ({ topic, partition, offset }))
    printDone(`deleted the offsets of group ${groupId} for ${partitionsText}`, { groupId, deleted }, options.output)
  })
}

export async function deleteGroup(groupId: string, options: ClusterOptions<'yes'>): Promise<void> {
  const warning = `This deletes group ${groupId} and its committed offsets.`
  await confirm({ warning, name: groupId, declinedMessage: `group ${groupId} was not deleted` }, options.yes === true)
  await withClient(options, ({ admin }) => withGroupSuggestion(admin, groupId, admin.deleteGroup(groupId)))
  printDone(`deleted group ${groupId}`, { deleted: true, groupId }, options.output)
}

function describe(admin: AdminClient, groupId: string): Promise<GroupDescription> {
  return withGroupSuggestion(admin, groupId, admin.describeGroup(groupId))
}

function renderLag(group: GroupDescription, partitions: GroupDescription['partitions'], total: LagTotal): string {
  return `${renderTable(partitionColumns(group, Date.now()), partitions)}total: ${lagText(total)}\n${reasonsText(group.reasons)}`
}

function checkLag(groupId: string, total: LagTotal, limits: GroupLagOptions): void {
  const { lagRecords, lagMs, unknownCount } = total
  const excess = exceededLimits(total, limits).map(({ lag, limit }) => `${lag}, more than ${limit}`)
  if (excess.length > 0) {
    throw new CommandError(
      'LAGGING',
      `group ${groupId} is behind by ${excess.join(', and by ')}`,
      `find the cause: ${cli`group describe ${groupId}`}`,
      EXIT_STATUS.unhealthy,
      { lagRecords: String(lagRecords), ...(lagMs === null ? {} : { lagMs: String(lagMs) }) },
    )
  }
  if (unknownCount > 0) {
    const text = `the lag of ${pluralize(unknownCount, 'partition')} is not known: no leader responds`
    throw new StratalogError('LEADER_NOT_AVAILABLE', text)
  }
}

function nothingSelectedError(groupId: string, topicArguments: readonly string[]): Error {
  return usageError(
    `group ${groupId} has no committed offsets for ${topicArguments.join(', ')}`,
    `list its offsets: ${cli`group describe ${groupId}`}`,
  )
}

/**
 * `group describe --watch`: refreshes the description periodically, and continues after retriable errors.
 * Shows the group until the signal is aborted. Rejects on a non-retriable error, such as GROUP_ID_NOT_FOUND.
 */
async function watchGroup(
  { admin }: Client,
  groupId: string,
  { interval: intervalMs, output }: { readonly interval: number; readonly output: OutputFormat },
  signal: AbortSignal,
): Promise<void> {
  using screen = new LiveScreen(process.stdout)
  let last: Snapshot | null = null
  for (;;) {
    try {
      const group = await withGroupSuggestion(admin, groupId, admin.describeGroup(groupId, { signal }))
      const snapshot = { group, atMs: performance.now() }
      if (output === 'table') screen.draw(renderPage(snapshot, last, null))
      else writeOutput(`${JSON.stringify(group)}\n`)
      last = snapshot
    } catch (error) {
      if (signal.aborted) return
      if (!isStratalogError(error) || !error.retriable) throw error
      if (output === 'table') screen.draw(last === null ? `${errorText(error)}\n` : renderPage(last, null, error))
    }
    await delay(intervalMs, signal).catch(() => undefined)
    if (signal.aborted) return
  }
}

function renderPage(snapshot: Snapshot, before: Snapshot | null, error: StratalogError | null): string {
  const rate = before === null ? '-' : `${formatCount(commitRate(before, snapshot))} records/s committed`
  const pairs: [string, string][] = [['progress', error === null ? rate : errorText(error)]]
  return renderGroup(snapshot.group, Date.now(), pairs)
}

function errorText(error: StratalogError): string {
  return `retrying: ${error.code}: ${error.message}`
}

/** Records committed per second; a partition whose committed offset moved backwards counts as 0. */
function commitRate(before: Snapshot, after: Snapshot): number {
  const offsets = new Map(
    before.group.partitions.map((each) => [`${each.topic}-${each.partition}`, each.committedOffset]),
  )
  const records = after.group.partitions.reduce((sum, { topic, partition, committedOffset }) => {
    const from = offsets.get(`${topic}-${partition}`) ?? null
    return from === null || committedOffset === null ? sum : sum + Math.max(0, committedOffset - from)
  }, 0)
  return (records * 1000) / Math.max(1, after.atMs - before.atMs)
}
