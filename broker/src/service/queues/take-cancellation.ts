/**
 * Ends a take that waits at the coordinator when its caller has been revoked or has gone, so that no job is handed out for it.
 *
 * Best effort: a job may be handed out first, and the coordinator may be of an older release. The caller then gives the job back.
 */
import { randomUUID } from 'node:crypto'
import * as v from '@badrap/valita'
import type { ClusterView } from '../../cluster/cluster-view.ts'
import { featureGate } from '../../config/feature-levels.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import type { PeerIdentity } from '../../peer/peer-port.ts'
import { EMPTY_BODY, jsonBody, type PeerRequests, type PeerRequestType } from '../../peer/peer-requests.ts'
import type { Interruption } from '../../security/call-authorization.ts'
import type { CoordinatorRequests } from './coordinator-requests.ts'

const CANCEL_TAKE: PeerRequestType<{ readonly takeId: string }, null> = {
  kind: 'cancel-take',
  timeoutMs: 10_000,
  request: jsonBody(v.object({ takeId: v.string() })),
  answer: EMPTY_BODY,
}

const CANCELLED_COUNT_MAX = 1000

export interface TakeSender {
  readonly coordinators: CoordinatorRequests
  readonly image: () => Pick<MetadataImage, 'featureLevel'>
}

export interface TakeCaller {
  readonly groupId: string
  /** Aborted when the client has gone. */
  readonly signal: AbortSignal
  /** Each of them also ends the wait. */
  readonly interruptions: readonly Interruption[]
}

/** On the broker that serves the client. @param take sends the request with this id; empty = it cannot be cancelled. */
export async function cancellableTake<Jobs>(
  { coordinators, image }: TakeSender,
  { groupId, signal, interruptions }: TakeCaller,
  take: (takeId: string) => Promise<Jobs>,
): Promise<Jobs> {
  if (!featureGate(() => image().featureLevel).allows('take-cancellation')) return await take('')
  const takeId = randomUUID()
  const cancel = (): void => void coordinators.ask(groupId, CANCEL_TAKE, { takeId }).catch(() => undefined)
  const taking = take(takeId)
  const subscriptions = [abortOf(signal), ...interruptions].map((interruption) => interruption(cancel))
  try {
    return await taking
  } finally {
    for (const unsubscribe of subscriptions) unsubscribe()
  }
}

function abortOf(signal: AbortSignal): Interruption {
  return (listener) => {
    if (signal.aborted) listener()
    else signal.addEventListener('abort', listener, { once: true })
    return () => signal.removeEventListener('abort', listener)
  }
}

interface PendingTake {
  readonly end: AbortController
  /** The broker that serves the client. */
  readonly brokerId: number
}

/** On the coordinator. */
export class PendingTakes {
  readonly #pending = new Set<PendingTake>()
  readonly #byId = new Map<string, PendingTake>()
  /** A cancellation can overtake its take while both are retried. Oldest first. */
  readonly #cancelledIds = new Set<string>()
  readonly #cluster: Pick<ClusterView, 'liveness' | 'onChange'>
  readonly #stopWatching: () => void

  constructor(requests: Pick<PeerRequests, 'serve'>, cluster: Pick<ClusterView, 'liveness' | 'onChange'>) {
    this.#cluster = cluster
    this.#stopWatching = cluster.onChange(() => this.#endOrphans())
    requests.serve(CANCEL_TAKE, ({ takeId }) => {
      this.#byId.get(takeId)?.end.abort()
      this.#cancelledIds.add(takeId)
      const [oldest] = this.#cancelledIds
      if (this.#cancelledIds.size > CANCELLED_COUNT_MAX) this.#cancelledIds.delete(oldest!)
      return null
    })
  }

  /** @param take ends its wait when the controller is aborted, which it may be from the start. */
  async run<Jobs>(
    takeId: string | undefined,
    { brokerId }: Pick<PeerIdentity, 'brokerId'>,
    take: (end: AbortController) => Promise<Jobs>,
  ): Promise<Jobs> {
    const pending = { end: new AbortController(), brokerId }
    this.#pending.add(pending)
    if (takeId) {
      // A retry has the same id, and the response to the earlier request would be lost.
      this.#byId.get(takeId)?.end.abort()
      this.#byId.set(takeId, pending)
      if (this.#cancelledIds.has(takeId)) pending.end.abort()
    }
    try {
      return await take(pending.end)
    } finally {
      this.#pending.delete(pending)
      if (takeId && this.#byId.get(takeId) === pending) this.#byId.delete(takeId)
    }
  }

  close(): void {
    this.#stopWatching()
  }

  /** A broker that is down cannot cancel its takes, and cannot deliver their jobs. */
  #endOrphans(): void {
    if (this.#pending.size === 0) return
    const liveness = this.#cluster.liveness()
    for (const { brokerId, end } of this.#pending) if (liveness.get(brokerId)?.isUp === false) end.abort()
  }
}
