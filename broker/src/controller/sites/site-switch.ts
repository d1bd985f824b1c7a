/**
 * The controller's decisions that keep replicas and controllers in their sites, and switch the active site. Pure.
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
import { type MetadataImage, sameReplicas } from '../../metadata/metadata-image.ts'
import type { MetadataRecord, Sites } from '../../metadata/metadata-records.ts'
import { brokersWith, roleOf, standbySiteBrokers, standbySiteOf } from '../../metadata/sites.ts'
import { accepted, type CommandOf, type Decision, type DecisionContext, MOVE_COUNT_MAX } from '../commands.ts'
import { acceptsNewReplicas, nextController } from '../placement.ts'
import { SitePlanner } from './site-planner.ts'

/** Starts, cancels or reverses a switch. Writes no records if the site is active, or becoming so. */
export function decideSwitchSite(
  image: MetadataImage,
  { site }: CommandOf<'switch-site'>,
  { isBrokerUp }: DecisionContext,
): Decision {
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
  const availableCount = staying.filter((broker) => acceptsNewReplicas(broker) && isBrokerUp(broker)).length
  return checkSize(image, site, availableCount) ?? accepted([sitesRecord(active, { to: site, phase: 'copying' })])
}

/**
 * Takes the next step towards the placement that the sites require, and advances a switch.
 * Result: isSettled, whether nothing remains to be done until the metadata changes.
 */
export function decideReconcileSites(
  image: MetadataImage,
  { usesReports, quorum }: CommandOf<'reconcile-sites'>,
  context: DecisionContext,
): Decision {
  const { active, switch: current } = image.sites
  const step = (records: readonly MetadataRecord[]): Decision => accepted(records, { isSettled: false })
  if (current?.phase === 'copying' && standbySiteBrokers(image).every(({ isDecommissioning }) => isDecommissioning))
    return step([sitesRecord(active, null)])
  const planner = new SitePlanner(image, usesReports ? context : { ...context, hasCaughtUp: () => false })
  const records: MetadataRecord[] = []
  let isSettled = true
  for (const progress of planner.plan()) {
    records.push(...progress.records)
    isSettled &&= progress.isSettled
    if (records.length >= MOVE_COUNT_MAX) break
  }
  if (records.length > 0 || !isSettled) return step(records)
  if (current?.phase === 'copying') {
    const available = standbySiteBrokers(image).filter(
      (broker) => acceptsNewReplicas(broker) && context.isBrokerUp(broker),
    )
    const isReady = available.length >= image.controllers.length
    return step(isReady ? [sitesRecord(current.to, { ...current, phase: 'moving' })] : [])
  }
  if (current?.phase === 'moving') return step([sitesRecord(active, { ...current, phase: 'controllers' })])
  if (image.controllers.some(({ brokerId }) => roleOf(image, brokerId) !== 'active'))
    return step(controllerRecords(image, context))
  if (current === null) return accepted([], { isSettled: true })
  return step(sameReplicas(quorum, image.controllers) ? [sitesRecord(active, null)] : [])
}

/** Replaces all controllers in the standby site at once. Returns no record while too few brokers are available. */
function controllerRecords(image: MetadataImage, context: DecisionContext): MetadataRecord[] {
  const controllers = image.controllers.filter(({ brokerId }) => roleOf(image, brokerId) === 'active')
  const siteSize = brokersWith(image, 'active').filter(({ isDecommissioning }) => !isDecommissioning).length
  while (controllers.length < Math.max(1, Math.min(image.controllers.length, siteSize))) {
    const controller = nextController(image, controllers, context.isBrokerUp)
    if (controller === null) return []
    controllers.push(controller)
  }
  return [{ type: 'controllers-changed', controllers }]
}

function checkSize(image: MetadataImage, site: string, brokerCount: number): StratalogError | null {
  const size = `site ${site} has ${brokerCount} available broker${brokerCount === 1 ? '' : 's'}`
  for (const { name, partitions } of image.topicsById.values()) {
    for (const { replicas, target } of partitions) {
      const factor = (target ?? replicas).length
      if (factor > brokerCount) return refusal(`${size}, but topic ${name} has replication factor ${factor}`)
    }
  }
  const controllerCount = image.controllers.length
  return controllerCount > brokerCount ? refusal(`${size}, but the cluster has ${controllerCount} controllers`) : null
}

function refusal(text: string): StratalogError {
  const hint = 'Start or add brokers in that site. Those that are drained or being decommissioned do not count.'
  return new StratalogError('INVALID_REQUEST', text, { hint, metadata: { field: 'site' } })
}

function sitesRecord(active: string | null, siteSwitch: Sites['switch']): MetadataRecord {
  return { type: 'sites-changed', sites: { active, switch: siteSwitch } }
}
