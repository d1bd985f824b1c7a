/** Sends requests to the coordinator of a queue group, and retries when the coordinator changes. */
import { setTimeout as pause } from 'node:timers/promises'
import { type ErrorName, isStratalogError, StratalogError } from '@stratalog/proto'
import type { PeerRequests, PeerRequestType } from '../../peer/peer-requests.ts'
import { ResponseLostError } from '../../peer/request-errors.ts'
import type { GroupLocator } from '../groups/group-locator.ts'

/**
 * Errors from a broker that is not, or not yet, the group's coordinator. The request had no effect, unless the error is
 * a ResponseLostError.
 */
const COORDINATOR_ERRORS: ReadonlySet<ErrorName> = new Set<ErrorName>([
  'BROKER_NOT_AVAILABLE',
  'COORDINATOR_LOAD_IN_PROGRESS',
  'COORDINATOR_NOT_AVAILABLE',
  'NOT_COORDINATOR',
])
const RETRY_TIMEOUT_MS = 10_000
const RETRY_MS = 50

type Locator = Pick<GroupLocator, 'findCoordinator' | 'leaderOfPartition'>

interface RequestOptions {
  readonly timeoutMs?: number
  readonly isRepeatable?: boolean
}

export class CoordinatorRequests {
  readonly #locator: Locator
  readonly #requests: Pick<PeerRequests, 'send'>

  constructor(locator: Locator, requests: Pick<PeerRequests, 'send'>) {
    this.#locator = locator
    this.#requests = requests
  }

  /**
   * Sends a request to the group's coordinator. Errors: any error from the coordinator or the connection to it.
   * @param options `isRepeatable` (default true) is whether the request may safely take effect twice. If it is false
   * and the response is lost, the request is not retried, and the call fails with NETWORK_EXCEPTION.
   */
  async send<Request, Result>(
    groupId: string,
    type: PeerRequestType<Request, Result>,
    request: Request,
    options: RequestOptions = {},
  ): Promise<Result> {
    const findLeader = async (): Promise<number | null> => (await this.#locator.findCoordinator(groupId)).leaderId
    return await this.#sendToLeader(findLeader, type, request, options)
  }

  /** Sends a repeatable request to the leader of one partition of the offsets topic. Errors: as {@link send}. */
  async sendToPartition<Request, Result>(
    partition: number,
    type: PeerRequestType<Request, Result>,
    request: Request,
  ): Promise<Result> {
    return await this.#sendToLeader(async () => this.#locator.leaderOfPartition(partition), type, request, {})
  }

  async #sendToLeader<Request, Result>(
    findLeader: () => Promise<number | null>,
    type: PeerRequestType<Request, Result>,
    request: Request,
    { timeoutMs, isRepeatable = true }: RequestOptions,
  ): Promise<Result> {
    const endMs = performance.now() + RETRY_TIMEOUT_MS
    // The previous coordinator is the first to learn its successor, so prefer the leader that its error names.
    let hintedLeaderId: number | null = null
    for (;;) {
      try {
        const leaderId = hintedLeaderId ?? (await findLeader())
        hintedLeaderId = null
        if (leaderId === null) throw new StratalogError('COORDINATOR_NOT_AVAILABLE')
        return await this.#requests.send(leaderId, type, request, timeoutMs)
      } catch (error) {
        if (error instanceof ResponseLostError && !isRepeatable) {
          throw new StratalogError('NETWORK_EXCEPTION', `${error.message}; the request may have taken effect`)
        }
        const mayRepeat =
          isStratalogError(error) &&
          (COORDINATOR_ERRORS.has(error.code) || (isRepeatable && error.code === 'NETWORK_EXCEPTION'))
        if (!mayRepeat || performance.now() >= endMs) throw error
        hintedLeaderId = error.leader?.leaderId ?? null
        await pause(RETRY_MS)
      }
    }
  }
}
