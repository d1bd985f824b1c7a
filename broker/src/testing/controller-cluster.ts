/**
 * Controllers on several brokers that share one in-memory log. The controller code is real; log, peers, disk and clock
 * are fakes with fault injection.
 */
import { StratalogError } from '@stratalog/proto'
import { ManualClock, settled } from '@stratalog/test-support/manual-clock'
import { seededRandom } from '@stratalog/test-support/seeded-random'
import { FEATURE_LEVEL_MAX, FEATURE_LEVEL_MIN } from '../config/feature-levels.ts'
import type { BrokerRegistration } from '../controller/commands.ts'
import { ControllerClient, type RegistrationResponse } from '../controller/controller-client.ts'
import { CONTROLLER_REQUEST } from '../controller/peer-requests.ts'
import type { BrokerImage } from '../metadata/metadata-image.ts'
import { MetadataLog } from '../metadata/metadata-log.ts'
import { MetadataStore } from '../metadata/metadata-store.ts'
import type { PeerIdentity } from '../peer/peer-network.ts'
import type { PeerRequests } from '../peer/peer-requests.ts'
import type { ReplicaId } from '../replication/raft-ids.ts'
import { MemoryStore } from './disk/memory-store.ts'
import { MemoryLogCluster, type MemoryReplicatedLog } from './memory-replicated-log.ts'
import { LinkedRequests } from './network/linked-requests.ts'

const CLUSTER_ID = 'the-cluster'

export interface ControllerNode {
  readonly brokerId: number
  readonly log: MemoryReplicatedLog
  readonly disk: MemoryStore
  readonly metadataLog: MetadataLog
  readonly controller: ControllerClient
  readonly requests: PeerRequests
  /** The errors that stopped the Raft group. */
  readonly failures: unknown[]
}

/** An injected fault for a peer request: `lost` drops the request, and `answer-lost` drops its response. */
export type RequestFault = 'lost' | 'answer-lost' | null

export class ControllerCluster {
  readonly clock: ManualClock = new ManualClock()
  readonly log: MemoryLogCluster = new MemoryLogCluster()
  readonly nodes: Map<number, ControllerNode> = new Map()
  /** Brokers that the controllers consider up. */
  readonly upBrokerIds: Set<number> = new Set()
  /** Called for every peer request; returns the fault to inject. */
  fault: (from: number, to: number) => RequestFault = () => null
  requestCount = 0
  #random = seededRandom(7)
  readonly #links = new LinkedRequests(async (from, to, _kind, send) => {
    this.requestCount++
    const fault = this.fault(from, to)
    if (fault === 'lost') throw new StratalogError('BROKER_NOT_AVAILABLE')
    const response = await send()
    if (fault === 'answer-lost') throw new StratalogError('REQUEST_TIMED_OUT')
    return response
  })

  /** Starts a cluster in which every broker is a registered controller. The first broker is the leader. */
  refreshLeaderReports = async (): Promise<void> => undefined

  static async bootstrapped(brokerIds: readonly number[]): Promise<ControllerCluster> {
    const cluster = new ControllerCluster()
    for (const brokerId of brokerIds) await cluster.start(brokerId, new MemoryStore())
    cluster.log.elect(brokerIds[0]!)
    const controllers: ReplicaId[] = brokerIds.map((brokerId) => ({ brokerId, generation: 0 }))
    await cluster
      .controller(brokerIds[0]!)
      .foundCluster({ clusterId: CLUSTER_ID, controllers, featureLevel: FEATURE_LEVEL_MIN })
    for (const brokerId of brokerIds) await cluster.register(brokerId)
    return cluster
  }

  controller(brokerId: number): ControllerClient {
    return this.node(brokerId).controller
  }

  node(brokerId: number): ControllerNode {
    const node = this.nodes.get(brokerId)
    if (node === undefined) throw new Error(`the test has no broker ${brokerId}`)
    return node
  }

  /** Starts or restarts a broker on a disk. */
  async start(brokerId: number, disk: MemoryStore): Promise<ControllerNode> {
    const log = this.log.replica(brokerId)
    const failures: unknown[] = []
    const onFailed = (error: unknown) => failures.push(error)
    const metadataLog = await MetadataLog.open({
      log,
      store: new MetadataStore(disk),
      onFailed,
      onContradiction: onFailed,
    })
    const requests = this.#links.add(identityOf(brokerId))
    const controller = new ControllerClient({
      brokerId,
      metadataLog,
      requests,
      clock: this.clock,
      random: this.#random,
      randomBytes: (count) => Buffer.from(Array.from({ length: count }, () => Math.floor(this.#random() * 256))),
      isBrokerUp: (broker: BrokerImage) => this.upBrokerIds.has(broker.brokerId),
      isRegisteredProcessUp: () => false,
      hasLeader: () => true,
      refreshLeaderReports: () => this.refreshLeaderReports(),
      featureLevelMaxOf: (id) => (this.upBrokerIds.has(id) ? FEATURE_LEVEL_MAX : null),
    })
    requests.serve(CONTROLLER_REQUEST, (request, from) => controller.receive(request, from))
    const node: ControllerNode = { brokerId, log, disk, metadataLog, controller, requests, failures }
    this.nodes.set(brokerId, node)
    this.upBrokerIds.add(brokerId)
    return node
  }

  register(brokerId: number, changes: Partial<BrokerRegistration> = {}): Promise<RegistrationResponse> {
    return this.controller(brokerId).registerBroker({ ...registrationOf(brokerId), ...changes }, FEATURE_LEVEL_MAX)
  }

  /** Advances time until `result` settles. */
  async runUntilSettled<Result>(result: Promise<Result>, stepMs = 50, limitMs = 60_000): Promise<Result> {
    let isSettled = false
    const watched = result.finally(() => {
      isSettled = true
    })
    watched.catch(() => undefined)
    for (let elapsedMs = 0; !isSettled && elapsedMs < limitMs; elapsedMs += stepMs) {
      await this.clock.advance(stepMs)
      await settled()
    }
    return watched
  }
}

/** A broker's first registration. */
export function registrationOf(brokerId: number): BrokerRegistration {
  return {
    brokerId,
    clusterId: CLUSTER_ID,
    host: `host-${brokerId}`,
    port: 9400,
    rack: '',
    peerHost: `host-${brokerId}`,
    peerPort: 9500,
    directoryId: `directory-${brokerId}`,
    // Each start of a broker process (a run) has its own id.
    runs: [`run-${brokerId}`],
  }
}

export function identityOf(brokerId: number): PeerIdentity {
  const { directoryId, runs } = registrationOf(brokerId)
  return {
    clusterId: CLUSTER_ID,
    brokerId,
    directoryId,
    runs,
    registeredAt: null,
    foundingId: null,
    version: 'test',
    featureLevelMax: FEATURE_LEVEL_MAX,
  }
}
