/**
 * The authorization of one open call, stream or connection: the session that it runs under and the permissions that it
 * was granted.
 *
 * `AccessControl.assert` records each permission here, so handlers do not list them again. `Reauthorizer` re-checks
 * the permissions, and revokes the call if one is lost.
 *
 * Invariant: a revocation is final, and every listener is notified exactly once.
 */
import type { StratalogError } from '@stratalog/proto'

/** Returns the reason for a denial, or null. */
export type Check = () => StratalogError | null

/**
 * An event that cuts a wait short because the call has lost access. It fires at most once. Calling this function
 * subscribes `listener`, and calls it immediately if the event has already fired. Returns the unsubscribe function.
 */
export type Interruption = (listener: () => void) => () => void

type RevocationListener = (error: StratalogError) => void

const NO_OP = (): void => undefined

export class CallAuthorization {
  readonly #checkIdentity: Check
  readonly #onRelease: (authorization: CallAuthorization) => void
  /** The check for each recorded permission; null until the first is recorded. */
  #permissions: Map<string, Check> | null = null
  #listeners: Set<RevocationListener> | null = null
  #recheckListeners: Set<() => void> | null = null
  #revocation: StratalogError | null = null

  constructor(checkIdentity: Check, onRelease: (authorization: CallAuthorization) => void) {
    this.#checkIdentity = checkIdentity
    this.#onRelease = onRelease
  }

  /** The error that revokes the call, or null. Expiry is checked on access, without waiting for a timer. */
  get revocation(): StratalogError | null {
    return this.#revocation ?? this.#checkIdentity()
  }

  /**
   * Records a permission that the call requires. If `check` fails in a later re-check, the whole call is revoked.
   * @param permission the key by which checks are deduplicated.
   */
  require(permission: string, check: Check): void {
    this.#permissions ??= new Map()
    this.#permissions.set(permission, check)
  }

  /**
   * Calls `listener` synchronously on revocation, or immediately if the call is already revoked. Listeners run in
   * reverse order of registration, so a handler cleans up before its protocol ends the call.
   * @returns the unsubscribe function.
   */
  onRevoked(listener: RevocationListener): () => void {
    if (this.#revocation !== null) {
      listener(this.#revocation)
      return NO_OP
    }
    this.#listeners ??= new Set()
    const listeners = this.#listeners.add(listener)
    return () => void listeners.delete(listener)
  }

  /**
   * Calls `listener` after each re-check that does not revoke the call. Handlers use this to re-check resources that
   * they authorize individually.
   * @returns the unsubscribe function.
   */
  onRecheck(listener: () => void): () => void {
    this.#recheckListeners ??= new Set()
    const listeners = this.#recheckListeners.add(listener)
    return () => void listeners.delete(listener)
  }

  /** Checks the identity and every recorded permission. */
  recheck(): void {
    if (this.#revocation !== null) return
    const denial = this.#checkIdentity() ?? this.#firstDenial()
    if (denial === null) {
      for (const listener of [...(this.#recheckListeners ?? [])]) listener()
      return
    }
    this.#revocation = denial
    this.release()
    for (const listener of [...(this.#listeners ?? [])].reverse()) listener(denial)
  }

  /** Stops re-checking the call once it has ended. Idempotent. */
  release(): void {
    this.#onRelease(this)
  }

  #firstDenial(): StratalogError | null {
    for (const check of this.#permissions?.values() ?? []) {
      const denial = check()
      if (denial !== null) return denial
    }
    return null
  }
}

/** A request context. Without an authorization, such as in the broker's own calls, nothing is ever revoked. */
export interface Revocable {
  readonly authorization?: CallAuthorization | null
}

export function revocationOf({ authorization }: Revocable): StratalogError | null {
  return authorization?.revocation ?? null
}

/** Throws the revocation error if the call has been revoked. */
export function assertAuthorized(context: Revocable): void {
  const revocation = revocationOf(context)
  if (revocation !== null) throw revocation
}

/**
 * Settles as `operation` does, but rejects as soon as the call is revoked. This does not cancel `operation`, which ends
 * when the call's abort signal fires.
 *
 * @param onUndelivered receives a result that is not delivered to the caller, to release its resources.
 */
export function whileAuthorized<Result>(
  context: Revocable,
  operation: Promise<Result>,
  onUndelivered: (result: Result) => void = NO_OP,
): Promise<Result> {
  const { authorization } = context
  if (!authorization) return operation
  return new Promise((resolve, reject) => {
    const unsubscribe = authorization.onRevoked(reject)
    const onResult = (result: Result): void => {
      const { revocation } = authorization
      if (revocation === null) {
        resolve(result)
        return
      }
      reject(revocation)
      onUndelivered(result)
    }
    void operation.then(onResult, reject).finally(unsubscribe)
  })
}

/**
 * Returns an event that fires when the call is revoked, or when a re-check finds that it has lost access to a
 * separately authorized resource.
 */
export function interruptionOf(
  { authorization }: Revocable,
  hasLostResourceAccess: () => boolean = () => false,
): Interruption {
  if (!authorization) return () => NO_OP
  return (listener) => {
    if (authorization.revocation !== null || hasLostResourceAccess()) {
      listener()
      return NO_OP
    }
    const interrupt = (): void => {
      unsubscribe()
      listener()
    }
    const stopRevocations = authorization.onRevoked(interrupt)
    const stopRechecks = authorization.onRecheck(() => {
      if (hasLostResourceAccess()) interrupt()
    })
    const unsubscribe = (): void => {
      stopRevocations()
      stopRechecks()
    }
    return unsubscribe
  }
}

/** Settles as `operation` does, or resolves with null if the interruption comes first. */
export async function unlessInterrupted<Result>(
  interruption: Interruption,
  operation: Promise<Result>,
): Promise<Result | null> {
  const { promise, resolve } = Promise.withResolvers<null>()
  return await Promise.race([operation, promise]).finally(interruption(() => resolve(null)))
}
