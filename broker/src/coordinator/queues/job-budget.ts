/** Counts the open jobs of all queues that a broker coordinates against its memory. */
import { ByteBudget } from '../../runtime/byte-budget.ts'

const TRACKED_JOB_BYTES = 768
const PARKED_JOB_BYTES = 100

export interface JobBudgets {
  readonly tracked: ByteBudget
  readonly parked: ByteBudget
}

/** One queue's part of the budgets. */
export class JobBudget {
  #budgets: JobBudgets
  #trackedCount = 0
  #waitingBytes = 0

  /** @param budgets default: no limit. */
  constructor(budgets: JobBudgets = unlimited()) {
    this.#budgets = budgets
  }

  get isTrackingExhausted(): boolean {
    return this.#budgets.tracked.isExhausted
  }

  get isParkingExhausted(): boolean {
    return this.#budgets.parked.isExhausted
  }

  /** The counts may be negative. */
  add(trackedCount: number, parkedCount: number): void {
    this.#trackedCount += trackedCount
    this.#budgets.tracked.acquire(trackedCount * TRACKED_JOB_BYTES)
    this.addWaitingBytes(parkedCount * PARKED_JOB_BYTES)
  }

  /** Counts memory for jobs that are parked or surplus. It may be negative. */
  addWaitingBytes(bytes: number): void {
    this.#waitingBytes += bytes
    this.#budgets.parked.acquire(bytes)
  }

  /** Releases all jobs. Later changes do not count. */
  close(): void {
    this.add(-this.#trackedCount, 0)
    this.addWaitingBytes(-this.#waitingBytes)
    this.#budgets = unlimited()
  }
}

function unlimited(): JobBudgets {
  return { tracked: new ByteBudget(Number.POSITIVE_INFINITY), parked: new ByteBudget(Number.POSITIVE_INFINITY) }
}
