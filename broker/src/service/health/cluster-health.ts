/** Computes the cluster's problems on each request. */
import type { BrokerStatus, PartitionStatus } from '../../cluster/cluster-types.ts'
import type { Clock } from '../../runtime/clock.ts'
import type { GroupProgress } from '../groups/group-progress.ts'
import { findProblems } from './find-problems.ts'
import type { Controllers } from './partition-causes.ts'
import type { Problem } from './problem.ts'
import { ProblemTimes } from './problem-times.ts'

export interface ClusterHealthOptions {
  readonly controllers: () => Controllers
  readonly hostOf: (brokerId: number) => string | null
  /** Returns all groups of the cluster; may be slow. */
  readonly groups: () => Promise<readonly GroupProgress[]>
  readonly clock: Clock
}

/**
 * After this timeout the previous group results are used, so that slow coordinators do not delay the report that a
 * broker is down.
 */
const GROUPS_TIMEOUT_MS = 1000

export class ClusterHealth {
  readonly #options: ClusterHealthOptions
  readonly #times = new ProblemTimes()
  #groups: readonly GroupProgress[] = []

  constructor(options: ClusterHealthOptions) {
    this.#options = options
  }

  /**
   * Fetches the groups' progress. Must complete before {@link find}; run it concurrently with the broker and partition
   * queries. Never rejects.
   */
  async refreshGroups(): Promise<void> {
    const { clock, groups } = this.#options
    await new Promise<void>((resolve) => {
      const cancel = clock.schedule(GROUPS_TIMEOUT_MS, resolve)
      const finish = (): void => {
        cancel()
        resolve()
      }
      groups().then((found) => {
        this.#groups = found
        finish()
      }, finish)
    })
  }

  find(brokers: readonly BrokerStatus[], partitions: readonly PartitionStatus[]): readonly Problem[] {
    const { clock, controllers, hostOf } = this.#options
    const nowMs = clock.nowMs()
    const snapshot = { brokers, partitions, groups: this.#groups, controllers: controllers(), hostOf, nowMs }
    return this.#times.addStartTimes(findProblems(snapshot), nowMs)
  }
}
