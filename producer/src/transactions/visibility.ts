/** Waits until a transaction's records are visible to read-committed consumers. */
import { type BackoffOptions, backoffDelayMs, type Client } from '@stratalog/client'
import type { TopicPartition } from '@stratalog/proto'
import type { SenderEnvironment } from '../sender-environment.ts'

/** The end of a transaction's records in one partition. */
export interface WrittenEnd extends TopicPartition {
  /** Exclusive. */
  readonly endOffset: number
}

/**
 * Returns each partition's visible end, the offset up to which read-committed consumers can read. The results are in
 * the order of `partitions`, with Infinity for a partition that no longer exists.
 */
export type VisibleEnds = (partitions: readonly TopicPartition[]) => Promise<readonly number[]>

export interface VisibilityOptions {
  readonly visibleEnds: VisibleEnds
  readonly environment: Pick<SenderEnvironment, 'after' | 'random'>
  /** Aborts the wait. */
  readonly signal: AbortSignal
}

/**
 * The delay between queries. It starts short, because writing the transaction markers takes about a millisecond. It
 * grows, because an older open transaction may block visibility for a long time.
 */
const BACKOFF: BackoffOptions = { initialMs: 2, maxMs: 250 }
/** How long one query waits for a leader. The wait for visibility can be aborted only between queries. */
const LEADER_WAIT_MS = 5_000
const UNKNOWN_OFFSET = -1

/** Resolves when all the records are visible, or when the signal is aborted. Never rejects. */
export async function waitUntilVisible(ends: readonly WrittenEnd[], options: VisibilityOptions): Promise<void> {
  const { visibleEnds, environment, signal } = options
  let pendingEnds = ends
  for (let attemptCount = 1; pendingEnds.length > 0 && !signal.aborted; attemptCount++) {
    const visible = await visibleEnds(pendingEnds).catch(() => [])
    pendingEnds = pendingEnds.filter(({ endOffset }, index) => endOffset > (visible[index] ?? UNKNOWN_OFFSET))
    if (pendingEnds.length === 0) return
    await new Promise<void>((resolve) =>
      environment.after(backoffDelayMs(attemptCount, BACKOFF, environment.random), resolve),
    )
  }
}

export function visibleEndsOf(client: Client): VisibleEnds {
  return async (partitions) => {
    const queries = partitions.map(({ topic, partition }) => ({ topic, partition, position: 'latest' as const }))
    const results = await client.admin.listOffsets(queries, { retryTimeoutMs: LEADER_WAIT_MS })
    return results.map(({ error, visibleEnd }) => {
      if (error === null) return visibleEnd
      return error.code === 'UNKNOWN_TOPIC_OR_PARTITION' ? Number.POSITIVE_INFINITY : UNKNOWN_OFFSET
    })
  }
}
