/**
 * Makes a follower verify that its leader's log continues its own (log-comparison.ts).
 *
 * A log changes its history only while its broker is stopped, so a check is due when the leader's broker has connected
 * since the last one. An ordinary failover needs none. A learner, and any replica of the metadata log, accepts nothing
 * from the leader until the check has passed. Other voters continue meanwhile, so that no write waits for it.
 */
import type { Message } from 'raft-ts'
import { brokerOfNode, leaderEpochOfTerm } from '../replication/raft-ids.ts'
import { sleepOn } from '../runtime/clock.ts'
import { findReplacedBatch, outlineFor, outlineOf } from './log-comparison.ts'
import type { LogMatch, LogOutline } from './log-outline.ts'
import type { PartitionSpec, ReplicaParts } from './partition-types.ts'

const RETRY_MS = 100
const RETRY_MS_MAX = 2000

export class AncestryCheck {
  readonly #spec: PartitionSpec
  readonly #parts: ReplicaParts
  readonly #onDiverged: (detail: string) => void
  /** The last message from a leader that has not been verified. */
  #pending: { readonly message: Pick<Message<Buffer>, 'from' | 'term'>; readonly held: Message<Buffer> | null } | null =
    null

  constructor(spec: PartitionSpec, parts: ReplicaParts, onDiverged: (detail: string) => void) {
    this.#spec = spec
    this.#parts = parts
    this.#onDiverged = onDiverged
  }

  /**
   * Starts the check unless it is running.
   * @param onPassed receives `RaftGroupTable.connectionCount` as of the start of the check.
   * @returns whether Raft may handle the message now. Otherwise the last such message is delivered after the check.
   */
  admits(message: Message<Buffer>, onPassed: (connectionCount: number) => void): boolean {
    const { group } = this.#parts
    const isHeld = this.#spec.appliedEnd !== undefined || !group.members.voters.includes(group.nodeId)
    const isRunning = this.#pending !== null
    // The outline must cover entries that still wait for the disk, because Raft may already count them as committed.
    if (isHeld && !isRunning && group.acknowledgedEnd < group.endOffset) return false
    // Raft sends an append again, so its entries need not stay in memory.
    const held = message.type === 'append' ? { ...message, entries: [] } : message
    this.#pending = { message: { from: message.from, term: message.term }, held: isHeld ? held : null }
    if (!isRunning) {
      const outline = outlineOf(this.#parts, this.#spec.appliedEnd?.() ?? 0)
      void this.#run(outline, onPassed).catch((error: unknown) => group.onStorageFailed(error))
    }
    return !isHeld
  }

  /** @param outline the log before it has received anything from this leader. */
  async #run(outline: LogOutline, onPassed: (connectionCount: number) => void): Promise<void> {
    const { group, errors, context } = this.#parts
    const { topic, topicId, partition } = this.#spec
    // The outline does not cover what is committed during the retries, so a leader that connects later is checked again.
    const { connectionCount } = context.groups
    for (let delayMs = RETRY_MS; errors.terminalError === null; delayMs = Math.min(2 * delayMs, RETRY_MS_MAX)) {
      const { from, term } = this.#pending!.message
      // This replica has been elected meanwhile, so its log is the one that counts.
      if (group.leaderId === context.brokerId && group.leaderEpoch > term) break
      const leaderEpoch = leaderEpochOfTerm(term)
      const request = { topic, topicId, partition, leaderEpoch, outline: outlineFor(leaderEpoch, outline) }
      const match = await context.matchOutline!(brokerOfNode(from), request)
      if (match === null) {
        await sleepOn(context.ticks.clock, delayMs)
        continue
      }
      const difference = await this.#differenceOf(match, request.outline)
      const { held } = this.#pending!
      this.#pending = null
      if (difference !== null) return this.#onDiverged(`the leader on broker ${brokerOfNode(from)} ${difference}`)
      onPassed(connectionCount)
      if (held !== null) group.step(held)
      return
    }
    this.#pending = null
  }

  async #differenceOf({ lacksCommitted, batches }: LogMatch, { committedEnd }: LogOutline): Promise<string | null> {
    if (lacksCommitted) return `lacks the records that end at offset ${committedEnd}`
    const replaced = await findReplacedBatch(this.#parts, batches)
    return replaced === null ? null : `has another batch at offset ${replaced.baseOffset}`
  }
}
