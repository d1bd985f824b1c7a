import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ClientConnection } from '../../service/request-context.ts'
import { memoryConnection } from '../../testing/memory-stream-call.ts'
import { unmigratedClientNotices } from './unmigrated-clients.ts'

function from(host: number, given: Partial<ClientConnection>): ClientConnection {
  return { ...memoryConnection(1), clientAddress: `10.0.0.${host}:50000`, ...given }
}

test('clients that a stricter setting would reject are reported, once per host', () => {
  const secured = from(1, { isEncrypted: true })
  const plain = [from(3, { isEncrypted: false }), from(2, { isEncrypted: false }), from(3, { isEncrypted: false })]
  const nobody = [4, 5, 6, 7, 8, 9].map((host) => from(host, { isEncrypted: true, hasNoLogin: true }))
  const connections = [secured, ...plain, ...nobody]
  assert.deepEqual(unmigratedClientNotices({ tls: 'optional', auth: 'optional' }, connections), [
    'tls = optional: clients connected without TLS: 10.0.0.2, 10.0.0.3',
    'auth = optional: clients connected without authentication: 10.0.0.4, 10.0.0.5, 10.0.0.6, 10.0.0.7, 10.0.0.8 and 1 more',
  ])
  assert.deepEqual(unmigratedClientNotices({ tls: 'optional', auth: 'optional' }, [secured]), [])
  assert.deepEqual(unmigratedClientNotices({ tls: 'off', auth: 'off' }, connections), [])
})
