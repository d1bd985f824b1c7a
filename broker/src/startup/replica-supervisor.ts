/**
 * Keeps this broker's replicas as the metadata assigns them: opens the assigned ones, removes the others, has lost ones
 * replaced, and tracks their problems.
 */
import type { BrokerContext } from '../cluster/broker-context.ts'
import type { LocalLeaderships } from '../cluster/local-leaderships.ts'
import { LostDirectoryDetector, RebuildNotice } from '../cluster/lost-directories.ts'
import type { QuorumMember } from '../cluster/quorum-member.ts'
import { ReplicaAssigner } from '../cluster/replica-assigner.ts'
import { ReplicaProblems } from '../cluster/replica-problems.ts'
import { ReplicaReplacer } from '../cluster/replica-replacer.ts'
import { ShortReplicas } from '../cluster/short-replicas.ts'
import { UnassignedReplicaReaper, type UnassignedReplicaReaperOptions } from '../cluster/unassigned-replica-reaper.ts'
import type { LostReplica } from '../partition/partition-types.ts'
import type { RaftGroupStateStore } from '../replication/raft-group-state-store.ts'
import type { BrokerCoreOptions } from './broker-core-options.ts'

/** Interval at which failed replicas are checked and, if recoverable, reopened. */
const REPAIR_INTERVAL_MS = 2000

export interface ReplicaSupervisorParts {
  readonly groupStates: RaftGroupStateStore
  readonly quorumMember: () => QuorumMember
  /** Asks the leaders for the state of these topics' partitions. */
  readonly partitionStatuses: UnassignedReplicaReaperOptions['partitionStatuses']
  /** Reports the leaderships of a topic whose metadata has been applied to the replicas. */
  readonly reportLeaderships: LocalLeaderships['reportTopic']
  /** Called after that. */
  readonly onChange: () => void
}

export class ReplicaSupervisor {
  readonly assigner: ReplicaAssigner
  readonly unassigned: UnassignedReplicaReaper
  readonly replacer: ReplicaReplacer
  readonly shortReplicas: ShortReplicas
  readonly problems: ReplicaProblems
  readonly rebuildNotice: RebuildNotice
  readonly #context: BrokerContext
  readonly #options: BrokerCoreOptions
  readonly #quorumMember: () => QuorumMember
  readonly #lostDirectories: LostDirectoryDetector

  constructor(context: BrokerContext, options: BrokerCoreOptions, parts: ReplicaSupervisorParts) {
    const { brokerId, logger, registry } = context
    const { dataDirectory, topicDefaults, onFatal } = options
    const { groupStates, quorumMember, partitionStatuses } = parts
    this.#context = context
    this.#options = options
    this.#quorumMember = quorumMember
    this.shortReplicas = new ShortReplicas(context)
    this.rebuildNotice = new RebuildNotice({ brokerId, dataDirectory, logger, partitions: () => registry.all() })
    this.#lostDirectories = new LostDirectoryDetector(logger)
    this.problems = new ReplicaProblems(context, {
      metadataReplica: () => quorumMember().partitionIfOpen,
      isDirectoryLost: () => this.rebuildNotice.isActive,
    })
    this.replacer = new ReplicaReplacer(context, (lost) => quorumMember().renewReplica(lost))
    this.unassigned = new UnassignedReplicaReaper(context, { groupStates, partitionStatuses, onFatal })
    this.assigner = new ReplicaAssigner({
      brokerId,
      topicDefaults,
      registry,
      onApplied: (topic) => {
        parts.reportLeaderships(topic)
        this.unassigned.check(topic)
        parts.onChange()
      },
    })
  }

  /** Starts to reopen failed replicas periodically. Returns a function that stops it. */
  startRepairs(): () => void {
    const { clock, registry } = this.#context
    return clock.every(REPAIR_INTERVAL_MS, () => {
      void this.#quorumMember().reopenIfFailed()
      void registry.reopenFailed()
      this.rebuildNotice.update()
    })
  }

  /**
   * Called once the assigned replicas are open.
   * @param isStorageLost whether the broker has registered without its previous data directory.
   */
  onOpened(isStorageLost: boolean): void {
    for (const topic of this.#context.image().topicsByName.keys()) this.unassigned.check(topic)
    if (isStorageLost) this.rebuildNotice.begin()
  }

  onMetadataChange(): void {
    this.#lostDirectories.update(this.#context.image(), this.#quorumMember().metadataLog.isLeader)
  }

  onReplicaLost(lost: LostReplica): void {
    this.#options.onReplicaLost?.(lost)
    this.problems.recordLoss(lost)
    this.replacer.report(lost)
  }
}
