/**
 * Batches the offset commits of all groups in this process into CommitGroups calls.
 *
 * There is one commit queue per coordinator and partition of `__consumer_offsets`. Clients share these queues if they
 * look identical to a broker (`accessKeyOf`). Commits that arrive while their queue has a call in flight are sent
 * together in the next call. Busy groups therefore share calls, while a commit to an idle queue is not delayed. All
 * commits of a call go to the same partition, so an unavailable partition does not delay other groups. If the broker
 * rejects a call as a whole, its commits are sent individually.
 *
 * Invariant: each call uses the connection of a client that owns one of its commits. If that client closes during the
 * call, the owner of another commit retries the call, which is idempotent.
 */
import { type ErrorName, fromErrorDetail, GroupsService, StratalogError, type stratalog } from '@stratalog/proto'
import { onAbort } from '@stratalog/proto/waiting'
import type { CallOptions } from '../admin/admin-types.ts'
import { type BrokerAddress, formatAddress } from '../connection/address.ts'
import { startDeadline } from '../deadline.ts'
import { callRoleHolder } from './role-call.ts'
import type { RpcCaller } from './rpc-caller.ts'

type CommitRequest = stratalog.v1.CommitOffsetsRequest.$Properties & { readonly groupId: string }
type Offsets = readonly stratalog.v1.CommittedOffset[]

/** A group's coordinator, and the partition that stores the group. */
export interface Coordinator {
  readonly broker: BrokerAddress
  /** The partition of `__consumer_offsets`; null = unknown. */
  readonly partition: number | null
}

/** Looks up a group's coordinator. */
export type FindCoordinator = (groupId: string, options: CallOptions) => Promise<Coordinator>

/** A client that commits offsets for its groups. */
export interface Committer {
  readonly client: RpcCaller
  /** Equal for clients that may send each other's requests; see `accessKeyOf` in group-call.ts. */
  readonly accessKey: string
  readonly findCoordinator: FindCoordinator
}

interface PendingCommit {
  readonly committer: Committer
  readonly request: CommitRequest
  readonly sizeBytes: number
  readonly deadlineMs: number
  /** Resolves or rejects the caller's promise. Idempotent. */
  readonly settle: (outcome: Offsets | StratalogError) => void
  /** Whether the caller has its result or has stopped waiting. */
  isSettled: boolean
  /** Called if the caller stops waiting while the call is in flight. */
  onAbandoned: (() => void) | null
}

interface CommitQueue {
  readonly key: string
  readonly broker: BrokerAddress
  waiting: PendingCommit[]
  inFlightCallCount: number
  isFlushScheduled: boolean
  /** The timer that runs while commits wait for a call in flight. */
  waitTimer: NodeJS.Timeout | null
}

/** Maximum estimated size of the commits in one call. A larger commit is sent alone. */
const CALL_BYTES_MAX = 256 * 1024
/** Estimated size of an offset, excluding its strings. */
const OFFSET_BYTES = 64
/** Maximum time that queued commits wait for the call in flight. After that, they are sent in a concurrent call. */
const WAIT_MS_MAX = 100
/** The errors with which a broker rejects an invalid or oversized call, without executing it. */
const REJECTION_ERRORS: ReadonlySet<ErrorName> = new Set(['INVALID_REQUEST', 'MESSAGE_TOO_LARGE'] as const)

export class GroupCommitCalls {
  readonly #queues = new Map<string, CommitQueue>()

  /**
   * Queues a commit for the next call to the coordinator, and resolves with its result.
   * Errors: any error from the coordinator or from `Client.call`; REQUEST_TIMED_OUT, CANCELLED, CLIENT_CLOSED.
   */
  commit(
    committer: Committer,
    coordinator: Coordinator,
    request: CommitRequest,
    timeoutMs: number,
    signal: AbortSignal | undefined,
  ): Promise<Offsets> {
    return new Promise((resolve, reject) => {
      const cleanups: (() => void)[] = []
      const settle = (outcome: Offsets | StratalogError): void => {
        if (pending.isSettled) return
        pending.isSettled = true
        for (const cleanup of cleanups) cleanup()
        pending.onAbandoned?.()
        if (outcome instanceof StratalogError) reject(outcome)
        else resolve(outcome)
      }
      const onTimeOut = (): void => {
        const text = `broker ${formatAddress(coordinator.broker)} did not respond in time (${Math.round(timeoutMs)} ms)`
        settle(new StratalogError('REQUEST_TIMED_OUT', text))
      }
      const pending: PendingCommit = {
        committer,
        request,
        sizeBytes: sizeOf(request),
        deadlineMs: performance.now() + timeoutMs,
        settle,
        isSettled: false,
        onAbandoned: null,
      }
      cleanups.push(
        startDeadline(timeoutMs, onTimeOut),
        onAbort(signal, settle),
        onAbort(committer.client.closing, settle),
      )
      if (pending.isSettled) {
        for (const cleanup of cleanups) cleanup()
        return
      }
      const queue = this.#queueOf(committer, coordinator)
      queue.waiting.push(pending)
      this.#scheduleFlush(queue)
    })
  }

  #queueOf({ accessKey }: Committer, { broker, partition }: Coordinator): CommitQueue {
    const key = `${formatAddress(broker)} ${partition} ${accessKey}`
    return this.#queues.getOrInsertComputed(key, () => {
      return { key, broker, waiting: [], inFlightCallCount: 0, isFlushScheduled: false, waitTimer: null }
    })
  }

  /**
   * Schedules the next call. It is deferred to the end of the event loop turn, so that it includes all commits of that
   * turn, such as those triggered by the results of the previous call.
   */
  #scheduleFlush(queue: CommitQueue): void {
    if (queue.isFlushScheduled) return
    if (queue.inFlightCallCount > 0) {
      queue.waitTimer ??= setTimeout(() => this.#flush(queue), WAIT_MS_MAX)
      return
    }
    queue.isFlushScheduled = true
    setImmediate(() => this.#flush(queue))
  }

  #flush(queue: CommitQueue): void {
    if (queue.waitTimer !== null) clearTimeout(queue.waitTimer)
    queue.waitTimer = null
    queue.isFlushScheduled = false
    const unsettled = queue.waiting.filter(({ isSettled }) => !isSettled)
    queue.waiting = []
    for (const commits of groupIntoCalls(unsettled)) {
      queue.inFlightCallCount++
      void this.#send(queue.broker, commits).finally(() => {
        queue.inFlightCallCount--
        this.#onCallEnd(queue)
      })
    }
    this.#onCallEnd(queue)
  }

  #onCallEnd(queue: CommitQueue): void {
    if (queue.waiting.length > 0) this.#scheduleFlush(queue)
    else if (queue.inFlightCallCount === 0) this.#queues.delete(queue.key)
  }

  /** Sends and settles the commits. Throws only on a bug. */
  async #send(broker: BrokerAddress, commits: readonly PendingCommit[]): Promise<void> {
    const cancellation = new AbortController()
    let awaitedCount = commits.length
    const onAbandoned = (): void => {
      if (--awaitedCount === 0) cancellation.abort(new StratalogError('CANCELLED'))
    }
    for (const each of commits) each.onAbandoned = onAbandoned
    let outcomes: readonly (Offsets | StratalogError)[]
    try {
      outcomes = await this.#call(broker, commits, cancellation.signal)
    } catch (error) {
      if (!(error instanceof StratalogError)) throw error
      outcomes = commits.map(() => error)
      const retryableCommits = commits.filter(
        ({ committer, isSettled }) => !isSettled && !committer.client.closing.aborted,
      )
      if (error.code === 'CLIENT_CLOSED' && retryableCommits.length > 0) {
        await this.#send(broker, retryableCommits)
        return
      }
      if (commits.length > 1 && REJECTION_ERRORS.has(error.code)) {
        await Promise.all(commits.filter(({ isSettled }) => !isSettled).map((each) => this.#send(broker, [each])))
        return
      }
    }
    for (const [index, each] of commits.entries()) {
      each.onAbandoned = null
      each.settle(
        outcomes[index] ?? new StratalogError('UNKNOWN_SERVER_ERROR', 'the response has no result for this group'),
      )
    }
  }

  /** Sends the commits in one call. Returns one outcome per commit, in order. */
  async #call(
    broker: BrokerAddress,
    commits: readonly PendingCommit[],
    signal: AbortSignal,
  ): Promise<readonly (Offsets | StratalogError)[]> {
    const deadlineMs = commits.reduce((latest, each) => Math.max(latest, each.deadlineMs), 0)
    const timeoutMs = Math.max(1, Math.ceil(deadlineMs - performance.now()))
    const requests = commits.map(({ request }) => request)
    const first = requests[0]!
    const { client, findCoordinator } = commits[0]!.committer
    // `callRoleHolder` fails the call if this broker is silent and another one has become the coordinator.
    return await callRoleHolder({
      broker,
      attempt: async (cancellation) => {
        const options = { signal: cancellation, timeoutMs, broker }
        if (requests.length === 1) {
          return [(await client.call(GroupsService.commitOffsets, first, options)).offsets]
        }
        const { results } = await client.call(GroupsService.commitGroups, { commits: requests }, options)
        return results.map(({ error, offsets }) => (error ? fromErrorDetail(error) : offsets))
      },
      findHolder: async (cancellation) =>
        (await findCoordinator(first.groupId, { signal: cancellation, timeoutMs })).broker,
      silentMs: (each) => client.silentMs(each),
      signal,
    })
  }
}

/** Divides the commits into calls. */
function groupIntoCalls(commits: readonly PendingCommit[]): PendingCommit[][] {
  const calls: PendingCommit[][] = []
  let sizeBytes = Number.POSITIVE_INFINITY
  for (const each of commits) {
    sizeBytes += each.sizeBytes
    if (sizeBytes <= CALL_BYTES_MAX) {
      calls.at(-1)!.push(each)
      continue
    }
    calls.push([each])
    sizeBytes = each.sizeBytes
  }
  return calls
}

function sizeOf({ groupId, offsets }: CommitRequest): number {
  let bytes = OFFSET_BYTES + groupId.length
  for (const { topic, metadata } of offsets ?? [])
    bytes += OFFSET_BYTES + (topic?.length ?? 0) + (metadata?.length ?? 0)
  return bytes
}
