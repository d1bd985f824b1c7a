import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { StratalogError } from '@stratalog/proto'
import { type BrokerImage, EMPTY_IMAGE, type MetadataImage } from '../metadata/metadata-image.ts'
import { newPartition } from '../metadata/metadata-records.ts'
import { checkLostStorage, lacksStorage, RejectedBrokers } from './lost-storage.ts'

/** The broker that has lost its disk. */
const LOST = 1
const registration = {
  brokerId: LOST,
  clusterId: null,
  host: 'h',
  port: 1,
  rack: '',
  peerHost: 'h',
  peerPort: 2,
  directoryId: 'empty',
  runs: ['new'],
}

interface Situation {
  readonly replicas: readonly number[]
  /** While it is being moved. */
  readonly target?: readonly number[]
  readonly isLed?: boolean
  readonly down?: readonly number[]
  /** Other brokers that have asked to be taken in without their storage. */
  readonly emptied?: readonly number[]
}

const replicasOn = (brokerIds: readonly number[]) => brokerIds.map((brokerId) => ({ brokerId, generation: 0 }))

function imageOf({ replicas, target }: Situation): MetadataImage {
  const brokers = [1, 2, 3, 4].map((brokerId) => ({ brokerId, directoryId: `d${brokerId}`, run: 'old' }) as BrokerImage)
  const partition = { ...newPartition(0, replicas), target: target === undefined ? null : replicasOn(target) }
  const topic = { name: 'a', topicId: 'a', partitions: [partition], configs: new Map() }
  const topics = new Map([['a', topic]])
  return { ...EMPTY_IMAGE, brokers: new Map(brokers.map((each) => [each.brokerId, each])), topicsById: topics }
}

function check(situation: Situation): StratalogError | null {
  const { isLed = false, down = [], emptied = [] } = situation
  const image = imageOf(situation)
  return checkLostStorage(image, image.brokers.get(LOST)!, registration, {
    hasLeader: () => isLed,
    isBrokerUp: ({ brokerId }) => !down.includes(brokerId) && !emptied.includes(brokerId),
    hasLostStorage: ({ brokerId }) => emptied.includes(brokerId),
  })
}

function checkRefused(situation: Situation, code: string, text: RegExp): void {
  const error = check(situation)
  assert.equal(error?.code, code, error?.message ?? 'it was taken in')
  assert.match(error.message, text)
}

test('a broker without its disk is admitted when other brokers lead all its partitions', () => {
  assert.equal(check({ replicas: [1, 2, 3], isLed: true }), null)
  assert.equal(check({ replicas: [2, 3, 4] }), null, 'the broker had no replicas')
})

test('the broker retries while the others can elect a leader, and the error names the remedy', () => {
  checkRefused(
    { replicas: [1, 2, 3], down: [3] },
    'NOT_ENOUGH_REPLICAS',
    /once a-0 has a leader: start broker 3, or mount/,
  )
  checkRefused({ replicas: [1, 2, 3], down: [2, 3] }, 'NOT_ENOUGH_REPLICAS', /start brokers 2, 3, or mount/)
  checkRefused(
    { replicas: [1, 2, 3] },
    'NOT_ENOUGH_REPLICAS',
    /are up, so a leader should be elected shortly\. If not, .* mount that/,
  )
})

test('the broker is rejected when too few others have its data', () => {
  checkRefused(
    { replicas: [1] },
    'QUORUM_WOULD_BE_LOST',
    /a new data directory, empty, in place of d1, and .* a-0: mount/,
  )
  checkRefused({ replicas: [1, 2] }, 'QUORUM_WOULD_BE_LOST', /a-0: mount/)
})

test('brokers that have all lost their disks do not wait for one another', () => {
  checkRefused({ replicas: [1, 2, 3], emptied: [3] }, 'QUORUM_WOULD_BE_LOST', /d1, broker 3 has also lost data, and/)
  checkRefused({ replicas: [1, 2, 3], emptied: [3, 2] }, 'QUORUM_WOULD_BE_LOST', /brokers 2, 3 have also lost data/)
  assert.equal(check({ replicas: [1, 2, 3], emptied: [3], isLed: true }), null)
  assert.equal(check({ replicas: [2, 3, 4], emptied: [3] }), null)
})

test('a replica that is still being moved to it counts, as it may vote already', () => {
  checkRefused({ replicas: [2], target: [1], down: [2] }, 'NOT_ENOUGH_REPLICAS', /start broker 2/)
  checkRefused({ replicas: [2], target: [1], emptied: [2] }, 'QUORUM_WOULD_BE_LOST', /a-0/)
  checkRefused({ replicas: [1], target: [2, 3, 4] }, 'NOT_ENOUGH_REPLICAS', /once a-0 has a leader/)
})

test('storage counts as lost when the data directory differs or lacks the registered run id', () => {
  const image = imageOf({ replicas: [] })
  assert.equal(lacksStorage(image, registration), true)
  assert.equal(lacksStorage(image, { ...registration, directoryId: 'd1' }), true)
  assert.equal(lacksStorage(image, { ...registration, directoryId: 'd1', runs: ['old', 'new'] }), false)
  assert.equal(lacksStorage(image, { ...registration, brokerId: 9 }), false, 'a new broker')
})

test('a rejected broker stays marked as rejected until any controller registers it', () => {
  const image = imageOf({ replicas: [1] })
  const known = image.brokers.get(LOST)!
  const command = { type: 'register-broker', registration, featureLevelMax: 6 } as const
  const refused = new RejectedBrokers()
  refused.recordDecision(command, check({ replicas: [1] })!, image)
  assert.deepEqual([refused.has(known), refused.has(image.brokers.get(2)!)], [true, false])
  assert.equal(refused.has({ ...known, run: 'later' }), false, 'another controller has registered it')
  refused.recordDecision(command, { records: [], result: {} }, image)
  assert.equal(refused.has(known), false)
})
