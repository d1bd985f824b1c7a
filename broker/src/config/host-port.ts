/** Parses and formats `HOST:PORT` addresses. IPv6 hosts are enclosed in square brackets. */
export const HOST_PORT_PATTERN: RegExp = /^(\[[0-9a-fA-F:.%a-z]+\]|[^\s:[\]]+):(\d{1,5})$/

export interface HostPort {
  /** A host name or IP address. An IPv6 address has no brackets. */
  readonly host: string
  readonly port: number
}

/** Parses an address, which must match {@link HOST_PORT_PATTERN}. */
export function parseHostPort(text: string): HostPort {
  const [, host = '', port = '0'] = HOST_PORT_PATTERN.exec(text) ?? []
  return { host: host.replace(/^\[(.*)\]$/, '$1'), port: Number(port) }
}

/** Returns everything before the last colon of `HOST:PORT`. Brackets around an IPv6 host are not removed. */
export function hostOf(address: string): string {
  return address.slice(0, address.lastIndexOf(':'))
}

/** Parses a validated comma-separated list, which may be empty. */
export function parseHostPorts(text: string): HostPort[] {
  return text === '' ? [] : text.split(',').map(parseHostPort)
}

/** An additional client listener. */
export interface ListenerAddress {
  readonly name: string
  /** The bind address. */
  readonly listen: HostPort
  /** The address advertised to clients. Port 0 means the bound port. */
  readonly advertised: HostPort
}

/** Parses a validated list of `NAME=HOST:PORT@HOST:PORT`. */
export function parseListeners(text: string): ListenerAddress[] {
  const entries = text === '' ? [] : text.split(',')
  return entries.map((entry) => {
    const [, name = '', listen = '', advertised = ''] = /^([^=]+)=(.+:\d+)@(.+)$/.exec(entry) ?? []
    return { name, listen: parseHostPort(listen), advertised: parseHostPort(advertised) }
  })
}

/** Parses a validated list of `ID@HOST:PORT`. */
export function parseBrokerAddresses(text: string): Map<number, HostPort> {
  const pairs = text === '' ? [] : text.split(',').map((entry) => entry.split('@'))
  return new Map(pairs.map(([id = '', address = '']) => [Number(id), parseHostPort(address)]))
}

/** Parses an advertised address; returns null if `text` is empty. */
export function parseAdvertised(text: string): HostPort | null {
  return text === '' ? null : parseHostPort(text)
}

/** The inverse of {@link parseHostPort}. */
export function formatHostPort({ host, port }: HostPort): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port}`
}
