/**
 * Detects replicas that lost acknowledged data, for example because an old backup of the data directory was restored.
 *
 * The leader knows how far each follower's log matched. If a follower's log got shorter, the follower learns of commits
 * beyond its end, and rejects appends at positions that it had accepted. Either symptom is a *contradiction*. Delayed
 * messages briefly cause the same symptoms. A contradiction therefore counts only if it persists and the follower
 * accepts nothing beyond the match position that it reported in its rejections.
 */
import type { Message, NodeId, Position, RawNode, StepResult } from 'raft-ts'
import type { Clock } from '../runtime/clock.ts'

/** How long a contradiction must persist, in ms. */
const DURATION_MS_MIN = 3_000
/** How often a contradiction must occur in that time. */
const OCCURRENCE_COUNT_MIN = 3
/** Longest gap between two occurrences, in ms. After a longer one, tracking starts again. */
const GAP_MS_MAX = 2_000

export interface LostLog {
  readonly node: NodeId
  readonly detail: string
}

interface Contradiction {
  readonly sinceMs: number
  readonly lastSeenMs: number
  readonly count: number
  /** The highest position up to which the replica reported that its log matches. */
  readonly reportedMatch: Position
}

export class LostLogDetector {
  readonly #clock: Pick<Clock, 'monotonicMs'>
  /**
   * The current contradictions. The key is the message type for a contradiction in this node's own log, and the node id
   * for one in a follower's log.
   */
  #contradictions: Map<string | NodeId, Contradiction> | null = null

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock
  }

  /** @returns the replica that has evidently lost data, or null. */
  check(message: Message<Buffer>, result: StepResult, node: RawNode<Buffer>): LostLog | null {
    if (message.type === 'heartbeat' || message.type === 'append') return this.#checkOwnLog(message, result, node)
    if (node.isLeader) return this.#checkFollower(message, node)
    return null
  }

  #checkOwnLog(message: Message<Buffer>, result: StepResult, node: RawNode<Buffer>): LostLog | null {
    const impossible = result.kind === 'refused' && result.reason === 'impossible' && !node.isLeader
    if (impossible) return this.#recordContradiction(message.type, 0) ? { node: node.id, detail: result.detail } : null
    // An append without entries proves nothing, because even a divergent log accepts it.
    if (message.type === 'heartbeat' || (message.type === 'append' && message.entries.length > 0)) {
      this.#contradictions?.delete(message.type)
    }
    return null
  }

  #checkFollower(message: Message<Buffer>, node: RawNode<Buffer>): LostLog | null {
    const { from, term } = message
    if (message.type === 'append-accepted') {
      // A follower that accepts entries beyond the position that it reported has not lost data.
      const seen = this.#contradictions?.get(from)
      if (seen !== undefined && message.end > seen.reportedMatch) this.#contradictions?.delete(from)
      return null
    }
    if (message.type !== 'append-rejected' || term !== node.term || message.unconfigured) return null
    // A recovering follower reports its loss itself and will receive the missing entries.
    if (message.recovery !== undefined) return null
    const match = matchPositionOf(node, from)
    if (message.hint >= match || message.prev > node.endPosition) return null
    if (!this.#recordContradiction(from, message.hint)) return null
    const detail = `node ${from} had a log up to ${match}, but matches the leader only up to ${message.hint}`
    return { node: from, detail }
  }

  /**
   * Records a contradiction.
   * @returns whether it has persisted long enough to prove that data was lost.
   */
  #recordContradiction(key: string | NodeId, matchPosition: Position): boolean {
    const nowMs = this.#clock.monotonicMs()
    this.#contradictions ??= new Map()
    const previous = this.#contradictions.get(key)
    const isNewSeries = previous === undefined || nowMs - previous.lastSeenMs > GAP_MS_MAX
    const sinceMs = isNewSeries ? nowMs : previous.sinceMs
    const count = isNewSeries ? 1 : previous.count + 1
    const reportedMatch = isNewSeries ? matchPosition : Math.max(matchPosition, previous.reportedMatch)
    this.#contradictions.set(key, { sinceMs, lastSeenMs: nowMs, count, reportedMatch })
    return nowMs - sinceMs >= DURATION_MS_MIN && count >= OCCURRENCE_COUNT_MIN
  }
}

function matchPositionOf(node: RawNode<Buffer>, id: NodeId): Position {
  return node.progress.find((peer) => peer.id === id)?.match ?? 0
}
