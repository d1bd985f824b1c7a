import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import { replay } from '../metadata/apply-records.ts'
import { EMPTY_IMAGE, type MetadataImage, metadataMembers, type PartitionImage } from '../metadata/metadata-image.ts'
import type { MetadataRecord } from '../metadata/metadata-records.ts'
import { METADATA_TOPIC_ID } from '../metadata/metadata-topic.ts'
import { GENERATION_MAX } from '../replication/raft-ids.ts'
import type { BrokerRegistration, Command, DecisionContext } from './commands.ts'
import { decideOnce } from './decide.ts'
import { planCluster } from './planner/planner.ts'

/** A cluster whose commands and live brokers the test sets. */
class Cluster {
  image: MetadataImage = EMPTY_IMAGE
  readonly down = new Set<number>()
  /** Brokers whose last known run is still up while another process registers. */
  readonly running = new Set<number>()
  readonly leaderless = new Set<string>()
  #serial = 0
  readonly #context: DecisionContext = {
    isBrokerUp: ({ brokerId }) => !this.down.has(brokerId),
    isRegisteredProcessUp: ({ brokerId }) => this.running.has(brokerId),
    hasLeader: (topicId, partition) => !this.leaderless.has(`${this.image.topicsById.get(topicId)?.name}-${partition}`),
    hasLostStorage: () => false,
    featureLevelMaxOf: () => 6,
    newTopicId: () => (++this.#serial).toString(16).padStart(32, '0'),
  }

  /** Brokers 1, 2... of which the first three at most are controllers. */
  static of(brokerCount: number, racks: readonly string[] = []): Cluster {
    const cluster = new Cluster()
    const ids = Array.from({ length: brokerCount }, (_, i) => i + 1)
    const controllers = ids.slice(0, 3).map((brokerId) => ({ brokerId, generation: 0 }))
    cluster.run({ type: 'found-cluster', clusterId: 'c', controllers, featureLevel: 6 })
    for (const id of ids) cluster.register({ brokerId: id, rack: racks[id - 1] ?? '' })
    return cluster
  }

  run(command: Command): readonly MetadataRecord[] {
    const decision = decideOnce(this.image, `command-${++this.#serial}`, command, this.#context)
    if (decision instanceof StratalogError) throw decision
    this.image = replay(this.image, decision.records)
    return decision.records
  }

  result(command: Command): object {
    const decision = decideOnce(this.image, `command-${++this.#serial}`, command, this.#context)
    if (decision instanceof StratalogError) throw decision
    this.image = replay(this.image, decision.records)
    return decision.result
  }

  refused(command: Command, code: string, text: RegExp): void {
    const decision = decideOnce(this.image, `command-${++this.#serial}`, command, this.#context)
    assert.ok(decision instanceof StratalogError, `${command.type} was accepted`)
    assert.equal(decision.code, code, decision.message)
    assert.match(decision.message, text)
  }

  register(changes: Partial<BrokerRegistration> & { readonly brokerId: number }): object {
    return this.result(registration(changes))
  }

  create(name: string, replicationFactor: number, partitionCount = 1): void {
    this.run({ type: 'create-topic', name, partitionCount, replicationFactor, configs: {} })
  }

  partition(topic: string, partition = 0): PartitionImage {
    return this.image.topicsByName.get(topic)!.partitions[partition]!
  }

  topicId(topic: string): string {
    return this.image.topicsByName.get(topic)!.topicId
  }

  /** As the partition's leader does when its group is what the target says. */
  complete(topic: string, partition = 0): void {
    const { target } = this.partition(topic, partition)
    this.run({ type: 'complete-reassignment', topicId: this.topicId(topic), partition, target: target! })
  }
}

function registration(changes: Partial<BrokerRegistration> & { readonly brokerId: number }): Command {
  const base = { clusterId: 'c', host: 'h', port: 9400, rack: '', peerHost: 'h', peerPort: 9500 }
  const own = { directoryId: `d${changes.brokerId}`, runs: ['first'] }
  return { type: 'register-broker', registration: { ...base, ...own, ...changes }, featureLevelMax: 6 }
}

const replicasOf = ({ replicas }: PartitionImage): string[] => replicas.map((r) => `${r.brokerId} g${r.generation}`)
const ids = (replicas: readonly { readonly brokerId: number }[]): number[] => replicas.map((r) => r.brokerId)

test('a restarted broker keeps its replicas, and a repeated registration changes nothing', () => {
  const cluster = Cluster.of(3)
  cluster.create('a', 3)
  assert.deepEqual(cluster.register({ brokerId: 1, runs: ['first', 'second'] }), { storageLost: false })
  assert.deepEqual(cluster.run(registration({ brokerId: 1, runs: ['first', 'second'] })), [])
  assert.deepEqual(cluster.register({ brokerId: 1, runs: ['first', 'second'], port: 1 }), {
    storageLost: false,
  })
  assert.equal(cluster.image.brokers.get(1)?.port, 1)
  assert.deepEqual(replicasOf(cluster.partition('a')).sort(), ['1 g0', '2 g0', '3 g0'])
  assert.equal(cluster.partition('a').moved, false)
})

test('moved is set when a move completes; in the metadata of feature level 1, when it begins or a replica is lost', () => {
  const cluster = Cluster.of(4)
  cluster.create('a', 3)
  const untouched = cluster.image
  const name = { topicId: cluster.topicId('a'), partition: 0 }
  const spare = [1, 2, 3, 4].find((id) => !ids(cluster.partition('a').replicas).includes(id))!
  const [first, second] = ids(cluster.partition('a').replicas)
  for (const command of [
    { type: 'renew-replica', ...name, lost: { brokerId: first!, generation: 0 } },
    { type: 'move-partition', topic: 'a', partition: 0, brokerIds: [first!, second!, spare] },
  ] as const) {
    cluster.image = untouched
    const records = cluster.run(command)
    assert.equal(cluster.partition('a').moved, false)
    const old = replay({ ...untouched, featureLevel: 1 }, records)
    assert.equal(old.topicsByName.get('a')!.partitions[0]!.moved, true)
  }
  cluster.result({ type: 'complete-reassignment', ...name, target: cluster.partition('a').target! })
  assert.equal(cluster.partition('a').moved, true)
})

test('an old backup or a different disk gives all replicas of a broker a new generation, including that of the metadata log', () => {
  for (const changes of [
    { runs: ['other'] },
    { runs: ['first', 'again', 'other'] },
    { directoryId: 'wiped', runs: ['new'] },
  ]) {
    const cluster = Cluster.of(3)
    cluster.create('a', 3)
    cluster.register({ brokerId: 2, runs: ['first', 'fifth'] })
    cluster.down.add(2)
    assert.deepEqual(cluster.register({ brokerId: 2, ...changes }), { storageLost: true })
    assert.deepEqual(replicasOf(cluster.partition('a')).sort(), ['1 g0', '2 g1', '3 g0'])
    assert.deepEqual(metadataMembers(cluster.image).voters, [
      { brokerId: 1, generation: 0 },
      { brokerId: 2, generation: 1 },
      { brokerId: 3, generation: 0 },
    ])
    assert.equal(cluster.image.brokers.get(2)?.storageLost, true)
    // The same run again: still known to have lost it, and nothing more is taken from it.
    assert.deepEqual(cluster.register({ brokerId: 2, ...changes }), { storageLost: true })
    assert.equal(cluster.image.brokers.get(2)?.metadataGeneration, 1)
  }
})

test('a late registration from an earlier run is rejected and changes no generation', () => {
  const cluster = Cluster.of(3)
  cluster.create('a', 3)
  // The run between the two was killed before it got a response.
  cluster.register({ brokerId: 2, runs: ['first', 'second', 'third'] })
  cluster.down.add(2)
  for (const runs of [['first'], ['first', 'second']]) {
    cluster.refused(registration({ brokerId: 2, runs }), 'DUPLICATE_BROKER_REGISTRATION', /started again since/)
  }
  assert.deepEqual(cluster.register({ brokerId: 2, directoryId: 'wiped', runs: ['new'] }), { storageLost: true })
  cluster.refused(
    registration({ brokerId: 2, runs: ['first', 'second', 'third'] }),
    'DUPLICATE_BROKER_REGISTRATION',
    /since/,
  )
  assert.equal(cluster.image.brokers.get(2)?.metadataGeneration, 1)
})

test('a second broker with the id of a live broker is rejected', () => {
  const cluster = Cluster.of(3)
  cluster.register({ brokerId: 2, runs: ['first', 'fifth'] })
  cluster.refused(
    registration({ brokerId: 2, directoryId: 'other', runs: ['new'] }),
    'DUPLICATE_BROKER_REGISTRATION',
    /d2.*other/,
  )
  cluster.refused(registration({ brokerId: 2, runs: ['first', 'third'] }), 'DUPLICATE_BROKER_REGISTRATION', /running/)
})

test('a copy of the data directory cannot replace the running broker', () => {
  const cluster = Cluster.of(3)
  cluster.register({ brokerId: 2, runs: ['first', 'fifth'] })
  const clone = registration({ brokerId: 2, runs: ['first', 'fifth', 'clone'] })
  cluster.running.add(2)
  cluster.refused(clone, 'DUPLICATE_BROKER_REGISTRATION', /running at .* a copy of it/)
  cluster.running.delete(2)
  assert.deepEqual(cluster.run(clone).length, 2, 'the same data directory, restarted')
})

test('a broker without its data directory is registered only if the others can rebuild all its replicas', () => {
  const cluster = Cluster.of(3)
  cluster.create('a', 3)
  cluster.create('only', 1)
  const holder = cluster.partition('only').replicas[0]!.brokerId
  cluster.down.add(holder)
  const wiped = registration({ brokerId: holder, directoryId: 'wiped', runs: ['new'] })
  cluster.leaderless.add('only-0').add('a-0')
  cluster.refused(wiped, 'QUORUM_WOULD_BE_LOST', /new data directory, wiped, .* only-0: mount the disk/)
  cluster.run({ type: 'delete-topic', name: 'only' })
  cluster.refused(wiped, 'NOT_ENOUGH_REPLICAS', /once a-0 has a leader/)
  cluster.leaderless.clear()
  assert.deepEqual(cluster.result(wiped), { storageLost: true })
})

test('invalid registrations are rejected', () => {
  const cluster = Cluster.of(1)
  cluster.refused(registration({ brokerId: 2, clusterId: 'other' }), 'INCONSISTENT_CLUSTER_ID', /cluster c, not other/)
  cluster.refused(registration({ brokerId: 70_000 }), 'INVALID_REQUEST', /0 to 65535/)
  cluster.refused(registration({ brokerId: 2, host: '' }), 'INVALID_REQUEST', /host .* empty/)
  cluster.refused(registration({ brokerId: 2, peerPort: -1 }), 'INVALID_REQUEST', /peerPort .* 0 to 65535/)
  cluster.refused(registration({ brokerId: 2, runs: [] }), 'INVALID_REQUEST', /run .* empty/)
  new Cluster().refused(registration({ brokerId: 1 }), 'LEADER_NOT_AVAILABLE', /not bootstrapped/)
})

test('a broker that belongs to no cluster yet joins, and follows the metadata as a learner', () => {
  const cluster = Cluster.of(3)
  cluster.register({ brokerId: 9, clusterId: null })
  assert.deepEqual(metadataMembers(cluster.image).learners, [{ brokerId: 9, generation: 0 }])
})

test('a cluster is bootstrapped only once', () => {
  const cluster = Cluster.of(1)
  const controllers = [{ brokerId: 1, generation: 0 }]
  const founding = { type: 'found-cluster', controllers, featureLevel: 6 } as const
  assert.deepEqual(cluster.run({ ...founding, clusterId: 'c' }), [])
  cluster.refused({ ...founding, clusterId: 'd' }, 'INCONSISTENT_CLUSTER_ID', /cluster c, not d/)
  new Cluster().refused({ ...founding, clusterId: 'd', controllers: [] }, 'INVALID_REQUEST', /at least one/)
  new Cluster().refused({ ...founding, clusterId: 'd', featureLevel: 99 }, 'INVALID_REQUEST', /feature level is 99/)
})

test('new partitions need a majority of their replicas on live brokers', () => {
  const cluster = Cluster.of(3)
  cluster.down.add(3)
  cluster.create('a', 3)
  cluster.run({ type: 'add-partitions', name: 'a', partitionCount: 2 })
  cluster.down.add(2)
  const create = { type: 'create-topic', name: 'b', partitionCount: 1, replicationFactor: 3, configs: {} } as const
  cluster.refused(create, 'INVALID_REPLICATION_FACTOR', /2 brokers must be up/)
  cluster.refused(
    { type: 'add-partitions', name: 'a', partitionCount: 3 },
    'INVALID_REPLICATION_FACTOR',
    /2 brokers must be up/,
  )
})

test('a drain is refused when a quorum would be lost, unless it is forced', () => {
  const cluster = Cluster.of(4)
  cluster.create('a', 3, 4)
  cluster.refused(
    { type: 'drain-broker', brokerId: 9, drained: true, force: false },
    'BROKER_ID_NOT_REGISTERED',
    /1, 2, 3, 4/,
  )
  cluster.run({ type: 'drain-broker', brokerId: 1, drained: true, force: false })
  assert.deepEqual(cluster.run({ type: 'drain-broker', brokerId: 1, drained: true, force: false }), [])
  const second = { type: 'drain-broker', brokerId: 2, drained: true, force: false } as const
  cluster.refused(second, 'QUORUM_WOULD_BE_LOST', /the controllers, a-\d/)
  cluster.run({ ...second, force: true })
  cluster.run({ type: 'drain-broker', brokerId: 1, drained: false, force: false })
  cluster.run({ type: 'drain-broker', brokerId: 2, drained: false, force: false })
  cluster.down.add(3)
  cluster.refused(second, 'QUORUM_WOULD_BE_LOST', /broker 2 stops/)
})

test('a move goes to the target, and a replica that comes back is a new generation', () => {
  const cluster = Cluster.of(4)
  cluster.create('a', 2)
  const [first, second] = ids(cluster.partition('a').replicas) as [number, number]
  const [third, fourth] = [1, 2, 3, 4].filter((id) => id !== first && id !== second) as [number, number]
  const move = (brokerIds: number[]) => ({ type: 'move-partition', topic: 'a', partition: 0, brokerIds }) as const
  cluster.run(move([third, second]))
  assert.deepEqual(cluster.run(move([third, second])), [])
  cluster.refused(move([fourth]), 'REASSIGNMENT_IN_PROGRESS', /being moved/)
  const { topicId } = cluster.image.topicsByName.get('a')!
  const stale = {
    type: 'complete-reassignment',
    topicId,
    partition: 0,
    target: [{ brokerId: fourth, generation: 0 }],
  } as const
  assert.deepEqual(cluster.result(stale), { completed: false })
  cluster.complete('a')
  assert.deepEqual(replicasOf(cluster.partition('a')), [`${third} g0`, `${second} g0`])
  cluster.run(move([first, second]))
  cluster.run({ type: 'cancel-move', topic: 'a', partition: 0 })
  cluster.complete('a')
  assert.deepEqual(replicasOf(cluster.partition('a')), [`${third} g0`, `${second} g0`])
  cluster.run(move([first, second]))
  cluster.complete('a')
  assert.deepEqual(replicasOf(cluster.partition('a')), [`${first} g2`, `${second} g0`])
  cluster.refused({ type: 'cancel-move', topic: 'a', partition: 0 }, 'NO_REASSIGNMENT_IN_PROGRESS', /not being moved/)
})

test('invalid moves are rejected', () => {
  const cluster = Cluster.of(4)
  cluster.create('a', 1)
  const [home] = ids(cluster.partition('a').replicas) as [number]
  const [other, drained, down] = [1, 2, 3, 4].filter((id) => id !== home) as [number, number, number]
  cluster.run({ type: 'drain-broker', brokerId: drained, drained: true, force: false })
  cluster.down.add(down)
  const refused = (topic: string, partition: number, brokerIds: number[], code: string, text: RegExp) =>
    cluster.refused({ type: 'move-partition', topic, partition, brokerIds }, code, text)
  refused('b', 0, [other], 'UNKNOWN_TOPIC_OR_PARTITION', /"b"/)
  refused('a', 1, [other], 'UNKNOWN_TOPIC_OR_PARTITION', /no partition 1/)
  refused('a', 0, [], 'INVALID_REPLICA_ASSIGNMENT', /at least one/)
  refused('a', 0, [other, other], 'INVALID_REPLICA_ASSIGNMENT', /two replicas/)
  refused('a', 0, [99], 'INVALID_REPLICA_ASSIGNMENT', /no broker 99/)
  refused('a', 0, [drained], 'INVALID_REPLICA_ASSIGNMENT', /drained/)
  refused('a', 0, [down], 'BROKER_NOT_AVAILABLE', /is down/)
  cluster.down.clear()
  cluster.run({ type: 'decommission-broker', brokerId: other, decommissioning: true })
  refused('a', 0, [other], 'INVALID_REPLICA_ASSIGNMENT', /decommissioned/)
})

test('a lost replica is replaced once, unless there is no other', () => {
  const cluster = Cluster.of(3)
  cluster.create('a', 3)
  cluster.create('b', 1)
  const topicId = cluster.topicId('a')
  const renew = (brokerId: number, generation: number, id = topicId) =>
    ({ type: 'renew-replica', topicId: id, partition: 0, lost: { brokerId, generation } }) as const
  assert.deepEqual(cluster.result(renew(2, 0)), { generation: 1 })
  assert.deepEqual(cluster.result(renew(2, 0)), { generation: 1 })
  assert.deepEqual(replicasOf(cluster.partition('a')).sort(), ['1 g0', '2 g1', '3 g0'])
  cluster.refused(renew(2, 5), 'INVALID_REQUEST', /cannot replace generation 5 .* current generation is 1/)
  cluster.refused(renew(9, 0), 'REPLICA_NOT_AVAILABLE', /no replica of a-0/)
  cluster.refused(renew(2, 0, 'f'.repeat(32)), 'UNKNOWN_TOPIC_ID', /ffff/)
  const [only] = ids(cluster.partition('b').replicas) as [number]
  cluster.refused(renew(only, 0, cluster.topicId('b')), 'PARTITION_DAMAGED', /only one/)
  assert.deepEqual(cluster.result(renew(3, 0, METADATA_TOPIC_ID)), { generation: 1 })
  assert.equal(cluster.image.brokers.get(3)?.metadataGeneration, 1)
  assert.deepEqual(metadataMembers(cluster.image).voters.at(-1), { brokerId: 3, generation: 1 })
  Cluster.of(1).refused(renew(1, 0, METADATA_TOPIC_ID), 'PARTITION_DAMAGED', /only one/)
})

test('a broker that has lost its storage too often exhausts its generations and needs a new id', () => {
  const cluster = Cluster.of(2)
  const broker = { ...cluster.image.brokers.get(2)!, metadataGeneration: GENERATION_MAX }
  const seat = { brokerId: 2, generation: GENERATION_MAX }
  cluster.image = { ...cluster.image, brokers: new Map([[2, broker]]), controllers: [seat] }
  cluster.down.add(2)
  cluster.refused(registration({ brokerId: 2, directoryId: 'new' }), 'INVALID_REQUEST', /too often/)
})

test('a broker is emptied, leaves the metadata quorum and is removed; with a new directory it rejoins as new', () => {
  const cluster = Cluster.of(4)
  cluster.create('a', 3, 8)
  const holds = (brokerId: number) =>
    cluster.image.topicsByName.get('a')!.partitions.filter((p) => ids(p.target ?? p.replicas).includes(brokerId)).length
  cluster.refused({ type: 'maybe-remove-broker', brokerId: 1 }, 'INVALID_REQUEST', /not being decommissioned/)
  cluster.run({ type: 'decommission-broker', brokerId: 1, decommissioning: true })
  assert.equal(holds(1), 0)
  assert.deepEqual(ids(cluster.image.controllers), [2, 3, 4])
  assert.deepEqual(ids(metadataMembers(cluster.image).learners), [1])
  const remove = { type: 'maybe-remove-broker', brokerId: 1 } as const
  for (const { partition, target } of cluster.image.topicsByName.get('a')!.partitions) {
    if (target === null) continue
    const { removed } = cluster.result(remove) as { removed: boolean }
    assert.equal(removed, false)
    cluster.complete('a', partition)
  }
  assert.deepEqual(cluster.result(remove), { removed: true, remainingCount: 0 })
  assert.deepEqual(cluster.result(remove), { removed: true, remainingCount: 0 })
  assert.deepEqual([...cluster.image.brokers.keys()], [2, 3, 4])
  cluster.refused(registration({ brokerId: 1, runs: ['first', 'ninth'] }), 'BROKER_DECOMMISSIONED', /d1/)
  cluster.refused(registration({ brokerId: 7, directoryId: 'd1' }), 'BROKER_DECOMMISSIONED', /d1/)
  cluster.register({ brokerId: 1, directoryId: 'new' })
  assert.deepEqual(metadataMembers(cluster.image).learners, [{ brokerId: 1, generation: 1 }])
})

test('a broker that is down is emptied from the others, unless it has the only replica of something', () => {
  const cluster = Cluster.of(4)
  cluster.create('a', 3)
  cluster.create('only', 1)
  const holder = cluster.partition('only').replicas[0]!.brokerId
  cluster.down.add(holder)
  const command = { type: 'decommission-broker', brokerId: holder, decommissioning: true } as const
  cluster.refused(command, 'QUORUM_WOULD_BE_LOST', /is down and has the only replica of only-0: restart it/)
  cluster.run({ type: 'delete-topic', name: 'only' })
  assert.ok(cluster.run(command).length > 0)
})

test('an impossible decommission is refused; one that began can be cancelled', () => {
  const lone = Cluster.of(1)
  const decommission = (brokerId: number, decommissioning = true) =>
    ({ type: 'decommission-broker', brokerId, decommissioning }) as const
  lone.refused(decommission(1), 'INVALID_REQUEST', /the only one/)
  const three = Cluster.of(3)
  three.create('a', 3)
  three.refused(decommission(9), 'BROKER_ID_NOT_REGISTERED', /no broker 9/)
  three.refused(decommission(1), 'INVALID_REPLICATION_FACTOR', /a-0 has 3 replicas/)
  const cluster = Cluster.of(4)
  cluster.create('a', 3, 4)
  cluster.down.add(1).add(2)
  cluster.refused(decommission(1), 'QUORUM_WOULD_BE_LOST', /quorum would be lost/)
  cluster.down.clear()
  const before = cluster.image.topicsByName.get('a')!.partitions.map(replicasOf)
  cluster.run(decommission(1))
  cluster.run(decommission(1, false))
  for (const partition of before.keys()) cluster.complete('a', partition)
  const after = cluster.image.topicsByName.get('a')!.partitions
  assert.deepEqual(after.map(replicasOf), before)
  assert.ok(after.every(({ target }) => target === null))
  assert.equal(cluster.image.brokers.get(1)?.isDecommissioning, false)
})

test('a replacement controller is chosen from an unused rack, and the last controller stays', () => {
  const cluster = Cluster.of(5, ['a', 'b', 'c', 'b', 'a'])
  cluster.run({ type: 'decommission-broker', brokerId: 1, decommissioning: true })
  assert.deepEqual(ids(cluster.image.controllers), [2, 3, 5])
  const two = Cluster.of(2)
  two.run({ type: 'decommission-broker', brokerId: 2, decommissioning: true })
  assert.deepEqual(ids(two.image.controllers), [1])
  // It left the metadata quorum in a decision of its own; now it can go.
  assert.deepEqual(two.result({ type: 'maybe-remove-broker', brokerId: 2 }), { removed: true, remainingCount: 0 })
})

test('a broker with thousands of partitions is emptied in steps', () => {
  const cluster = Cluster.of(4)
  cluster.create('a', 3, 2500)
  const count = (records: readonly MetadataRecord[]) =>
    records.filter(({ type }) => type === 'partition-reassigned').length
  const step = (): number =>
    count(cluster.run({ type: 'reconcile', plan: (image, context) => planCluster(image, context).records }))
  const first = count(cluster.run({ type: 'decommission-broker', brokerId: 1, decommissioning: true }))
  // The first batch of 1,000 records also replaces the broker as a controller.
  assert.deepEqual([first, step(), step()], [999, 876, 0])
})
