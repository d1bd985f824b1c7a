/** `stratalog site status` and `stratalog site switch`. */

import type {
  PartitionStandby,
  SiteAdmin,
  SiteDescription,
  SiteStatus,
  SiteSwitch,
  StandbyLag,
} from '@stratalog/client'
import { isStratalogError, StratalogError } from '@stratalog/proto'
import { cli } from '@stratalog/proto/terminal-text'
import { usageError } from '../../diagnostics/command-error.ts'
import { type ClusterOptions, withClient } from '../cluster/connect.ts'
import { printDocument, printDone } from '../output/printer.ts'
import { formatBytes, formatDuration } from '../output/quantity.ts'
import { type Column, leftColumn, renderPairs, renderTable, rightColumn } from '../output/table.ts'
import { type PendingChange, waitUntilDone } from '../output/waiting.ts'
import { printWarning } from '../output/warning.ts'

const PHASES: readonly SiteSwitch['phase'][] = ['copying', 'moving', 'controllers']

const COLUMNS: readonly Column<PartitionStandby>[] = [
  leftColumn('PARTITION', ({ topic, partition }) => `${topic}-${partition}`),
  rightColumn('STANDBY', ({ brokerId }) => brokerId ?? 'none'),
  rightColumn('LAG', ({ lagMs }) => (lagMs === null ? '?' : formatDuration(lagMs))),
  rightColumn('BYTES', ({ lagBytes }) => (lagBytes === null ? '?' : formatBytes(lagBytes))),
  leftColumn('STATE', ({ state }) => state),
]

export async function showSites(options: ClusterOptions): Promise<void> {
  await withClient(options, async ({ admin }) => {
    const status = await describeSites(admin.sites)
    printDocument(status, () => renderSites(status, Date.now()), options.output)
    if (status.sites.length !== 1) return
    const { brokers } = await admin.describeCluster()
    const ids = brokers.filter(({ site }) => !site).map(({ brokerId }) => brokerId)
    if (ids.length === 0) return
    const message = `broker.site is not set on ${ids.length === 1 ? 'broker' : 'brokers'} ${ids.join(',')}`
    printWarning({ code: 'SITE_NOT_SET', message, hint: 'set it on all brokers before adding a site' }, options.output)
  })
}

function describeSites(sites: SiteAdmin): Promise<SiteStatus> {
  return sites.describe().catch((cause: unknown) => {
    if (!isStratalogError(cause) || !cause.retriable) throw cause
    const hint = `A standby broker that has restarted serves no clients until it reaches the controllers: see "The active site is lost" in docs/runbook.md. ${cause.hint}`
    throw new StratalogError(cause.code, cause.message, { cause, hint })
  })
}

/** Errors: `BLOCKED` if the switch needs an operator, or was reversed. */
export async function switchSite(site: string, options: ClusterOptions & { readonly wait: boolean }): Promise<void> {
  await withClient(options, async ({ admin: { sites } }) => {
    const before = await describeSites(sites)
    const names = before.sites.map(({ name }) => name)
    if (names.length > 0 && !names.includes(site))
      throw usageError(`there is no site ${site}`, `give ${names.join(' or ')}`)
    // A blocked switch may have no controller to accept the command again.
    const isBlocked = before.switch?.to === site && before.switch.hint !== null
    if (!isBlocked || !options.wait) await sites.switch(site)
    const status = await (options.wait ? waitUntilDone(pendingSwitch(sites, site)) : sites.describe())
    const sentence = hasSwitched(status, site)
      ? `site ${site} is active`
      : `switching to site ${site}; see the progress with: stratalog site status`
    printDone(sentence, status, options.output)
  })
}

function hasSwitched(status: SiteStatus, site: string): boolean {
  return status.switch === null && status.sites.some(({ name, isActive }) => isActive && name === site)
}

function pendingSwitch(sites: SiteAdmin, site: string): PendingChange<SiteStatus> {
  let progress: SiteStatus['switch'] = null
  return {
    poll: async () => {
      const status = await sites.describe()
      progress = status.switch
      return hasSwitched(status, site) ? status : null
    },
    explain: async () =>
      progress?.to === site
        ? { reason: switchText(progress), hint: progress.hint }
        : { reason: `the switch to site ${site} was reversed`, hint: 'run the command again to start a new switch' },
  }
}

/** @param nowMs ms since 1970. */
function renderSites({ brokerId, sites, standby, switch: progress }: SiteStatus, nowMs: number): string {
  const [activeSite, standbySite] = sites
  if (activeSite === undefined) return 'the cluster has no sites: no broker has the setting broker.site\n'
  const pairs: [string, string][] = [
    ['active site', siteText(activeSite, nowMs)],
    ['standby site', standbySite === undefined ? 'none' : siteText(standbySite, nowMs)],
    ...(standby === null ? [] : lagPairs(standby)),
  ]
  if (progress !== null) pairs.push(['switch', `to site ${progress.to}, ${switchText(progress)}`])
  if (progress?.hint) pairs.push(['hint', progress.hint])
  if (standbySite !== undefined && activeSite.unreachableBrokerIds.length === activeSite.brokerIds.length) {
    pairs.push(
      ['warning', `broker ${brokerId} cannot reach the active site, which may still accept writes`],
      ['hint', `if it is lost, \`${cli`site promote ${standbySite.name} --dry-run`}\` shows what has survived`],
    )
    return renderPairs(pairs)
  }
  const worst = standby?.worstPartitions ?? []
  return `${renderPairs(pairs)}${worst.length === 0 ? '' : `\n${renderTable(COLUMNS, worst)}`}`
}

function switchText({ phase, obstacle }: SiteSwitch): string {
  return `phase ${PHASES.indexOf(phase) + 1} of ${PHASES.length} (${phase}): ${obstacle}`
}

function siteText(site: SiteDescription, nowMs: number): string {
  const { name, brokerIds, unreachableBrokerIds, unreachableSinceAtMs: sinceMs } = site
  const members = `${name}, ${brokerIds.length === 1 ? 'broker' : 'brokers'} ${brokerIds.join(',')}`
  if (unreachableBrokerIds.length === 0) return members
  const duration = sinceMs === null ? '' : ` for ${formatDuration(Math.max(0, nowMs - sinceMs))}`
  return `${members} (${unreachableBrokerIds.join(',')} unreachable${duration})`
}

function lagPairs(standby: StandbyLag): [string, string][] {
  const { partitionCount, missingCount, unknownCount, metadata } = standby
  const counts = [
    ...(unknownCount > 0 ? [`${unknownCount} without a reachable leader`] : []),
    // Only a leader knows whether its standby replica exists.
    ...(missingCount > 0 || unknownCount === 0 ? [`${missingCount} without a standby replica`] : []),
  ]
  return [
    ['lag', lagText(standby)],
    ['metadata lag', lagText(metadata)],
    ['partitions', `${partitionCount}, of which ${counts.join(', ')}`],
  ]
}

function lagText({ lagMs, lagBytes }: StandbyLag | PartitionStandby): string {
  return lagMs === null || lagBytes === null ? 'unknown' : `${formatDuration(lagMs)}, ${formatBytes(lagBytes)}`
}
