/**
 * Background work of the active controller: writes the cluster's first records, adjusts the members of the metadata
 * quorum, removes decommissioned brokers once they hold no replica, and transfers leadership when this broker should
 * not lead.
 *
 * Every broker has an instance, which is idle while another broker leads. Each round recomputes the remaining work, so
 * a new leader resumes where the previous one stopped.
 */

import type { ControllerClient } from '../controller/controller-client.ts'
import { BOOTSTRAP_WAIT_MS, initialFeatureLevel } from '../controller/feature-decisions.ts'
import { metadataMembers } from '../metadata/metadata-image.ts'
import { brokersWith, standbySiteBrokers } from '../metadata/sites.ts'
import type { Partition } from '../partition/partition.ts'
import type { PeerAddress, PeerIdentity } from '../peer/peer-network.ts'
import { BackgroundWork } from './background-work.ts'
import type { BrokerContext } from './broker-context.ts'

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
  /** Transfers the leadership of the metadata log if this broker should not have it. */
  readonly maybeTransferLeadership: () => void
}

const INTERVAL_MS = 100
/** Rounds between two attempts to remove a broker that is being decommissioned. */
const ROUNDS_PER_REMOVAL = 10

export class ControllerDuties {
  readonly #context: Pick<BrokerContext, 'clock' | 'logger'>
  readonly #options: ControllerDutiesOptions
  readonly #cancelTimer: () => void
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

  constructor(context: Pick<BrokerContext, 'clock' | 'logger'>, options: ControllerDutiesOptions) {
    this.#context = context
    this.#options = options
    this.#work = new BackgroundWork(context.logger)
    this.#cancelTimer = context.clock.every(INTERVAL_MS, () => this.#runRound())
  }

  close(): void {
    this.#cancelTimer()
  }

  /**
   * Bootstraps ("founds") the cluster by writing its first records: its id, feature level and controllers. Does nothing
   * while it has to wait for some controllers (see {@link initialFeatureLevel}), or while a controller still has the
   * metadata of an earlier cluster.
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
      if (waitedMs >= BOOTSTRAP_WAIT_MS) this.#reportExistingCluster(idsWithMetadata)
      return
    }
    const featureLevel = initialFeatureLevel(ids.map(featureLevelMaxOf), waitedMs)
    if (featureLevel === null) return
    this.#newClusterId ??= newClusterId()
    const clusterId = identity().clusterId ?? this.#newClusterId
    const initialControllers = ids.map((brokerId) => ({ brokerId, generation: 0 }))
    await controller.foundCluster({ clusterId, controllers: initialControllers, featureLevel })
  }

  #reportExistingCluster(controllerIds: readonly number[]): void {
    if (this.#hasReportedExistingCluster) return
    this.#hasReportedExistingCluster = true
    const hint = 'Mount the data directories of the other controllers and restart them. See docs/runbook.md.'
    const text =
      'not founding a new cluster: a majority of the controllers have no data, but others still have metadata'
    this.#context.logger.error({ controllerIds, hint }, text)
  }

  #runRound(): void {
    const { controller, metadataReplica, maybeTransferLeadership } = this.#options
    if (!controller.isLeader) return
    const { image } = controller
    if (image.clusterId === null) {
      this.#tryStep('the cluster could not be founded', () => this.bootstrapCluster())
      return
    }
    // During a recovery this broker leads before the metadata names its replica, and still lists the lost controllers.
    if (
      metadataReplica().describe().generation >
      (image.brokers.get(this.#options.identity().brokerId)?.metadataGeneration ?? 0)
    )
      return
    const { voters, learners } = metadataMembers(image)
    const isQuorumReconciled = metadataReplica().reconcile(voters, learners) === 'done'
    if (this.#roundCount++ % ROUNDS_PER_REMOVAL !== 0) return
    maybeTransferLeadership()
    // The sites take turns, so that neither waits for the other.
    const candidates = [brokersWith(image, 'active'), standbySiteBrokers(image)].flatMap(
      (site) => site.find(({ isDecommissioning }) => isDecommissioning) ?? [],
    )
    const leaving = candidates[Math.floor(this.#roundCount / ROUNDS_PER_REMOVAL) % candidates.length]
    // A controller that was replaced still votes until the Raft group has removed it.
    if (leaving === undefined || !isQuorumReconciled) return
    const { brokerId } = leaving
    this.#tryStep(`broker ${brokerId} could not be decommissioned`, () => controller.maybeRemoveBroker(brokerId))
  }

  /** Starts `step`, unless another step is still running. A failed step is retried in a later round. */
  #tryStep(failureMessage: string, step: () => Promise<unknown>): void {
    if (!this.#work.isRunning) this.#work.track(step(), failureMessage)
  }
}
