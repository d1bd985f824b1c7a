/**
 * Failures specific to a real network: sockets that break, fill up or go silent, and unknown clients that send
 * unexpected data.
 */
import assert from 'node:assert/strict'
import { connect } from 'node:net'
import { type TestContext, test } from 'node:test'
import { isStratalogError } from '@stratalog/proto'
import { NEVER_MS, testRandom, until } from '@stratalog/test-support'
import * as fc from '@stratalog/test-support/fast-check'
import pino from 'pino'
import { StartupError } from '../../runtime/startup-error.ts'
import { dataBatch } from '../../testing/batches.ts'
import { RawListener, RawPeer, rawHello, rawIdentity } from '../../testing/network/raw-peer.ts'
import { RecordingPeerListener } from '../../testing/network/recording-peer-listener.ts'
import { appendMessage, groupOf, heartbeat } from '../../testing/raft-messages.ts'
import { encodeFrame } from '../frame-codec.ts'
import type { ForeignPeer } from '../peer-network.ts'
import { encodePause, PAUSE_ANNOUNCEMENT } from './pause-announcement.ts'
import type { PeerLimits } from './peer-limits.ts'
import { TcpPeers } from './tcp-peers.ts'

const random = testRandom('tcp-connections')

const GROUP = groupOf(1, 0)
const ROUTE = { from: 1, to: 2 }
const MIB = 1024 * 1024

interface Subject {
  readonly peers: TcpPeers
  readonly listener: RecordingPeerListener
  /** Reasons in the log. */
  readonly reasons: string[]
}

async function start(
  t: TestContext,
  brokerId: number,
  limits: Partial<PeerLimits> = {},
  identity = () => rawIdentity(brokerId),
): Promise<Subject> {
  const reasons: string[] = []
  const logger = pino(
    { level: 'warn' },
    { write: (line: string) => void reasons.push(JSON.parse(line).reason ?? line) },
  )
  const peers = await TcpPeers.start({ host: '127.0.0.1', port: 0, identity, logger, random: random.fraction, limits })
  const listener = new RecordingPeerListener()
  peers.begin(listener)
  t.after(() => peers.close())
  return { peers, listener, reasons }
}

async function shaken(subject: Subject, brokerId: number, channel: 'control' | 'bulk' = 'control'): Promise<RawPeer> {
  const raw = await RawPeer.dial(subject.peers.address)
  raw.send(rawHello(rawIdentity(brokerId), channel))
  await raw.waitForFrame('hello')
  return raw
}

/** A broker 2 that completes the handshake; the test controls what it does next. */
async function rawBroker(t: TestContext, onPing: (peer: RawPeer) => void): Promise<RawListener> {
  const listener = await RawListener.start((peer) => {
    peer.send(rawHello(rawIdentity(2), null))
    let answered = 0
    peer.socket.on('data', () => {
      const pings = peer.frames.filter(({ kind }) => kind === 'ping').length
      for (; answered < pings; answered++) onPing(peer)
    })
  })
  t.after(() => listener.close())
  return listener
}

test('an open connection is closed, and delivers nothing more, once the founding ids are known to differ', async (t) => {
  let foundingId: string | null = null
  const subject = await start(t, 2, {}, () => rawIdentity(2, { foundingId }))
  const raw = await RawPeer.dial(subject.peers.address)
  raw.send(rawHello(rawIdentity(1, { foundingId: 'first' }), 'control'))
  await raw.waitForFrame('hello')
  foundingId = 'second'
  raw.send({ kind: 'raft', messages: [heartbeat(GROUP, ROUTE)] })
  raw.send({ kind: 'announcement', announcement: 'leaders', body: Buffer.alloc(0) })
  assert.match((await raw.waitForFrame('refusal')).reason, /founded twice/)
  await raw.waitForClose()
  assert.deepEqual([subject.listener.messages, subject.listener.announcements], [[], []])
})

test('a port in use or a non-local address fails startup with a clear error', async (t) => {
  const { peers } = await start(t, 1)
  const logger = pino({ level: 'silent' })
  const startAt = (host: string, port: number) =>
    TcpPeers.start({ host, port, identity: () => rawIdentity(2), logger, random: random.fraction })
  await assert.rejects(startAt('127.0.0.1', peers.address.port), (error) => {
    assert.ok(error instanceof StartupError)
    assert.equal(error.code, 'PORT_IN_USE')
    assert.match(error.message, new RegExp(String(peers.address.port)))
    return true
  })
  await assert.rejects(
    startAt('192.0.2.1', 0),
    (error) => error instanceof StartupError && error.code === 'LISTEN_FAILED',
  )
})

test('invalid connections are rejected and logged, and brokers can still connect', async (t) => {
  const subject = await start(t, 1, { handshakeTimeoutMs: 300 })
  const prefix = (lengthBytes: number, headerBytes: number) => {
    const bytes = Buffer.alloc(8)
    bytes.writeUInt32BE(lengthBytes, 0)
    bytes.writeUInt32BE(headerBytes, 4)
    return bytes
  }
  const cases: [RegExp, Buffer][] = [
    [/exceeds the limit/, Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n')],
    [/frame of 69996 bytes exceeds the limit of 65536/, prefix(70_000, 10)],
    [/claims a header of 60/, prefix(50, 60)],
    [/header is corrupt/, Buffer.concat([prefix(7, 3), Buffer.from('ffffff', 'hex')])],
    [/header has no known field/, prefix(4, 0)],
    [/a frame of kind ping came before a hello/, encodeFrame({ kind: 'ping' }).head],
    [/specifies no channel/, encodeFrame(rawHello(rawIdentity(2), null)).head],
    [/another|two brokers have the id 1/, encodeFrame(rawHello(rawIdentity(1, { directoryId: 'x' }), 'control')).head],
    [/connected to itself/, encodeFrame(rawHello(rawIdentity(1), 'control')).head],
    [/belongs to cluster z/, encodeFrame(rawHello(rawIdentity(2, { clusterId: 'z' }), 'bulk')).head],
    [/no hello within 300 ms/, Buffer.alloc(0)],
  ]
  for (const [reason, bytes] of cases) {
    const raw = await RawPeer.dial(subject.peers.address)
    raw.socket.write(bytes)
    await raw.waitForClose()
    await until(() => subject.reasons.some((each) => reason.test(each)), `${reason} in ${subject.reasons.join('; ')}`)
  }
  assert.deepEqual((await shaken(subject, 2)).frames.length, 1)
  assert.deepEqual(subject.listener.events, [])
})

test('a rejected broker receives the reason', async (t) => {
  const subject = await start(t, 1)
  const raw = await RawPeer.dial(subject.peers.address)
  raw.send(rawHello(rawIdentity(2, { clusterId: 'z' }), 'control'))
  const refusal = await raw.waitForFrame('refusal')
  assert.match(refusal.reason, /broker 2 belongs to cluster z, broker 1 to c/)
  assert.equal(refusal.code, 'INCONSISTENT_CLUSTER_ID')
})

test('a broker of another cluster is reported, whatever its id and whenever the cluster id is learned', async (t) => {
  let clusterId: string | null = null
  const subject = await start(t, 1, {}, () => rawIdentity(1, { clusterId }))
  const reported: number[] = []
  Object.assign(subject.listener, { onForeignPeer: ({ brokerId }: ForeignPeer) => reported.push(brokerId) })
  const early = await shaken(subject, 2)
  clusterId = 'z'
  early.send({ kind: 'ping' })
  assert.equal((await early.waitForFrame('refusal')).code, 'INCONSISTENT_CLUSTER_ID')
  for (const brokerId of [3, 1]) {
    const raw = await RawPeer.dial(subject.peers.address)
    raw.send(rawHello(rawIdentity(brokerId), 'request'))
    assert.equal((await raw.waitForFrame('refusal')).code, 'INCONSISTENT_CLUSTER_ID')
  }
  assert.deepEqual(reported, [2, 3, 1])
})

test('a peer that is refused after its handshake gets no further response on an open connection', async (t) => {
  const subject = await start(t, 1)
  const { promise: slow, resolve } = Promise.withResolvers<Buffer>()
  const kinds: string[] = []
  subject.listener.onRequest = (kind) => {
    kinds.push(kind)
    return slow
  }
  const [waiting, idle] = [await shaken(subject, 2), await shaken(subject, 3)]
  waiting.send({ kind: 'request', id: 1, request: 'before', body: Buffer.alloc(0) })
  await until(() => kinds.length === 1, 'the first request')
  subject.listener.rejectionReasonOf = () => 'it was removed'
  resolve(Buffer.from('records'))
  idle.send({ kind: 'request', id: 1, request: 'after', body: Buffer.alloc(0) })
  for (const raw of [waiting, idle]) {
    assert.equal((await raw.waitForFrame('refusal')).reason, 'it was removed')
    await raw.waitForClose()
    assert.ok(raw.frames.every(({ kind }) => kind !== 'answer'))
  }
  assert.deepEqual(kinds, ['before'])
})

test('random bytes after a valid handshake close only that connection', async (t) => {
  const subject = await start(t, 1)
  const bytes = await fc.sample(fc.uint8Array({ minLength: 1, maxLength: 200 }), 60)
  for (const [index, each] of bytes.entries()) {
    const raw = await shaken(subject, 2, index % 2 === 0 ? 'control' : 'bulk')
    const framed = Buffer.alloc(8 + each.length)
    framed.writeUInt32BE(4 + each.length, 0)
    framed.writeUInt32BE(index % 3 === 0 ? each.length : index % each.length, 4)
    framed.set(each, 8)
    raw.socket.end(framed)
    await raw.waitForClose()
  }
  const raw = await shaken(subject, 2)
  raw.send({ kind: 'request', id: 7, request: 'echo', body: Buffer.from('still here') })
  assert.equal((await raw.waitForFrame('answer')).body.toString(), 'still here')
})

test('messages from or to a node of the wrong broker are rejected', async (t) => {
  const subject = await start(t, 1)
  for (const route of [
    { from: 3, to: 1 },
    { from: 2, to: 3 },
  ]) {
    const raw = await shaken(subject, 2)
    raw.send({ kind: 'raft', messages: [heartbeat(GROUP, route)] })
    await raw.waitForClose()
  }
  assert.deepEqual(subject.listener.messages, [])
})

test('a second broker with a connected id is rejected; a reconnect of the same broker is accepted', async (t) => {
  const subject = await start(t, 1)
  const first = await shaken(subject, 2)
  const twin = await RawPeer.dial(subject.peers.address)
  twin.send(rawHello(rawIdentity(2, { directoryId: 'another' }), 'control'))
  assert.match((await twin.waitForFrame('refusal')).reason, /two brokers have the id 2/)
  await twin.waitForClose()
  assert.equal(first.isClosed, false)
  const second = await shaken(subject, 2)
  second.send({ kind: 'ping' })
  await first.waitForClose()
  assert.equal(second.isClosed, false)
})

test('a connection attempt meant for another broker id does not close an existing connection', async (t) => {
  const [one, two] = [await start(t, 1), await start(t, 2)]
  one.peers.setPeers(new Map([[2, two.peers.address]]))
  await until(() => one.peers.isUp(2), 'up')
  // Simulates settings that still list a broker 9, which once had this address.
  for (let count = 1; count <= 3; count++) {
    for (const channel of ['control', 'bulk'] as const) {
      const raw = await shaken({ ...one, peers: two.peers }, 1, channel)
      raw.socket.destroy()
    }
  }
  one.peers.send(heartbeat(GROUP, ROUTE))
  await until(() => two.listener.messages.length === 1, 'the heartbeat')
  assert.deepEqual(one.listener.events, ['up 2'])
})

test('a broker is reached at any of its addresses, and stays connected when the others change', async (t) => {
  const one = await start(t, 1, { reconnectMinMs: 10 })
  const [two, three, nobody] = [await start(t, 2), await start(t, 3), await start(t, 4)]
  await nobody.peers.close()
  const alternatives = [nobody.peers.address, two.peers.address]
  one.peers.setPeers(new Map([[2, { ...three.peers.address, alternatives }]]))
  await until(() => one.peers.isUp(2), 'up')
  assert.ok(one.reasons.some((reason) => /broker 3 responds at the address of broker 2/.test(reason)))
  one.peers.setPeers(new Map([[2, two.peers.address]]))
  await new Promise((resolve) => setImmediate(resolve))
  assert.deepEqual(one.listener.events, ['up 2'])
  one.peers.setPeers(new Map([[2, three.peers.address]]))
  await until(() => one.listener.events.length === 2, 'down')
  assert.deepEqual([one.listener.events, one.peers.isUp(2)], [['up 2', 'down 2'], false])
})

test('a broker that has moved advertises its new address when it connects', async (t) => {
  const one = await start(t, 1, { reconnectMinMs: 60_000, reconnectMaxMs: 60_000 })
  const [two, former] = [await start(t, 2), await start(t, 3)]
  one.peers.setPeers(new Map([[2, former.peers.address]]))
  await until(() => one.reasons.some((reason) => /broker 3 responds/.test(reason)), 'a failed attempt')
  two.peers.setPeers(new Map([[1, one.peers.address]]))
  await until(() => one.peers.isUp(2) && two.peers.isUp(1), 'up')
})

test('of two processes with one id, the one registered in the metadata is used', async (t) => {
  const subject = await start(t, 1)
  subject.listener.isKnownPeer = ({ directoryId }) => directoryId === 'directory-2'
  const outsider = await RawPeer.dial(subject.peers.address)
  outsider.send(rawHello(rawIdentity(2, { directoryId: 'another' }), 'control'))
  await outsider.waitForFrame('hello')
  const known = await shaken(subject, 2)
  known.send({ kind: 'ping' })
  await outsider.waitForClose()
  const duplicate = await RawPeer.dial(subject.peers.address)
  duplicate.send(rawHello(rawIdentity(2, { runs: ['first', 'second'] }), 'control'))
  assert.match(
    (await duplicate.waitForFrame('refusal')).reason,
    /two brokers have the id 2: .* run first is connected.* run second/,
  )
  assert.equal(known.isClosed, false)
  const elsewhere = await RawListener.start((peer) => peer.send(rawHello(rawIdentity(3, { directoryId: 'old' }), null)))
  t.after(() => elsewhere.close())
  subject.peers.setPeers(new Map([[3, elsewhere.address]]))
  await until(() => subject.reasons.some((reason) => /is not the one that is registered/.test(reason)), 'a refusal')
  assert.equal(subject.peers.isUp(3), false)
})

test('connections over the limit are closed until an existing one closes', async (t) => {
  const subject = await start(t, 1, { connectionsMax: 2 })
  const [first] = [await shaken(subject, 2), await shaken(subject, 3)]
  const third = await RawPeer.dial(subject.peers.address)
  await third.waitForClose()
  first.socket.destroy()
  await until(async () => {
    const again = await RawPeer.dial(subject.peers.address)
    again.send(rawHello(rawIdentity(4), 'control'))
    await until(() => again.isClosed || again.frames.length > 0, 'an answer')
    return !again.isClosed
  }, 'room')
})

test('connections accepted before begin() wait for it', async (t) => {
  const logger = pino({ level: 'silent' })
  const options = { host: '127.0.0.1', port: 0, identity: () => rawIdentity(1), logger, random: random.fraction }
  const peers = await TcpPeers.start(options)
  t.after(() => peers.close())
  const raw = await RawPeer.dial(peers.address)
  raw.send(rawHello(rawIdentity(2), 'control'))
  peers.begin(new RecordingPeerListener())
  assert.equal((await raw.waitForFrame('hello')).hello.identity.brokerId, 1)
})

test('a peer whose sockets break is down without waiting for the peer timeout', async (t) => {
  const subject = await start(t, 1, { pingIntervalMs: 20, peerTimeoutMs: NEVER_MS })
  const broker = await rawBroker(t, (peer) => peer.send({ kind: 'pong' }))
  subject.peers.setPeers(new Map([[2, broker.address]]))
  await until(() => subject.peers.isUp(2), 'up')
  for (const { socket } of broker.peers) socket.destroy()
  await until(() => subject.listener.events.includes('down 2'), 'down')
})

test('a peer is marked down when its sockets break or it stops responding, and up when it recovers', async (t) => {
  const subject = await start(t, 1, { pingIntervalMs: 20, peerTimeoutMs: 100 })
  let isSilent = false
  const broker = await rawBroker(t, (peer) => {
    if (!isSilent) peer.send({ kind: 'pong' })
  })
  subject.peers.setPeers(new Map([[2, broker.address]]))
  await until(() => subject.peers.isUp(2), 'up')
  for (const { socket } of broker.peers) socket.destroy()
  await until(() => !subject.peers.isUp(2), 'down')
  await until(() => subject.peers.isUp(2), 'up again')
  isSilent = true
  await until(() => subject.listener.events.length === 4, 'down for silence')
  isSilent = false
  await until(() => subject.peers.isUp(2), 'up again')
  assert.deepEqual(subject.listener.events, ['up 2', 'down 2', 'up 2', 'down 2', 'up 2'])
  assert.ok(subject.reasons.some((reason) => /silent for \d+ ms/.test(reason)))
})

test('an announced pause extends the timeout of a peer', async (t) => {
  const pauseMs = 600
  const subject = await start(t, 1, { pingIntervalMs: 20, peerTimeoutMs: 100 })
  let isSilent = false
  const broker = await rawBroker(t, (peer) => {
    if (!isSilent) peer.send({ kind: 'pong' })
  })
  subject.peers.setPeers(new Map([[2, broker.address]]))
  await until(() => subject.peers.isUp(2), 'up')
  const own = await RawPeer.dial(subject.peers.address)
  own.send(rawHello(rawIdentity(2), 'control'))
  await own.waitForFrame('hello')
  own.send({ kind: 'announcement', announcement: PAUSE_ANNOUNCEMENT, body: encodePause(pauseMs) })
  own.send({ kind: 'ping' })
  await own.waitForFrame('pong')
  isSilent = true
  const silentSinceMs = performance.now()
  await until(() => !subject.peers.isUp(2), 'down')
  assert.ok(performance.now() - silentSinceMs >= pauseMs)
})

test('if a peer reads nothing, appends beyond the limit are reported as dropped and heartbeats are still sent', async (t) => {
  const subject = await start(t, 1, { queuedBytesMax: 4 * MIB })
  const broker = await rawBroker(t, (peer) => peer.send({ kind: 'pong' }))
  subject.peers.setPeers(new Map([[2, broker.address]]))
  await until(() => subject.peers.isUp(2), 'up')
  const isBulk = (peer: RawPeer) =>
    peer.frames.some((frame) => frame.kind === 'hello' && frame.hello.channel === 'bulk')
  const bulk = broker.peers.find(isBulk)
  const control = broker.peers.find((peer) => !isBulk(peer))
  assert.ok(bulk && control)
  bulk.socket.pause()
  const append = appendMessage(GROUP, ROUTE, [dataBatch({ baseOffset: 0, valueBytes: MIB })], { prev: 0, term: 1 })
  // The kernels of both sides take some megabytes before anything waits here.
  await until(async () => {
    subject.peers.send(append)
    return subject.listener.unsent.length >= 3
  }, 'no room')
  assert.equal(subject.listener.unsent[0], append)
  subject.peers.send(heartbeat(GROUP, ROUTE))
  const heard = () => control.frames.flatMap((frame) => (frame.kind === 'raft' ? frame.messages : []))
  await until(() => heard().length === 1, 'the heartbeat')
  const { messagesUnsent } = subject.peers.stats
  bulk.socket.resume()
  await until(() => bulk.frames.filter(({ kind }) => kind === 'raft').length > 4, 'the appends')
  subject.peers.send(append)
  await until(() => subject.peers.stats.messagesSent > 0, 'a turn')
  assert.equal(subject.peers.stats.messagesUnsent, messagesUnsent)
})

test('an announcement that does not fit the queue closes the connection instead of being lost', async (t) => {
  const subject = await start(t, 1, { queuedBytesMax: MIB, peerTimeoutMs: 60_000 })
  const broker = await rawBroker(t, (peer) => peer.send({ kind: 'pong' }))
  subject.peers.setPeers(new Map([[2, broker.address]]))
  await until(() => subject.peers.isUp(2), 'up')
  for (const { socket } of broker.peers) socket.pause()
  await until(async () => {
    subject.peers.broadcast('leaders', Buffer.alloc(MIB / 4))
    return subject.listener.events.includes('down 2')
  }, 'the end')
  await until(() => subject.peers.isUp(2), 'up again')
})

test('a message larger than the queue limit is sent if the queue is empty', async (t) => {
  const [one, two] = [await start(t, 1, { queuedBytesMax: MIB }), await start(t, 2)]
  one.peers.setPeers(new Map([[2, two.peers.address]]))
  await until(() => one.peers.isUp(2), 'up')
  const append = appendMessage(GROUP, ROUTE, [dataBatch({ baseOffset: 0, valueBytes: 3 * MIB })], { prev: 0, term: 1 })
  one.peers.send(append)
  await until(() => two.listener.messages.length === 1, 'the append')
  assert.deepEqual(one.listener.unsent, [])
})

test('the large batches of a frame are received into a single buffer', async (t) => {
  const [one, two] = [await start(t, 1), await start(t, 2)]
  one.peers.setPeers(new Map([[2, two.peers.address]]))
  await until(() => one.peers.isUp(2), 'up')
  const batches = Array.from({ length: 8 }, (_, index) => dataBatch({ baseOffset: index, valueBytes: 200_000 }))
  one.peers.send(appendMessage(GROUP, ROUTE, batches, { prev: 0, term: 1 }))
  await until(() => two.listener.messages.length === 1, 'the append')
  const [received] = two.listener.messages
  assert.ok(received?.type === 'append')
  assert.deepEqual(
    received.entries.map(({ data }) => data),
    batches,
  )
  assert.equal(new Set(received.entries.map(({ data }) => data?.buffer)).size, 1)
})

test('a large burst of messages in one event loop turn is split into frames, in order', async (t) => {
  const limits = { framePayloadBytes: 10_000, frameMessagesMax: 100 }
  const [one, two] = [await start(t, 1, limits), await start(t, 2)]
  one.peers.setPeers(new Map([[2, two.peers.address]]))
  await until(() => one.peers.isUp(2), 'up')
  for (let term = 1; term <= 1_000; term++) one.peers.send(heartbeat(GROUP, ROUTE, term))
  await until(() => two.listener.messages.length === 1_000, 'all')
  assert.deepEqual(
    two.listener.messages.map(({ term }) => term),
    Array.from({ length: 1_000 }, (_, index) => index + 1),
  )
  assert.ok(one.peers.stats.raftFramesSent >= 10)
})

test('a peer is dialled as soon as it connects, without backoff', async (t) => {
  const one = await start(t, 1, { reconnectMinMs: 60_000, reconnectMaxMs: 60_000 })
  const gone = await start(t, 2)
  const { address } = gone.peers
  await gone.peers.close()
  one.peers.setPeers(new Map([[2, address]]))
  await until(() => one.reasons.some((reason) => /ECONNREFUSED/.test(reason)), 'a failed attempt')
  const logger = pino({ level: 'silent' })
  const two = await TcpPeers.start({ ...address, identity: () => rawIdentity(2), logger, random: random.fraction })
  t.after(() => two.close())
  two.begin(new RecordingPeerListener())
  two.setPeers(new Map([[1, one.peers.address]]))
  await until(() => one.peers.isUp(2) && two.isUp(1), 'up')
})

test('requests beyond the in-flight limit are rejected', async (t) => {
  const [one, two] = [await start(t, 1, { requestsMax: 3, bodyBytesMax: 1_000 }), await start(t, 2, { requestsMax: 2 })]
  one.peers.setPeers(new Map([[2, two.peers.address]]))
  await until(() => one.peers.isUp(2), 'up')
  two.listener.handlers.set('never', () => new Promise(() => undefined))
  const ask = () => one.peers.request(2, 'never', Buffer.alloc(0), 60_000)
  const overloaded = (error: unknown) => isStratalogError(error, 'OVERLOADED')
  const waiting = [ask(), ask()].map((each) =>
    assert.rejects(each, (error) => isStratalogError(error, 'BROKER_NOT_AVAILABLE')),
  )
  await assert.rejects(ask(), overloaded)
  two.listener.handlers.set('never', () => new Promise(() => undefined))
  const third = ask()
  await assert.rejects(third, overloaded)
  const large = one.peers.request(2, 'echo', Buffer.alloc(1_001), 1_000)
  await assert.rejects(large, (error) => isStratalogError(error, 'MESSAGE_TOO_LARGE'))
  await two.peers.close()
  await Promise.all(waiting)
})

test('a socket that is reset in the middle of a frame does no harm', async (t) => {
  const subject = await start(t, 1)
  for (const bytes of [Buffer.from([0]), encodeFrame(rawHello(rawIdentity(2), 'control')).head.subarray(0, 20)]) {
    const socket = connect(subject.peers.address)
    socket.write(bytes, () => socket.resetAndDestroy())
    await new Promise((resolve) => socket.once('close', resolve))
  }
  await shaken(subject, 2)
})
