/** Brokers of different releases in one cluster: version negotiation, and frames from a newer peer. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { isStratalogError } from '@stratalog/proto'
import { testRandom, until } from '@stratalog/test-support'
import pino from 'pino'
import { RawListener, RawPeer, rawHello, rawIdentity } from '../../testing/network/raw-peer.ts'
import { RecordingPeerListener } from '../../testing/network/recording-peer-listener.ts'
import { groupOf, heartbeat } from '../../testing/raft-messages.ts'
import { PROTOCOL_VERSIONS, type ProtocolVersions } from '../protocol-version.ts'
import { TcpPeers } from './tcp-peers.ts'

const random = testRandom('protocol-versions')

const PREVIOUS_RELEASE: ProtocolVersions = { lowest: 1, highest: 2 }
const NEWER: ProtocolVersions = { lowest: 1, highest: 7 }
const TOO_NEW: ProtocolVersions = { lowest: 3, highest: 7 }
const GROUP = groupOf(1, 0)

interface Subject {
  readonly peers: TcpPeers
  readonly listener: RecordingPeerListener
  readonly log: Record<string, unknown>[]
}

async function start(t: TestContext): Promise<Subject> {
  const log: Record<string, unknown>[] = []
  const logger = pino({ level: 'info' }, { write: (line: string) => void log.push(JSON.parse(line)) })
  const identity = () => rawIdentity(1)
  const peers = await TcpPeers.start({ host: '127.0.0.1', port: 0, identity, logger, random: random.fraction })
  const listener = new RecordingPeerListener()
  peers.begin(listener)
  t.after(() => peers.close())
  return { peers, listener, log }
}

async function dialAs(subject: Subject, versions: ProtocolVersions): Promise<RawPeer> {
  const raw = await RawPeer.dial(subject.peers.address)
  raw.send(rawHello(rawIdentity(2), 'control', versions))
  return raw
}

/** A frame of a kind that no release has yet: field 99 of the header, with a payload. */
function unknownFrame(): Buffer {
  const header = Buffer.from([0x9a, 0x06, 0x02, 0x68, 0x69])
  const payload = Buffer.from('whatever it is')
  const prefix = Buffer.alloc(8)
  prefix.writeUInt32BE(4 + header.length + payload.length, 0)
  prefix.writeUInt32BE(header.length, 4)
  return Buffer.concat([prefix, header, payload])
}

test('a broker of the previous release can communicate, and an earlier one is refused', async (t) => {
  const subject = await start(t)
  const raw = await dialAs(subject, PREVIOUS_RELEASE)
  await raw.waitForFrame('hello')
  raw.send({ kind: 'raft', messages: [heartbeat(GROUP, { from: 2, to: 1 })] })
  await until(() => subject.listener.messages.length === 1, 'the heartbeat')
  const earlier = await RawPeer.dial(subject.peers.address)
  earlier.send(rawHello(rawIdentity(3, { featureLevelMax: 5 }), 'control', PREVIOUS_RELEASE))
  assert.match((await earlier.waitForFrame('refusal')).reason, /broker 3 runs release .* which cannot run beside/)
})

test('unknown frames from a newer broker do not close the connection', async (t) => {
  const subject = await start(t)
  const raw = await dialAs(subject, NEWER)
  await raw.waitForFrame('hello')
  raw.socket.write(unknownFrame())
  raw.send({ kind: 'announcement', announcement: 'of a later release', body: Buffer.from('x') })
  raw.send({ kind: 'request', id: 1, request: 'of a later release', body: Buffer.alloc(0) })
  raw.send({ kind: 'request', id: 2, request: 'echo', body: Buffer.from('still here') })
  assert.equal((await raw.waitForFrame('error')).error.code, 'INVALID_REQUEST')
  assert.equal((await raw.waitForFrame('answer')).body.toString(), 'still here')
  assert.equal(raw.isClosed, false)
  assert.equal(subject.peers.stats.framesIgnored, 1)
})

test('the dialling broker negotiates the same version and also ignores unknown frames', async (t) => {
  for (const versions of [PREVIOUS_RELEASE, NEWER]) {
    const subject = await start(t)
    const broker = await RawListener.start((peer) => peer.send(rawHello(rawIdentity(2), null, versions)))
    t.after(() => broker.close())
    subject.peers.setPeers(new Map([[2, broker.address]]))
    await until(() => subject.peers.isUp(2), 'up')
    const connected = subject.log.find(({ msg }) => msg === 'connected to a broker')
    assert.equal(connected?.['protocolVersion'], PROTOCOL_VERSIONS.highest)
    for (const { socket } of broker.peers) socket.write(unknownFrame())
    await until(() => subject.peers.stats.framesIgnored === 2, 'both frames')
    assert.equal(subject.peers.isUp(2), true)
  }
})

test('without a common version both sides reject the connection and report which broker to upgrade', async (t) => {
  const subject = await start(t)
  const expected = new RegExp(
    `broker 1 speaks the peer protocol up to version ${PROTOCOL_VERSIONS.highest}, broker 2 only from version 3 on: ` +
      'upgrade broker 1 \\(release 0\\.1\\.0\\) first',
  )
  const raw = await dialAs(subject, TOO_NEW)
  assert.match((await raw.waitForFrame('refusal')).reason, expected)
  await raw.waitForClose()
  const broker = await RawListener.start((peer) => peer.send(rawHello(rawIdentity(2), null, TOO_NEW)))
  t.after(() => broker.close())
  await assert.rejects(subject.peers.requestAt(broker.address, 'echo', Buffer.alloc(0), 5_000), (error) => {
    assert.ok(isStratalogError(error, 'BROKER_NOT_AVAILABLE'))
    assert.match(error.message, expected)
    return true
  })
})
