import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { test } from 'node:test'
import { readSocket } from './socket-reads.ts'

test('an accepted socket is read into the given buffer, from the first byte to the last', async () => {
  const bytes = Buffer.from(Uint8Array.from({ length: 300_000 }, (_, index) => index % 251))
  const received = Buffer.alloc(bytes.length)
  let filled = 0
  let eventCount = 0
  const server = createServer((socket) => {
    readSocket(socket, {
      nextReadBuffer: () => received.subarray(filled < received.length ? filled : 0),
      onRead: (count) => {
        filled += count
      },
      onData: () => eventCount++,
    })
    socket.on('end', () => server.close())
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  connect((server.address() as AddressInfo).port, '127.0.0.1').end(bytes)
  await once(server, 'close')
  assert.deepEqual(received, bytes)
  // Fails on a Node version with different internal fields. Data then still arrives, but is copied and uses much more
  // memory.
  assert.equal(eventCount, 0)
})

test('data that arrived before the first read comes first', async () => {
  const chunks: Buffer[] = []
  const server = createServer()
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1')
  client.write('early ')
  const [socket] = (await once(server, 'connection')) as [Socket]
  while (socket.readableLength === 0) await new Promise((resolve) => setImmediate(resolve))
  const place = Buffer.alloc(16)
  readSocket(socket, {
    nextReadBuffer: () => place,
    onRead: (count) => chunks.push(Buffer.from(place.subarray(0, count))),
    onData: (chunk) => chunks.push(chunk),
  })
  client.end('late')
  await once(socket, 'close')
  assert.equal(Buffer.concat(chunks).toString(), 'early late')
  server.close()
})
