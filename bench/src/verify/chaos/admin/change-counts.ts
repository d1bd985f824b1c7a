/** Counts the outcomes of a run's administrative changes, so that a run in which nothing happened cannot pass. */
import { plainTable } from '../../../terminal/text-table.ts'

const CHANGE_KINDS = [
  'move',
  'disjoint-move',
  'single-replica-move',
  'cancel-move',
  'replace-move',
  'change-factor',
  'decommission',
  'cancel-decommission',
  'new-broker',
] as const
const OUTCOMES = ['accepted', 'refused', 'unknown'] as const
/** A kind of change that was tried this often must have been accepted at least once. */
const ATTEMPT_COUNT_MAX = 20

export type ChangeKind = (typeof CHANGE_KINDS)[number]
export type Outcome = (typeof OUTCOMES)[number]

export class ChangeCounts {
  readonly #counts = new Map<`${ChangeKind}/${Outcome}`, number>()

  add(kind: ChangeKind, outcome: Outcome): void {
    this.#counts.set(`${kind}/${outcome}`, this.count(kind, outcome) + 1)
  }

  count(kind: ChangeKind, outcome: Outcome): number {
    return this.#counts.get(`${kind}/${outcome}`) ?? 0
  }

  /** Describes why the run proves too little; empty if it does not. */
  problems(): string[] {
    const neverAccepted = CHANGE_KINDS.filter((kind) => this.count(kind, 'accepted') === 0)
    if (neverAccepted.length === CHANGE_KINDS.length) return ['no administrative change was accepted']
    return neverAccepted.flatMap((kind) => {
      const attemptCount = this.count(kind, 'refused') + this.count(kind, 'unknown')
      return attemptCount < ATTEMPT_COUNT_MAX ? [] : [`none of ${attemptCount} attempts of ${kind} was accepted`]
    })
  }

  render(): string {
    const rows = CHANGE_KINDS.map((kind) => [kind, ...OUTCOMES.map((outcome) => this.count(kind, outcome))])
    return plainTable(['change', ...OUTCOMES], rows, [0])
  }
}
