/** Tests that a picked port stays available until its server listens. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { type TestContext, test } from 'node:test'
import { freePorts, reservePorts } from './free-ports.ts'

/** The start of Linux's default ephemeral range. The ranges of macOS and Windows start higher. */
const LOWEST_EPHEMERAL_PORT = 32_768

/** Makes `port` the next candidate. Later candidates are random again. */
function proposeNext(t: TestContext, port: number): void {
  t.mock.method(Math, 'random', () => (port - 10_100 + 0.5) / 20_000, { times: 1 })
}

test('ports are distinct and below the ephemeral range', async () => {
  const ports = await freePorts(50)
  assert.equal(new Set(ports).size, 50)
  assert.ok(ports.every((port) => port < LOWEST_EPHEMERAL_PORT))
})

test('a reserved port is not picked again until it is released', async (t) => {
  const reservation = await reservePorts(1)
  const port = reservation.ports[0]!
  proposeNext(t, port)
  assert.notDeepEqual(await freePorts(1), [port])
  reservation.release()
  reservation.release()
  proposeNext(t, port)
  assert.deepEqual(await freePorts(1), [port])
})

test('a server can listen on a reserved port, which is then skipped also without its reservation', async (t) => {
  const reservation = await reservePorts(1)
  const port = reservation.ports[0]!
  const server = createServer().listen(port, '127.0.0.1')
  t.after(() => server.close())
  await once(server, 'listening')
  reservation.release()
  proposeNext(t, port)
  assert.notDeepEqual(await freePorts(1), [port])
})
