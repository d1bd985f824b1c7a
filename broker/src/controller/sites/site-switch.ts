/**
 * The controller's decision to switch the active site. The planner then advances the switch (../planner/site-planner.ts). Pure.
 *
 * ```
 *  phase        active site  ends when
 *  copying      the old one  each partition has as many standbys as voters, and they have caught up
 *  moving       the new one  each partition has been moved to its standbys; the former voters are standbys
 *  controllers  the new one  the voters of the metadata log are in the new site
 * ```
 * All state is in the metadata, so a new active controller continues a switch.
 */

import { StratalogError } from '@stratalog/proto'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import type { MetadataRecord, Sites } from '../../metadata/metadata-records.ts'
import { standbySiteBrokers, standbySiteOf } from '../../metadata/sites.ts'
import { accepted, type CommandOf, type Decision, type DecisionContext } from '../commands.ts'
import { unavailability } from '../placement.ts'

/** Starts, cancels or reverses a switch. Writes no records if the site is active, or becoming so. */
export function decideSwitchSite(
  image: MetadataImage,
  { site }: CommandOf<'switch-site'>,
  context: DecisionContext,
): Decision {
  const { isBrokerUp } = context
  const { active, switch: current } = image.sites
  if (site === (current?.to ?? active)) return accepted([])
  if (site === active) return accepted([sitesRecord(active, null)])
  const standby = standbySiteOf(image)
  if (site !== standby) {
    const known = standby === null ? 'the cluster has no standby site' : `the sites are ${active} and ${standby}`
    const text = `there is no site ${JSON.stringify(site.slice(0, 80))}: ${known}`
    return new StratalogError('INVALID_REQUEST', text, { hint: 'See docs/sites.md.', metadata: { field: 'site' } })
  }
  const staying = standbySiteBrokers(image).filter(({ isDecommissioning }) => !isDecommissioning)
  if (!standbySiteBrokers(image).some(isBrokerUp)) return refusal(`no broker of site ${site} is up`)
  // A reversal copies nothing, and must be possible although a broker has failed.
  if (current !== null)
    return checkSize(image, site, staying.length) ?? accepted([sitesRecord(site, { to: site, phase: 'moving' })])
  // An initial controller can register only in the active site, and the planner cannot replace it before it has.
  const unregistered = image.controllers.find(({ brokerId }) => !image.brokers.has(brokerId))
  if (unregistered !== undefined) {
    const text = `controller ${unregistered.brokerId} has not joined the cluster yet`
    const details = { hint: 'Start it before you switch sites.', metadata: { field: 'site' } }
    return new StratalogError('INVALID_REQUEST', text, details)
  }
  const reasons = staying.flatMap((broker) => unavailability(broker, context) ?? [])
  return (
    checkSize(image, site, staying.length - reasons.length, reasons) ??
    accepted([sitesRecord(active, { to: site, phase: 'copying' })])
  )
}

/** @param reasons why the other brokers of the site are not available. */
function checkSize(
  image: MetadataImage,
  site: string,
  brokerCount: number,
  reasons: readonly string[] = [],
): StratalogError | null {
  const size = `site ${site} has ${brokerCount} available broker${brokerCount === 1 ? '' : 's'}`
  const why = reasons.length === 0 ? '' : `: ${reasons.join(', ')}`
  for (const { name, partitions } of image.topicsById.values()) {
    for (const { replicas, target } of partitions) {
      const factor = (target ?? replicas).length
      if (factor > brokerCount) return refusal(`${size}, but topic ${name} has replication factor ${factor}${why}`)
    }
  }
  const controllerCount = image.controllers.length
  return controllerCount > brokerCount
    ? refusal(`${size}, but the cluster has ${controllerCount} controllers${why}`)
    : null
}

function refusal(text: string): StratalogError {
  const hint =
    'Start or add brokers in that site. Those that are drained, being decommissioned or out of disk space do not count.'
  return new StratalogError('INVALID_REQUEST', text, { hint, metadata: { field: 'site' } })
}

export function sitesRecord(active: string | null, siteSwitch: Sites['switch']): MetadataRecord {
  return { type: 'sites-changed', sites: { active, switch: siteSwitch } }
}
