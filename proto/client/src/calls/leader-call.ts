/**
 * Sends each partition's part of a call to its leader and merges the results in order. Retries while leaders change.
 */
import { type ErrorName, isStratalogError, StratalogError, type TopicPartition } from '@stratalog/proto'
import type { CallOptions, RetriedCallOptions } from '../admin/admin-types.ts'
import { type BrokerAddress, formatAddress } from '../connection/address.ts'
import { retryUntilTimeout } from './retried-call.ts'
import { callRoleHolder } from './role-call.ts'
import type { RpcCaller } from './rpc-caller.ts'

interface PartitionResult {
  readonly error: StratalogError | null
}

interface LeaderCall<Query, Result> {
  /** Queries one broker about partitions that it leads. Returns the results in order. */
  readonly send: (broker: BrokerAddress, queries: readonly Query[], options: CallOptions) => Promise<Result[]>
  /** Builds the result for a query that could not be sent. */
  readonly toErrorResult: (query: Query, error: StratalogError) => Result
}

/** A result, and whether its query should be retried. */
interface Reply<Result> {
  readonly result: Result
  readonly mayRetry: boolean
}

/** Errors after which a retry, at the same or a new leader, may succeed. */
const TRANSIENT_ERRORS: ReadonlySet<ErrorName> = new Set([
  'BROKER_NOT_AVAILABLE',
  'FENCED_LEADER_EPOCH',
  'LEADER_NOT_AVAILABLE',
  'NETWORK_EXCEPTION',
  'NOT_LEADER_OR_FOLLOWER',
  'OFFSET_NOT_AVAILABLE',
  'REPLICA_NOT_AVAILABLE',
  'SHUTTING_DOWN',
  'STORAGE_ERROR',
  'UNKNOWN_LEADER_EPOCH',
] as const)

/** Returns one result per query, in order. Throws CANCELLED or CLIENT_CLOSED; all other errors are in the results. */
export async function leaderCall<Query extends TopicPartition, Result extends PartitionResult>(
  client: RpcCaller,
  queries: readonly Query[],
  options: RetriedCallOptions,
  call: LeaderCall<Query, Result>,
): Promise<Result[]> {
  const results = new Array<Result>(queries.length)
  let pendingIndexes = queries.map((_, index) => index)
  let isRetry = false
  const policy = { isTransient: () => false, isIncomplete: () => pendingIndexes.length > 0 }
  return await retryUntilTimeout(client, options, policy, async (attemptOptions) => {
    const sentQueries = pendingIndexes.map((index) => queries[index]!)
    if (isRetry) {
      const topics = new Set(sentQueries.map(({ topic }) => topic))
      await client.metadata.refresh([...topics], attemptOptions).catch(failureOf)
    }
    const replies = await queryLeaders(client, sentQueries, attemptOptions, call)
    pendingIndexes.forEach((index, position) => {
      const { result } = replies[position]!
      // If a retry times out, the failure before it names the cause.
      if (!isRetry || result.error?.code !== 'REQUEST_TIMED_OUT') results[index] = result
    })
    pendingIndexes = pendingIndexes.filter((_, position) => replies[position]!.mayRetry)
    isRetry = true
    return results
  })
}

async function queryLeaders<Query extends TopicPartition, Result extends PartitionResult>(
  client: RpcCaller,
  queries: readonly Query[],
  options: CallOptions,
  { send, toErrorResult }: LeaderCall<Query, Result>,
): Promise<Reply<Result>[]> {
  const { metadata } = client
  const replies = new Array<Reply<Result>>(queries.length)
  const groups = new Map<string, { readonly broker: BrokerAddress; readonly indexes: number[] }>()
  await Promise.all(
    queries.map(async (query, index) => {
      try {
        const broker = await metadata.leader(query.topic, query.partition, options)
        groups.getOrInsert(formatAddress(broker), { broker, indexes: [] }).indexes.push(index)
      } catch (thrown) {
        const error = failureOf(thrown)
        // Here BROKER_NOT_AVAILABLE means that no broker can be reached. Such an outage rarely ends within seconds.
        const mayRetry = TRANSIENT_ERRORS.has(error.code) && error.code !== 'BROKER_NOT_AVAILABLE'
        replies[index] = { result: toErrorResult(query, error), mayRetry }
      }
    }),
  )
  await Promise.all(
    [...groups.values()].map(async ({ broker, indexes }) => {
      const sentQueries = indexes.map((index) => queries[index]!)
      const { topic, partition } = sentQueries[0]!
      // If the broker stays silent, `callRoleHolder` uses `findHolder` to check whether it is still the leader.
      const results = await callRoleHolder({
        broker,
        attempt: (signal) => send(broker, sentQueries, { ...options, signal }),
        findHolder: async (signal) => {
          await metadata.refresh([topic], { signal })
          return metadata.peekLeader(topic, partition)
        },
        silentMs: (each) => client.silentMs(each),
        signal: options.signal,
      }).catch(failureOf)
      indexes.forEach((index, position) => {
        const query = sentQueries[position]!
        const received = results instanceof StratalogError ? toErrorResult(query, results) : results[position]
        const result =
          received ?? toErrorResult(query, new StratalogError('UNKNOWN_SERVER_ERROR', 'the response lacks a result'))
        const { error } = result
        if (error !== null) metadata.applyLeaderHint(query.topic, query.partition, error.leader)
        replies[index] = { result, mayRetry: error !== null && TRANSIENT_ERRORS.has(error.code) }
      })
    }),
  )
  return replies
}

/** Returns the error of a failed call. Rethrows CANCELLED, CLIENT_CLOSED and anything that is not a StratalogError. */
function failureOf(error: unknown): StratalogError {
  if (isStratalogError(error) && error.code !== 'CANCELLED' && error.code !== 'CLIENT_CLOSED') return error
  throw error
}
