/** Decides whether a broker may register with its `broker.site`, and which site becomes the active one. Pure. */
import { StratalogError } from '@stratalog/proto'
import { type MetadataImage, replicaOnBroker } from '../../metadata/metadata-image.ts'
import type { MetadataRecord } from '../../metadata/metadata-records.ts'
import { standbySiteOf } from '../../metadata/sites.ts'
import type { BrokerRegistration } from '../commands.ts'

/**
 * Returns the records to write with the registration.
 *
 * The first site that a controller or a registered broker names is the active one. Only new brokers can form the
 * standby site, and while it exists, no broker can change or remove its site.
 */
export function siteRegistrationRecords(
  image: MetadataImage,
  { brokerId, site }: BrokerRegistration,
): MetadataRecord[] | StratalogError {
  const known = image.brokers.get(brokerId)
  if (known !== undefined && known.site === site) return []
  const { active } = image.sites
  const standby = standbySiteOf(image)
  const refusal = (reason: string): StratalogError => {
    const setting = site === undefined ? 'no broker.site' : `broker.site=${site}`
    const details = { hint: 'See docs/sites.md.', metadata: { key: 'broker.site' } }
    return new StratalogError('INVALID_CONFIG', `broker ${brokerId} has ${setting}, but ${reason}`, details)
  }
  const registered = `it is registered in site ${known?.site}: restore the setting, or decommission the broker and start it with an empty data directory`
  if (standby !== null && known !== undefined) return refusal(registered)
  if (standby !== null && site !== active && site !== standby)
    return refusal(`it must be in one of the cluster's two sites, ${active} and ${standby}`)
  if ((site ?? null) === active) return []
  const others = [...image.brokers.values()].filter((broker) => broker !== known)
  const idsWithoutSite = others.filter((broker) => broker.site === undefined).map((broker) => broker.brokerId)
  const mayVote = known !== undefined || replicaOnBroker(image.controllers, brokerId) !== undefined
  if (mayVote && idsWithoutSite.length === others.length)
    return [{ type: 'sites-changed', sites: { active: site ?? null, switch: null } }]
  if (site === undefined) return []
  if (known?.site !== undefined) return refusal(registered)
  if (mayVote) return refusal(`controllers and existing brokers must be in the active site, ${active}`)
  if (others.length === 0) return new StratalogError('LEADER_NOT_AVAILABLE', 'no controller has registered yet')
  if (idsWithoutSite.length === 0) return []
  return refusal(`these brokers must first be restarted with the name of their site: ${idsWithoutSite.join(', ')}`)
}
