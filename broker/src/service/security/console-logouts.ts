/**
 * Tracks the web console sessions that were ended by a logout and have not expired yet. Each broker saves its
 * list in the file `console-logouts`.
 *
 * A logout is sent to all brokers, but a broker that is down or unreachable misses it. So each broker reads its file and
 * fetches the other brokers' lists before it verifies its first session. Later verifications refresh the lists in the background, at most
 * every {@link REFRESH_MS}.
 */

import { join } from 'node:path'
import * as v from '@badrap/valita'
import { fallbackOn, isStratalogError, messageOf, StratalogError } from '@stratalog/proto'
import { EMPTY_BODY, jsonBody, type PeerRequestType } from '../../peer/peer-requests.ts'
import { resultOrError } from '../../runtime/result-or-error.ts'
import { SerialQueue } from '../../runtime/semaphore.ts'
import { readIfExists } from '../../storage/file-system.ts'
import type { ServiceContext } from '../service-context.ts'

export interface SessionId {
  readonly user: string
  readonly id: string
  readonly expiresAtMs: number
}

const SESSION_ID: v.Type<SessionId> = v.object({ user: v.string(), id: v.string(), expiresAtMs: v.number() })
const LOGOUTS_FILE = 'console-logouts'
const TIMEOUT_MS = 2_000
const REFRESH_MS = 30_000
/**
 * Maximum logouts kept per user. Beyond the limit, the logout with the earliest expiry is dropped, but its session must
 * not become valid again. So while a user is at the limit, any session of that user counts as logged out unless it
 * expires after the earliest logout in the list.
 */
export const USER_LOGOUTS_MAX = 100

const END_SESSION: PeerRequestType<SessionId, null> = {
  kind: 'end-console-session',
  timeoutMs: TIMEOUT_MS,
  request: jsonBody(SESSION_ID),
  response: EMPTY_BODY,
}

const LIST_LOGOUTS: PeerRequestType<null, SessionId[]> = {
  kind: 'console-logouts',
  timeoutMs: TIMEOUT_MS,
  request: EMPTY_BODY,
  response: jsonBody(v.array(SESSION_ID)),
}

export class ConsoleLogouts {
  readonly #broker: ServiceContext
  readonly #onLogout: () => void
  /** The logged-out sessions of each user, in order of expiry. */
  readonly #logouts = new Map<string, readonly SessionId[]>()
  readonly #writes = new SerialQueue()
  #loading: Promise<void> | null = null
  #hasUnsaved = false
  #firstFetch: Promise<void> | null = null
  #fetchedAtMs = Number.NEGATIVE_INFINITY

  /** @param onLogout is called after new logouts have been recorded. */
  constructor(broker: ServiceContext, onLogout: () => void) {
    this.#broker = broker
    this.#onLogout = onLogout
    broker.requests.serve(END_SESSION, async (session) => {
      await this.#store([session])
      return null
    })
    broker.requests.serve(LIST_LOGOUTS, async () => {
      await this.#load()
      return [...this.#logouts.values()].flat()
    })
  }

  has({ user, id, expiresAtMs }: SessionId): boolean {
    const logouts = this.#logouts.get(user) ?? []
    if (logouts.length === USER_LOGOUTS_MAX && expiresAtMs <= logouts[0]!.expiresAtMs) return true
    return logouts.some((each) => each.id === id)
  }

  /** Resolves when every other broker has recorded the logout or failed to respond. Errors: STORAGE_ERROR. */
  async add(session: SessionId): Promise<void> {
    await Promise.all([this.#store([session]), this.#broadcast(END_SESSION, session)])
  }

  /** Resolves when the other brokers' lists have been fetched at least once. Errors: STORAGE_ERROR. */
  async ensureSynchronized(): Promise<void> {
    await this.#load()
    const nowMs = this.#broker.clock.monotonicMs()
    if (nowMs - this.#fetchedAtMs >= REFRESH_MS) {
      this.#fetchedAtMs = nowMs
      // A full disk must not end the valid sessions.
      const fetch = this.#broadcast(LIST_LOGOUTS, null).then((lists) =>
        this.#store(lists.flat()).catch(fallbackOn('STORAGE_ERROR', undefined)),
      )
      this.#firstFetch ??= fetch
    }
    await this.#firstFetch
  }

  #load(): Promise<void> {
    this.#loading ??= this.#withFile(async (path) => {
      const bytes = await readIfExists(this.#broker.fileSystem, path)
      if (bytes !== null) this.#merge(v.array(SESSION_ID).parse(JSON.parse(String(bytes))))
    }).catch((error: unknown) => {
      this.#loading = null
      throw error
    })
    return this.#loading
  }

  /** The logouts apply immediately, and are durable when it resolves. */
  async #store(sessions: readonly SessionId[]): Promise<void> {
    this.#merge(sessions)
    await this.#load()
    await this.#writes.run(async () => {
      if (!this.#hasUnsaved) return
      this.#hasUnsaved = false
      const bytes = Buffer.from(JSON.stringify([...this.#logouts.values()].flat()))
      await this.#withFile((path) => this.#broker.fileSystem.writeFileAtomic(path, bytes)).catch((error: unknown) => {
        this.#hasUnsaved = true
        throw error
      })
    })
  }

  async #withFile(use: (path: string) => Promise<void>): Promise<void> {
    if (this.#broker.dataDirectory === null) return
    await use(join(this.#broker.dataDirectory, LOGOUTS_FILE)).catch((cause: unknown) => {
      throw new StratalogError('STORAGE_ERROR', `the file ${LOGOUTS_FILE} cannot be used: ${messageOf(cause)}`, {
        cause,
      })
    })
  }

  /** Records logouts, and drops those whose sessions have expired. */
  #merge(sessions: readonly SessionId[]): void {
    let hasNew = false
    for (const session of sessions) {
      if (this.has(session)) continue
      hasNew = true
      const logouts = [...(this.#logouts.get(session.user) ?? []), session]
      this.#logouts.set(session.user, logouts.sort((a, b) => a.expiresAtMs - b.expiresAtMs).slice(-USER_LOGOUTS_MAX))
    }
    const nowMs = this.#broker.clock.nowMs()
    for (const [user, logouts] of this.#logouts) {
      const unexpired = logouts.filter(({ expiresAtMs }) => expiresAtMs > nowMs)
      if (unexpired.length === 0) this.#logouts.delete(user)
      else this.#logouts.set(user, unexpired)
    }
    this.#hasUnsaved ||= hasNew
    if (hasNew) this.#onLogout()
  }

  /** @returns the responses of the brokers that responded. */
  async #broadcast<Request, Response>(type: PeerRequestType<Request, Response>, request: Request): Promise<Response[]> {
    const { brokerId, requests, image } = this.#broker
    const others = [...image().brokers.keys()].filter((each) => each !== brokerId)
    const responses = await Promise.all(others.map((other) => resultOrError(() => requests.send(other, type, request))))
    return responses.filter((response): response is Awaited<Response> => !isStratalogError(response))
  }
}
