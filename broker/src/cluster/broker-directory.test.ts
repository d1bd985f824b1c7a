import assert from 'node:assert/strict'
import { test } from 'node:test'
import { EMPTY_IMAGE, type MetadataImage } from '../metadata/metadata-image.ts'
import type { PeerAddress, PeerIdentity } from '../peer/peer-network.ts'
import { BrokerDirectory } from './broker-directory.ts'

const METADATA_OFFSET = 40

const IMAGE: MetadataImage = {
  ...EMPTY_IMAGE,
  metadataOffset: METADATA_OFFSET,
  clusterId: 'c',
  brokers: new Map([
    [
      2,
      {
        brokerId: 2,
        host: 'h',
        port: 9402,
        rack: '',
        peerHost: 'h',
        peerPort: 9502,
        directoryId: 'folder',
        run: 'third',
        formerRuns: ['first', 'second'],
        storageLost: false,
        metadataGeneration: 0,
        isDrained: false,
        isDecommissioning: false,
      },
    ],
  ]),
}

function directoryOf(image: MetadataImage): BrokerDirectory {
  return new BrokerDirectory({
    brokerId: 1,
    configured: new Map(),
    announcedAddressOf: () => null,
    registrationRoutes: () => new Map(),
    image: () => image,
    clusterId: () => 'c',
    foundingId: () => 'first',
  })
}

function mayReplicate(peer: Partial<PeerIdentity>, image = IMAGE, directory = directoryOf(image)): boolean {
  const identity = {
    clusterId: 'c',
    brokerId: 2,
    directoryId: 'folder',
    runs: ['third'],
    registeredAt: null,
    foundingId: null,
    version: '0',
    featureLevelMax: 6,
  }
  return directory.mayReplicate({ ...identity, ...peer })
}

test('a peer may replicate if its data directory has the registered run id, or none is registered', () => {
  assert.equal(mayReplicate({}), true)
  assert.equal(mayReplicate({ runs: ['second', 'third', 'fourth'] }), true)
  assert.equal(mayReplicate({ brokerId: 3, directoryId: 'another', runs: ['any'] }), true)
})

test('a peer with a different founding id never replicates, even if its metadata log is ahead', () => {
  assert.equal(mayReplicate({ foundingId: 'first' }), true)
  assert.equal(mayReplicate({ foundingId: 'second', registeredAt: METADATA_OFFSET + 1 }), false)
  assert.equal(mayReplicate({ foundingId: 'second', brokerId: 3 }), false)
})

test('a peer whose data directory has lost data may not replicate before it has registered', () => {
  for (const forgetful of [{ directoryId: 'wiped', runs: ['new'] }, { runs: ['second', 'again'] }]) {
    assert.equal(mayReplicate(forgetful), false)
    assert.equal(
      mayReplicate({ ...forgetful, registeredAt: METADATA_OFFSET }),
      false,
      'the local image already covers that registration',
    )
    assert.equal(
      mayReplicate({ ...forgetful, registeredAt: METADATA_OFFSET + 1 }),
      true,
      'the metadata has not arrived yet',
    )
  }
})

test('an initial controller that returns with another data directory must register, even if it never has', () => {
  const image = { ...IMAGE, controllers: [1, 2, 3].map((brokerId) => ({ brokerId, generation: 0 })) }
  const directory = directoryOf(image)
  const accepts = (peer: Partial<PeerIdentity>): boolean => mayReplicate({ brokerId: 3, ...peer }, image, directory)
  assert.equal(accepts({ directoryId: 'first' }), true)
  assert.equal(accepts({ directoryId: 'wiped' }), false)
  assert.equal(accepts({ directoryId: 'first', runs: ['restarted'] }), true)
  assert.equal(accepts({ directoryId: 'wiped', registeredAt: METADATA_OFFSET + 1 }), true)
  for (const directoryId of ['first', 'wiped'])
    assert.equal(accepts({ brokerId: 4, directoryId }), true, 'broker 4 does not vote')
})

const at = (port: number): PeerAddress => ({ host: 'h', port })

function addresses(configured: readonly [number, PeerAddress][], image: MetadataImage): [number, PeerAddress][] {
  const directory = new BrokerDirectory({
    brokerId: 1,
    configured: new Map(configured),
    announcedAddressOf: () => null,
    registrationRoutes: () => new Map([[4, at(9504)]]),
    image: () => image,
    clusterId: () => 'c',
    foundingId: () => 'first',
  })
  return [...directory.addresses()]
}

test('the address of a broker comes from the settings first, then from its registration', () => {
  const registered = { host: 'h', port: 9502 }
  assert.deepEqual(addresses([], IMAGE), [
    [2, registered],
    [4, at(9504)],
  ])
  assert.deepEqual(addresses([[2, at(1)]], IMAGE)[0], [2, { ...at(1), alternatives: [registered] }])
  assert.deepEqual(addresses([[2, registered]], IMAGE)[0], [2, registered])
  const everywhere = new Map([[2, { ...IMAGE.brokers.get(2)!, peerHost: '0.0.0.0' }]])
  assert.deepEqual(addresses([[2, at(1)]], { ...IMAGE, brokers: everywhere })[0], [2, at(1)])
  assert.deepEqual(addresses([], { ...IMAGE, brokers: everywhere })[0], [2, { host: '0.0.0.0', port: 9502 }])
})

test('a broker that has left the cluster has no address, and its data directory is rejected', () => {
  const removed = { brokerId: 3, metadataGeneration: 0, directoryIds: ['gone'] }
  const image = { ...IMAGE, removedBrokers: new Map([[3, removed]]) }
  assert.deepEqual(
    addresses([[3, at(9503)]], image).map(([id]) => id),
    [2, 4],
  )
  assert.equal(mayReplicate({ brokerId: 3, directoryId: 'gone' }, image), false)
  assert.equal(mayReplicate({ brokerId: 3, directoryId: 'new' }, image), true)
})

test('the address from a registration is tried before the one in a stale metadata image', () => {
  const registered = { ...IMAGE.brokers.get(2)!, brokerId: 4, peerPort: 9404 }
  const [[, route]] = addresses([], { ...IMAGE, brokers: new Map([[4, registered]]) }) as [[number, PeerAddress]]
  assert.deepEqual(route, { ...at(9504), alternatives: [at(9404)] })
})
