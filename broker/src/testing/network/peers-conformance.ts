/** The conformance suite for peer networks, run against TCP and the simulated network. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isStratalogError, StratalogError } from '@stratalog/proto'
import type { PeerAddress, PeerIdentity, PeerNetwork } from '../../peer/peer-network.ts'
import { enableRefCounting, releaseMemory } from '../../runtime/frame-memory.ts'
import { dataBatch } from '../batches.ts'
import { appendMessage, groupOf, heartbeat } from '../raft-messages.ts'
import { RecordingPeerListener } from './recording-peer-listener.ts'
import { concatUnpooled } from './sim-wire.ts'

/** A network under test, with control over its clock. */
export interface PeersSubject {
  /** Creates a broker's endpoint without starting it. */
  create(identity: () => PeerIdentity): Promise<PeerNetwork>
  /** Advances time until the condition holds. Fails after 10 s. `what` describes the condition. */
  until(what: string, condition: () => boolean): Promise<void>
  /** Advances time until the promise settles. */
  runUntilSettled<T>(promise: Promise<T>): Promise<T>
  /** An address with no listener. */
  readonly unusedAddress: PeerAddress
  cleanUp(): Promise<void>
}

export function peersConformance(name: string, create: () => Promise<PeersSubject>): void {
  for (const [title, run] of Object.entries(CASES)) {
    test(`${name}: ${title}`, async () => {
      const subject = await create()
      const cluster = new Cluster(subject)
      try {
        await run(cluster)
      } finally {
        await Promise.all(cluster.members.map(({ peers }) => peers.close()))
        await subject.cleanUp()
      }
    })
  }
}

interface Member {
  readonly brokerId: number
  identity: PeerIdentity
  readonly peers: PeerNetwork
  readonly listener: RecordingPeerListener
}

class Cluster {
  readonly subject: PeersSubject
  readonly members: Member[] = []

  constructor(subject: PeersSubject) {
    this.subject = subject
  }

  async add(brokerId: number, identity: Partial<PeerIdentity> = {}): Promise<Member> {
    const known = { identity: identityOf(brokerId, identity) }
    const peers = await this.subject.create(() => known.identity)
    const member: Member = Object.assign(known, { brokerId, peers, listener: new RecordingPeerListener() })
    member.peers.begin(member.listener)
    this.members.push(member)
    return member
  }

  /** Makes the members each other's peers, and waits until all are up. */
  async connect(...members: Member[]): Promise<void> {
    const addresses = new Map(members.map(({ brokerId, peers }) => [brokerId, peers.address]))
    for (const { peers } of members) peers.setPeers(addresses)
    await this.subject.until('all are up', () =>
      members.every(({ peers, brokerId }) =>
        members.every((other) => other.brokerId === brokerId || peers.isUp(other.brokerId)),
      ),
    )
  }

  async pair(): Promise<[Member, Member]> {
    const pair: [Member, Member] = [await this.add(1), await this.add(2)]
    await this.connect(...pair)
    return pair
  }
}

function identityOf(brokerId: number, overrides: Partial<PeerIdentity> = {}): PeerIdentity {
  return {
    clusterId: 'c',
    brokerId,
    directoryId: `directory-${brokerId}`,
    runs: ['first'],
    registeredAt: null,
    foundingId: null,
    version: '0.1.0',
    featureLevelMax: 6,
    ...overrides,
  }
}

const ROUTE = { from: 1, to: 2 }
const GROUP = groupOf(1, 0)
const body = (text: string) => Buffer.from(text)

async function rejectsWith(promise: Promise<unknown>, code: string, message: RegExp): Promise<StratalogError> {
  const error = await promise.then(
    () => null,
    (reason: unknown) => reason,
  )
  assert.ok(isStratalogError(error), `rejected with ${String(error)}`)
  assert.equal(error.code, code)
  assert.match(error.message, message)
  return error
}

const CASES: Record<string, (cluster: Cluster) => Promise<void>> = {
  'large batches are freed when they are sent, and those that arrive when they are released': async (cluster) => {
    const [one, two] = await cluster.pair()
    // The batch is larger than a socket accepts in one write.
    const original = dataBatch({ baseOffset: 3, valueBytes: 12_000_000 })
    const batch = concatUnpooled([original])
    enableRefCounting(batch, batch.length)
    one.peers.send(appendMessage(GROUP, ROUTE, [batch], { prev: 3, term: 1 }))
    await cluster.subject.until(
      'it has come and is freed',
      () => two.listener.messages.length === 1 && batch.length === 0,
    )
    const [received] = two.listener.messages
    assert.ok(received?.type === 'append')
    const copy = received.entries[0]!.data!
    assert.ok(copy.equals(original))
    releaseMemory(copy)
    assert.equal(copy.length, 0)
  },

  'messages of both kinds of traffic arrive, equal and not shared': async (cluster) => {
    const [one, two] = await cluster.pair()
    const batch = dataBatch({ baseOffset: 3, valueBytes: 100_000 })
    const append = appendMessage(GROUP, ROUTE, [batch], { prev: 3, term: 1 })
    one.peers.send(append)
    one.peers.send(heartbeat(GROUP, ROUTE))
    await cluster.subject.until('both have come', () => two.listener.messages.length === 2)
    const byType = new Map(two.listener.messages.map((message) => [message.type, message]))
    assert.deepEqual(byType.get('append'), append)
    assert.deepEqual(byType.get('heartbeat'), heartbeat(GROUP, ROUTE))
    const received = byType.get('append')
    assert.ok(received?.type === 'append')
    assert.notEqual(received.entries[0]?.data?.buffer, batch.buffer)
    assert.equal(two.peers.stats.messagesReceived, 2)
  },

  'heartbeats of a thousand groups are one frame, and so are their responses': async (cluster) => {
    const [one, two] = await cluster.pair()
    two.listener.afterMessage = (message) => {
      const { group, term } = message
      two.peers.send({ type: 'heartbeat-response', group, from: 2, to: 1, term, readRound: 0 })
    }
    const before = { sent: raftFrameCount(one), answered: raftFrameCount(two) }
    for (let partition = 0; partition < 1_000; partition++) one.peers.send(heartbeat(groupOf(1, partition), ROUTE))
    await cluster.subject.until('all are answered', () => one.listener.messages.length === 1_000)
    assert.equal(two.listener.messages.length, 1_000)
    assert.deepEqual(
      { sent: raftFrameCount(one) - before.sent, answered: raftFrameCount(two) - before.answered },
      ONE_FRAME_PER_DIRECTION,
    )
  },

  'the address of an unlisted peer is known while it is connected and may replicate': async (cluster) => {
    const [one, two] = [await cluster.add(1), await cluster.add(2)]
    assert.equal(two.peers.announcedAddressOf(1), null)
    one.peers.setPeers(new Map([[2, two.peers.address]]))
    await cluster.subject.until('it has connected', () => one.peers.isUp(2))
    two.listener.allowsReplication = false
    assert.equal(two.peers.announcedAddressOf(1), null)
    two.listener.allowsReplication = true
    assert.deepEqual(two.peers.announcedAddressOf(1), one.peers.address)
    await one.peers.close()
    await cluster.subject.until('it is unknown', () => two.peers.announcedAddressOf(1) === null)
  },

  'an unsendable message is reported asynchronously': async (cluster) => {
    const [one] = await cluster.pair()
    const lost = heartbeat(GROUP, { from: 1, to: 9 })
    one.peers.send(lost)
    assert.deepEqual(one.listener.unsent, [])
    await cluster.subject.until('it is reported', () => one.listener.unsent.length === 1)
    assert.equal(one.listener.unsent[0], lost)
    const toItself = heartbeat(GROUP, { from: 1, to: 1 })
    one.peers.send(toItself)
    await cluster.subject.until('it is reported', () => one.listener.unsent.length === 2)
    assert.equal(one.peers.stats.messagesUnsent, 2)
  },

  'messages of a peer that must not replicate are dropped; its requests are served': async (cluster) => {
    const [one, two] = await cluster.pair()
    two.listener.allowsReplication = false
    one.peers.send(heartbeat(GROUP, ROUTE))
    await cluster.subject.until('it is refused', () => two.peers.stats.messagesRefused === 1)
    assert.deepEqual(two.listener.messages, [])
    assert.deepEqual(two.listener.checkedPeers.at(-1), one.identity)
    const response = await cluster.subject.runUntilSettled(one.peers.request(2, 'echo', body('hello'), 5_000))
    assert.equal(response.toString(), 'hello')
  },

  'a hundred concurrent requests, small and large, each get their own response': async (cluster) => {
    const [one, two] = await cluster.pair()
    two.listener.handlers.set('double', async (pending, from) =>
      Buffer.concat([pending, pending, body(String(from.brokerId))]),
    )
    const bodies = Array.from({ length: 100 }, (_, index) => Buffer.alloc(index === 50 ? 1_000_000 : index, index))
    const pending = bodies.map((each) => one.peers.request(2, 'double', each, 5_000))
    const responses = await cluster.subject.runUntilSettled(Promise.all(pending))
    for (const [index, each] of bodies.entries()) {
      assert.deepEqual(responses[index], Buffer.concat([each, each, body('1')]))
    }
  },

  'an error arrives with all its fields': async (cluster) => {
    const [one, two] = await cluster.pair()
    const thrown = new StratalogError('NOT_CONTROLLER', 'broker 3 is the controller', {
      leader: { leaderId: 3, leaderEpoch: 7, host: null, port: null },
      metadata: { metadataOffset: '12' },
      hint: 'ask broker 3',
    })
    two.listener.handlers.set('fails', () => Promise.reject(thrown))
    two.listener.handlers.set('breaks', () => Promise.reject(new TypeError('no such thing')))
    const { runUntilSettled } = cluster.subject
    const error = await rejectsWith(
      runUntilSettled(one.peers.request(2, 'fails', body(''), 5_000)),
      thrown.code,
      /broker 3/,
    )
    assert.deepEqual([error.leader, error.metadata, error.hint], [thrown.leader, thrown.metadata, thrown.hint])
    assert.equal(error.retriable, thrown.retriable)
    await rejectsWith(
      runUntilSettled(one.peers.request(2, 'breaks', body(''), 5_000)),
      'UNKNOWN_SERVER_ERROR',
      /no such thing/,
    )
    await rejectsWith(runUntilSettled(one.peers.request(2, 'unheard', body(''), 5_000)), 'INVALID_REQUEST', /unheard/)
  },

  'a request that times out is rejected once; one to an unknown broker immediately': async (cluster) => {
    const [one, two] = await cluster.pair()
    let response = (_: Buffer): void => undefined
    two.listener.handlers.set('slow', () => new Promise((resolve) => (response = resolve)))
    const { runUntilSettled, until } = cluster.subject
    await rejectsWith(
      runUntilSettled(one.peers.request(2, 'slow', body(''), 100)),
      'REQUEST_TIMED_OUT',
      /slow within 100 ms/,
    )
    response(body('too late'))
    assert.equal((await runUntilSettled(one.peers.request(2, 'echo', body('on time'), 5_000))).toString(), 'on time')
    await rejectsWith(one.peers.request(9, 'echo', body(''), 5_000), 'BROKER_NOT_AVAILABLE', /broker 9/)
    await until('nothing else happens', () => true)
  },

  'requests that wait are rejected when their peer is gone': async (cluster) => {
    const [one, two] = await cluster.pair()
    two.listener.handlers.set('never', () => new Promise(() => undefined))
    const pending = one.peers.request(2, 'never', body(''), 60_000)
    const rejected = rejectsWith(pending, 'BROKER_NOT_AVAILABLE', /broker 2/)
    await cluster.subject.runUntilSettled(two.peers.close())
    await cluster.subject.runUntilSettled(rejected)
    await cluster.subject.until('it is down', () => !one.peers.isUp(2))
    assert.deepEqual(one.listener.events, ['up 2', 'down 2'])
  },

  'a request to an address reaches any broker there, even an unknown one, and identifies it': async (cluster) => {
    const [one, two] = [await cluster.add(1, { clusterId: null }), await cluster.add(2)]
    const { runUntilSettled, unusedAddress } = cluster.subject
    const pending = one.peers.requestAt(two.peers.address, 'echo', body('join?'), 5_000)
    const { body: response, peer } = await runUntilSettled(pending)
    assert.equal(response.toString(), 'join?')
    assert.deepEqual(peer, two.identity)
    const toUnusedAddress = one.peers.requestAt(unusedAddress, 'echo', body(''), 5_000)
    await rejectsWith(runUntilSettled(toUnusedAddress), 'BROKER_NOT_AVAILABLE', new RegExp(String(unusedAddress.port)))
    two.listener.handlers.set('never', () => new Promise(() => undefined))
    const unanswered = one.peers.requestAt(two.peers.address, 'never', body(''), 100)
    await rejectsWith(runUntilSettled(unanswered), 'REQUEST_TIMED_OUT', /never within 100 ms/)
    const unknown = one.peers.requestAt(two.peers.address, 'unheard', body(''), 5_000)
    await rejectsWith(runUntilSettled(unknown), 'INVALID_REQUEST', /unheard/)
    assert.deepEqual([one.listener.events, two.listener.events], [[], []])
  },

  'announcements reach all peers that are up, or one, in order': async (cluster) => {
    const members = [await cluster.add(1), await cluster.add(2), await cluster.add(3)] as const
    await cluster.connect(...members)
    const [one, two, three] = members
    for (let index = 0; index < 50; index++) one.peers.broadcast('leader', body(String(index)))
    one.peers.broadcast('only', body('you'), 3)
    await cluster.subject.until(
      'all have come',
      () => two.listener.announcements.length + three.listener.announcements.length === 101,
    )
    const inOrder = Array.from({ length: 50 }, (_, index) => ['leader', String(index), 1])
    assert.deepEqual(two.listener.announcements, inOrder)
    assert.deepEqual(three.listener.announcements, [...inOrder, ['only', 'you', 1]])
  },

  'another cluster is refused on either side, with the reason': async (cluster) => {
    const [one, two] = [await cluster.add(1, { clusterId: 'a' }), await cluster.add(2, { clusterId: 'b' })]
    const pending = one.peers.requestAt(two.peers.address, 'echo', body(''), 5_000)
    await rejectsWith(cluster.subject.runUntilSettled(pending), 'INCONSISTENT_CLUSTER_ID', /cluster/)
    one.peers.setPeers(new Map([[2, two.peers.address]]))
    await cluster.subject.runUntilSettled(
      one.peers.requestAt(two.peers.address, 'echo', body(''), 300).catch(() => null),
    )
    assert.deepEqual([one.peers.isUp(2), one.listener.events, two.listener.events], [false, [], []])
  },

  'another founding of the same cluster is refused, with the reason': async (cluster) => {
    const [one, two] = [await cluster.add(1, { foundingId: 'a' }), await cluster.add(2, { foundingId: 'b' })]
    const pending = one.peers.requestAt(two.peers.address, 'echo', body(''), 5_000)
    await rejectsWith(cluster.subject.runUntilSettled(pending), 'INCONSISTENT_CLUSTER_ID', /founded twice/)
    // A broker without a founding id is accepted. It has an empty data directory, or runs a release before 0.3.0.
    await cluster.connect(await cluster.add(3), two)
  },

  'a broker does not talk to itself, nor to another with its id': async (cluster) => {
    const [one, twin] = [await cluster.add(1), await cluster.add(1, { directoryId: 'other' })]
    const { runUntilSettled } = cluster.subject
    const itself = one.peers.requestAt(one.peers.address, 'echo', body(''), 5_000)
    await rejectsWith(runUntilSettled(itself), 'BROKER_NOT_AVAILABLE', /connected to itself/)
    const other = one.peers.requestAt(twin.peers.address, 'echo', body(''), 5_000)
    await rejectsWith(runUntilSettled(other), 'BROKER_NOT_AVAILABLE', /two brokers have the id 1/)
  },

  "the expected responder at an address is checked, and the listener's refusal is reported": async (cluster) => {
    const [one, two] = [await cluster.add(1), await cluster.add(2)]
    one.peers.setPeers(new Map([[3, two.peers.address]]))
    two.listener.rejectionReasonOf = ({ brokerId }) => `broker ${brokerId} was removed from the cluster`
    const pending = one.peers.requestAt(two.peers.address, 'echo', body(''), 5_000)
    await rejectsWith(cluster.subject.runUntilSettled(pending), 'BROKER_NOT_AVAILABLE', /was removed from the cluster/)
    assert.equal(one.peers.isUp(3), false)
  },

  'a peer that restarts is reported down and up again; messages flow again': async (cluster) => {
    const [one, two] = await cluster.pair()
    await cluster.subject.runUntilSettled(two.peers.close())
    await cluster.subject.until('it is down', () => !one.peers.isUp(2))
    const restarted = await cluster.add(2, { runs: ['first', 'second'] })
    one.peers.setPeers(new Map([[2, restarted.peers.address]]))
    await cluster.subject.until('it is up', () => one.peers.isUp(2))
    one.peers.send(heartbeat(GROUP, ROUTE))
    await cluster.subject.until('it has come', () => restarted.listener.messages.length === 1)
    assert.deepEqual(one.listener.events, ['up 2', 'down 2', 'up 2'])
  },

  'a removed peer is dropped, and reported as down after the call': async (cluster) => {
    const [one, two] = await cluster.pair()
    one.peers.setPeers(new Map())
    assert.deepEqual([one.peers.isUp(2), one.listener.events], [false, ['up 2']])
    await cluster.subject.until('it is reported', () => one.listener.events.length === 2)
    assert.deepEqual(one.listener.events, ['up 2', 'down 2'])
    await rejectsWith(one.peers.request(2, 'echo', body(''), 1_000), 'BROKER_NOT_AVAILABLE', /broker 2/)
    one.peers.setPeers(new Map([[2, two.peers.address]]))
    await cluster.subject.until('it is up again', () => one.peers.isUp(2))
  },

  'a broker that has joined a cluster identifies itself again': async (cluster) => {
    const [one, two] = [await cluster.add(1, { clusterId: null }), await cluster.add(2)]
    await cluster.connect(one, two)
    one.identity = { ...one.identity, clusterId: 'c' }
    one.peers.sendHello()
    await cluster.subject.until('it is known', () => {
      one.peers.send(heartbeat(GROUP, ROUTE))
      return two.listener.checkedPeers.at(-1)?.clusterId === 'c'
    })
    assert.deepEqual(one.listener.events, ['up 2'])
  },

  'an identity that changes during the handshake reaches the peer': async (cluster) => {
    const [one, two] = [await cluster.add(1), await cluster.add(2)]
    two.listener.rejectionOf = () => {
      if (one.identity.registeredAt === 77) return null
      one.identity = { ...one.identity, registeredAt: 77 }
      one.peers.sendHello()
      return null
    }
    one.peers.setPeers(new Map([[2, two.peers.address]]))
    await cluster.subject.until('it is known', () => {
      one.peers.send(heartbeat(GROUP, ROUTE))
      return two.listener.checkedPeers.at(-1)?.registeredAt === 77
    })
  },

  'peers may be set before begin(); after close() nothing happens': async (cluster) => {
    const two = await cluster.add(2)
    const listener = new RecordingPeerListener()
    const peers = await cluster.subject.create(() => identityOf(1))
    peers.setPeers(new Map([[2, two.peers.address]]))
    peers.begin(listener)
    await cluster.subject.until('it is up', () => peers.isUp(2))
    const pending = rejectsWith(
      peers.requestAt(two.peers.address, 'never', body(''), 60_000),
      'SHUTTING_DOWN',
      /is stopping/,
    )
    two.listener.handlers.set('never', () => new Promise(() => undefined))
    await cluster.subject.runUntilSettled(peers.close())
    await cluster.subject.runUntilSettled(pending)
    peers.send(heartbeat(GROUP, ROUTE))
    peers.broadcast('leader', body(''))
    await cluster.subject.runUntilSettled(peers.close())
    await rejectsWith(peers.request(2, 'echo', body(''), 1_000), 'BROKER_NOT_AVAILABLE', /broker 2/)
    assert.deepEqual(listener.events, ['up 2'])
    assert.deepEqual(listener.unsent, [])
  },
}

/** Returns the number of frames with Raft messages that the member has sent. */
function raftFrameCount({ peers }: Member): number {
  return peers.stats.raftFramesSent
}

const ONE_FRAME_PER_DIRECTION = { sent: 1, answered: 1 }
