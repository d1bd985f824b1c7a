/** Two brokers on a link that bulk data saturates for longer than any ping timeout. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { testRandom, until } from '@stratalog/test-support'
import pino from 'pino'
import { dataBatch } from '../../testing/batches.ts'
import { rawIdentity } from '../../testing/network/raw-peer.ts'
import { RecordingPeerListener } from '../../testing/network/recording-peer-listener.ts'
import { SlowLink } from '../../testing/network/slow-link.ts'
import { appendMessage, groupOf } from '../../testing/raft-messages.ts'
import type { PeerLimits } from './peer-limits.ts'
import { TcpPeers } from './tcp-peers.ts'

const random = testRandom('slow-peer-line')

const GROUP = groupOf(1, 0)
const MIB = 1024 * 1024
/** A tenth of the defaults, so that the test is over in seconds. */
const LIMITS: Partial<PeerLimits> = { pingIntervalMs: 50, peerTimeoutMs: 500, bulkTimeoutMs: 500 }

async function start(brokerId: number) {
  const peers = await TcpPeers.start({
    host: '127.0.0.1',
    port: 0,
    identity: () => rawIdentity(brokerId),
    logger: pino({ level: 'silent' }),
    random: random.fraction,
    limits: LIMITS,
  })
  const listener = new RecordingPeerListener()
  peers.begin(listener)
  return { peers, listener, [Symbol.asyncDispose]: () => peers.close() }
}

test('a slow bulk transfer causes no ping timeout and is delivered once', async () => {
  await using one = await start(1)
  await using two = await start(2)
  await using line = new SlowLink({ bytesPerSecond: MIB, delayMs: 20 })
  const port = await line.forwardTo(() => two.peers.address.port)
  one.peers.setPeers(new Map([[2, { host: '127.0.0.1', port }]]))
  await until(() => one.peers.isUp(2), 'the connection')
  const count = 12
  for (let index = 0; index < count; index++) {
    const batch = dataBatch({ baseOffset: index, valueBytes: MIB / 2 })
    one.peers.send(appendMessage(GROUP, { from: 1, to: 2 }, [batch], { prev: index, term: 1 }))
  }
  await until(() => two.listener.messages.length >= count, 'all appends')
  assert.ok(one.peers.isUp(2))
  assert.equal(two.listener.messages.length, count)
  assert.ok(line.carriedBytes.up < (count * MIB) / 2 + MIB, `${line.carriedBytes.up} bytes`)
})
