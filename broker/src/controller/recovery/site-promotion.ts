/** Decides whether a recovery changes the active site, and refuses one that does not fit the surviving sites. Pure. */

import { StratalogError } from '@stratalog/proto'
import { cli } from '@stratalog/proto/terminal-text'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import { checkRestorable } from '../retained-topics.ts'
import { hasMajority, type Survivor } from './recovery-planner.ts'
import type { PromotionPlan } from './recovery-types.ts'

export interface SurvivingBrokers {
  readonly survivorIds: readonly number[]
  readonly lostBrokerIds: readonly number[]
  /** The surviving replicas of the metadata log; null if the controllers have no majority. */
  readonly quorum: readonly Survivor[] | null
}

/**
 * Returns null if the sites stay as they are, as when a promotion is resumed.
 * @param site the site to promote; undefined for an ordinary recovery.
 */
export function planPromotion(
  image: MetadataImage,
  site: string | undefined,
  { survivorIds, lostBrokerIds, quorum }: SurvivingBrokers,
): PromotionPlan | StratalogError | null {
  const { brokers, sites, retainedTopics } = image
  if (site === undefined) return quorum === null ? checkActiveSiteSurvives(image, survivorIds) : null
  const isInSite = (brokerId: number): boolean => siteOf(image, brokerId) === site
  if (![...brokers.keys()].some(isInSite)) {
    const hint =
      sites.active === null
        ? 'This cluster has no sites; use `stratalog cluster recover`.'
        : 'Give the broker.site of the surviving brokers.'
    return refusal(`no broker is in site ${site}`, hint)
  }
  if (sites.active === site && sites.switch === null) {
    return quorum === null ? checkActiveSiteSurvives(image, survivorIds) : null
  }
  if (quorum !== null) {
    // During a switch, the site with the controllers can lose the one that has the partitions' voters.
    const hasOwnQuorum = hasMajority(
      quorum.filter(({ brokerId }) => isInSite(brokerId)),
      [],
    )
    if (!hasOwnQuorum || lostBrokerIds.every(isInSite)) {
      const hint = `Use \`${cli`site switch ${site}`}\`, which loses nothing. If only partitions have no majority, use \`stratalog partition recover\`.`
      return refusal(`site ${site} cannot be promoted, because the controllers have a majority`, hint)
    }
  }
  if (!survivorIds.some(isInSite))
    return refusal(`no broker of site ${site} responds`, 'Start its brokers, and connect to one of them.')
  const purgedTopics = [...retainedTopics.values()]
    .filter((each) => checkRestorable({ ...each, lostBrokerIds: [...each.lostBrokerIds, ...lostBrokerIds] }) !== null)
    .map(({ topic }) => topic.name)
  return { site, purgedTopics: purgedTopics.sort() }
}

/** A switch needs both sites, and otherwise the active one must survive. */
function checkActiveSiteSurvives(image: MetadataImage, survivorIds: readonly number[]): StratalogError | null {
  const { sites } = image
  const [site, ...others] = new Set(survivorIds.map((brokerId) => siteOf(image, brokerId)))
  if (sites.active === null || others.length > 0 || (site === sites.active && sites.switch === null)) return null
  const hint = `If the other site is lost, run \`${cli`site promote ${String(site)}`}\`.`
  return refusal(`only brokers of site ${site} respond, so a recovery must promote that site`, hint)
}

function siteOf({ brokers, sites }: MetadataImage, brokerId: number): string | null {
  return brokers.get(brokerId)?.site ?? sites.active
}

function refusal(text: string, hint: string): StratalogError {
  return new StratalogError('INVALID_REQUEST', text, { hint })
}
