/**
 * Background work of the active controller: writes the cluster's first records, adjusts the members of the metadata
 * quorum, removes decommissioned brokers once they hold no replica, and transfers leadership when this broker should
 * not lead.
 *
 * Every broker has an instance, which is idle while another broker leads. Each round recomputes the remaining work, so
 * a new leader resumes where the previous one stopped.
 */
import { isStratalogError } from '@stratalog/proto'
import type { ControllerClient } from '../controller/controller-client.ts'
import { FOUNDING_WAIT_MS, foundingLevel } from '../controller/feature-decisions.ts'
import { metadataMembers } from '../metadata/metadata-image.ts'
import type { Partition } from '../partition/partition.ts'
import type { PeerAddress, PeerIdentity } from '../peer/peer-network.ts'
import type { BrokerContext } from './broker-context.ts'

export interface ControllerDutiesOptions {
  readonly controller: ControllerClient
  /** This broker's replica of the metadata log. */
  readonly partition: () => Partition
  /** The cluster's initial controllers, from the settings. */
  readonly controllers: ReadonlyMap<number, PeerAddress>
  readonly identity: () => PeerIdentity
  readonly newClusterId: () => string
  /** The feature level that a new cluster needs for this broker's settings. Default: 1. */
  readonly neededLevel?: number
  /** Returns the highest feature level that a broker (including this one) supports; null if it is down. */
  readonly featureLevelMaxOf: (brokerId: number) => number | null
  /** The founding id of another broker; null if it has none or is not up. */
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
  #foundingSinceMs: number | null = null
  /**
   * The cluster id to propose. It is reused across attempts, because an earlier attempt may have succeeded without a
   * response.
   */
  #newClusterId: string | null = null
  #hasReportedExistingCluster = false
  #isBusy = false
  #roundCount = 0

  constructor(context: Pick<BrokerContext, 'clock' | 'logger'>, options: ControllerDutiesOptions) {
    this.#context = context
    this.#options = options
    this.#cancelTimer = context.clock.every(INTERVAL_MS, () => this.#run())
  }

  close(): void {
    this.#cancelTimer()
  }

  /**
   * Writes the cluster's first records: its id, feature level and controllers. Does nothing while it has to wait for
   * some controllers (see {@link foundingLevel}), or while a controller still has the metadata of an earlier cluster.
   */
  async foundCluster(): Promise<void> {
    const { controller, controllers, identity, newClusterId, featureLevelMaxOf, neededLevel } = this.#options
    const nowMs = this.#context.clock.monotonicMs()
    const ids = [...controllers.keys()].sort((a, b) => a - b)
    this.#foundingSinceMs ??= nowMs
    const waitedMs = nowMs - this.#foundingSinceMs
    const idsWithMetadata = ids.filter((id) => this.#options.foundingIdOf(id) !== null)
    if (idsWithMetadata.length > 0) {
      // A newly elected leader of an existing cluster also reaches this point until it has applied its log, so the
      // error is logged only after a delay.
      if (waitedMs >= FOUNDING_WAIT_MS) this.#reportExistingCluster(idsWithMetadata)
      return
    }
    const featureLevel = foundingLevel(ids.map(featureLevelMaxOf), waitedMs, neededLevel)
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

  #run(): void {
    const { controller, partition, maybeTransferLeadership } = this.#options
    if (!controller.isLeader) return
    const { image } = controller
    if (image.clusterId === null) {
      this.#tryStep('the cluster could not be founded', () => this.foundCluster())
      return
    }
    const { voters, learners } = metadataMembers(image)
    const isQuorumReconciled = partition().reconcile(voters, learners) === 'done'
    if (this.#roundCount++ % ROUNDS_PER_REMOVAL !== 0) return
    maybeTransferLeadership()
    const leaving = [...image.brokers.values()].find(({ isDecommissioning }) => isDecommissioning)
    // A controller that was replaced still votes until the Raft group has removed it.
    if (leaving === undefined || !isQuorumReconciled) return
    const { brokerId } = leaving
    this.#tryStep(`broker ${brokerId} could not be decommissioned`, () => controller.maybeRemoveBroker(brokerId))
  }

  /** Starts `step`, unless another step is still running. A failed step is retried in a later round. */
  #tryStep(failureMessage: string, step: () => Promise<unknown>): void {
    if (this.#isBusy) return
    this.#isBusy = true
    step()
      .catch((error: unknown) => {
        if (isStratalogError(error) && error.retriable) return
        this.#context.logger.warn({ err: error }, failureMessage)
      })
      .finally(() => {
        this.#isBusy = false
      })
  }
}
