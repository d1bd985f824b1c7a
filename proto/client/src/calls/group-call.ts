/**
 * Calls to a group's coordinator. The coordinator is looked up on first use. It is looked up again when it redirects a
 * call or is unreachable, and when it does not respond and another broker has taken over.
 *
 * Retries use a capped, jittered backoff until the call's deadline. A call whose outcome is unknown, because the
 * connection broke after it was sent, is retried only if it is idempotent.
 */

import { createHash, type Hash } from 'node:crypto'
import { type ErrorName, GroupsService, isStratalogError, type RpcMethod, StratalogError } from '@stratalog/proto'
import { leaderBackoffDelayMs } from '@stratalog/proto/waiting'
import type { CallOptions } from '../admin/admin-types.ts'
import { type BrokerAddress, fromEndpoint, fromLeaderHint } from '../connection/address.ts'
import { fromOffset, fromSelection, toCommitted } from '../group-messages.ts'
import type {
  CommittedOffset,
  GroupMemberIdentity,
  OffsetToCommit,
  TopicPartitionsSelection,
  TransactionId,
} from '../group-types.ts'
import type { ResolvedClientOptions } from '../options.ts'
import type { Pem } from '../security/tls.ts'
import { type Committer, type Coordinator, type FindCoordinator, GroupCommitCalls } from './group-commit-calls.ts'
import { waitToRetry } from './retried-call.ts'
import { callRoleHolder } from './role-call.ts'
import type { RpcCaller } from './rpc-caller.ts'

let nextUniqueKeyNumber = 0

/** Maximum groups whose coordinators are cached. Beyond it, the oldest entry is dropped. */
const GROUPS_MAX = 1_000

/** Errors after which the coordinator must be looked up; the call did nothing. */
const COORDINATOR_MOVED_ERRORS: ReadonlySet<ErrorName> = new Set([
  'BROKER_NOT_AVAILABLE',
  'COORDINATOR_NOT_AVAILABLE',
  'NOT_COORDINATOR',
] as const)
/** Errors after which the same broker may succeed shortly; the call did nothing. */
const RETRY_LATER_ERRORS: ReadonlySet<ErrorName> = new Set([
  'COORDINATOR_LOAD_IN_PROGRESS',
  'LEADER_NOT_AVAILABLE',
  'NOT_CONTROLLER',
  'NOT_LEADER_OR_FOLLOWER',
  'OVERLOADED',
] as const)
/** Errors after which the broker may have acted on the call. */
const UNCERTAIN_ERRORS: ReadonlySet<ErrorName> = new Set(['NETWORK_EXCEPTION', 'SHUTTING_DOWN'] as const)

/** Idempotent calls: repeating a heartbeat or an offset commit changes nothing. */
const IDEMPOTENT_CALLS: ReadonlySet<string> = new Set([
  GroupsService.heartbeat.path,
  GroupsService.commitOffsets.path,
  GroupsService.fetchOffsets.path,
  GroupsService.deleteOffsets.path,
  GroupsService.describeGroup.path,
])

export interface GroupCallOptions<Response> extends CallOptions {
  /** Extracts a call-level error from a response; `null` if there is none. */
  readonly errorOf?: (response: Response) => StratalogError | null
  /** Called with each error after which the call is repeated. */
  readonly onRetry?: (error: StratalogError) => void
}

export interface CommitCallOptions extends CallOptions {
  /** The offsets are only staged: they are committed with this transaction, or not at all. */
  readonly transaction?: TransactionId | undefined
}

/** Batches the offset commits of all clients in this process. */
const COMMIT_BATCHER = new GroupCommitCalls()

export class GroupCaller {
  readonly #client: RpcCaller
  readonly #random: () => number
  readonly #committer: Committer
  readonly #coordinators = new Map<string, Coordinator>()
  /** Brokers that have been found as coordinators, by id. */
  readonly #brokers = new Map<number | null, BrokerAddress>()
  /** Coordinator id by group id, from the last `listGroups` response. */
  #listedCoordinatorIds = new Map<string, number>()

  constructor(client: RpcCaller, random: () => number = Math.random) {
    this.#client = client
    this.#random = random
    const find: FindCoordinator = (groupId, options) => this.#lookUpCoordinator(groupId, options)
    this.#committer = { client, accessKey: accessKeyOf(client.options), findCoordinator: find }
  }

  /** The last known coordinator; `null` when it is not known. */
  peekCoordinator(groupId: string): BrokerAddress | null {
    return this.#coordinators.get(groupId)?.broker ?? null
  }

  /**
   * Caches the coordinator ids of a group listing, so that later calls need no lookup if the broker's address is known.
   */
  useListing(groups: readonly { readonly groupId: string; readonly coordinatorId: number }[]): void {
    this.#listedCoordinatorIds = new Map(groups.map(({ groupId, coordinatorId }) => [groupId, coordinatorId]))
  }

  /**
   * Calls a unary method on the group's coordinator, with retries.
   * Errors: any error that the coordinator returns; the last error if the deadline expires; CANCELLED, CLIENT_CLOSED.
   */
  async call<RequestIn, RequestOut, ResponseIn, ResponseOut>(
    groupId: string,
    method: RpcMethod<RequestIn, RequestOut, ResponseIn, ResponseOut>,
    request: RequestIn,
    options: GroupCallOptions<ResponseOut> = {},
  ): Promise<ResponseOut> {
    const { signal, errorOf } = options
    return await this.#retry(groupId, IDEMPOTENT_CALLS.has(method.path), options, async ({ broker }, remainingMs) => {
      const response = await callRoleHolder({
        broker,
        attempt: (attemptSignal) =>
          this.#client.call(method, request, { signal: attemptSignal, timeoutMs: remainingMs, broker }),
        findHolder: (attemptSignal) => this.findCoordinator(groupId, { signal: attemptSignal, timeoutMs: remainingMs }),
        silentMs: (each) => this.#client.silentMs(each),
        signal,
      })
      const error = errorOf?.(response) ?? null
      if (error !== null) throw error
      return response
    })
  }

  /** @param isRepeatable whether to retry even if the broker may have acted on the failed call. */
  async #retry<Result>(
    groupId: string,
    isRepeatable: boolean,
    options: Pick<GroupCallOptions<never>, 'signal' | 'timeoutMs' | 'onRetry'>,
    attempt: (coordinator: Coordinator, remainingMs: number) => Promise<Result>,
  ): Promise<Result> {
    const { signal, timeoutMs = this.#client.options.requestTimeoutMs } = options
    const deadlineMs = performance.now() + timeoutMs
    for (let failureCount = 1; ; failureCount++) {
      const remainingMs = Math.max(1, Math.ceil(deadlineMs - performance.now()))
      try {
        return await attempt(await this.#getCoordinator(groupId, { signal, timeoutMs: remainingMs }), remainingMs)
      } catch (error) {
        if (!isStratalogError(error)) throw error
        const isUncertain = UNCERTAIN_ERRORS.has(error.code)
        const redirectTarget =
          isUncertain || COORDINATOR_MOVED_ERRORS.has(error.code) ? this.#invalidateCoordinator(groupId, error) : null
        const mayRetry = isUncertain
          ? isRepeatable
          : COORDINATOR_MOVED_ERRORS.has(error.code) || RETRY_LATER_ERRORS.has(error.code)
        // Follow the first redirect immediately. Later ones back off, because the coordinator may be changing.
        const waitMs =
          redirectTarget !== null && failureCount === 1 ? 0 : leaderBackoffDelayMs(failureCount, this.#random)
        if (!mayRetry || performance.now() + waitMs >= deadlineMs) throw error
        options.onRetry?.(error)
        await waitToRetry(this.#client, waitMs, signal)
      }
    }
  }

  /**
   * Returns the committed offsets of `partitions`, or all of the group's offsets if the list is empty.
   * @param member the caller's identity; `null` if the caller is not in the group.
   */
  async fetchOffsets(
    groupId: string,
    partitions: readonly TopicPartitionsSelection[],
    member: GroupMemberIdentity | null,
    options: CallOptions = {},
  ): Promise<CommittedOffset[]> {
    const caller = member ?? { memberId: '', memberEpoch: 0 }
    const request = { groupId, partitions: fromSelection(partitions), ...caller }
    const response = await this.call(groupId, GroupsService.fetchOffsets, request, options)
    return response.offsets.map(toCommitted)
  }

  /**
   * Commits offsets and returns one result per offset, in order. Concurrent commits of several groups share calls,
   * including those of other clients in this process with the same options.
   * @param member `null` to commit from outside the group.
   */
  async commitOffsets(
    groupId: string,
    offsets: readonly OffsetToCommit[],
    member: GroupMemberIdentity | null,
    { transaction, ...options }: CommitCallOptions = {},
  ): Promise<CommittedOffset[]> {
    const caller = member ?? { memberId: '', memberEpoch: -1 }
    const request = { groupId, offsets: offsets.map(fromOffset), ...caller, ...(transaction && { transaction }) }
    const committed = await this.#retry(groupId, true, options, (coordinator, remainingMs) =>
      COMMIT_BATCHER.commit(this.#committer, coordinator, request, remainingMs, options.signal),
    )
    return committed.map(toCommitted)
  }

  async #getCoordinator(groupId: string, options: CallOptions): Promise<Coordinator> {
    const known = this.#coordinators.get(groupId)
    if (known !== undefined) return known
    const listed = this.#brokers.get(this.#listedCoordinatorIds.get(groupId) ?? null)
    if (listed !== undefined) return { broker: listed, partition: null }
    const coordinator = await this.#lookUpCoordinator(groupId, options)
    this.#cacheCoordinator(groupId, coordinator)
    return coordinator
  }

  /** Looks up the coordinator at any broker. Errors: COORDINATOR_NOT_AVAILABLE; any error from `Client.call`. */
  async findCoordinator(groupId: string, options: CallOptions): Promise<BrokerAddress> {
    return (await this.#lookUpCoordinator(groupId, options)).broker
  }

  async #lookUpCoordinator(groupId: string, options: CallOptions): Promise<Coordinator> {
    const response = await this.#client.call(GroupsService.findCoordinator, { groupId }, options)
    const broker = fromEndpoint(response.coordinator?.endpoint)
    if (broker !== null) return { broker, partition: response.partition }
    throw new StratalogError(
      'COORDINATOR_NOT_AVAILABLE',
      `partition ${response.partition} of __consumer_offsets, which holds group ${groupId}, has no leader`,
    )
  }

  /**
   * Drops the cached coordinator, and caches the one that the error names.
   * @returns that coordinator, or `null`.
   */
  #invalidateCoordinator(groupId: string, { leader }: StratalogError): BrokerAddress | null {
    const partition = this.#coordinators.get(groupId)?.partition ?? null
    this.#coordinators.delete(groupId)
    this.#listedCoordinatorIds.delete(groupId)
    const broker = fromLeaderHint(leader)
    if (broker !== null) this.#cacheCoordinator(groupId, { broker, partition })
    return broker
  }

  #cacheCoordinator(groupId: string, coordinator: Coordinator): void {
    const { broker } = coordinator
    const [oldest = groupId] = this.#coordinators.keys()
    if (this.#coordinators.size >= GROUPS_MAX) this.#coordinators.delete(oldest)
    this.#coordinators.set(groupId, coordinator)
    if (broker.brokerId !== null) this.#brokers.set(broker.brokerId, broker)
  }
}

/**
 * Identifies the clients of this process that are indistinguishable to brokers. Clients with the same key may send each
 * other's requests.
 *
 * Such clients have the same client id, credentials, certificate and CAs. Two kinds of client get a unique key: those
 * with a credentials provider, because its result may vary, and those of an in-process broker, because they use its
 * private channels.
 *
 * Returns the client's key, which contains no secrets.
 */
function accessKeyOf(options: ResolvedClientOptions): string {
  const { clientId, connectTimeoutMs, silenceTimeoutMs, receiveMessageBytesMax, login, tls, transport } = options
  const credentials = login === null ? null : login.fixedCredentials
  if (transport !== null || credentials === undefined) return `unshared-${nextUniqueKeyNumber++}`
  const hash = createHash('sha256')
  addText(hash, JSON.stringify({ clientId, connectTimeoutMs, silenceTimeoutMs, receiveMessageBytesMax, credentials }))
  if (tls !== null) {
    const { ca, cert, key, serverName } = tls.options
    addText(hash, `tls ${serverName ?? ''}`)
    for (const pem of [ca, cert, key]) addPem(hash, pem)
  }
  return hash.digest('base64')
}

/** A commit never lowers an offset. Returns the error for one that was ignored for that reason; otherwise null. */
export function lowerCommitError(
  { topic, partition, offset }: OffsetToCommit,
  result: Pick<CommittedOffset, 'offset'>,
): StratalogError | null {
  if ((result.offset ?? offset) <= offset) return null
  const text = `offset ${offset} of ${topic}-${partition} was not committed, because the group is already at ${result.offset}`
  const hint = 'To go back, stop the members, and use `stratalog group seek` or admin.resetOffsets.'
  return new StratalogError('INVALID_REQUEST', text, { topic, partition, hint })
}

function addPem(hash: Hash, pem: Pem | undefined): void {
  const parts = pem === undefined ? [] : typeof pem === 'string' || pem instanceof Uint8Array ? [pem] : pem
  addText(hash, `${parts.length} parts`)
  for (const part of parts) addText(hash, part)
}

/** Adds a string to the hash, prefixed with its length so that different sequences of strings cannot hash alike. */
function addText(hash: Hash, text: string | Uint8Array): void {
  const bytes = Buffer.from(text as string)
  hash.update(`${bytes.length} `).update(bytes)
}
