/** A TCP server in a worker thread, which either echoes what it receives (`echo`) or discards it (`sink`). */
import { type AddressInfo, createServer } from 'node:net'
import { parentPort, workerData } from 'node:worker_threads'

const server = createServer({ noDelay: true }, (socket) => {
  socket.on('data', (chunk) => workerData === 'echo' && socket.write(chunk))
  socket.on('error', () => socket.destroy())
})
server.listen(0, '127.0.0.1', () => parentPort?.postMessage((server.address() as AddressInfo).port))
