/**
 * Background work of the active controller: writes the cluster's first records, adjusts the members of the metadata
 * quorum, and transfers leadership when this broker should not lead.
 *
 * Every broker has an instance, which is idle while another broker leads. Each round recomputes the remaining work, so
 * a new leader resumes where the previous one stopped.
 */

import { formatHostPort } from '../config/host-port.ts'
import type { ControllerClient } from '../controller/controller-client.ts'
import { BOOTSTRAP_WAIT_MS, initialFeatureLevel } from '../controller/feature-decisions.ts'
import { metadataMembers } from '../metadata/metadata-image.ts'
import type { Partition } from '../partition/partition.ts'
import type { PeerAddress, PeerIdentity } from '../peer/peer-network.ts'
import type { ReplicaId } from '../replication/raft-ids.ts'
import { replicaOfNode } from '../replication/raft-ids.ts'
import { BackgroundWork } from './background-work.ts'
import type { BrokerContext } from './broker-context.ts'
import { nullOnError } from './leader-requests.ts'
import { METADATA_GENERATION } from './recovery/peer-requests.ts'

export interface ControllerDutiesOptions {
  readonly controller: ControllerClient
  /** This broker's replica of the metadata log. */
  readonly metadataReplica: () => Partition
  /** The cluster's initial controllers, from the settings. */
  readonly controllers: ReadonlyMap<number, PeerAddress>
  /** Returns this broker's identity, including its cluster id. */
  readonly identity: () => PeerIdentity
  readonly newClusterId: () => string
  /** Returns the highest feature level that a broker (including this one) supports; null if it is down. */
  readonly featureLevelMaxOf: (brokerId: number) => number | null
  /**
   * Returns another broker's founding id, which identifies the cluster bootstrap that its metadata comes from; null if
   * it has none or is not up.
   */
  readonly foundingIdOf: (brokerId: number) => string | null
  /** Returns the contacts in the setting `join` that have a founding id. */
  readonly contactsWithMetadata: () => Promise<readonly PeerAddress[]>
  /** Transfers the leadership of the metadata log if this broker should not have it. */
  readonly maybeTransferLeadership: () => void
}

const INTERVAL_MS = 100
const ROUNDS_PER_SECOND = 1000 / INTERVAL_MS

type Context = Pick<BrokerContext, 'clock' | 'logger' | 'requests'>

export class ControllerDuties {
  readonly #context: Context
  readonly #options: ControllerDutiesOptions
  readonly close: () => void
  /** When this broker first tried to write the cluster's first records. */
  #firstBootstrapAttemptMs: number | null = null
  /**
   * The cluster id to propose. It is reused across attempts, because an earlier attempt may have succeeded without a
   * response.
   */
  #newClusterId: string | null = null
  #hasReportedExistingCluster = false
  readonly #work: BackgroundWork
  #roundCount = 0
  #isQuorumReconciled = false

  constructor(context: Context, options: ControllerDutiesOptions) {
    this.#context = context
    this.#options = options
    this.#work = new BackgroundWork(context.logger)
    this.close = context.clock.every(INTERVAL_MS, () => this.#runRound())
  }

  /** The committed voters of the metadata log; undefined while its members are changing. */
  get quorum(): readonly ReplicaId[] | undefined {
    return this.#isQuorumReconciled ? this.#options.metadataReplica().members().voters.map(replicaOfNode) : undefined
  }

  /**
   * Bootstraps ("founds") the cluster by writing its first records: its id, feature level and controllers. Does nothing
   * while it has to wait for some controllers (see {@link initialFeatureLevel}), or while a controller or contact has
   * the metadata of an earlier cluster.
   */
  async bootstrapCluster(): Promise<void> {
    const { controller, controllers, identity, newClusterId, featureLevelMaxOf } = this.#options
    const nowMs = this.#context.clock.monotonicMs()
    const ids = [...controllers.keys()].sort((a, b) => a - b)
    this.#firstBootstrapAttemptMs ??= nowMs
    const waitedMs = nowMs - this.#firstBootstrapAttemptMs
    const idsWithMetadata = ids.filter((id) => this.#options.foundingIdOf(id) !== null)
    if (idsWithMetadata.length > 0) {
      // A newly elected leader of an existing cluster also reaches this point until it has applied its log, so the
      // error is logged only after a delay.
      if (waitedMs >= BOOTSTRAP_WAIT_MS) this.#reportExistingCluster({ controllerIds: idsWithMetadata })
      return
    }
    const featureLevel = initialFeatureLevel(ids.map(featureLevelMaxOf), waitedMs)
    if (featureLevel === null) return
    const contacts = await this.#options.contactsWithMetadata()
    if (contacts.length > 0) {
      if (waitedMs >= BOOTSTRAP_WAIT_MS) this.#reportExistingCluster({ contacts: contacts.map(formatHostPort) })
      return
    }
    this.#newClusterId ??= newClusterId()
    const clusterId = identity().clusterId ?? this.#newClusterId
    const initialControllers = ids.map((brokerId) => ({ brokerId, generation: 0 }))
    await controller.foundCluster({ clusterId, controllers: initialControllers, featureLevel })
  }

  #reportExistingCluster(withMetadata: object): void {
    if (this.#hasReportedExistingCluster) return
    this.#hasReportedExistingCluster = true
    const hint = 'Mount the data directories of the other controllers and restart them. See docs/runbook.md.'
    const text =
      'not bootstrapping a new cluster: a majority of the controllers have no data, but others still have metadata'
    this.#context.logger.error({ ...withMetadata, hint }, text)
  }

  #runRound(): void {
    const { controller, metadataReplica, maybeTransferLeadership } = this.#options
    this.#isQuorumReconciled = false
    if (!controller.isLeader) return
    const { image } = controller
    if (image.clusterId === null) {
      if (!this.#work.isRunning) this.#work.track(this.bootstrapCluster(), 'the cluster could not be bootstrapped')
      return
    }
    // During a recovery this broker leads before the metadata names its replica, and still lists the lost controllers.
    if (
      metadataReplica().describe().generation >
      (image.brokers.get(this.#options.identity().brokerId)?.metadataGeneration ?? 0)
    )
      return
    const { voters, learners } = metadataMembers(image)
    this.#isQuorumReconciled = metadataReplica().reconcile(voters, learners) === 'done'
    if (this.#roundCount++ % ROUNDS_PER_SECOND !== 0) return
    maybeTransferLeadership()
    this.#reportGenerations()
  }

  /** Sends each unresponsive member its generation, in case it still runs an earlier one. The next round retries. */
  #reportGenerations(): void {
    const { controller, metadataReplica } = this.#options
    for (const { nodeId, isLive } of metadataReplica().replicaStates()) {
      const { brokerId, generation } = replicaOfNode(nodeId)
      if (isLive || generation === 0) continue
      if (generation !== controller.image.brokers.get(brokerId)?.metadataGeneration) continue
      void nullOnError(this.#context.requests.send(brokerId, METADATA_GENERATION, generation))
    }
  }
}
