/**
 * Brokers that authenticate each other with certificates: accepted and rejected peers, and the migration from plaintext
 * to TLS.
 */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { connect } from 'node:tls'
import { testRandom, until } from '@stratalog/test-support'
import pino from 'pino'
import { Listeners } from '../../runtime/listeners.ts'
import { issueCertificate, type KeyedCertificate } from '../../security/certificates/certificate.ts'
import { createClusterAuthority, issueBrokerCertificate } from '../../security/certificates/identities.ts'
import { dataBatch } from '../../testing/batches.ts'
import { RawPeer, rawHello, rawIdentity } from '../../testing/network/raw-peer.ts'
import { RecordingPeerListener } from '../../testing/network/recording-peer-listener.ts'
import { appendMessage, groupOf, heartbeat } from '../../testing/raft-messages.ts'
import type { PeerIdentity } from '../peer-network.ts'
import type { PeerLimits } from './peer-limits.ts'
import { PLAIN_SOCKETS } from './socket-factory.ts'
import { TcpPeers } from './tcp-peers.ts'
import { TlsSockets, type TlsSocketsOptions } from './tls-sockets.ts'

const random = testRandom('tls-peers')

const CLUSTER = 'c'
const authority = createClusterAuthority(CLUSTER)
const outsider = createClusterAuthority(CLUSTER)
const KIB = 1024
const DAY_MS = 86_400_000
const TIMEOUT_MS = 30_000

function ofBroker(brokerId: number, { clusterId = CLUSTER, days = 1, by = authority } = {}): KeyedCertificate {
  return issueBrokerCertificate(by, { brokerId, clusterId, hosts: ['127.0.0.1'], days })
}

/** A certificate that is not a broker's, unless its names include one. */
function ofOther(
  commonName: string,
  hosts: readonly string[] = [],
  usages: readonly ('server' | 'client')[] = ['server', 'client'],
): KeyedCertificate {
  const notAfter = new Date(Date.now() + DAY_MS)
  return issueCertificate(authority, { subject: { commonName }, hosts, usages, notAfter })
}

/** Credentials that a test can replace. */
class Credentials {
  readonly #changes = new Listeners()
  current: { readonly cert: string; readonly key: string; readonly ca: string }

  constructor(keyed: KeyedCertificate) {
    this.current = { cert: keyed.certificate, key: keyed.key, ca: authority.certificate }
  }

  onChange(listener: () => void): () => void {
    return this.#changes.add(listener)
  }

  trust(ca: string): void {
    this.current = { ...this.current, ca }
    this.#changes.notify()
  }

  replace({ certificate: cert, key }: KeyedCertificate): void {
    this.current = { ...this.current, cert, key }
    this.#changes.notify()
  }
}

interface Subject {
  readonly peers: TcpPeers
  readonly listener: RecordingPeerListener
  readonly credentials: Credentials
  /** Reasons in the log. */
  readonly reasons: string[]
}

interface SubjectOptions extends Partial<Pick<TlsSocketsOptions, 'isCertificateShared'>> {
  readonly mode?: TlsSocketsOptions['mode'] | 'off'
  readonly certificate?: KeyedCertificate
  readonly identity?: Partial<PeerIdentity>
  readonly limits?: Partial<PeerLimits>
}

async function start(t: TestContext, brokerId: number, options: SubjectOptions = {}): Promise<Subject> {
  const { mode = 'required', isCertificateShared = false, limits = {} } = options
  const credentials = new Credentials(options.certificate ?? ofBroker(brokerId))
  const reasons: string[] = []
  const logger = pino(
    { level: 'warn' },
    { write: (line: string) => void reasons.push(JSON.parse(line).reason ?? line) },
  )
  const identity = () => rawIdentity(brokerId, { clusterId: CLUSTER, ...options.identity })
  const clusterId = () => identity().clusterId
  const sockets = mode === 'off' ? PLAIN_SOCKETS : new TlsSockets({ mode, isCertificateShared, credentials, clusterId })
  const address = { host: '127.0.0.1', port: 0 }
  const peers = await TcpPeers.start({ ...address, identity, logger, random: random.fraction, sockets, limits })
  const listener = new RecordingPeerListener()
  peers.begin(listener)
  t.after(() => peers.close())
  return { peers, listener, credentials, reasons }
}

function connectAll(...subjects: readonly Subject[]): void {
  const routes = new Map(subjects.map(({ peers }, index) => [index + 1, peers.address]))
  for (const { peers } of subjects) peers.setPeers(routes)
}

async function logged({ reasons }: Subject, reason: RegExp): Promise<void> {
  await until(() => reasons.some((each) => reason.test(each)), `${reason} in ${reasons.join('; ')}`)
}

test('brokers with valid certificates exchange messages of every size, requests and responses', async (t) => {
  const [one, two] = [await start(t, 1), await start(t, 2)]
  connectAll(one, two)
  await until(() => one.peers.isUp(2) && two.peers.isUp(1), 'both connections')
  const sizes = [10, 5000, 20 * KIB, 3000 * KIB, 100, 700 * KIB]
  const batches = sizes.map((valueBytes, index) => dataBatch({ baseOffset: index, valueBytes }))
  for (const [prev, batch] of batches.entries()) {
    one.peers.send(appendMessage(groupOf(1, 0), { from: 1, to: 2 }, [batch], { prev, term: 1 }))
    one.peers.send(heartbeat(groupOf(1, 1), { from: 1, to: 2 }))
  }
  await until(() => two.listener.messages.length === 2 * sizes.length, 'all messages')
  const received = two.listener.messages.flatMap((each) => (each.type === 'append' ? each.entries : []))
  assert.deepEqual(Buffer.concat(received.map(({ data }) => data ?? Buffer.alloc(0))), Buffer.concat(batches))
  const body = Buffer.alloc(900 * KIB, 'stratalog')
  assert.deepEqual(await two.peers.request(1, 'echo', body, 5000), body)
})

test('a peer that cannot prove the identity in its hello is rejected, and both sides log why', async (t) => {
  // Rejected peers must not leak sockets, which would count against the limit.
  const subject = await start(t, 1, { limits: { connectionsMax: 3 } })
  const cases: readonly [RegExp, KeyedCertificate | null][] = [
    [/claims to be broker 2, but its certificate is not for broker-2\.c\.stratalog/, ofBroker(3)],
    [/is not for broker-2/, ofBroker(2, { clusterId: 'other' })],
    [/is not for broker-2/, ofOther('alice')],
    [/is not for broker-2/, ofOther('broker-2.c.stratalog')],
    [/is not for broker-2/, ofOther('all', ['*.c.stratalog'])],
    [/not accepted: CERT_HAS_EXPIRED/, ofBroker(2, { days: -1 })],
    [/not accepted: INVALID_PURPOSE/, ofOther('broker-2', ['broker-2.c.stratalog'], ['server'])],
    [/not accepted: /, ofBroker(2, { by: outsider })],
    [/it has no certificate/, null],
  ]
  for (const [reason, keyed] of cases) {
    const { port } = subject.peers.address
    const own = keyed === null ? {} : { cert: keyed.certificate, key: keyed.key }
    const raw = new RawPeer(connect({ host: '127.0.0.1', port, rejectUnauthorized: false, ...own }))
    raw.send(rawHello(rawIdentity(2), 'control'))
    assert.match((await raw.waitForFrame('refusal')).reason, reason)
    await raw.waitForClose()
    await logged(subject, reason)
  }
  assert.deepEqual(subject.listener.checkedPeers, [])
  assert.deepEqual(subject.listener.events, [])
})

test('a dialling broker sends nothing to a peer that cannot prove the expected identity', async (t) => {
  const dialler = await start(t, 1)
  const cases: readonly [RegExp, KeyedCertificate][] = [
    [/ERR_TLS_CERT_ALTNAME_INVALID/, ofBroker(3)],
    [/ERR_TLS_CERT_ALTNAME_INVALID/, ofOther('alice', ['127.0.0.1'])],
    [/CERT_HAS_EXPIRED/, ofBroker(2, { days: -1 })],
    [/UNABLE_TO_VERIFY|SELF_SIGNED|unable to/, ofBroker(2, { by: outsider })],
    [/its certificate is not for broker-2/, ofOther('all', ['*.c.stratalog'])],
  ]
  for (const [reason, certificate] of cases) {
    const other = await start(t, 2, { certificate })
    dialler.peers.setPeers(new Map([[2, other.peers.address]]))
    await logged(dialler, reason)
    dialler.peers.setPeers(new Map())
    dialler.reasons.length = 0
    assert.equal(dialler.peers.isUp(2), false)
    await other.peers.close()
  }
})

test('a request to an address accepts any broker certificate of the cluster, but no client certificate', async (t) => {
  const joining = await start(t, 4, { identity: { clusterId: null } })
  const [member, user] = [await start(t, 2), await start(t, 3, { certificate: ofOther('alice') })]
  const ask = ({ peers }: Subject) => joining.peers.requestAt(peers.address, 'echo', Buffer.from('hello'), TIMEOUT_MS)
  const { body, peer } = await ask(member)
  assert.deepEqual([body.toString(), peer.brokerId], ['hello', 2])
  await assert.rejects(ask(user), /its certificate is not that of a broker/)
  const founder = await start(t, 5, { identity: { clusterId: null } })
  await assert.rejects(ask(founder), /neither side belongs to a cluster yet/)
})

test('during a migration to TLS, adjacent modes interoperate and others are rejected', async (t) => {
  const steps = ['off', 'accept', 'dial', 'required'] as const
  for (const [index, step] of steps.entries()) {
    for (const [nextIndex, next] of steps.entries()) {
      if (nextIndex < index) continue
      const [one, two] = [await start(t, 1, { mode: step }), await start(t, 2, { mode: next })]
      connectAll(one, two)
      if (nextIndex - index <= 1) {
        await until(() => one.peers.isUp(2) && two.peers.isUp(1), `${step} with ${next}`)
        assert.equal((await one.peers.request(2, 'echo', Buffer.from('x'), TIMEOUT_MS)).toString(), 'x')
      } else if (next === 'required') {
        await logged(one, /rejected by the peer: it does not use TLS, but this broker requires peer\.tls/)
        await logged(two, /it does not use TLS/)
      } else {
        await logged(one, /peer\.tls is off on this broker/)
      }
      await Promise.all([one.peers.close(), two.peers.close()])
    }
  }
})

test('a new certificate applies to new connections and closes no open ones', async (t) => {
  const [one, two] = [await start(t, 1), await start(t, 2)]
  connectAll(one, two)
  await until(() => one.peers.isUp(2) && two.peers.isUp(1), 'both connections')
  one.credentials.replace(ofOther('alice'))
  assert.equal((await two.peers.request(1, 'echo', Buffer.from('x'), TIMEOUT_MS)).toString(), 'x')
  const address = one.peers.address
  await assert.rejects(two.peers.requestAt(address, 'echo', Buffer.alloc(0), TIMEOUT_MS), /not that of a broker/)
  one.credentials.replace(ofBroker(1))
  assert.equal((await two.peers.requestAt(address, 'echo', Buffer.from('y'), TIMEOUT_MS)).peer.brokerId, 1)
  assert.deepEqual([one.listener.events, two.listener.events], [['up 2'], ['up 1']])
})

test('removing a CA closes the connections with its brokers', async (t) => {
  const [one, two] = [await start(t, 1), await start(t, 2, { certificate: ofBroker(2, { by: outsider }) })]
  one.credentials.trust(authority.certificate + outsider.certificate)
  connectAll(one, two)
  await until(() => one.peers.isUp(2) && two.peers.isUp(1), 'both connections')
  one.credentials.trust(authority.certificate)
  await until(() => !one.peers.isUp(2) && !two.peers.isUp(1), 'the end of both connections')
})

test('brokers can share one certificate when that is configured', async (t) => {
  const certificate = ofOther('all', ['*.c.stratalog'])
  const options = { certificate, isCertificateShared: true }
  const [one, two] = [await start(t, 1, options), await start(t, 2, options)]
  connectAll(one, two)
  await until(() => one.peers.isUp(2) && two.peers.isUp(1), 'both connections')
})

test('a peer that sends nothing, or half a handshake, is disconnected in time', async (t) => {
  const subject = await start(t, 1, { limits: { handshakeTimeoutMs: 200 } })
  for (const bytes of [Buffer.alloc(0), Buffer.from('16030100', 'hex')]) {
    const raw = await RawPeer.dial(subject.peers.address)
    raw.socket.write(bytes)
    await raw.waitForClose()
  }
})
