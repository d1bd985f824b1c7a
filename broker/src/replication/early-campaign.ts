/**
 * Lets the preferred leader of a new group campaign repeatedly during its first ticks, without waiting for the election
 * timeout, because other replicas may open the group later.
 */
import type { RawNode } from 'raft-ts'

const TICKS = 10
/** Ticks between its campaigns. */
const INTERVAL_TICKS = 2

export class EarlyCampaign {
  #ticksLeft: number

  constructor(isDue: boolean) {
    this.#ticksLeft = isDue ? TICKS : 0
  }

  get isDue(): boolean {
    return this.#ticksLeft > 0
  }

  tick(node: Pick<RawNode<Buffer>, 'leaderId' | 'campaign'>): void {
    if (this.#ticksLeft === 0) return
    this.#ticksLeft--
    if (node.leaderId !== null) this.#ticksLeft = 0
    else if (this.#ticksLeft % INTERVAL_TICKS === 0) node.campaign()
  }
}
