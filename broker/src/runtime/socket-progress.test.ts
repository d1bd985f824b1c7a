import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { test } from 'node:test'
import { sentBytesOf } from './socket-progress.ts'

/** More than the kernel buffers. */
const WRITE_BYTES = 32 * 1024 * 1024

test('progress is visible within one write, and excludes bytes that are still queued', async (t) => {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1').pause()
  const [socket] = (await once(server, 'connection')) as [Socket]
  t.after(() => {
    socket.destroy()
    client.destroy()
    server.close()
  })
  const written = new Promise((resolve) => socket.write(Buffer.alloc(WRITE_BYTES), resolve))
  const stalledBytes = sentBytesOf(socket)
  assert.ok(stalledBytes > 0 && stalledBytes < WRITE_BYTES, `${stalledBytes} bytes were sent`)
  client.resume()
  await written
  assert.equal(sentBytesOf(socket), WRITE_BYTES)
})
