/**
 * Checks the history of a consumer group fault-injection run. A source is one process's history file. The events of a
 * source must be added in order, but the sources may be added in any order.
 *
 * The owners of a partition are ordered by member epoch, not by time, because a paused member may report a partition
 * long after others have owned it. Owners with the same epoch, such as a restarted static member, are ordered by time.
 */
import type { GroupDescriptionEvent, GroupEvent, ProcessChange } from './group-event.ts'
import { type HandOver, handOversOf } from './hand-overs.ts'
import { closeOwnership, type MemberViolation, type Ownership, OwnershipTracker } from './ownership.ts'
import { RecordCounts } from './record-counts.ts'

export const GROUP_VIOLATIONS = {
  'not-processed': 'a record whose write was acknowledged was never processed',
  'committed-again': 'a record was processed again by a later owner, though it was below an acknowledged commit',
  'two-owners': 'two members owned a partition at the same time, and the former was not fenced',
  'commit-went-back': 'a committed offset decreased',
  'not-owned': 'a member processed a record of a partition that it did not own',
  'not-in-order': 'a member processed a record twice, or before an earlier one, while it owned the partition',
  'assigned-twice': 'a member was assigned a partition that it already owned',
  stuck: 'an owner of a partition processed nothing for too long',
} as const

export type GroupViolationKind = keyof typeof GROUP_VIOLATIONS

export interface GroupViolation {
  readonly kind: GroupViolationKind
  readonly count: number
  readonly examples: readonly string[]
}

export interface GroupVerdict {
  readonly valid: boolean
  readonly violations: readonly GroupViolation[]
  readonly writtenCount: number
  readonly processedCount: number
  /** Number of times that records were processed again. */
  readonly duplicateCount: number
  /** Number of records processed during or after the loss of their partition. */
  readonly lateCount: number
  /** Number of times that a former owner, such as one resumed after a pause, read a partition that had a new owner. */
  readonly staleReadCount: number
  readonly ownershipCount: number
  /** How much the group epoch increased during the run. */
  readonly groupEpochs: number
  readonly handOvers: readonly HandOver[]
  readonly faults: Readonly<Record<string, number>>
}

const EXAMPLES_MAX = 5

export class GroupChecker {
  readonly #sessionTimeoutMs: number
  readonly #stuckAfterMs: number
  readonly #trackers = new Map<string, OwnershipTracker>()
  readonly #counts = new RecordCounts()
  readonly #violations = new Map<GroupViolationKind, { count: number; examples: string[] }>()
  readonly #processChanges = new Map<string, { readonly at: number; readonly what: ProcessChange }[]>()
  readonly #faults: Record<string, number> = {}
  readonly #lastCommittedOffsets = new Map<number, number>()
  #lateCount = 0
  #staleReadCount = 0
  #lastWrittenMs = 0
  #firstEpoch: number | null = null
  #lastEpoch = 0
  #endMs = 0

  /** @param stuckAfterMs how long the owner of a partition with new records may process nothing, excluding pauses */
  constructor(sessionTimeoutMs: number, stuckAfterMs: number) {
    this.#sessionTimeoutMs = sessionTimeoutMs
    this.#stuckAfterMs = stuckAfterMs
  }

  /** @param source the name of the history file that the event comes from */
  add(source: string, event: GroupEvent): void {
    this.#endMs = Math.max(this.#endMs, event.at)
    switch (event.kind) {
      case 'written':
        this.#counts.markWritten(event.partition, event.first, event.count)
        this.#lastWrittenMs = Math.max(this.#lastWrittenMs, event.at)
        return
      case 'process': {
        const changes = this.#processChanges.get(event.source) ?? []
        changes.push(event)
        this.#processChanges.set(event.source, changes)
        return
      }
      case 'fault':
        if (event.phase === 'begin') this.#faults[event.fault] = (this.#faults[event.fault] ?? 0) + 1
        return
      case 'seen':
        this.#checkDescription(event)
        return
      case 'processed':
        this.#counts.markProcessed(event.partition, event.offset)
        if (event.isLate === true) this.#lateCount++
    }
    this.#trackerOf(source).add(event)
  }

  finish(): GroupVerdict {
    const ownerships = [...this.#trackers.values()].flatMap(({ ownerships }) => ownerships)
    for (const ownership of ownerships) {
      closeOwnership(ownership, this.#endTimeOf(ownership.source))
      this.#checkProgress(ownership)
    }
    const byPartition = groupByPartition(ownerships)
    for (const owners of byPartition.values()) {
      owners.sort((a, b) => a.memberEpoch - b.memberEpoch || a.sinceMs - b.sinceMs)
      this.#checkSuccession(owners)
    }
    for (const { partition, firstOffset, count } of this.#counts.missing()) {
      this.#recordViolation('not-processed', `partition ${partition}: ${count} from offset ${firstOffset} on`, count)
    }
    const { writtenCount, processedCount, duplicateCount } = this.#counts
    const violations = [...this.#violations].map(([kind, found]) => ({ kind, ...found }))
    return {
      valid: violations.length === 0,
      violations,
      writtenCount,
      processedCount,
      duplicateCount,
      lateCount: this.#lateCount,
      staleReadCount: this.#staleReadCount,
      ownershipCount: ownerships.length,
      groupEpochs: this.#lastEpoch - (this.#firstEpoch ?? this.#lastEpoch),
      handOvers: [...byPartition.values()].flatMap((owners) => {
        return handOversOf(owners, (source) => this.#pausesOf(source))
      }),
      faults: this.#faults,
    }
  }

  #trackerOf(source: string): OwnershipTracker {
    let tracker = this.#trackers.get(source)
    if (tracker === undefined) {
      tracker = new OwnershipTracker(source, (kind: MemberViolation, text) => this.#recordViolation(kind, text))
      this.#trackers.set(source, tracker)
    }
    return tracker
  }

  #checkDescription({ at, groupEpoch, owned, offsets }: GroupDescriptionEvent): void {
    this.#firstEpoch ??= groupEpoch
    this.#lastEpoch = groupEpoch
    const owners = new Map<number, string>()
    for (const [memberId, partitions] of owned) {
      for (const partition of partitions) {
        const other = owners.get(partition)
        if (other !== undefined && other !== memberId) {
          this.#recordViolation(
            'two-owners',
            `the coordinator at ${at}: partition ${partition} is of ${other} and ${memberId}`,
          )
        }
        owners.set(partition, memberId)
      }
    }
    const currentOffsets = new Map(offsets)
    for (const [partition, before] of this.#lastCommittedOffsets) {
      const offset = currentOffsets.get(partition) ?? null
      if (offset !== null && offset >= before) continue
      this.#recordViolation(
        'commit-went-back',
        `the coordinator at ${at}: partition ${partition} from ${before} to ${offset}`,
      )
    }
    for (const [partition, offset] of currentOffsets) this.#lastCommittedOffsets.set(partition, offset)
  }

  /** Checks a partition's owners, in order: they must not overlap in time or go back behind a committed offset. */
  #checkSuccession(owners: readonly Ownership[]): void {
    /** The highest committed offset so far, and the member that committed it. */
    let highestCommitted = 0
    let committedBy = ''
    owners.forEach((owner, index) => {
      const { partition, source, sinceMs, firstProcessedOffset, firstCommitted, lastCommitted } = owner
      const name = `partition ${partition}, ${source} since ${sinceMs}`
      if (firstProcessedOffset !== null && firstProcessedOffset < highestCommitted) {
        this.#recordViolation(
          'committed-again',
          `${name}: processed ${firstProcessedOffset}, but ${committedBy} had committed ${highestCommitted}`,
        )
      }
      if (firstCommitted !== null && firstCommitted < highestCommitted) {
        this.#recordViolation(
          'commit-went-back',
          `${name}: committed ${firstCommitted}, but ${committedBy} had committed ${highestCommitted}`,
        )
      }
      if (lastCommitted !== null && lastCommitted > highestCommitted) {
        highestCommitted = lastCommitted
        committedBy = source
      }
      const previous = owners[index - 1]
      if (previous === undefined) return
      if (previous.lastProgressMs > sinceMs) this.#staleReadCount++
      if (previous.untilMs <= sinceMs || this.#wasFenced(previous, sinceMs)) return
      const until = previous.endReason === 'open' ? 'to the end of it' : `until ${previous.untilMs}`
      this.#recordViolation('two-owners', `${name}, though ${previous.source} had it ${until} (${previous.endReason})`)
    })
  }

  /** Whether the coordinator was allowed to reassign this owner's partition at time `at`. */
  #wasFenced({ source, endReason, wasFenced }: Ownership, at: number): boolean {
    if (endReason === 'lost' || wasFenced) return true
    return this.#pausesOf(source).some(([fromMs, toMs]) => fromMs < at && toMs - fromMs >= this.#sessionTimeoutMs)
  }

  #checkProgress({ partition, source, gaps }: Ownership): void {
    const pauses = this.#pausesOf(source)
    for (const [fromMs, toMs] of gaps) {
      const endMs = Math.min(toMs, this.#lastWrittenMs)
      const pausedMs = pauses.reduce(
        (sum, [from, to]) => sum + Math.max(0, Math.min(to, endMs) - Math.max(from, fromMs)),
        0,
      )
      const idleMs = endMs - fromMs - pausedMs
      if (idleMs <= this.#stuckAfterMs) continue
      this.#recordViolation(
        'stuck',
        `partition ${partition}, ${source}: nothing from ${fromMs} on for ${Math.round(idleMs)} ms`,
      )
    }
  }

  #endTimeOf(source: string): number {
    const end = this.#processChanges.get(source)?.find(({ what }) => what === 'killed' || what === 'stopped')
    return end?.at ?? this.#endMs
  }

  /** Returns the start and end times of the periods in which the source's process was paused. */
  #pausesOf(source: string): (readonly [number, number])[] {
    const pauses: (readonly [number, number])[] = []
    let fromMs: number | null = null
    for (const { at, what } of this.#processChanges.get(source) ?? []) {
      if (what === 'paused') fromMs = at
      else if (fromMs !== null) {
        pauses.push([fromMs, at])
        fromMs = null
      }
    }
    if (fromMs !== null) pauses.push([fromMs, this.#endMs])
    return pauses
  }

  #recordViolation(kind: GroupViolationKind, text: string, count = 1): void {
    const found = this.#violations.get(kind) ?? { count: 0, examples: [] }
    found.count += count
    if (found.examples.length < EXAMPLES_MAX) found.examples.push(text)
    this.#violations.set(kind, found)
  }
}

function groupByPartition(ownerships: readonly Ownership[]): Map<number, Ownership[]> {
  const byPartition = new Map<number, Ownership[]>()
  for (const ownership of ownerships) {
    const group = byPartition.get(ownership.partition)
    if (group === undefined) byPartition.set(ownership.partition, [ownership])
    else group.push(ownership)
  }
  return byPartition
}
