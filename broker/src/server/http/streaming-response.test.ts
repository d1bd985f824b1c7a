import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type ServerResponse } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { test } from 'node:test'
import { FetchAccount, FetchMemory } from '../../runtime/fetch-memory.ts'
import { StreamingResponse, UnsentBytes } from './streaming-response.ts'

test('write() after an external end() resolves and isOpen is false', async (t) => {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1').pause()
  t.after(() => {
    client.destroy()
    server.close()
  })
  client.write('GET / HTTP/1.1\r\nhost: localhost\r\n\r\n')
  const [, response] = (await once(server, 'request')) as [unknown, ServerResponse]
  const memory = new FetchMemory(1024)
  const answer = new StreamingResponse(response, '\n', new UnsentBytes(new FetchAccount(memory), t.signal))
  // More than the socket buffers hold for a client that does not read.
  const taken = answer.write('x'.repeat(20_000_000))
  assert.equal(answer.isOpen, true)
  assert.equal(memory.usedBytes, 20_000_000)
  answer.end()
  assert.deepEqual([answer.isOpen, response.destroyed], [false, false])
  await answer.write('late')
  client.resume()
  await taken
  assert.equal(memory.usedBytes, 0)
})
