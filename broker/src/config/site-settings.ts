/** Settings for a cluster with a standby site. */
import { integer, type Setting, text } from './setting.ts'

export interface SiteSettings {
  readonly 'broker.site': string
  readonly 'standby.replicas': number
}

export const STANDBY_REPLICAS = 'standby.replicas'
export const STANDBY_REPLICAS_DEFAULT = 1

export const SITE_SETTINGS: { readonly [Name in keyof SiteSettings]: Setting<SiteSettings[Name]> } = {
  'broker.site': text({
    default: '',
    pattern: /^(\w[\w.-]{0,62})?$/,
    allowed: 'up to 63 letters, digits and _.- that do not begin with . or -, or empty',
  }).describe(
    'Name of the [site](sites.md), such as a data centre, in which the broker runs; empty for none. A cluster has one active site and at most one standby site.',
  ),
  'standby.replicas': integer({ default: STANDBY_REPLICAS_DEFAULT, min: 1, max: 9 }).describeDynamic(
    'Number of non-voting replicas of each partition in the standby site, at most one per broker.',
  ),
}
