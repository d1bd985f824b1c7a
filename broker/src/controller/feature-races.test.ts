import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import * as fc from '@stratalog/test-support/fast-check'
import { replay } from '../metadata/apply-records.ts'
import { type BrokerImage, EMPTY_IMAGE, type MetadataImage } from '../metadata/metadata-image.ts'
import type { Command, DecisionContext } from './commands.ts'
import { decideOnce } from './decide.ts'

/** A process of a broker: the run that it presents, and the level that its release knows. */
interface Process {
  readonly run: string
  readonly featureLevelMax: number
}

/** Brokers that start with either release, stop, and register late or never, while the level is being raised. */
class Brokers {
  image: MetadataImage = EMPTY_IMAGE
  /** The supported level of every run that was started. */
  readonly #levels = new Map<string, number>()
  readonly #runs = new Map<number, string[]>()
  readonly #processes = new Map<number, Process>()
  #serial = 0

  constructor() {
    const controllers = [1, 2, 3].map((brokerId) => ({ brokerId, generation: 0 }))
    this.decide({ type: 'found-cluster', clusterId: 'c', controllers, featureLevel: 6 })
  }

  start(brokerId: number, featureLevelMax: number): void {
    const run = `run-${++this.#serial}`
    this.#runs.set(brokerId, [...(this.#runs.get(brokerId) ?? []), run])
    this.#levels.set(run, featureLevelMax)
    this.#processes.set(brokerId, { run, featureLevelMax })
  }

  stop(brokerId: number): void {
    this.#processes.delete(brokerId)
  }

  register(brokerId: number): void {
    const process = this.#processes.get(brokerId)
    if (process === undefined) return
    const address = { host: 'h', port: 9400, rack: '', peerHost: 'h', peerPort: 9500 }
    const identity = { brokerId, clusterId: 'c', directoryId: `d${brokerId}`, runs: this.#runs.get(brokerId)! }
    const { featureLevelMax } = process
    this.decide({ type: 'register-broker', registration: { ...address, ...identity }, featureLevelMax })
  }

  decide(command: Command): void {
    const upAs = ({ brokerId, run }: BrokerImage): Process | null => {
      const process = this.#processes.get(brokerId)
      return process?.run === run ? process : null
    }
    const context: DecisionContext = {
      isBrokerUp: (broker) => upAs(broker) !== null,
      isRegisteredProcessUp: () => false,
      hasLeader: () => true,
      hasLostStorage: () => false,
      featureLevelMaxOf: (broker) => upAs(broker)?.featureLevelMax ?? null,
      newTopicId: () => 'a'.repeat(32),
    }
    const decision = decideOnce(this.image, `command-${++this.#serial}`, command, context)
    if (!(decision instanceof StratalogError)) this.image = replay(this.image, decision.records)
  }

  check(): void {
    for (const { brokerId, run } of this.image.brokers.values()) {
      const known = this.#levels.get(run)!
      assert.ok(known >= this.image.featureLevel, `broker ${brokerId} knows ${known}, not ${this.image.featureLevel}`)
    }
  }
}

const brokerId = fc.integer({ min: 1, max: 4 })
/** Mostly what an upgrade does, so that some of them succeed. */
const release = fc.constantFrom(6, 7, 7, 7)
const step = fc.oneof(
  {
    weight: 3,
    arbitrary: fc.tuple(brokerId, release).map(
      ([id, level]) =>
        (all: Brokers) =>
          all.start(id, level),
    ),
  },
  { weight: 5, arbitrary: brokerId.map((id) => (all: Brokers) => all.register(id)) },
  { weight: 1, arbitrary: brokerId.map((id) => (all: Brokers) => all.stop(id)) },
  {
    weight: 2,
    arbitrary: fc.constantFrom(0, 7).map((featureLevel) => (all: Brokers) => {
      all.decide({ type: 'upgrade-cluster', featureLevel })
    }),
  },
  {
    weight: 1,
    arbitrary: brokerId.map((id) => (all: Brokers) => {
      all.decide({ type: 'decommission-broker', brokerId: id, decommissioning: true })
      all.decide({ type: 'maybe-remove-broker', brokerId: id })
    }),
  },
)

test('property: despite concurrent starts and registrations, every broker supports the active level', async () => {
  let raisedCount = 0
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 80, size: 'max' }), (steps) => {
      const all = new Brokers()
      for (const each of steps) {
        each(all)
        all.check()
      }
      if (all.image.featureLevel === 7) raisedCount++
    }),
    { numRuns: 1000 },
  )
  // About 70 of 1,000 do.
  assert.ok(raisedCount > 20, `only ${raisedCount} of the runs raised the level`)
})
