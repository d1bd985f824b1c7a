/**
 * Ends a take that waits at the coordinator when its caller has been revoked or has gone, so that no job is handed out for it.
 *
 * Best effort: a job may be handed out first, and the coordinator may be of an older release. The caller then gives the job back.
 */
import { randomUUID } from 'node:crypto'
import * as v from '@badrap/valita'
import { featureGate } from '../../config/feature-levels.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import { EMPTY_BODY, jsonBody, type PeerRequests, type PeerRequestType } from '../../peer/peer-requests.ts'
import type { Interruption } from '../../security/call-authorization.ts'
import type { CoordinatorRequests } from './coordinator-requests.ts'

const CANCEL_TAKE: PeerRequestType<{ readonly takeId: string }, null> = {
  kind: 'cancel-take',
  timeoutMs: 10_000,
  request: jsonBody(v.object({ takeId: v.string() })),
  answer: EMPTY_BODY,
}

export interface TakeSender {
  readonly coordinators: CoordinatorRequests
  readonly image: () => Pick<MetadataImage, 'featureLevel'>
}

export interface TakeCaller {
  readonly groupId: string
  /** Aborted when the client has gone. */
  readonly signal: AbortSignal
  readonly interruption: Interruption
}

/** On the broker that serves the client. @param take sends the request with this id; empty = it cannot be cancelled. */
export async function cancellableTake<Jobs>(
  { coordinators, image }: TakeSender,
  { groupId, signal, interruption }: TakeCaller,
  take: (takeId: string) => Promise<Jobs>,
): Promise<Jobs> {
  if (!featureGate(() => image().featureLevel).allows('take-cancellation')) return await take('')
  const takeId = randomUUID()
  const cancel = (): void => void coordinators.ask(groupId, CANCEL_TAKE, { takeId }).catch(() => undefined)
  const taking = take(takeId)
  const stopListening = interruption(cancel)
  signal.addEventListener('abort', cancel, { once: true })
  try {
    return await taking
  } finally {
    stopListening()
    signal.removeEventListener('abort', cancel)
  }
}

/** On the coordinator. */
export class PendingTakes {
  readonly #byId = new Map<string, AbortController>()

  constructor(requests: Pick<PeerRequests, 'serve'>) {
    requests.serve(CANCEL_TAKE, ({ takeId }) => {
      this.#byId.get(takeId)?.abort()
      return null
    })
  }

  /** @param take ends its wait when the controller is aborted. */
  async run<Jobs>(takeId: string | undefined, take: (end: AbortController) => Promise<Jobs>): Promise<Jobs> {
    const end = new AbortController()
    if (!takeId) return await take(end)
    this.#byId.set(takeId, end)
    try {
      return await take(end)
    } finally {
      // A repeated request has the same id.
      if (this.#byId.get(takeId) === end) this.#byId.delete(takeId)
    }
  }
}
