/** A TCP server on an event loop of its own, which sends back what it receives (`echo`) or keeps nothing of it (`sink`). */
import { type AddressInfo, createServer } from 'node:net'
import { parentPort, workerData } from 'node:worker_threads'

const server = createServer({ noDelay: true }, (socket) => {
  socket.on('data', (chunk) => workerData === 'echo' && socket.write(chunk))
  socket.on('error', () => socket.destroy())
})
server.listen(0, '127.0.0.1', () => parentPort?.postMessage((server.address() as AddressInfo).port))
