/**
 * Calls that are retried until their timeout while the leader, controller or coordinator that they need is being
 * elected or is loading its state. They fail at once if no broker can be reached.
 *
 * A request that changes the cluster (a "change") is also retried if its response is lost because the connection breaks
 * or the broker stops. A non-idempotent change carries an id that the cluster uses for deduplication.
 */

import { randomUUID } from 'node:crypto'
import {
  AdminService,
  BackupService,
  checkOptions,
  type ErrorName,
  fromErrorDetail,
  GroupsService,
  isStratalogError,
  type OptionNames,
  QueueAdminService,
  QueuesService,
  type RpcMethod,
  type StratalogError,
  type stratalog,
  TransactionsService,
} from '@stratalog/proto'
import { AbortScope, backoffDelayMs, delay, RETRY_BACKOFF } from '@stratalog/proto/waiting'
import type { CallOptions, RetriedCallOptions } from '../admin/admin-types.ts'
import { checkedInteger } from '../option-check.ts'
import type { CallOutcome } from './any-broker-call.ts'
import type { RpcCaller } from './rpc-caller.ts'

const OPTION_NAMES: OptionNames<RetriedCallOptions> = { signal: true, timeoutMs: true, retryTimeoutMs: true }
const RETRY_TIMEOUT_MS = { default: Number.MAX_SAFE_INTEGER, min: 0, max: Number.MAX_SAFE_INTEGER }

/** Errors that end when an election or the loading of a coordinator is complete. */
export const FAILOVER_ERRORS: ReadonlySet<ErrorName> = new Set([
  'COORDINATOR_LOAD_IN_PROGRESS',
  'COORDINATOR_NOT_AVAILABLE',
  'LEADER_NOT_AVAILABLE',
  'NOT_CONTROLLER',
  'NOT_COORDINATOR',
  'NOT_LEADER_OR_FOLLOWER',
  'SCHEMA_REGISTRY_UNAVAILABLE',
] as const)
/** Errors after which it is unknown whether a change was made. */
const RESPONSE_LOST_ERRORS: ReadonlySet<ErrorName> = new Set(['NETWORK_EXCEPTION', 'SHUTTING_DOWN'] as const)

/** Calls that a broker forwards to a leader or coordinator, which may have failed and not been replaced yet. */
const FORWARDED_CALLS = pathsOf(
  AdminService.deleteRecords,
  AdminService.transferLeader,
  ...Object.values(BackupService),
  QueueAdminService.alterQueue,
  QueuesService.describeQueue,
  TransactionsService.abort,
)
/** Calls that query all coordinators. Their responses have `errors` for those that are unavailable. */
const LISTING_CALLS = pathsOf(GroupsService.listGroups, QueueAdminService.listQueues, TransactionsService.list)
/** Calls for clusters that cannot elect leaders, so that waiting does not help. */
const RECOVERY_CALLS = pathsOf(AdminService.planRecovery, AdminService.runRecovery)

export interface RetryPolicy<Result> {
  readonly isTransient: (error: StratalogError) => boolean
  /** Whether the result has errors for some of its items that a retry may resolve. */
  readonly isIncomplete: (result: Result) => boolean
}

/**
 * Repeats `attempt` with a backoff. When the time is up, returns the last incomplete result, or else throws the last
 * transient error. Other errors: any from `attempt`; CANCELLED, CLIENT_CLOSED.
 */
export async function retryUntilTimeout<Result>(
  client: RpcCaller,
  options: RetriedCallOptions,
  { isTransient, isIncomplete }: RetryPolicy<Result>,
  attempt: (options: CallOptions) => Promise<Result>,
): Promise<Result> {
  checkOptions('a call', options, OPTION_NAMES)
  const { signal, timeoutMs = client.options.requestTimeoutMs } = options
  const retryTimeoutMs = checkedInteger('retryTimeoutMs', options.retryTimeoutMs, RETRY_TIMEOUT_MS)
  const startedMs = performance.now()
  let incomplete: { readonly result: Result } | null = null
  let lastError: StratalogError | null = null
  for (let failureCount = 1, remainingMs = timeoutMs; ; failureCount++) {
    try {
      const result = await attempt({ signal, timeoutMs: remainingMs })
      if (!isIncomplete(result)) return result
      incomplete = { result }
    } catch (error) {
      // If a retry times out, the failure before it names the cause.
      if (failureCount > 1 && isStratalogError(error, 'REQUEST_TIMED_OUT')) break
      if (!isStratalogError(error) || !isTransient(error)) throw error
      lastError = error
    }
    const waitMs = backoffDelayMs(failureCount, RETRY_BACKOFF, Math.random)
    const nextAttemptMs = performance.now() + waitMs - startedMs
    if (nextAttemptMs >= Math.min(timeoutMs, retryTimeoutMs)) break
    remainingMs = Math.ceil(timeoutMs - nextAttemptMs)
    await waitToRetry(client, waitMs, signal)
  }
  if (incomplete === null) throw lastError
  return incomplete.result
}

/** Errors: CANCELLED, CLIENT_CLOSED. */
export async function waitToRetry(client: RpcCaller, waitMs: number, signal: AbortSignal | undefined): Promise<void> {
  using waiting = new AbortScope(signal, client.closing)
  await delay(waitMs, waiting.signal)
}

/** Sends a request that may be repeated after the broker has rejected it. Errors: the same as for Client.call. */
export function sendRequest<RequestIn, RequestOut, ResponseIn, ResponseOut>(
  client: RpcCaller,
  method: RpcMethod<RequestIn, RequestOut, ResponseIn, ResponseOut>,
  request: RequestIn,
  options: RetriedCallOptions = {},
): Promise<ResponseOut> {
  const policy: RetryPolicy<ResponseOut> = {
    isTransient: (error) => isFailover(method.path, error),
    isIncomplete: (response) => lacksLeader(method.path, { response }),
  }
  return retryUntilTimeout(client, options, policy, (each) => client.call(method, request, each))
}

/** Sends an idempotent change. Errors: the same as for Client.call. */
export async function sendChange<RequestIn, RequestOut, ResponseIn, ResponseOut>(
  client: RpcCaller,
  method: RpcMethod<RequestIn, RequestOut, ResponseIn, ResponseOut>,
  request: RequestIn,
  options: CallOptions = {},
): Promise<ResponseOut> {
  let lostResponseError: StratalogError | null = null
  const isTransient = (error: StratalogError): boolean => {
    if (RESPONSE_LOST_ERRORS.has(error.code)) lostResponseError = error
    return error === lostResponseError || isFailover(method.path, error)
  }
  return await retryUntilTimeout(client, options, { isTransient, isIncomplete: () => false }, (each) =>
    client.call(method, request, each).catch((error: unknown) => {
      // These errors would suggest that nothing has changed, but the outcome of the earlier attempt is still unknown.
      const isRejected =
        isStratalogError(error) && (error.code === 'BROKER_NOT_AVAILABLE' || isFailover(method.path, error))
      throw (isRejected && lostResponseError) || error
    }),
  )
}

/** Sends a change that is applied only once, however often it is retried. Errors: the same as for Client.call. */
export function sendChangeOnce<RequestIn extends { commandId?: string | null }, RequestOut, ResponseIn, ResponseOut>(
  client: RpcCaller,
  method: RpcMethod<RequestIn, RequestOut, ResponseIn, ResponseOut>,
  request: RequestIn,
  options: CallOptions = {},
): Promise<ResponseOut> {
  return sendChange(client, method, { ...request, commandId: randomUUID() }, options)
}

/** Whether the broker could not reach a leader, controller or coordinator that the call needs. */
export function lacksLeader(path: string, outcome: CallOutcome<unknown>): boolean {
  if ('error' in outcome) return isFailover(path, outcome.error)
  if (!LISTING_CALLS.has(path)) return false
  return (outcome.response as stratalog.v1.ListGroupsResponse).errors.some((error) => fromErrorDetail(error).retriable)
}

function isFailover(path: string, { code, cause }: StratalogError): boolean {
  // The client's own connection errors have a cause; errors that a broker sends have none.
  if (code === 'BROKER_NOT_AVAILABLE') return cause === undefined && FORWARDED_CALLS.has(path)
  return FAILOVER_ERRORS.has(code) && !RECOVERY_CALLS.has(path)
}

function pathsOf(...methods: readonly { readonly path: string }[]): ReadonlySet<string> {
  return new Set(methods.map(({ path }) => path))
}
