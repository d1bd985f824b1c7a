/** Credentials on a connection without TLS. The sockets report the address of another host. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type ServerHttp2Stream } from 'node:http2'
import { type AddressInfo, Socket } from 'node:net'
import { test } from 'node:test'
import { createClient } from '../client.ts'
import { accessFromEnvironment } from '../environment.ts'

test('credentials go to another host without TLS only if the user has turned TLS off', async (t) => {
  const received: unknown[] = []
  await using server = createServer().on('stream', (stream: ServerHttp2Stream, headers) => {
    received.push(headers.authorization)
    stream.on('error', () => {})
    stream.respond({ ':status': 200, 'content-type': 'application/grpc', 'grpc-status': '16' }, { endStream: true })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.mock.method(Socket.prototype as Socket & { _getpeername(): object }, '_getpeername', () => ({
    address: '192.0.2.1',
    family: 'IPv4',
    port: 1,
  }))
  const bootstrap = `127.0.0.1:${(server.address() as AddressInfo).port}`
  for (const auth of [{ user: 'ann', password: 'secret' }, { token: 'secret' }]) {
    await using client = createClient({ bootstrap, auth })
    await assert.rejects(client.admin.describeCluster(), { code: 'BROKER_NOT_TRUSTED', message: /no TLS/ })
  }
  assert.deepEqual(received, [])
  const access = accessFromEnvironment({ STRATALOG_TLS_CA: 'none', STRATALOG_TOKEN: 'secret' })
  await using client = createClient({ bootstrap, ...access })
  await assert.rejects(client.admin.describeCluster())
  assert.equal(received[0], 'Bearer secret')
})
