/**
 * The other brokers as this one's peers: where they are, which connections are admitted, and where their messages go.
 *
 * Peers can also show that this broker must stop, because it was decommissioned or its controllers were replaced.
 */

import { StratalogError } from '@stratalog/proto'
import type { BrokerContext } from '../cluster/broker-context.ts'
import { BrokerDirectory } from '../cluster/broker-directory.ts'
import { ForeignBrokers } from '../cluster/foreign-brokers.ts'
import { FoundingIdStore } from '../cluster/founding-id-store.ts'
import type { LeaderAnnouncements } from '../cluster/leader-announcements.ts'
import { OwnRemovalDetector, startPromotionProbe } from '../cluster/own-removal.ts'
import { LEADERS } from '../cluster/peer-requests.ts'
import type { QuorumMember } from '../cluster/quorum-member.ts'
import { classifyRemovalNotice, formatRemovalNotice, parseRemovalNotice } from '../cluster/removal-notice.ts'
import { METADATA_PARTITION, METADATA_TOPIC_ID } from '../metadata/metadata-topic.ts'
import { roleOf } from '../metadata/sites.ts'
import type { PartitionContext } from '../partition/partition-types.ts'
import type { ForeignPeer } from '../peer/peer-network.ts'
import { PeerRouter } from '../peer/peer-router.ts'
import { raftGroupKey } from '../replication/raft-group-state-store.ts'
import { brokerOfNode } from '../replication/raft-ids.ts'
import type { ReportedProblem } from '../runtime/reported-problem.ts'
import { reported } from '../runtime/reported-problem.ts'
import type { BrokerCoreOptions } from './broker-core-options.ts'

const METADATA_GROUP = raftGroupKey(METADATA_TOPIC_ID, METADATA_PARTITION)
const BOTH_RECOVERED =
  'each site was recovered without the other, and both accept writes. See "Fencing of the old site" in docs/recovery.md'

export interface ClusterPeersParts {
  readonly environment: PartitionContext
  readonly quorumMember: () => QuorumMember
  /** Receives a broker's announcement of the partitions that it leads. */
  readonly onLeaders: LeaderAnnouncements['receive']
  readonly onUp: (brokerId: number) => void
  /** Called when a broker goes up or down. */
  readonly onChange: () => void
}

export class ClusterPeers {
  readonly directory: BrokerDirectory
  /** Binds the data directory to one bootstrap ("founding") of the cluster. */
  readonly founding: FoundingIdStore
  readonly router: PeerRouter
  readonly #context: BrokerContext
  readonly #options: BrokerCoreOptions
  readonly #quorumMember: () => QuorumMember
  /** Tracks contacts with brokers of other clusters. */
  readonly #foreignBrokers: ForeignBrokers
  /** Whether brokers of another cluster have replaced the controllers, in which case this broker is stopping. */
  #isQuorumReplaced = false
  readonly #removal: OwnRemovalDetector
  readonly #metadataTerm: () => number

  constructor(context: BrokerContext, options: BrokerCoreOptions, parts: ClusterPeersParts) {
    const { identity } = options
    this.#context = context
    this.#options = options
    this.#quorumMember = parts.quorumMember
    this.#metadataTerm = () => parts.environment.groupStates.get(METADATA_GROUP)?.hardState?.term ?? 0
    this.founding = new FoundingIdStore(options)
    this.#foreignBrokers = new ForeignBrokers(context.clock)
    this.#removal = new OwnRemovalDetector(identity, (error) => options.onRemoved?.(error))
    this.directory = new BrokerDirectory({
      brokerId: context.brokerId,
      configured: options.controllers,
      registrationRoutes: () => parts.quorumMember().registrationRoutes,
      announcedAddressOf: (id) => options.network.announcedAddressOf(id),
      image: context.image,
      lastKnownImage: () => parts.quorumMember().lastKnownImage,
      clusterId: () => identity().clusterId,
      foundingId: () => identity().foundingId,
      removalNotice: (brokerId) => {
        const { active } = context.image().sites
        return active === null ? null : formatRemovalNotice(brokerId, active, identity(), this.#metadataTerm())
      },
    })
    this.router = new PeerRouter({
      admission: this.directory,
      mayVoteFor: (peer) => parts.quorumMember().mayVoteFor(peer),
      groups: parts.environment.groups,
      ticks: parts.environment.ticks,
      requests: context.requests,
      onAnnouncement: (kind, body, from) =>
        kind === LEADERS.kind ? parts.onLeaders(body, from) : `of unknown kind ${kind}`,
      isStandby: (id) => roleOf(context.image(), id) === 'standby',
      onSendFailed: ({ group, to }) => {
        if (group === METADATA_GROUP && this.directory.addUnlisted(brokerOfNode(to))) this.updateAddresses()
      },
      onUp: (id) => {
        this.#foreignBrokers.remove(id)
        parts.onUp(id)
      },
      onForeign: (peer) => this.onForeignPeer(peer),
      onDecommissioned: (reportedBy, reason) => {
        if (parseRemovalNotice(reason) === null) this.#removal.onRejectedByPeer(reportedBy)
        else this.#onRemovalNotice(reason)
      },
      listeners: options.listeners,
      onChange: parts.onChange,
      logger: context.logger,
    })
  }

  /** Accepts connections, and connects to the known brokers. The founding id must have been recovered. */
  connect(): void {
    this.#options.network.begin(this.router, this.#options.peerAddress)
    this.updateAddresses()
  }

  /** See {@link startPromotionProbe}. Returns a function that stops it. */
  watchForPromotion(): () => void {
    const { site, join, controllers } = this.#options
    if (!site) return () => undefined
    return startPromotionProbe(this.#context, [...join, ...controllers.values()], (reason) =>
      this.#onRemovalNotice(reason),
    )
  }

  /** Whether this broker must stop if a peer refuses it as removed, with this reason. */
  isRemovalValid(reason: string): boolean {
    const notice = parseRemovalNotice(reason)
    return notice === null || classifyRemovalNotice(notice, this.#context.image(), this.#metadataTerm()) === 'valid'
  }

  /** Gives the network the current addresses of the brokers. */
  updateAddresses(): void {
    this.#options.network.setPeers(this.directory.addresses())
  }

  /** Calls `onRemoved` if the metadata shows that this broker was decommissioned. */
  checkOwnRemoval(): void {
    this.#removal.check(this.#context.image())
  }

  /** Stops this broker permanently, because a recovery or promotion has declared it lost. */
  onFenced(reason: string): void {
    this.#removal.report(reason)
  }

  /**
   * Stops this broker, because it has applied metadata that the controllers lack. Everything in its data directory may
   * belong to that other history. A standby is fenced, so that it can rejoin. Any other broker may have a majority of some
   * partition, so its operator must choose the history.
   */
  onMetadataDiverged(cause: StratalogError): void {
    const { brokerId, image } = this.#context
    if (roleOf(image(), brokerId) === 'standby') {
      this.onFenced(
        `${cause.message}. \`stratalog site rejoin\` sets this copy aside, and makes the broker a standby again`,
      )
      return
    }
    const hint = 'See "The controllers were restored without the other brokers" in docs/runbook.md.'
    const error = new StratalogError('INCONSISTENT_CLUSTER_ID', cause.message, { hint })
    this.#quorumMember().cancelJoin(error)
    this.#options.onFatal(error)
  }

  warnOfDepartedControllers(): void {
    const departed = this.directory.removedConfiguredIds()
    if (departed.length > 0)
      this.#context.logger.warn({ departed }, 'the controllers setting lists brokers that have left the cluster')
  }

  /** Returns the highest feature level that a broker supports; null if it is down. */
  featureLevelMaxOf(brokerId: number): number | null {
    const localIdentity = this.#options.identity()
    return brokerId === localIdentity.brokerId ? localIdentity.featureLevelMax : this.router.featureLevelMaxOf(brokerId)
  }

  /** Records contact with a broker of another cluster, and stops this one if such brokers have replaced its controllers. */
  onForeignPeer(peer: ForeignPeer): void {
    this.#foreignBrokers.add(peer)
    const isStarting = this.#options.identity().registeredAt === null
    const controllerIds = this.#context.image().controllers.map(({ brokerId }) => brokerId)
    const error = this.#foreignBrokers.replacedQuorumError(controllerIds, isStarting ? 'starting' : 'running')
    if (error === null || this.#isQuorumReplaced) return
    this.#isQuorumReplaced = true
    if (isStarting) this.#quorumMember().cancelJoin(error)
    else this.#options.onFatal(error)
  }

  problems(): ReportedProblem[] {
    return reported('foreign-broker', ...this.#foreignBrokers.problems())
  }

  #onRemovalNotice(reason: string): void {
    const notice = parseRemovalNotice(reason)
    const image = this.#context.image()
    // The peer repeats the notice after the stored metadata has been loaded.
    if (notice === null || image.clusterId === null) return
    const kind = classifyRemovalNotice(notice, image, this.#metadataTerm())
    if (kind === 'valid') this.#removal.report(notice.text)
    if (kind !== 'conflicting') return
    const { brokerId } = notice.sender
    this.#foreignBrokers.add({ brokerId, reason: BOTH_RECOVERED, isDialled: false, hasOtherFoundingId: false })
  }
}
