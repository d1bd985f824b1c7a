import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import { allows, FEATURE_LEVEL_MAX, FEATURE_LEVEL_MIN, FEATURES, type Feature } from '../config/feature-levels.ts'
import { topicConfigKey } from '../config/topic-config.ts'
import { replay } from '../metadata/apply-records.ts'
import { EMPTY_IMAGE, type MetadataImage } from '../metadata/metadata-image.ts'
import type { Accepted, Command, DecisionContext } from './commands.ts'
import { decideOnce } from './decide.ts'
import { BOOTSTRAP_WAIT_MS, initialFeatureLevel } from './feature-decisions.ts'

/** Brokers of several releases, with the feature level that each live one supports, by id. */
class Brokers {
  image: MetadataImage = EMPTY_IMAGE
  readonly up = new Map<number, number>()
  #serial = 0
  readonly #context: DecisionContext = {
    isBrokerUp: ({ brokerId }) => this.up.has(brokerId),
    isRegisteredProcessUp: () => false,
    hasLeader: () => true,
    hasLostStorage: () => false,
    featureLevelMaxOf: ({ brokerId }) => this.up.get(brokerId) ?? null,
    newTopicId: () => 'a'.repeat(32),
  }

  /** Three controllers, founded at a level. */
  constructor(featureLevel: number) {
    const controllers = [1, 2, 3].map((brokerId) => ({ brokerId, generation: 0 }))
    this.accept({ type: 'found-cluster', clusterId: 'c', controllers, featureLevel })
  }

  accept(command: Command): Accepted {
    const decision = this.#decide(command)
    if (decision instanceof StratalogError) throw decision
    this.image = replay(this.image, decision.records)
    return decision
  }

  refuse(command: Command, code: string, text: RegExp): void {
    const decision = this.#decide(command)
    assert.ok(decision instanceof StratalogError, `${command.type} was accepted`)
    assert.equal(decision.code, code)
    assert.match(decision.message, text)
  }

  #decide(command: Command): ReturnType<typeof decideOnce> {
    return decideOnce(this.image, `command-${++this.#serial}`, command, this.#context)
  }

  register(brokerId: number, featureLevelMax: number): void {
    this.accept(registration(brokerId, featureLevelMax))
    this.up.set(brokerId, featureLevelMax)
  }
}

function registration(brokerId: number, featureLevelMax: number): Command {
  const address = { host: 'h', port: 9400, rack: '', peerHost: 'h', peerPort: 9500 }
  const identity = { brokerId, clusterId: 'c', directoryId: `d${brokerId}`, runs: ['first'] }
  return { type: 'register-broker', registration: { ...address, ...identity }, featureLevelMax }
}

const upgrade = (featureLevel = 0): Command => ({ type: 'upgrade-cluster', featureLevel })

test('the level is raised permanently once every broker supports it', () => {
  const brokers = new Brokers(6)
  for (const id of [1, 2, 3]) brokers.register(id, 7)
  const { records, result } = brokers.accept(upgrade())
  assert.deepEqual(records[0], { type: 'feature-level-raised', featureLevel: 7 })
  assert.deepEqual(result, { featureLevel: 7, previousFeatureLevel: 6 })
  assert.deepEqual(brokers.accept(upgrade(7)), { records: [], result: { featureLevel: 7, previousFeatureLevel: 7 } })
  brokers.refuse(upgrade(6), 'FEATURE_UPDATE_FAILED', /at feature level 7; a level is never lowered/)
  brokers.refuse(
    upgrade(99),
    'FEATURE_UPDATE_FAILED',
    new RegExp(`feature level 99 cannot be enabled: .* supports up to ${FEATURE_LEVEL_MAX}`),
  )
})

test('the error names the brokers that are down or do not support the level', () => {
  const brokers = new Brokers(6)
  brokers.register(1, 7)
  brokers.register(2, 6)
  // Broker 3 is a controller that has not come yet: it will read the metadata log as well.
  brokers.refuse(
    upgrade(7),
    'FEATURE_UPDATE_FAILED',
    /broker 2 supports levels up to 6: install release 0.7.0 or later on it/,
  )
  brokers.refuse(upgrade(7), 'FEATURE_UPDATE_FAILED', /broker 3, a controller, has never been up: start it/)
  // The highest that all know is the present one.
  assert.deepEqual(brokers.accept(upgrade()), { records: [], result: { featureLevel: 6, previousFeatureLevel: 6 } })
  brokers.register(2, 7)
  brokers.refuse(upgrade(), 'FEATURE_UPDATE_FAILED', /broker 3, a controller/)
  brokers.register(3, 7)
  brokers.register(4, 7)
  brokers.up.delete(4)
  brokers.refuse(upgrade(), 'FEATURE_UPDATE_FAILED', /^feature level 7 cannot be enabled yet: broker 4 is not up/)
  // One that is being emptied still follows; it counts until it has left.
  brokers.accept({ type: 'decommission-broker', brokerId: 4, decommissioning: true })
  brokers.refuse(upgrade(), 'FEATURE_UPDATE_FAILED', /broker 4 is not up/)
  brokers.accept({ type: 'maybe-remove-broker', brokerId: 4 })
  assert.equal(brokers.accept(upgrade()).result['featureLevel'], 7)
})

test('a broker of an older release joins before the level is raised, or not at all', () => {
  const brokers = new Brokers(6)
  for (const id of [1, 2, 3]) brokers.register(id, 7)
  const before = brokers.image
  brokers.accept(upgrade())
  const text = /at feature level 7, and broker 4 supports levels up to 6: install release 0.7.0 or later on it/
  brokers.refuse(registration(4, 6), 'INVALID_REQUEST', text)
  brokers.register(4, 7)
  // The other order: the broker is registered, so the raise waits although no broker is connected to it yet.
  brokers.image = before
  brokers.up.delete(4)
  brokers.accept(registration(4, 6))
  brokers.refuse(upgrade(), 'FEATURE_UPDATE_FAILED', /broker 4 is not up/)
  brokers.up.set(4, 6)
  brokers.refuse(upgrade(7), 'FEATURE_UPDATE_FAILED', /broker 4 supports levels up to 6/)
})

test('a topic setting with a feature is refused below its level, wherever it is set', (t) => {
  // A release begins without features, so the test adds one.
  const feature = 'new-setting' as Feature
  const key = topicConfigKey('segment.ms')!
  Object.assign(FEATURES, { [feature]: FEATURE_LEVEL_MAX })
  Object.assign(key, { feature })
  t.after(() => {
    Reflect.deleteProperty(FEATURES, feature)
    Reflect.deleteProperty(key, 'feature')
  })
  const brokers = new Brokers(FEATURE_LEVEL_MIN)
  for (const id of [1, 2, 3]) brokers.register(id, FEATURE_LEVEL_MAX)
  const topic = { type: 'create-topic', name: 't', partitionCount: 1, replicationFactor: 1, configs: {} } as const
  const set = { 'segment.ms': '60000' }
  const text = new RegExp(
    `^new-setting needs feature level ${FEATURE_LEVEL_MAX}, and the cluster is at ${FEATURE_LEVEL_MIN}`,
  )
  brokers.refuse({ ...topic, configs: set }, 'INVALID_REQUEST', text)
  brokers.accept(topic)
  const changes: Command[] = [
    { type: 'alter-topic-config', name: 't', set, unset: [] },
    { type: 'change-broker-settings', broker: 'all', set: { 'topic.defaults.segment.ms': '60000' }, unset: [] },
  ]
  for (const change of changes) brokers.refuse(change, 'INVALID_REQUEST', text)
  assert.equal(allows(brokers.image, feature), false)
  brokers.accept(upgrade())
  assert.equal(allows(brokers.image, feature), true)
  for (const change of changes) brokers.accept(change)
})

test('a new cluster starts at the highest level that its founding controllers support', () => {
  assert.equal(initialFeatureLevel([7], 0), 7)
  assert.equal(initialFeatureLevel([7, 7, 7], 0), 7)
  assert.equal(initialFeatureLevel([7, 6, 7], 0), 6)
  assert.equal(initialFeatureLevel([99, 99], 0), FEATURE_LEVEL_MAX)
  assert.equal(initialFeatureLevel([7, null, 7], BOOTSTRAP_WAIT_MS - 1), null)
  assert.equal(initialFeatureLevel([7, null, 7], BOOTSTRAP_WAIT_MS), 7)
  assert.equal(initialFeatureLevel([7, null, null], BOOTSTRAP_WAIT_MS), null)
  assert.equal(initialFeatureLevel([7, null, 6], BOOTSTRAP_WAIT_MS), 6)
})
