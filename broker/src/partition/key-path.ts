/** A replica's side of its key index. It exists while the topic has `key.index=true`, and is new after each change. */
import type { StratalogError } from '@stratalog/proto'
import type { BatchParts } from '../log/batch-parts.ts'
import type { Listeners } from '../runtime/listeners.ts'
import type { ReplicaParts } from './partition-types.ts'
import { awaitProposal } from './proposal-wait.ts'
import { ProposedKeys } from './proposed-keys.ts'

const COMMIT_TIMEOUT_MS = 10_000

export class KeyPath {
  readonly partitionCount: number
  readonly proposed: ProposedKeys
  /** Follows the topic's `cleanup.policy`. */
  readonly isCompacted: () => boolean
  readonly #parts: ReplicaParts
  readonly #changes: Listeners

  constructor(parts: ReplicaParts, changes: Listeners, partitionCount: number, isCompacted: () => boolean) {
    this.isCompacted = isCompacted
    this.#parts = parts
    this.#changes = changes
    this.partitionCount = partitionCount
    this.proposed = new ProposedKeys(parts.context.proposedKeyBudget)
  }

  /** The end of the log, with the proposals that are not written yet. */
  get endOffset(): number {
    return this.#parts.group.endOffset
  }

  /** Records below this offset have expired or were deleted. */
  get startOffset(): number {
    return this.#parts.log.readableFrom
  }

  /** This replica has compacted the log up to this offset. */
  get cleanedEnd(): number {
    return this.#parts.log.cleanedEnd
  }

  /** Changes whenever compaction may have removed records. */
  get compactionCount(): number {
    return this.#parts.log.replacementCount
  }

  get files(): BatchParts {
    return this.#parts.log.batchParts
  }

  get isSoleVoter(): boolean {
    return this.#parts.group.isSoleVoter
  }

  /**
   * Checks that this replica is the leader, and returns its epoch. Errors: those of ServingErrors.
   * @param leaderEpoch the result of an earlier call, if the leadership must have lasted since.
   */
  assertLeading(leaderEpoch?: number): number {
    const { errors, group, keys } = this.#parts
    const error = errors.current()
    if (error !== null) throw error
    if (keys !== this || (leaderEpoch ?? group.leaderEpoch) !== group.leaderEpoch) throw errors.notLeader()
    this.proposed.lead(group.leaderEpoch, group.endOffset)
    return group.leaderEpoch
  }

  /** Errors: those of {@link awaitProposal}. */
  async whenCommitted(endOffset: number, leaderEpoch: number): Promise<void> {
    const { group, errors } = this.#parts
    const isDone = (): boolean => group.highWatermark >= endOffset
    this.assertLeading(leaderEpoch)
    if (isDone()) return
    const timeoutError = (): StratalogError => errors.notLeader()
    await awaitProposal(this.#parts, this.#changes, { leaderEpoch, isDone, timeoutMs: COMMIT_TIMEOUT_MS, timeoutError })
  }
}
