/**
 * Detects unsecured ports. The broker reports them at startup and in the cluster health, and in some cases refuses to
 * start.
 */

import { isLoopbackHost } from '@stratalog/proto'
import { type HostPort, parseHostPort } from './host-port.ts'
import { clientListeners, type ListenerSettings, PROTOCOL_MAP } from './listener-security.ts'
import type { Settings } from './settings.ts'

type ClientPorts = ListenerSettings & Pick<Settings, 'tls.client.certificates'>
type PeerPort = Pick<Settings, 'peer.listen' | 'peer.tls'>

/**
 * Returns a warning that a client port is unsecured, or null if all client ports are secured or bound to loopback. The
 * text includes the fix and has no final period.
 */
export function unsecuredPortNotice(settings: ClientPorts): string | null {
  const { auth, tls } = settings
  const risks = [
    ...(requiresAuthentication(settings) ? [] : [`clients need no authentication (auth = ${auth})`]),
    ...(tls === 'off' ? ['nothing is encrypted (tls = off)'] : []),
  ]
  if (clientAddresses(settings).every(isLoopbackAddress)) return null
  const exemptions = requiresAuthentication(settings) ? exemptionNotice(settings) : null
  if (risks.length === 0) return exemptions
  if (exemptions !== null) risks.push(exemptions)
  return `the port for clients is open to other hosts: ${risks.join(', ')}; \`stratalog security init\` creates the files to secure it`
}

/**
 * Reports an error if either the client port or the peer port is secured while the other is left unsecured by default.
 * Such a broker appears secure but is not, so the operator must configure the unsecured port explicitly.
 *
 * @param isGiven whether a setting was set explicitly, even to its default.
 */
export function unsecuredPortProblems(
  settings: ClientPorts & PeerPort,
  isGiven: (name: string) => boolean,
): { name: string; message: string }[] {
  const { auth, 'peer.listen': peerListen, 'peer.tls': peerTls } = settings
  const exposedAddress = clientAddresses(settings).find((address) => !isLoopbackAddress(address))
  if (
    auth === 'required' &&
    peerTls === 'off' &&
    !isLoopbackAddress(parseHostPort(peerListen)) &&
    !isGiven('peer.tls')
  ) {
    const risk = `any host that can reach peer.listen = ${peerListen} can impersonate a broker`
    return [{ name: 'peer.tls', message: `auth = required, but ${risk}: set peer.tls (to off if this is intended)` }]
  }
  if (peerTls === 'required' && exposedAddress !== undefined && !requiresAuthentication(settings) && !isGiven('auth')) {
    const risk = `any client that can reach port ${exposedAddress.port} on ${exposedAddress.host} can use this broker without authentication`
    return [{ name: 'auth', message: `peer.tls = required, but ${risk}: set auth (to off if this is intended)` }]
  }
  return []
}

function isLoopbackAddress({ host }: HostPort): boolean {
  return isLoopbackHost(host)
}

function clientAddresses(settings: ClientPorts): readonly HostPort[] {
  return clientListeners(settings).map(({ listen }) => listen)
}

function exemptionNotice(settings: ClientPorts): string | null {
  const requiresCertificates = settings['tls.client.certificates'] === 'required'
  const names = clientListeners(settings)
    .filter(({ listen }) => !isLoopbackAddress(listen))
    .filter(
      ({ security }) => security?.requiresCredentials === false && !(security.requiresTls && requiresCertificates),
    )
    .map(({ name }) => name)
  return names.length === 0
    ? null
    : `${PROTOCOL_MAP} allows unauthenticated clients from other hosts on ${names.join(', ')}`
}

/**
 * Whether every client must authenticate by password, token or certificate. Plaintext clients present no certificate.
 */
export function requiresAuthentication({ auth, tls, 'tls.client.certificates': certificates }: ClientPorts): boolean {
  return auth === 'required' || (tls === 'required' && certificates === 'required')
}
