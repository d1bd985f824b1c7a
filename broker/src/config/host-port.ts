/** `HOST:PORT`, the host of an IPv6 address in square brackets. */
export const HOST_PORT_PATTERN: RegExp = /^(\[[0-9a-fA-F:.%a-z]+\]|[^\s:[\]]+):(\d{1,5})$/

export interface HostPort {
  /** IPv6 without brackets. */
  readonly host: string
  readonly port: number
}

/** @param text matches {@link HOST_PORT_PATTERN}. */
export function parseHostPort(text: string): HostPort {
  const [, host = '', port = '0'] = HOST_PORT_PATTERN.exec(text) ?? []
  return { host: host.replace(/^\[(.*)\]$/, '$1'), port: Number(port) }
}

/** The host of `HOST:PORT` as sockets have it: IPv6 has no brackets. */
export function hostOf(address: string): string {
  return address.slice(0, address.lastIndexOf(':'))
}

/** Whether only the host itself reaches it. */
export function isLoopback(host: string): boolean {
  return host === 'localhost' || host === '::1' || host.startsWith('127.')
}

/** Parses a checked list, separated by commas; empty for an empty text. */
export function parseHostPorts(text: string): HostPort[] {
  return text === '' ? [] : text.split(',').map(parseHostPort)
}

/** One of the broker's further addresses for clients. */
export interface ListenerAddress {
  readonly name: string
  /** What it listens on. */
  readonly listen: HostPort
  /** What its clients are told; port 0: the one that it listens on. */
  readonly advertised: HostPort
}

/** Parses a checked list of `NAME=HOST:PORT@HOST:PORT`. */
export function parseListeners(text: string): ListenerAddress[] {
  const entries = text === '' ? [] : text.split(',')
  return entries.map((entry) => {
    const [, name = '', listen = '', advertised = ''] = /^([^=]+)=(.+:\d+)@(.+)$/.exec(entry) ?? []
    return { name, listen: parseHostPort(listen), advertised: parseHostPort(advertised) }
  })
}

/** Parses a checked list of `ID@HOST:PORT`. */
export function parseBrokerAddresses(text: string): Map<number, HostPort> {
  const pairs = text === '' ? [] : text.split(',').map((entry) => entry.split('@'))
  return new Map(pairs.map(([id = '', address = '']) => [Number(id), parseHostPort(address)]))
}

/** The inverse of {@link parseHostPort}. */
export function formatHostPort({ host, port }: HostPort): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port}`
}
