/** Encodes subject alternative names, which a client compares with the host that it connects to. */
import { isIP } from 'node:net'
import { domainToASCII } from 'node:url'
import { StratalogError } from '@stratalog/proto'
import { implicitlyTagged } from '../../runtime/der.ts'

/** Choices of GeneralName (RFC 5280, 4.2.1.6). */
const DNS_NAME = 2
const IP_ADDRESS = 7
const DNS_NAME_PATTERN = /^(\*\.)?[a-z0-9_-]+(\.[a-z0-9_-]+)*$/i
const DNS_NAME_LENGTH_MAX = 253

/**
 * Encodes a host as a GeneralName in DER. Errors: INVALID_CONFIG.
 * @param host a DNS name, a wildcard name beginning with `*.`, or an IP address.
 */
export function alternativeName(host: string): Buffer {
  const version = isIP(host)
  if (version === 4) return implicitlyTagged(IP_ADDRESS, Buffer.from(host.split('.').map(Number)))
  if (version === 6 && !host.includes('%')) return implicitlyTagged(IP_ADDRESS, ipv6Bytes(host))
  const name = /^[ -~]*$/.test(host) ? host : domainToASCII(host)
  if (!DNS_NAME_PATTERN.test(name) || name.length > DNS_NAME_LENGTH_MAX) {
    throw new StratalogError('INVALID_CONFIG', `${JSON.stringify(host)} is not a valid host name`, {
      hint: 'Give a DNS name such as broker-1.example.com or an IP address, without a port.',
    })
  }
  return implicitlyTagged(DNS_NAME, Buffer.from(name))
}

function ipv6Bytes(address: string): Buffer {
  // The URL parser normalizes the address: a dotted IPv4 suffix becomes two hex groups, and at most one `::` remains.
  const groups = new URL(`http://[${address}]`).hostname.slice(1, -1).split('::')
  const [before = [], after = []] = groups.map((part) => part.split(':').filter((group) => group !== ''))
  const zeros = new Array<string>(8 - before.length - after.length).fill('0')
  return Buffer.from([...before, ...zeros, ...after].map((group) => group.padStart(4, '0')).join(''), 'hex')
}
