/**
 * Picks TCP ports for servers whose address must be known before they listen, or must stay the same across restarts.
 *
 * Such a port is unbound for a while, so two things could take it:
 * - An outgoing connection. To prevent this, ports are picked below the operating system's ephemeral range.
 * - Another process that uses this module. To prevent this, a reservation binds the UDP port with the same number,
 *   which does not keep a TCP server from listening.
 */
import { createSocket, type Socket } from 'node:dgram'
import { createServer, isIPv6 } from 'node:net'

/** Above 10080, the highest port to which `fetch` and browsers refuse to connect. */
const LOWEST_PORT = 10_100
const PORT_COUNT = 20_000

export interface PortReservation {
  readonly ports: readonly number[]
  /** Ends the reservation. Further calls have no effect. */
  release(): void
}

/**
 * Reserves free ports until `release` is called or the process exits. It does not keep the process alive.
 * @param rangeLength the number of consecutive ports that begin at each one.
 */
export async function reservePorts(count: number, host = '127.0.0.1', rangeLength = 1): Promise<PortReservation> {
  const ports: number[] = []
  const sockets: Socket[] = []
  const releaseFrom = (index: number): void => {
    for (const socket of sockets.splice(index)) socket.close()
  }
  const reserve = async (port: number): Promise<boolean> => {
    const socket = await bindUdp(host, port)
    if (socket !== null) sockets.push(socket)
    return socket !== null && (await canListen(host, port))
  }
  try {
    while (ports.length < count) {
      const port = LOWEST_PORT + Math.floor(Math.random() * PORT_COUNT)
      let length = 0
      while (length < rangeLength && (await reserve(port + length))) length++
      if (length === rangeLength) ports.push(port)
      else releaseFrom(ports.length * rangeLength)
    }
  } catch (error) {
    releaseFrom(0)
    throw error
  }
  return { ports, release: () => releaseFrom(0) }
}

/** Returns ports that are free and unreserved now, without reserving them. */
export async function freePorts(count: number, host = '127.0.0.1', rangeLength = 1): Promise<number[]> {
  const { ports, release } = await reservePorts(count, host, rangeLength)
  release()
  return [...ports]
}

/** Returns null if the port is in use, and throws any other error. */
function bindUdp(host: string, port: number): Promise<Socket | null> {
  return new Promise((resolve, reject) => {
    const socket = createSocket(isIPv6(host) ? 'udp6' : 'udp4').unref()
    socket.once('error', (error) => {
      socket.close()
      if (isPortTaken(error)) resolve(null)
      else reject(error)
    })
    socket.bind({ address: host, port, exclusive: true }, () => resolve(socket))
  })
}

/** Returns false if the port is in use, and throws any other error. */
function canListen(host: string, port: number): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const server = createServer()
    server.once('error', (error) => (isPortTaken(error) ? resolve(false) : reject(error)))
    server.listen(port, host, () => server.close(() => resolve(true)))
  })
}

function isPortTaken({ code }: NodeJS.ErrnoException): boolean {
  return code === 'EADDRINUSE' || code === 'EACCES'
}
