/**
 * Cancels a take (a long poll for jobs) that is waiting at the coordinator, when its caller loses access or
 * disconnects. This keeps jobs from being delivered to that caller.
 *
 * Cancellation is best effort: a job may be delivered first. The broker that serves the client then releases it.
 */
import { randomUUID } from 'node:crypto'
import * as v from '@badrap/valita'
import { whenAborted } from '@stratalog/proto/waiting'
import type { ClusterView } from '../../cluster/cluster-view.ts'
import type { PeerIdentity } from '../../peer/peer-network.ts'
import { EMPTY_BODY, jsonBody, type PeerRequests, type PeerRequestType } from '../../peer/peer-requests.ts'
import type { Interruption } from '../../security/call-authorization.ts'
import type { CoordinatorRequests } from './coordinator-requests.ts'

const CANCEL_TAKE: PeerRequestType<{ readonly takeId: string }, null> = {
  kind: 'cancel-take',
  timeoutMs: 10_000,
  request: jsonBody(v.object({ takeId: v.string() })),
  response: EMPTY_BODY,
}

const REMEMBERED_CANCELLATIONS_MAX = 1000

export interface TakeCaller {
  readonly groupId: string
  /** Aborted when the client disconnects. */
  readonly signal: AbortSignal
  /** Further events that cancel the take, such as a loss of access. */
  readonly interruptions: readonly Interruption[]
}

/**
 * Sends a take from the broker that serves the client to the coordinator, and cancels it if the caller is interrupted.
 * @param take sends the request with the given id.
 */
export async function cancellableTake<Jobs>(
  coordinators: CoordinatorRequests,
  { groupId, signal, interruptions }: TakeCaller,
  take: (takeId: string) => Promise<Jobs>,
): Promise<Jobs> {
  const takeId = randomUUID()
  const cancel = (): void => void coordinators.send(groupId, CANCEL_TAKE, { takeId }).catch(() => undefined)
  const pendingTake = take(takeId)
  const subscriptions = [whenAborted(signal, cancel), ...interruptions.map((interruption) => interruption(cancel))]
  try {
    return await pendingTake
  } finally {
    for (const unsubscribe of subscriptions) unsubscribe()
  }
}

interface PendingTake {
  readonly abortController: AbortController
  /** The broker that serves the client. */
  readonly brokerId: number
}

/** The takes that are waiting at this coordinator. */
export class PendingTakes {
  readonly #pending = new Set<PendingTake>()
  readonly #byId = new Map<string, PendingTake>()
  /** Cancelled ids, oldest first. Kept because a cancellation can overtake its take while both are retried. */
  readonly #cancelledIds = new Set<string>()
  readonly #cluster: Pick<ClusterView, 'liveness' | 'onChange'>
  readonly #stopWatching: () => void

  constructor(requests: Pick<PeerRequests, 'serve'>, cluster: Pick<ClusterView, 'liveness' | 'onChange'>) {
    this.#cluster = cluster
    this.#stopWatching = cluster.onChange(() => this.#abortOrphanedTakes())
    requests.serve(CANCEL_TAKE, ({ takeId }) => {
      this.#byId.get(takeId)?.abortController.abort()
      this.#cancelledIds.add(takeId)
      const [oldest] = this.#cancelledIds
      if (this.#cancelledIds.size > REMEMBERED_CANCELLATIONS_MAX) this.#cancelledIds.delete(oldest!)
      return null
    })
  }

  /**
   * Runs a take at the coordinator, and keeps it registered for cancellation until it completes.
   * @param take must stop waiting when the AbortController is aborted, which may already have happened.
   */
  async run<Jobs>(
    takeId: string | undefined,
    { brokerId }: Pick<PeerIdentity, 'brokerId'>,
    take: (abortController: AbortController) => Promise<Jobs>,
  ): Promise<Jobs> {
    const pending = { abortController: new AbortController(), brokerId }
    this.#pending.add(pending)
    if (takeId) {
      // A retry has the same id. End the earlier request, because its response would be lost.
      this.#byId.get(takeId)?.abortController.abort()
      this.#byId.set(takeId, pending)
      if (this.#cancelledIds.has(takeId)) pending.abortController.abort()
    }
    try {
      return await take(pending.abortController)
    } finally {
      this.#pending.delete(pending)
      if (takeId && this.#byId.get(takeId) === pending) this.#byId.delete(takeId)
    }
  }

  close(): void {
    this.#stopWatching()
  }

  /** Ends the takes forwarded by brokers that are down. Such a broker can neither cancel a take nor deliver jobs. */
  #abortOrphanedTakes(): void {
    if (this.#pending.size === 0) return
    const liveness = this.#cluster.liveness()
    for (const { brokerId, abortController } of this.#pending)
      if (liveness.get(brokerId)?.isUp === false) abortController.abort()
  }
}
