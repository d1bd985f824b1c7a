/**
 * A TCP proxy between clients and a broker that interferes with data connections, as a firewall might.
 *
 * A data connection is an extra connection that a client opens for bulk records, alongside gRPC. The proxy recognizes
 * it by its first bytes, and applies a {@link DataTreatment}: `pass` forwards it, `refuse` closes it, `cut` closes it
 * after 2 MiB, and `cut at once` closes it when the broker sends its first byte.
 */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { DATA_CONNECTION_START } from '@stratalog/proto'
import { startTestBroker } from '../test-broker.ts'

export type DataTreatment = 'pass' | 'refuse' | 'cut' | 'cut at once'

export interface BrokerBehindProxy extends AsyncDisposable {
  readonly bootstrap: string
  /** Data connections that clients have opened. */
  readonly connectionCount: () => number
  /** Bytes transferred on those connections, in both directions. */
  readonly dataBytes: () => number
}

const CUT_BYTES = 2 * 1024 * 1024

/** Starts a test broker that advertises the address of the proxy in front of it. */
export async function startBrokerBehindProxy(treatment: DataTreatment): Promise<BrokerBehindProxy> {
  let connectionCount = 0
  let dataBytes = 0
  const open = new Set<Socket>()
  const server = createServer((clientSocket) => {
    const brokerSocket = connect(broker.broker.address.port, '127.0.0.1')
    const closeBoth = (): void => {
      clientSocket.destroy()
      brokerSocket.destroy()
    }
    const onData = ({ length }: Buffer): void => {
      dataBytes += length
      if (treatment === 'cut' && clientSocket.bytesRead + brokerSocket.bytesRead > CUT_BYTES) closeBoth()
      if (treatment === 'cut at once' && brokerSocket.bytesRead > 0) closeBoth()
    }
    open.add(clientSocket)
    for (const socket of [clientSocket, brokerSocket]) socket.on('error', closeBoth).on('close', closeBoth)
    clientSocket.once('data', (start: Buffer) => {
      clientSocket.pause()
      if (start.toString('latin1').startsWith(DATA_CONNECTION_START)) {
        connectionCount++
        if (treatment === 'refuse') closeBoth()
        for (const socket of [clientSocket, brokerSocket]) socket.on('data', onData)
      }
      brokerSocket.write(start)
      clientSocket.pipe(brokerSocket)
      brokerSocket.pipe(clientSocket)
    })
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const bootstrap = `127.0.0.1:${(server.address() as AddressInfo).port}`
  const broker = await startTestBroker({ settings: { advertised: bootstrap } })
  return {
    bootstrap,
    connectionCount: () => connectionCount,
    dataBytes: () => dataBytes,
    [Symbol.asyncDispose]: async () => {
      await broker[Symbol.asyncDispose]()
      for (const socket of open) socket.destroy()
      server.close()
    },
  }
}
