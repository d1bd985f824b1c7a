/** Settings of who gets in and what they may do. */
import { LOGIN_SETTINGS, type LoginSettings } from './login-settings.ts'
import { PEER_TLS_SETTINGS, type PeerTlsSettings } from './peer-tls-settings.ts'
import { boolean, choice, integer, type Setting, text } from './setting.ts'
import { TLS_SETTINGS, type TlsSettings } from './tls-settings.ts'

export interface SecuritySettings extends LoginSettings, PeerTlsSettings, TlsSettings {
  readonly rights: 'off' | 'log' | 'on'
  readonly 'super.users': string
  readonly 'allow.everyone.if.no.acl.found': boolean
  readonly 'metadata.max.staleness.ms': number
}

/** Lowest limit on the age of the metadata. */
export const STALENESS_MS_MIN = 5000

export const SECURITY_SETTINGS: { readonly [Name in keyof SecuritySettings]: Setting<SecuritySettings[Name]> } = {
  ...LOGIN_SETTINGS,
  ...PEER_TLS_SETTINGS,
  ...TLS_SETTINGS,
  rights: choice('off', ['off', 'log', 'on']).describe(
    'Whether clients may do only what the ACLs of the cluster allow. log: everything is allowed, and what on would refuse is written to the log.',
  ),
  'super.users': text({
    default: '',
    pattern: /^(User:[^;]+(;User:[^;]+)*)?$/,
    allowed: 'names such as User:admin, separated by semicolons',
  }).describe('Users who may do everything, whatever the ACLs say.'),
  'allow.everyone.if.no.acl.found': boolean(false).describe(
    'Whether everybody may use what no ACL names. The first ACL for somebody shuts out all others.',
  ),
  'metadata.max.staleness.ms': integer({ default: 15 * 60_000, min: STALENESS_MS_MIN, orZero: true }).changeable(
    'How long a broker keeps serving clients without confirmation from a majority of the controllers that its users, ACLs and revoked certificates are current. After that it serves only diagnostics until it has caught up. Applies only with authentication, client certificates or rights = on. 0: no limit.',
  ),
}

/** Whether the metadata decides who gets access: by users, ACLs or revoked certificates. */
export function isAccessControlled(settings: SecuritySettings): boolean {
  const acceptsCertificates = settings.tls !== 'off' && settings['tls.client.certificates'] !== 'none'
  return settings.auth !== 'off' || settings.rights === 'on' || acceptsCertificates
}
