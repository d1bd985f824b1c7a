/** Parses the value of `--broker ID=HOST:PORT,NAME,...`. */
import { PROCESS_ID_STEP } from '@stratalog/broker'
import { parseAddress } from '@stratalog/client'
import { usageError } from '../../diagnostics/command-error.ts'

export interface BrokerHost {
  readonly brokerId: number
  /** The advertised host for clients and peers; IPv6 without brackets. */
  readonly host: string
  readonly port: number
  /** DNS names and IP addresses by which the broker is reached, `host` first. */
  readonly names: readonly string[]
  /** The number of processes that its certificate is for; absent for one. */
  readonly processCount?: number | undefined
}

const BROKER_ID_MAX = 65_535
const PORT_MAX = 65_535
/** Peer port minus client port, as in the default settings. */
const PEER_PORT_OFFSET = 100
const HINT = 'give --broker 1=broker-1.example.com:9400, with further names after commas'

/** Returns the brokers sorted by id. Errors: `USAGE`. */
export function parseBrokerHosts(texts: readonly string[], processCount?: number): BrokerHost[] {
  const brokers = texts.map(parseBrokerHost).sort((a, b) => a.brokerId - b.brokerId)
  brokers.forEach(({ brokerId, host, port }, index) => {
    if (processCount !== undefined && brokerId >= PROCESS_ID_STEP) {
      throw usageError(`broker ${brokerId} cannot have several processes`, `give ids below ${PROCESS_ID_STEP}`)
    }
    if (brokers[index - 1]?.brokerId === brokerId) throw usageError(`broker ${brokerId} is listed twice`, HINT)
    const sameHostBrokers = brokers.filter((other) => other.brokerId !== brokerId && other.host === host)
    const isInRange = (other: number, first: number): boolean => Math.abs(other - first) < (processCount ?? 1)
    if (sameHostBrokers.some((other) => isInRange(other.port, port))) {
      const hint = `give brokers on one host different ports${processCount ? `, at least ${processCount} apart` : ''}`
      throw usageError(
        `two brokers have the address ${host}:${port}${processCount ? ', or overlapping ranges' : ''}`,
        hint,
      )
    }
    if (sameHostBrokers.some((other) => isInRange(other.port, peerPort(port)))) {
      const text = `${host}:${peerPort(port)} is both the peer address of broker ${brokerId} and the client address of another broker`
      throw usageError(text, `give brokers on one host ports that are not ${PEER_PORT_OFFSET} apart`)
    }
  })
  return processCount === undefined ? brokers : brokers.map((broker) => ({ ...broker, processCount }))
}

/** Returns the peer port for a client port. */
export function peerPort(port: number): number {
  return port + PEER_PORT_OFFSET <= PORT_MAX ? port + PEER_PORT_OFFSET : port - PEER_PORT_OFFSET
}

function parseBrokerHost(text: string): BrokerHost {
  const [, id = '', addressAndNames = ''] = /^(\d{1,5})=(.+)$/.exec(text) ?? []
  const brokerId = Number(id)
  if (id === '' || brokerId > BROKER_ID_MAX)
    throw usageError(`invalid value ${JSON.stringify(text)} for --broker`, HINT)
  const [address = '', ...otherNames] = addressAndNames.split(',').map((part) => part.trim())
  const { host, port } = parseAddress(address, `--broker ${text}`)
  return { brokerId, host, port, names: [...new Set([host, ...otherNames])] }
}
