/** Checks whether this host can open a TCP connection to an address. */
import { connect } from 'node:net'
import type { BrokerAddress } from '@stratalog/client'

const TIMEOUT_MS = 3000

/** Returns the reason why connecting failed, or null on success. */
export function probeConnection({ host, port }: BrokerAddress): Promise<string | null> {
  const socket = connect({ host, port, timeout: TIMEOUT_MS })
  return new Promise<string | null>((resolve) => {
    socket.once('connect', () => resolve(null))
    socket.once('timeout', () => resolve(`no response within ${TIMEOUT_MS} ms`))
    socket.once('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message))
  }).finally(() => socket.destroy())
}
