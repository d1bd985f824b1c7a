import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { test } from 'node:test'
import { SlowLink } from './slow-link.ts'

/** An echo server that keeps its connections open until disposed. */
async function startEcho(): Promise<{ port: number } & AsyncDisposable> {
  const sockets = new Set<Socket>()
  const server = createServer((socket) => {
    sockets.add(socket)
    socket.on('error', () => {}).pipe(socket)
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  return {
    port: (server.address() as AddressInfo).port,
    async [Symbol.asyncDispose]() {
      for (const socket of sockets) socket.destroy()
      await new Promise((resolve) => server.close(resolve))
    },
  }
}

/** Sends bytes, waits for their echo, and returns the round-trip time, ms. */
async function thereAndBack(port: number, bytes: Buffer): Promise<number> {
  const socket = connect(port, '127.0.0.1')
  await once(socket, 'connect')
  const startedMs = performance.now()
  const back: Buffer[] = []
  let count = 0
  const all = new Promise<void>((resolve) => {
    socket.on('data', (chunk: Buffer) => {
      back.push(chunk)
      count += chunk.length
      if (count >= bytes.length) resolve()
    })
  })
  socket.write(bytes)
  await all
  const tookMs = performance.now() - startedMs
  assert.ok(Buffer.concat(back).equals(bytes))
  socket.destroy()
  return tookMs
}

test('the connections of a link share its bandwidth, and each has its delay', async () => {
  await using echo = await startEcho()
  await using line = new SlowLink({ bytesPerSecond: 1_000_000, delayMs: 50 })
  const port = await line.forwardTo(() => echo.port)
  const smallMs = await thereAndBack(port, Buffer.from('small'))
  assert.ok(smallMs >= 99, `${smallMs} ms`)
  const bytes = Buffer.alloc(200_000, 'stratalog')
  const startedMs = performance.now()
  await Promise.all([thereAndBack(port, bytes), thereAndBack(port, bytes)])
  const tookMs = performance.now() - startedMs
  assert.ok(tookMs >= 490, `${tookMs} ms for 400 kB at 1 MB/s and 100 ms`)
})
