/** Derives the id, the addresses and the contacts of each process of a host from the settings of its first one. */
import { formatHostPort, type HostPort, parseBrokerAddresses, parseHostPort, parseListeners } from './host-port.ts'
import { PROCESS_COUNT_MAX, PROCESS_ID_STEP, processBrokerId } from './host-settings.ts'
import { ConfigError } from './load-config.ts'
import { MEMORY_LIMIT_BYTES_MIN } from './memory-limit.ts'
import type { Settings } from './settings.ts'

const PORT_MAX = 65_535
const CORES_PER_PROCESS = 2
const AUTO_MEMORY_BYTES = 1024 ** 3
/** `::` accepts IPv4 too, and a container may have no `::1`. */
const LOOPBACK_BY_WILDCARD: Readonly<Record<string, string>> = { '0.0.0.0': '127.0.0.1', '::': '127.0.0.1' }

export interface HostCapacity {
  readonly coreCount: number
  /** The memory limit, or else the size of the memory. */
  readonly memoryBytes: number
  readonly diskCount: number
}

/** Errors: ConfigError. */
export function processCountOf(settings: Settings, { coreCount, memoryBytes, diskCount }: HostCapacity): number {
  const wanted = settings['broker.processes']
  const suited = Math.min(Math.floor(coreCount / CORES_PER_PROCESS), Math.floor(memoryBytes / AUTO_MEMORY_BYTES))
  const count = wanted === 'auto' ? Math.min(Math.max(diskCount, suited), PROCESS_COUNT_MAX) : wanted
  if (count < diskCount) fail(`${diskCount} data directories need at least as many processes, not ${count}`)
  if (count > 1 && memoryBytes / count < MEMORY_LIMIT_BYTES_MIN) {
    fail(`${count} processes need ${count * MEMORY_LIMIT_BYTES_MIN} bytes of memory, but the limit is ${memoryBytes}`)
  }
  return count
}

/**
 * Returns the settings in which each process differs. Process `index` has the ports of the first plus `index`.
 * Errors: ConfigError if ids or ports would collide.
 *
 * @param firstPeerListen `peer.listen`, with a free port in place of 0, because the others may have to join there.
 */
export function processSettings(
  settings: Settings,
  indexes: readonly number[],
  firstPeerListen: string,
): Record<string, string>[] {
  checkIds(settings, indexes)
  checkPorts(settings, Math.max(...indexes))
  return indexes.map((index) => {
    const moved = ({ host, port }: HostPort): string => formatHostPort({ host, port: port === 0 ? 0 : port + index })
    const addresses = (['listen', 'advertised', 'peer.listen', 'peer.advertised'] as const)
      .filter((name) => settings[name] !== '')
      .map((name) => [name, moved(parseHostPort(settings[name]))])
    const listeners = parseListeners(settings.listeners).map(
      ({ name, listen, advertised }) => `${name}=${moved(listen)}@${moved(advertised)}`,
    )
    const joinsFirst = index > 0 && settings.controllers === '' && settings.join === ''
    return {
      'broker.id': String(processBrokerId(settings['broker.id'], index)),
      ...Object.fromEntries(addresses),
      listeners: listeners.join(','),
      ...(index === 0 && { 'peer.listen': firstPeerListen }),
      ...(joinsFirst && { join: localAddressOf(firstPeerListen) }),
    }
  })
}

/** Errors: ConfigError if the settings ask for several processes, which only the CLI can start. */
export function assertOneProcess(settings: Settings): void {
  if (settings['broker.processes'] !== 1 || settings['data.extra.dirs'] !== '') {
    fail('only `stratalog broker` runs several processes, or uses data.extra.dirs')
  }
}

/** The address at which the same host reaches a listener. */
export function localAddressOf(listen: string): string {
  const { host, port } = parseHostPort(listen)
  return formatHostPort({ host: LOOPBACK_BY_WILDCARD[host] ?? host, port })
}

function checkIds(settings: Settings, indexes: readonly number[]): void {
  const brokerId = settings['broker.id']
  if (brokerId >= PROCESS_ID_STEP) fail(`broker.id must be below ${PROCESS_ID_STEP}, not ${brokerId}`)
  const controllers = parseBrokerAddresses(settings.controllers)
  const listed = indexes
    .map((index) => processBrokerId(brokerId, index))
    .find((id) => id !== brokerId && controllers.has(id))
  if (listed !== undefined)
    fail(`controllers lists ${listed}, but only a host's first broker, ${brokerId}, may be listed`)
}

function checkPorts(settings: Settings, lastIndex: number): void {
  const listeners = parseListeners(settings.listeners)
  const named = (name: 'listen' | 'advertised' | 'peer.listen' | 'peer.advertised'): [string, HostPort] => [
    name,
    parseHostPort(settings[name]),
  ]
  const bound = [
    named('listen'),
    named('peer.listen'),
    ...listeners.map(({ name, listen }): [string, HostPort] => [`the listener ${name}`, listen]),
  ].filter(([, { port }]) => port !== 0)
  const advertised = listeners.map(({ name, advertised }): [string, HostPort] => [`the listener ${name}`, advertised])
  for (const [name, { port }] of [...bound, ...advertised, named('advertised'), named('peer.advertised')]) {
    if (port + lastIndex > PORT_MAX) fail(`${name} needs the ports from ${port} to ${port + lastIndex}`)
  }
  for (const [name, { host, port }] of bound) {
    const overlaps = (other: HostPort): boolean =>
      (other.host === host || host in LOOPBACK_BY_WILDCARD || other.host in LOOPBACK_BY_WILDCARD) &&
      other.port > port &&
      other.port <= port + lastIndex
    const [otherName] = bound.find(([, other]) => overlaps(other)) ?? []
    if (otherName === undefined) continue
    fail(`${name} needs the ports from ${port} to ${port + lastIndex}, which include that of ${otherName}`)
  }
}

function fail(reason: string): never {
  const name = 'broker.processes'
  throw new ConfigError([{ name, source: 'default', message: `${name} cannot be applied: ${reason}` }])
}
