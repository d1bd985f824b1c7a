/** Computes the cluster's problems and incidents on each request. */

import type { BrokerStatus, PartitionStatus, QuorumStatus } from '../../cluster/cluster-types.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import { roleOf } from '../../metadata/sites.ts'
import { type Clock, waitAtMost } from '../../runtime/clock.ts'
import type { GroupProgress } from '../groups/group-progress.ts'
import type { MetadataLogSource } from '../statistics/metadata-log-cursor.ts'
import { findProblems } from './find-problems.ts'
import { intentProblems } from './intent-problems.ts'
import type { Controllers } from './partition-causes.ts'
import type { Problem, RankedProblem } from './problem.ts'
import { ProblemTimes } from './problem-times.ts'
import { type RecoveryIncident, RecoveryIncidents } from './recovery-incidents.ts'
import { standbyProblems } from './standby-problems.ts'

export interface ClusterHealthOptions {
  readonly image: () => MetadataImage
  readonly controllers: () => Controllers
  readonly hostOf: (brokerId: number) => string | null
  /** Returns all groups of the cluster; may be slow. */
  readonly groups: () => Promise<readonly GroupProgress[]>
  /** May be slow. */
  readonly tableProblems: () => Promise<readonly Problem[]>
  readonly controller: () => MetadataLogSource
  readonly clock: Clock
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
    const { clock, controllers, hostOf, image } = this.#options
    const nowMs = clock.nowMs()
    const snapshot = {
      brokers: brokers.filter(({ brokerId }) => roleOf(image(), brokerId) !== 'standby'),
      standbyProblems: [...standbyProblems(image(), brokers, partitions, quorum)],
      intentProblems: intentProblems(image(), brokers, partitions, quorum),
      partitions,
      groups: this.#groups,
      tableProblems: this.#tableProblems,
      controllers: controllers(),
      hostOf,
      nowMs,
    }
    return this.#times.addStartTimes(findProblems(snapshot), nowMs)
  }
}
