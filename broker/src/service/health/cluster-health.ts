/** Computes the cluster's problems and incidents on each request. */

import type { BrokerStatus, PartitionStatus, QuorumStatus } from '../../cluster/cluster-types.ts'
import { roleOf } from '../../metadata/sites.ts'
import { waitAtMost } from '../../runtime/clock.ts'
import type { GroupProgress } from '../groups/group-progress.ts'
import type { ServiceContext } from '../service-context.ts'
import { findProblems } from './find-problems.ts'
import { intentProblems } from './intent-problems.ts'
import type { Problem, RankedProblem } from './problem.ts'
import { ProblemTimes } from './problem-times.ts'
import { type RecoveryIncident, RecoveryIncidents } from './recovery-incidents.ts'
import { standbyProblems } from './standby-problems.ts'

export interface ClusterHealthOptions extends ServiceContext {
  /** Returns all groups of the cluster; may be slow. */
  readonly groups: () => Promise<readonly GroupProgress[]>
  /** May be slow. */
  readonly tableProblems: () => Promise<readonly Problem[]>
}

/**
 * After this timeout the previous results are used, so that slow coordinators or buckets do not delay the report that a
 * broker is down.
 */
const REFRESH_TIMEOUT_MS = 1000

export class ClusterHealth {
  readonly #options: ClusterHealthOptions
  readonly #times = new ProblemTimes()
  readonly #incidents: RecoveryIncidents
  #groups: readonly GroupProgress[] = []
  #tableProblems: readonly Problem[] = []

  constructor(options: ClusterHealthOptions) {
    this.#options = options
    this.#incidents = new RecoveryIncidents(options.controller)
  }

  /**
   * Fetches the groups' progress, the tables' problems and the incidents. Must complete before {@link find}; run it
   * concurrently with the broker and partition queries. Never rejects.
   */
  async refresh(): Promise<void> {
    const { clock, groups, tableProblems } = this.#options
    const refreshed = Promise.allSettled([
      groups().then((found) => {
        this.#groups = found
      }),
      tableProblems().then((found) => {
        this.#tableProblems = found
      }),
      this.#incidents.refresh(),
    ])
    await waitAtMost(clock, REFRESH_TIMEOUT_MS, refreshed)
  }

  incidents(): readonly RecoveryIncident[] {
    return this.#incidents.recent(this.#options.clock.nowMs())
  }

  find(
    brokers: readonly BrokerStatus[],
    partitions: readonly PartitionStatus[],
    quorum: QuorumStatus | null,
  ): readonly RankedProblem[] {
    const { clock, cluster, image } = this.#options
    const nowMs = clock.nowMs()
    const snapshot = {
      brokers: brokers.filter(({ brokerId }) => roleOf(image(), brokerId) !== 'standby'),
      standbyProblems: [...standbyProblems(image(), brokers, partitions, quorum)],
      intentProblems: intentProblems(image(), brokers, partitions, quorum),
      partitions,
      groups: this.#groups,
      tableProblems: this.#tableProblems,
      controllers: { leaderId: cluster.controllerId(), brokerIds: image().controllers.map(({ brokerId }) => brokerId) },
      hostOf: (brokerId: number): string | null => {
        const broker = image().brokers.get(brokerId)
        return broker === undefined ? null : broker.hostName || broker.host
      },
      nowMs,
    }
    return this.#times.addStartTimes(findProblems(snapshot), nowMs)
  }
}
