/**
 * Re-authorizes everything that is open on this broker: the streams, waiting calls and connections of all protocols.
 *
 * ```
 *  ACL or user changed ─┐
 *  session expired ─────┼─► recheck ─► each open call: vetoes, session, recorded permissions ─► revoked ─► its protocol ends it
 *  another component ───┘
 * ```
 * A veto is a check that another component registers to reject clients. A re-check is synchronous, so a change takes
 * effect before any call can run again. Individual messages therefore need no check.
 */
import { StratalogError } from '@stratalog/proto'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import type { Clock } from '../../runtime/clock.ts'
import type { EventLog } from '../../runtime/event-log.ts'
import { CallAuthorization } from '../../security/call-authorization.ts'
import type { ClientConnection, RequestContext } from '../request-context.ts'
import type { Session } from './session.ts'

export type Identity = Pick<RequestContext, 'principal' | 'connection'>

/** Returns the error with which to reject this client, or null. Called for every call, so it must be cheap. */
export type Veto = (identity: Identity) => StratalogError | null

type WatchedSession = Pick<Session, 'isOver' | 'endsAtMs'>

interface OpenCall {
  session: WatchedSession
  readonly connection: ClientConnection
  readonly renewalKey: string | null
}

export interface ReauthorizerOptions {
  readonly image: () => Pick<MetadataImage, 'security'>
  readonly clock: Pick<Clock, 'nowMs' | 'schedule'>
  readonly logger: Pick<EventLog, 'warn'>
}

/**
 * Maximum interval between expiry checks. Expiry times are wall-clock times, but timers are monotonic. This limit keeps
 * a jump of the system clock from delaying an expiry for long.
 */
const EXPIRY_CHECK_MS_MAX = 1_000

export class Reauthorizer {
  readonly #options: ReauthorizerOptions
  readonly #open = new Map<CallAuthorization, OpenCall>()
  /** The open calls that have an expiry and a renewal key. */
  readonly #renewable = new WeakMap<ClientConnection, Set<OpenCall>>()
  readonly #vetoes: Veto[] = []
  readonly #release = (authorization: CallAuthorization): void => {
    const call = this.#open.get(authorization)
    if (call === undefined) return
    this.#open.delete(authorization)
    this.#renewable.get(call.connection)?.delete(call)
  }
  /** The users and ACLs as of the last {@link onMetadataChanged}; compared by identity to detect a change. */
  #checkedSecurity: object | null = null
  #timerAtMs = Number.POSITIVE_INFINITY
  #cancelTimer: (() => void) | null = null

  constructor(options: ReauthorizerOptions) {
    this.#options = options
  }

  /** The number of calls and connections that are being watched. */
  get openCount(): number {
    return this.#open.size
  }

  /**
   * Watches a call until its authorization is released. The caller checks `revocation` before it serves the call.
   *
   * @param renewalKey lets {@link renew} extend the call. It must identify the principal and the client.
   */
  watch(identity: Identity, session: WatchedSession, renewalKey: string | null = null): CallAuthorization {
    const { connection } = identity
    const call: OpenCall = { session, connection, renewalKey }
    const checkIdentity = (): StratalogError | null =>
      this.#vetoOf(identity) ?? (call.session.isOver ? new StratalogError('SESSION_ENDED') : null)
    const authorization = new CallAuthorization(checkIdentity, this.#release)
    this.#open.set(authorization, call)
    if (renewalKey !== null && session.endsAtMs !== null) {
      this.#renewable.set(connection, (this.#renewable.get(connection) ?? new Set<OpenCall>()).add(call))
    }
    this.#scheduleExpiryCheck(expiryOf(session))
    return authorization
  }

  hasRenewableCalls(connection: ClientConnection): boolean {
    return (this.#renewable.get(connection)?.size ?? 0) > 0
  }

  /**
   * Moves the connection's open calls that have this renewal key to `session`, if it expires later than their current
   * session. A call whose session has already expired stays revoked.
   */
  renew(connection: ClientConnection, renewalKey: string, session: WatchedSession): void {
    if (session.isOver) return
    for (const call of this.#renewable.get(connection) ?? []) {
      if (call.renewalKey !== renewalKey || call.session.isOver) continue
      if (expiryOf(session) > expiryOf(call.session)) call.session = session
    }
  }

  /**
   * Registers a check with which another component rejects clients. The check applies to new calls immediately, and to
   * open calls at the next {@link recheck}.
   */
  addVeto(veto: Veto): void {
    this.#vetoes.push(veto)
  }

  /** Re-checks everything that is open. To be called when a veto may have changed its result. */
  recheck(): void {
    for (const authorization of [...this.#open.keys()]) this.#recheck(authorization)
  }

  /** To be called synchronously after each change of the metadata. */
  onMetadataChanged(): void {
    const { security } = this.#options.image()
    if (security === this.#checkedSecurity) return
    this.#checkedSecurity = security
    this.recheck()
  }

  close(): void {
    this.#cancelTimer?.()
  }

  #vetoOf(identity: Identity): StratalogError | null {
    for (const veto of this.#vetoes) {
      const error = veto(identity)
      if (error !== null) return error
    }
    return null
  }

  /**
   * Re-checks one call. Errors are only logged, because a failing listener must not keep the other calls open or stop
   * the metadata from being applied.
   */
  #recheck(authorization: CallAuthorization): void {
    try {
      authorization.recheck()
    } catch (err) {
      this.#options.logger.warn({ err }, 'unexpected error while ending a revoked call')
    }
  }

  #scheduleExpiryCheck(endsAtMs: number): void {
    if (endsAtMs >= this.#timerAtMs) return
    const { clock } = this.#options
    const nowMs = clock.nowMs()
    const delayMs = Math.max(1, Math.min(endsAtMs - nowMs, EXPIRY_CHECK_MS_MAX))
    this.#cancelTimer?.()
    this.#timerAtMs = nowMs + delayMs
    this.#cancelTimer = clock.schedule(delayMs, () => this.#recheckExpiredCalls())
  }

  #recheckExpiredCalls(): void {
    this.#timerAtMs = Number.POSITIVE_INFINITY
    const nowMs = this.#options.clock.nowMs()
    let nextMs = Number.POSITIVE_INFINITY
    for (const [authorization, { session }] of this.#open) {
      const endsAtMs = expiryOf(session)
      if (endsAtMs <= nowMs) this.#recheck(authorization)
      else nextMs = Math.min(nextMs, endsAtMs)
    }
    this.#scheduleExpiryCheck(nextMs)
  }
}

function expiryOf({ endsAtMs }: WatchedSession): number {
  return endsAtMs ?? Number.POSITIVE_INFINITY
}
