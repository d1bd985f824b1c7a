/** The leadership of one epoch, as a writer to the bucket needs it. */
import type { Listeners } from '../runtime/listeners.ts'
import type { ReplicaParts } from './partition-types.ts'

const CONFIRMATION_TIMEOUT_MS = 10_000

export class EpochLeadership {
  readonly #parts: ReplicaParts
  readonly #changes: Listeners
  readonly #leaderEpoch: number

  constructor(parts: ReplicaParts, changes: Listeners, leaderEpoch: number) {
    this.#parts = parts
    this.#changes = changes
    this.#leaderEpoch = leaderEpoch
  }

  /** Errors: NOT_LEADER_OR_FOLLOWER, also if this replica leads again in a later epoch. */
  confirmLeadership(): Promise<void> {
    const { group, errors, context } = this.#parts
    if (!this.#isLeading) return Promise.reject(errors.notLeader())
    return new Promise((resolve, reject) => {
      const settle = (isConfirmed: boolean): void => {
        stopListening()
        cancelTimer()
        if (isConfirmed) resolve()
        else reject(errors.notLeader())
      }
      const cancelTimer = context.ticks.clock.schedule(CONFIRMATION_TIMEOUT_MS, () => settle(false))
      const stopListening = this.#changes.add(() => {
        if (!this.#isLeading) settle(false)
      })
      group.confirmLeadership(() => settle(this.#isLeading))
    })
  }

  /** Starts an election in an epoch above this one, unless the leadership has ended. */
  campaignAbove(leaderEpoch: number): void {
    if (this.#isLeading) this.#parts.group.campaignAbove(leaderEpoch)
  }

  get #isLeading(): boolean {
    const { group, errors } = this.#parts
    return errors.terminalError === null && group.isServing && group.leaderEpoch === this.#leaderEpoch
  }
}
