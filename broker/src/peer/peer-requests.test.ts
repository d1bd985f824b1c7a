import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as v from '@badrap/valita'
import { StratalogError } from '@stratalog/proto'
import type { PeerIdentity } from './peer-network.ts'
import { EMPTY_BODY, jsonBody, PeerRequests, type PeerRequestType } from './peer-requests.ts'

const DOUBLE: PeerRequestType<{ number: number }, { doubled: number }> = {
  kind: 'double',
  timeoutMs: 1000,
  request: jsonBody(v.object({ number: v.number() })),
  response: jsonBody(v.object({ doubled: v.number() })),
}

const PEER: PeerIdentity = {
  clusterId: null,
  brokerId: 2,
  directoryId: 'd',
  runs: ['r'],
  registeredAt: null,
  foundingId: null,
  version: '0.1.0',
  featureLevelMax: 6,
}

/** Requests to a broker that responds through its handlers, or with the given bytes. */
function requests(response: string | null = null): PeerRequests {
  const all: PeerRequests = new PeerRequests(() => ({ ...PEER, brokerId: 1 }), {
    request: async (_, kind, body) => (response === null ? all.receive(kind, body, PEER) : Buffer.from(response)),
    requestAt: async (_, kind, body) => ({ body: await all.receive(kind, body, PEER), peer: PEER }),
  })
  all.serve(DOUBLE, ({ number }) => ({ doubled: 2 * number }))
  return all
}

test('requests and responses survive a round trip, without fields of later releases', async () => {
  assert.deepEqual(await requests().send(2, DOUBLE, { number: 21 }), { doubled: 42 })
  assert.deepEqual(await requests().sendToAddress({ host: 'b', port: 1 }, DOUBLE, { number: 4 }), { doubled: 8 })
  assert.deepEqual(await requests('{"doubled":1,"later":true}').send(2, DOUBLE, { number: 0 }), { doubled: 1 })
  assert.deepEqual(
    await requests('not asked').send(1, DOUBLE, { number: 5 }),
    { doubled: 10 },
    'a request to the local broker is handled locally',
  )
  assert.equal(EMPTY_BODY.encode(null).length, 0)
})

test('malformed bodies and unknown request kinds are rejected by name', async () => {
  const codeOf = (response: Promise<unknown>): Promise<string> =>
    response.then(
      () => 'none',
      (error) => (error instanceof StratalogError ? error.code : String(error)),
    )
  for (const body of ['', '{', 'null', '{"number":"1"}']) {
    assert.equal(await codeOf(requests().receive('double', Buffer.from(body), PEER)), 'INVALID_REQUEST', body)
  }
  assert.equal(await codeOf(requests().receive('triple', Buffer.from('{}'), PEER)), 'INVALID_REQUEST')
  for (const body of ['', '[]', '{"doubled":null}']) {
    assert.equal(await codeOf(requests(body).send(2, DOUBLE, { number: 1 })), 'UNKNOWN_SERVER_ERROR', body)
  }
})
