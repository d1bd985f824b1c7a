/** Asks the coordinator of a group that works on queues, and the next one when it has changed. */
import { setTimeout as pause } from 'node:timers/promises'
import { type ErrorName, isStratalogError, StratalogError } from '@stratalog/proto'
import type { PeerRequests, PeerRequestType } from '../../peer/peer-requests.ts'
import { LostAnswer } from '../../peer/request-errors.ts'
import type { GroupLocator } from '../group-locator.ts'

/** Errors of a broker that does not coordinate the group, or not yet: it did nothing, unless the error is a LostAnswer. */
const ELSEWHERE: ReadonlySet<ErrorName> = new Set<ErrorName>([
  'BROKER_NOT_AVAILABLE',
  'COORDINATOR_LOAD_IN_PROGRESS',
  'COORDINATOR_NOT_AVAILABLE',
  'NOT_COORDINATOR',
])
const ELECTION_MS = 10_000
const RETRY_MS = 50

interface AskOptions {
  readonly timeoutMs?: number
  readonly isRepeatable?: boolean
}

export class CoordinatorRequests {
  readonly #locator: Pick<GroupLocator, 'findCoordinator' | 'leaderOfPartition'>
  readonly #requests: Pick<PeerRequests, 'ask'>

  constructor(
    locator: Pick<GroupLocator, 'findCoordinator' | 'leaderOfPartition'>,
    requests: Pick<PeerRequests, 'ask'>,
  ) {
    this.#locator = locator
    this.#requests = requests
  }

  /**
   * Errors: those of the coordinator, and of asking it.
   * @param isRepeatable whether the request may take effect twice; otherwise NETWORK_EXCEPTION when it may have done so once.
   */
  async ask<Request, Answer>(
    groupId: string,
    type: PeerRequestType<Request, Answer>,
    request: Request,
    options: AskOptions = {},
  ): Promise<Answer> {
    const findLeader = async (): Promise<number | null> => (await this.#locator.findCoordinator(groupId)).leaderId
    return await this.#askLeader(findLeader, type, request, options)
  }

  /** Sends a repeatable request to the leader of one partition of the offsets topic. Errors: as {@link ask}. */
  async askPartition<Request, Answer>(
    partition: number,
    type: PeerRequestType<Request, Answer>,
    request: Request,
  ): Promise<Answer> {
    return await this.#askLeader(async () => this.#locator.leaderOfPartition(partition), type, request, {})
  }

  async #askLeader<Request, Answer>(
    findLeader: () => Promise<number | null>,
    type: PeerRequestType<Request, Answer>,
    request: Request,
    { timeoutMs, isRepeatable = true }: AskOptions,
  ): Promise<Answer> {
    const endMs = performance.now() + ELECTION_MS
    // Who has just lost a group knows the next coordinator first.
    let namedId: number | null = null
    for (;;) {
      try {
        const leaderId = namedId ?? (await findLeader())
        namedId = null
        if (leaderId === null) throw new StratalogError('COORDINATOR_NOT_AVAILABLE')
        return await this.#requests.ask(leaderId, type, request, timeoutMs)
      } catch (error) {
        if (error instanceof LostAnswer && !isRepeatable) {
          throw new StratalogError('NETWORK_EXCEPTION', `${error.message}; it may have done what it was asked for`)
        }
        const mayRepeat =
          isStratalogError(error) && (ELSEWHERE.has(error.code) || (isRepeatable && error.code === 'NETWORK_EXCEPTION'))
        if (!mayRepeat || performance.now() >= endMs) throw error
        namedId = error.leader?.leaderId ?? null
        await pause(RETRY_MS)
      }
    }
  }
}
