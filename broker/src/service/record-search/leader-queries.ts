/** Runs a partition query on the partition's leader, locally or through a peer request. */
import { setTimeout as pause } from 'node:timers/promises'
import { isStratalogError, type StratalogError } from '@stratalog/proto'
import type { PeerRequests, PeerRequestType } from '../../peer/peer-requests.ts'
import { LEADERLESS_ERRORS, type LeaderErrors } from '../leader-errors.ts'

export interface LeaderQueriesOptions {
  readonly requests: Pick<PeerRequests, 'send' | 'serve'>
  readonly errors: Pick<LeaderErrors, 'otherLeaderOf'>
  /** Converts an error for the client. */
  readonly errorOf: (error: unknown) => StratalogError
  /** Throws LEADER_NOT_AVAILABLE until the partitions are open. */
  readonly assertStarted: () => void
}

export interface TargetPartition {
  readonly topic: string
  /** 32 hexadecimal digits. */
  readonly topicId: string
  readonly partition: number
}

/** How long to wait for a leader if the caller gives no `waitMs`. */
const RETRY_TIMEOUT_MS = 3_000
const RETRY_INTERVAL_MS = 100

export class LeaderQueries {
  readonly #options: LeaderQueriesOptions

  constructor(options: LeaderQueriesOptions) {
    this.#options = options
  }

  /**
   * Registers a query type. A query is retried while its partition has no leader, for up to the caller's `waitMs`.
   * @param type the peer request. Its timeout is added to `waitMs`.
   * @param execute runs on the leader.
   * @returns a function that runs the query and never rejects.
   */
  register<Query extends TargetPartition, Result>(
    type: PeerRequestType<Query, Result>,
    execute: (query: Query) => Promise<Result>,
  ): (query: Query, waitMs?: number) => Promise<Result | StratalogError> {
    const { requests, assertStarted } = this.#options
    requests.serve(type, (query) => {
      assertStarted()
      return execute(query)
    })
    return async (query, waitMs = 0) => {
      const endMs = performance.now() + (waitMs || RETRY_TIMEOUT_MS)
      for (;;) {
        const result = await this.#runOnLeader(query, type, execute, waitMs)
        if (!isStratalogError(result) || !LEADERLESS_ERRORS.has(result.code) || performance.now() >= endMs)
          return result
        await pause(RETRY_INTERVAL_MS)
      }
    }
  }

  async #runOnLeader<Query extends TargetPartition, Result>(
    query: Query,
    type: PeerRequestType<Query, Result>,
    execute: (query: Query) => Promise<Result>,
    waitMs: number,
  ): Promise<Result | StratalogError> {
    const { requests, errors, errorOf } = this.#options
    const leaderId = errors.otherLeaderOf(query.topic, query.partition)
    try {
      if (leaderId === null) return await execute(query)
      return await requests.send(leaderId, type, query, waitMs + type.timeoutMs)
    } catch (error) {
      return errorOf(error)
    }
  }
}
