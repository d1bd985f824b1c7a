/** Checks that this host can connect to each broker's advertised address, which is the address that clients use. */

import { connect } from 'node:net'
import { type BrokerDescription, formatAddress } from '@stratalog/client'
import { pluralize } from '@stratalog/proto'
import { type Finding, finding } from './finding.ts'

const TIMEOUT_MS = 3000

/** Connects to each broker. Skips brokers that the cluster already reports as unreachable. */
export async function checkPorts(brokers: readonly BrokerDescription[]): Promise<Finding[]> {
  const endpoints = brokers.flatMap(({ brokerId, address, state }) => {
    return address === null || state === 'unreachable' ? [] : [{ brokerId, address }]
  })
  const faults = await Promise.all(endpoints.map(({ address }) => probeConnection(address.host, address.port)))
  const found = endpoints.flatMap(({ brokerId, address }, i) => {
    const fault = faults[i] ?? null
    if (fault === null) return []
    const text = `clients on this host cannot connect to broker ${brokerId} at its advertised address ${formatAddress(address)}: ${fault}. Check its setting \`advertised\`, and firewalls`
    return [finding('problem', 'ports', text, 'stratalog broker list')]
  })
  return found.length > 0
    ? found
    : [finding('ok', 'ports', `this host reaches ${pluralize(endpoints.length, 'broker')} at the advertised address`)]
}

/** Returns the reason why connecting failed, or null on success. */
function probeConnection(host: string, port: number): Promise<string | null> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, timeout: TIMEOUT_MS })
    const finish = (fault: string | null): void => {
      socket.destroy()
      resolve(fault)
    }
    socket.once('connect', () => finish(null))
    socket.once('timeout', () => finish(`no response within ${TIMEOUT_MS} ms`))
    socket.once('error', (error: NodeJS.ErrnoException) => finish(error.code ?? error.message))
  })
}
