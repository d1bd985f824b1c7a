/**
 * Measures write unavailability per fault: the longest gap between two `acks=all` acknowledgements, both per partition
 * and overall. A committed transaction counts as an acknowledgement only for the overall gap.
 *
 * A gap is attributed to the first fault that began during the gap. If none did, it is attributed to the last earlier
 * fault, unless that fault ended at least `settleMs` before the gap began. Time before the first and after the last
 * acknowledgement of the run does not count.
 */
import type { HistoryEvent } from './history-event.ts'

export interface FaultGaps {
  readonly id: number
  readonly fault: string
  readonly detail: string
  readonly beginMs: number
  readonly endMs: number | null
  /** Longest time in which no partition acknowledged a write, ms. */
  readonly overallMs: number
  /** Longest gap on a single partition, ms. `partition` identifies it. */
  readonly partitionMs: number
  readonly partition: number | null
}

type MutableFaultGaps = { -readonly [Field in keyof FaultGaps]: FaultGaps[Field] }

/** Events must be added in time order. */
export class UnavailabilityTracker {
  readonly #settleMs: number
  readonly #faults: MutableFaultGaps[] = []
  readonly #lastAckMsByPartition = new Map<number, number>()
  #lastOverallAckMs: number | null = null

  /** @param settleMs how long after a fault's end a gap may begin and still be attributed to it */
  constructor(settleMs: number) {
    this.#settleMs = settleMs
  }

  add(event: HistoryEvent): void {
    if (event.kind === 'ok' && event.acks === 'all') {
      this.#recordOverallAck(event.at)
      this.#recordPartitionAck(event.partition, event.at)
    } else if (event.kind === 'ended' && event.outcome === 'ok') this.#recordOverallAck(event.at)
    else if (event.kind === 'fault' && event.phase === 'begin') {
      const { id, fault, detail, at } = event
      this.#faults.push({ id, fault, detail, beginMs: at, endMs: null, overallMs: 0, partitionMs: 0, partition: null })
    } else if (event.kind === 'fault') {
      const activeFault = this.#faults.findLast(({ id }) => id === event.id)
      if (activeFault !== undefined) Object.assign(activeFault, { endMs: event.at, detail: event.detail })
    }
  }

  faults(): readonly FaultGaps[] {
    return this.#faults
  }

  #recordOverallAck(at: number): void {
    const sinceMs = this.#lastOverallAckMs ?? at
    this.#lastOverallAckMs = at
    const cause = this.#findCause(sinceMs)
    if (cause !== null) cause.overallMs = Math.max(cause.overallMs, at - sinceMs)
  }

  #recordPartitionAck(partition: number, at: number): void {
    const sinceMs = this.#lastAckMsByPartition.get(partition) ?? at
    this.#lastAckMsByPartition.set(partition, at)
    const cause = this.#findCause(sinceMs)
    if (cause === null || at - sinceMs <= cause.partitionMs) return
    cause.partitionMs = at - sinceMs
    cause.partition = partition
  }

  /** The fault that caused a gap from `sinceMs` to now. */
  #findCause(sinceMs: number): MutableFaultGaps | null {
    const precedingIndex = this.#faults.findLastIndex(({ beginMs }) => beginMs <= sinceMs)
    const faultWithinGap = this.#faults[precedingIndex + 1]
    if (faultWithinGap !== undefined) return faultWithinGap
    const last = this.#faults[precedingIndex]
    return last !== undefined && (last.endMs === null || sinceMs < last.endMs + this.#settleMs) ? last : null
  }
}
