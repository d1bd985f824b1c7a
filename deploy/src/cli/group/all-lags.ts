/**
 * `group lag` without a name: the lag of every group, the largest first.
 *
 * Groups are described concurrently, so that thousands of them take only seconds. Errors for individual groups are
 * reported after the table.
 */
import { type AdminClient, type GroupListing, isStratalogError, StratalogError } from '@stratalog/client'
import { formatCount, mapConcurrently } from '@stratalog/proto'
import { cli } from '@stratalog/proto/terminal-text'
import { CommandError } from '../../diagnostics/command-error.ts'
import { EXIT_STATUS } from '../../diagnostics/exit-status.ts'
import { withClient } from '../cluster/connect.ts'
import { printListing } from '../output/printer.ts'
import { formatDuration } from '../output/quantity.ts'
import { leftColumn, rightColumn } from '../output/table.ts'
import { formatNameList } from '../output/waiting.ts'
import { exceededLimits, type GroupLagOptions, type LagTotal, totalLag } from './group-lag.ts'
import { isSelected, parseTopicSelections, type TopicSelection } from './partition-selection.ts'

const CONCURRENCY = 32

export interface GroupLag extends Pick<GroupListing, 'groupId' | 'state' | 'memberCount'> {
  readonly total: LagTotal
  readonly reasons: readonly string[]
}

interface AllLags {
  readonly lags: readonly GroupLag[]
  /** One error for each coordinator that could not list its groups, and each group that could not be described. */
  readonly errors: readonly StratalogError[]
}

/**
 * Prints the lag of every group.
 * Errors: `LAGGING` (exit status 6) if a group exceeds a limit; a cluster error (exit status 5) if a lag is unknown.
 */
export async function showAllLags(options: GroupLagOptions): Promise<void> {
  const selections = options.topic === undefined ? null : parseTopicSelections(options.topic)
  const { lags, errors } = await withClient(options, ({ admin }) => fetchLags(admin, selections))
  const sorted = lags.toSorted(byLag)
  printListing<GroupLag>(
    sorted,
    [
      leftColumn('GROUP', ({ groupId }) => groupId),
      leftColumn('STATE', ({ state }) => state),
      rightColumn('MEMBERS', ({ memberCount }) => memberCount),
      rightColumn('LAG', ({ total }) => formatCount(total.lagRecords)),
      rightColumn('BEHIND', ({ total }) => (total.lagMs === null ? '-' : formatDuration(total.lagMs))),
      rightColumn('UNCOMMITTED', ({ total }) => total.uncommittedCount),
      rightColumn('UNKNOWN', ({ total }) => total.unknownCount),
      leftColumn('BLOCKED BY', ({ reasons }) => reasons[0] ?? '-'),
    ],
    options.output,
  )
  checkLagLimits(sorted, options)
  throwIfIncomplete(errors)
}

/**
 * Throws if a listing is incomplete. Call it after printing the known entries.
 *
 * @param errors the failures that left entries out of the listing.
 */
export function throwIfIncomplete(errors: readonly StratalogError[]): void {
  const [first] = errors
  if (first === undefined) return
  const texts = formatNameList([...new Set(errors.map(({ message }) => message))])
  throw new StratalogError(first.code, `the list is not complete: ${texts}`, { cause: first, hint: first.hint })
}

function byLag(a: GroupLag, b: GroupLag): number {
  return (
    (b.total.lagMs ?? -1) - (a.total.lagMs ?? -1) ||
    b.total.lagRecords - a.total.lagRecords ||
    (a.groupId < b.groupId ? -1 : 1)
  )
}

async function fetchLags(admin: AdminClient, selections: readonly TopicSelection[] | null): Promise<AllLags> {
  const { groups, errors: listErrors } = await admin.listGroups()
  const lags: GroupLag[] = []
  const errors = [...listErrors]
  await mapConcurrently(groups, CONCURRENCY, async ({ groupId }) => {
    try {
      const { state, members, workerCount, partitions, reasons } = await admin.describeGroup(groupId)
      const chosen = partitions.filter((partition) => selections === null || isSelected(selections, partition))
      if (selections !== null && chosen.length === 0) return
      lags.push({ groupId, state, memberCount: workerCount ?? members.length, total: totalLag(chosen), reasons })
    } catch (error) {
      if (!isStratalogError(error)) throw error
      // The group was deleted after it was listed.
      if (error.code !== 'GROUP_ID_NOT_FOUND') errors.push(error)
    }
  })
  return { lags, errors }
}

function checkLagLimits(lags: readonly GroupLag[], options: GroupLagOptions): void {
  const lagging = lags.flatMap(({ groupId, total }) => {
    const excess = exceededLimits(total, options)
    return excess.length === 0 ? [] : [{ groupId, text: `${groupId} by ${excess.map(({ lag }) => lag).join(' and ')}` }]
  })
  const [worst] = lagging
  if (worst !== undefined) {
    throw new CommandError(
      'LAGGING',
      `${lagging.length} of ${lags.length} groups are too far behind: ${formatNameList(lagging.map(({ text }) => text))}`,
      `inspect the first one: ${cli`group describe ${worst.groupId}`}`,
      EXIT_STATUS.unhealthy,
      { groups: lagging.map(({ groupId }) => groupId).join(',') },
    )
  }
  const unknown = lags.filter(({ total }) => total.unknownCount > 0).map(({ groupId }) => groupId)
  if (unknown.length > 0) {
    throw new StratalogError(
      'LEADER_NOT_AVAILABLE',
      `the lag of ${formatNameList(unknown)} is incomplete: partition leaders do not respond`,
    )
  }
}
