/** HTTP/1.1 pipelining. */
import { once } from 'node:events'
import { connect } from 'node:net'
import { test } from 'node:test'
import { completes, NEVER_MS } from '@stratalog/test-support'
import { startTestBroker } from '../../testing/index.ts'

test('a queued response ends with its connection, so a shutdown does not wait for it', async () => {
  await using broker = await startTestBroker({ topics: ['orders'], settings: { 'shutdown.grace.ms': NEVER_MS } })
  const [host, port] = broker.bootstrap.split(':') as [string, string]
  const socket = connect(Number(port), host)
  const get = (path: string): string => `GET ${path} HTTP/1.1\r\nhost: ${broker.bootstrap}\r\n\r\n`
  // The event stream never completes, so the second response stays queued behind it.
  socket.write(get('/v1/topics/orders/tail') + get('/livez'))
  await once(socket, 'data')
  socket.destroy()
  await completes(broker.stop(), 'the shutdown')
})
