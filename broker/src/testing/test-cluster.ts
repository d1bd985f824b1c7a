/** A cluster of real brokers in this process. The links between them can be cut. */
import { checkOptions, type OptionNames, StratalogError } from '@stratalog/proto'
import { reservePorts } from '../runtime/free-ports.ts'
import { checkInitialTopics, type InitialTopic } from '../startup/initial-topics.ts'
import { CuttablePeerNetwork } from './network/cuttable-peer-network.ts'
import { startTestBroker, type TestBroker, type TestBrokerOptions } from './test-broker.ts'

export interface TestClusterOptions {
  /** 1..9, default 3. The first three brokers are the controllers; with fewer than three, only the first is. */
  readonly brokerCount?: number
  /** Topics to create at startup, as names or as names with options. Each has up to three replicas. */
  readonly topics?: readonly (string | InitialTopic)[]
  /** The `broker.rack` of each broker, in the order of their ids. Default: none. */
  readonly racks?: readonly string[]
  /** Settings for all brokers, by name. */
  readonly settings?: TestBrokerOptions['settings']
}

const OPTIONS: OptionNames<TestClusterOptions> = { brokerCount: true, topics: 'list', racks: 'list', settings: true }
const BROKER_COUNT = { default: 3, max: 9 }
const CONTROLLER_COUNT = 3

export interface TestCluster extends AsyncDisposable {
  /** The addresses of all brokers, for a client's `bootstrap` option. */
  readonly bootstrap: string
  /** The brokers, with ids 1, 2, 3... Each can be stopped and restarted. */
  readonly brokers: readonly TestBroker[]
  /**
   * Cuts a broker off from the brokers with the ids in `others`, by default from all. Clients still reach it. Throws
   * INVALID_CONFIG for an unknown id.
   */
  cut(brokerId: number, others?: readonly number[]): void
  /** Restores all links. */
  heal(): void
  /** Moves the date of every broker ahead; see {@link TestBroker.passTime}. */
  passTime(ms: number): void
  /** Stops the brokers that are still running, and removes all data directories. */
  close(): Promise<void>
}

/** Starts a cluster and resolves when all brokers are ready. Dispose of it (`await using`), or close it. */
export async function startTestCluster(options: TestClusterOptions = {}): Promise<TestCluster> {
  checkOptions('startTestCluster', options, OPTIONS, { brokers: 'did you mean brokerCount?' })
  const { brokerCount = BROKER_COUNT.default, topics = [], racks, settings = {} } = options
  if (!Number.isInteger(brokerCount) || brokerCount < 1 || brokerCount > BROKER_COUNT.max) {
    throw new StratalogError('INVALID_CONFIG', `brokerCount is ${brokerCount}; it must be 1..${BROKER_COUNT.max}`)
  }
  if (racks !== undefined && racks.length !== brokerCount) {
    throw new StratalogError(
      'INVALID_CONFIG',
      `racks has ${racks.length} names; it must have one for each of ${brokerCount} brokers`,
    )
  }
  const ids = Array.from({ length: brokerCount }, (_, i) => i + 1)
  const links = new Links(ids)
  const peerPorts = await reservePorts(brokerCount)
  const peers = ids.map((id) => ({ id, address: `127.0.0.1:${peerPorts.ports[id - 1]}` }))
  const controllers = peers.slice(0, brokerCount < CONTROLLER_COUNT ? 1 : CONTROLLER_COUNT)
  const started = await Promise.allSettled(
    peers.map(({ id, address }) => {
      const brokerSettings = {
        'broker.id': id,
        'peer.listen': address,
        ...(racks === undefined ? {} : { 'broker.rack': racks[id - 1]! }),
        controllers: controllers.map((each) => `${each.id}@${each.address}`).join(','),
      }
      return startTestBroker({
        settings: { ...settings, ...brokerSettings },
        dependencies: { aroundNetwork: links.networkWrapperFor(id) },
      })
    }),
  )
  const brokers = started.flatMap((each) => (each.status === 'fulfilled' ? [each.value] : []))
  const close = async (): Promise<void> => {
    await Promise.all(brokers.map((broker) => broker.close()))
    peerPorts.release()
  }
  try {
    for (const each of started) if (each.status === 'rejected') throw each.reason
    await brokers[0]!.broker.createTopics(checkInitialTopics(topics))
  } catch (error) {
    await close()
    throw error
  }
  return {
    bootstrap: brokers.map(({ bootstrap }) => bootstrap).join(','),
    brokers,
    cut: (brokerId, others = ids) => links.cut(brokerId, others),
    heal: () => links.heal(),
    passTime: (ms) => {
      for (const broker of brokers) broker.passTime(ms)
    },
    close,
    [Symbol.asyncDispose]: close,
  }
}

/** The links between the brokers. */
class Links {
  readonly #ids: readonly number[]
  /** The cut links, such as `1-2`. */
  readonly #cutLinks = new Set<string>()
  /** The current peer network of each broker. A restart replaces the entry. */
  readonly #networks = new Map<number, CuttablePeerNetwork>()

  constructor(ids: readonly number[]) {
    this.#ids = ids
  }

  networkWrapperFor(
    id: number,
  ): (network: ConstructorParameters<typeof CuttablePeerNetwork>[0]) => CuttablePeerNetwork {
    return (network) => {
      const cut = new CuttablePeerNetwork(network, (other) => this.#cutLinks.has(linkOf(id, other)))
      this.#networks.set(id, cut)
      return cut
    }
  }

  cut(brokerId: number, others: readonly number[]): void {
    for (const id of [brokerId, ...others]) {
      if (this.#ids.includes(id)) continue
      throw new StratalogError(
        'INVALID_CONFIG',
        `cannot cut off unknown broker ${id}; the brokers are ${this.#ids.join(', ')}`,
      )
    }
    for (const other of others) if (other !== brokerId) this.#cutLinks.add(linkOf(brokerId, other))
    this.#update()
  }

  heal(): void {
    this.#cutLinks.clear()
    this.#update()
  }

  #update(): void {
    for (const network of this.#networks.values()) network.reportPeerChanges()
  }
}

function linkOf(a: number, b: number): string {
  return `${Math.min(a, b)}-${Math.max(a, b)}`
}
