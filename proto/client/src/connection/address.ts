/** Addresses of brokers. Invariant: `host` is never bracketed; `port` is 1..65535. */
import { type LeaderHint, StratalogError, type stratalog } from '@stratalog/proto'

export const DEFAULT_PORT = 9400

export interface BrokerAddress {
  /** `null` for a bootstrap address, whose broker id is unknown until it responds. */
  readonly brokerId: number | null
  readonly host: string
  /** 1..65535. */
  readonly port: number
}

/**
 * Formats an address as `host:port`, with an IPv6 host in brackets. Used in messages, as a map key and as a gRPC
 * target.
 */
export function formatAddress(address: BrokerAddress): string {
  return address.host.includes(':') ? `[${address.host}]:${address.port}` : `${address.host}:${address.port}`
}

/** Parses `host`, `host:port`, `[ipv6]` or `[ipv6]:port`. Errors: INVALID_CONFIG naming the option. */
export function parseAddress(text: string, option: string): BrokerAddress {
  const match = /^(?:\[(?<ipv6>[0-9a-fA-F:.%a-z]+)\]|(?<name>[^\s:[\]/]+))(?::(?<port>\d{1,5}))?$/.exec(text.trim())
  const host = match?.groups?.ipv6 ?? match?.groups?.name
  const port = match?.groups?.port === undefined ? DEFAULT_PORT : Number(match.groups.port)
  if (host === undefined || port < 1 || port > 65_535) {
    const shown = text.replace(/^(\w+:\/\/)?.*@/s, '$1(hidden)@')
    throw new StratalogError('INVALID_CONFIG', `${option}: "${shown}" is not HOST:PORT`, {
      hint: 'Write each address as HOST:PORT with a port of 1..65535, such as 127.0.0.1:9400 or [::1]:9400.',
    })
  }
  return { brokerId: null, host, port }
}

/** Parses a list of addresses, given as an array or separated by commas. Errors: INVALID_CONFIG, also when empty. */
export function parseAddresses(list: string | readonly string[], option: string): readonly BrokerAddress[] {
  // A password in a mistaken URL may contain a comma, and must not be shown in parts.
  const texts = (typeof list === 'string' ? list.split(/,(?![^@]*@)/) : list).map((text) => text.trim()).filter(Boolean)
  if (texts.length === 0) throw new StratalogError('INVALID_CONFIG', `${option}: no address given`)
  return texts.map((text) => parseAddress(text, option))
}

/** Returns the leader's address from an error's leader hint; null if the hint has no address. */
export function fromLeaderHint(hint: LeaderHint | null): BrokerAddress | null {
  if (hint === null || hint.host === null || hint.port === null) return null
  return { brokerId: hint.leaderId, host: hint.host, port: hint.port }
}

/** Converts a numeric protocol field, in which -1 means "no value", to a number or null. */
export function nullIfNegative(value: number): number | null {
  return value < 0 ? null : value
}

export function fromEndpoint(endpoint: stratalog.v1.BrokerEndpoint | null | undefined): BrokerAddress | null {
  if (!endpoint?.host || !endpoint.port) return null
  return { brokerId: endpoint.brokerId, host: endpoint.host, port: endpoint.port }
}
