/**
 * Who leads each partition, and this broker's duties as a leader: announcing its leaderships, reconciling their Raft
 * membership, and transferring them for balance or before a shutdown.
 */

import type { BrokerContext } from '../cluster/broker-context.ts'
import { transferAllLeaderships } from '../cluster/controlled-shutdown.ts'
import { LeaderAnnouncements } from '../cluster/leader-announcements.ts'
import { type BrokerConditions, isDrainedOrDecommissioning, LeaderBalancer } from '../cluster/leader-balancer.ts'
import { LeaderTable } from '../cluster/leader-table.ts'
import { LocalLeaderships } from '../cluster/local-leaderships.ts'
import { ReplicaReconciler } from '../cluster/replica-reconciler.ts'
import type { RestoreHolds } from '../cluster/restore-holds.ts'
import type { ControllerClient } from '../controller/controller-client.ts'
import { isTopicStored } from '../metadata/metadata-image.ts'
import type { Partition } from '../partition/partition.ts'
import type { BrokerCoreOptions } from './broker-core-options.ts'

export interface PartitionLeadersParts {
  readonly network: BrokerCoreOptions['network']
  readonly controller: () => ControllerClient
  /** Called when a leader has changed. */
  readonly onChange: () => void
}

export class PartitionLeaders {
  /** The leaders that other brokers have announced. */
  readonly table: LeaderTable = new LeaderTable()
  readonly local: LocalLeaderships
  readonly announcements: LeaderAnnouncements
  readonly restoreHolds: RestoreHolds
  readonly #context: BrokerContext
  readonly #reconciler: ReplicaReconciler
  #balancer: LeaderBalancer | null = null

  constructor(context: BrokerContext, { network, controller, onChange }: PartitionLeadersParts) {
    this.#context = context
    this.#reconciler = new ReplicaReconciler(context, controller)
    this.restoreHolds = this.#reconciler.restoreHolds
    this.local = new LocalLeaderships(context, (partition, entry) => {
      this.announcements.leadershipGained(entry)
      this.#reconciler.schedule(partition)
    })
    this.announcements = new LeaderAnnouncements({
      table: this.table,
      peers: network,
      ledPartitions: () => this.local.entries(),
      onChange,
    })
  }

  startBalancing(conditions: BrokerConditions): void {
    this.#balancer = new LeaderBalancer(this.#context, conditions, () => this.local.partitions())
  }

  /** Forgets the leaders of topics that the metadata no longer has. */
  dropDeletedTopics(): void {
    const { image, clock } = this.#context
    this.table.dropDeletedTopics((topicId) => isTopicStored(image(), topicId), clock.monotonicMs())
  }

  /** Stops balancing, and transfers as many leaderships of `partitions` as possible within the timeout. */
  transferAll(partitions: () => Iterable<Partition>, timeoutMs: number): Promise<void> {
    const servedPartitions = (): Partition[] => [...partitions()].filter((each) => each.isServing)
    const mayLead = (brokerId: number): boolean => !isDrainedOrDecommissioning(this.#context.image(), brokerId)
    this.#balancer?.close()
    return transferAllLeaderships(this.#context, servedPartitions, mayLead, timeoutMs)
  }

  close(): void {
    this.#reconciler.close()
    this.#balancer?.close()
  }
}
