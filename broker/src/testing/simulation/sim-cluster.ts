/** A simulated cluster: its brokers, the network between them, and the ids of its deleted topics. */
import type { Random } from 'raft-ts/testing'
import type { DiskOutageCoverage } from './disk-outage-options.ts'
import { emptyJournalCoverage, type JournalCoverage } from './journal/journal-options.ts'
import type { SimIndexStorage } from './keys/sim-index-storage.ts'
import type { Observer } from './observer.ts'
import type { BrokerSimOptions } from './options.ts'
import type { SchemaEnvironment } from './schemas/simulated-services.ts'
import { SimBroker } from './sim-broker.ts'
import { SimNetwork } from './sim-network.ts'
import { SimBucket } from './tiering/sim-bucket.ts'
import type { World } from './world.ts'

export class SimCluster {
  readonly world: World
  readonly options: BrokerSimOptions
  readonly network: SimNetwork
  readonly bucket: SimBucket | null
  readonly journalCoverage: JournalCoverage = emptyJournalCoverage()
  readonly brokers: ReadonlyMap<number, SimBroker>
  /** Topics whose deletion was requested. */
  readonly deletedTopicIds: Set<string>
  /** The ids that producers have received, in any history. */
  readonly producerIds: Set<number> = new Set()
  readonly keyStorages: Map<number, SimIndexStorage> = new Map()
  schemas: SchemaEnvironment | null = null
  /** Whether the fault phase is over. */
  isHealed = false
  diskOutageCoverage: DiskOutageCoverage | null = null

  /** @param bucket that of an earlier cluster. Default: an empty one. */
  constructor(world: World, options: BrokerSimOptions, observer: Observer, bucket?: SimBucket) {
    this.world = world
    this.options = options
    this.deletedTopicIds = observer.deletedTopicIds
    const ids = Array.from({ length: options.brokerCount }, (_, i) => i + 1)
    this.network = new SimNetwork(world, options.link, ids)
    this.bucket = options.tiering === undefined ? null : (bucket ?? new SimBucket(world, options.tiering))
    this.brokers = new Map(ids.map((id) => [id, new SimBroker(this, observer, id)]))
  }

  /** Returns the brokers that the operator has not retired. */
  members(): SimBroker[] {
    return [...this.brokers.values()].filter(({ isRetired }) => !isRetired)
  }

  /** Returns the brokers that have a running process, including those that are still starting. */
  running(): SimBroker[] {
    return [...this.brokers.values()].filter((broker) => broker.process !== null)
  }

  /** Returns a random broker that has finished starting, or null. */
  randomStartedBroker(random: Random): SimBroker | null {
    const started = this.running().filter(({ core }) => core !== null)
    return started.length === 0 ? null : random.pick(started)
  }
}
