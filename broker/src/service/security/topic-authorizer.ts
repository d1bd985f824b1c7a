/**
 * Caches one caller's topic permissions, for long-lived streams and for requests that repeat a topic. A topic is
 * authorized on first use, and again only after an ACL change.
 */
import type { StratalogError } from '@stratalog/proto'
import type { AccessControl } from '../../security/access-control.ts'
import { type Interruption, interruptionOf } from '../../security/call-authorization.ts'
import type { RequestContext } from '../request-context.ts'

interface TopicQuery {
  readonly topic: string
}

/** Maximum cached topics. Beyond that the cache is cleared. */
const TOPICS_MAX = 1000

export class TopicAuthorizer {
  readonly #access: AccessControl
  readonly #context: RequestContext
  readonly #operation: 'read' | 'write' | 'describe'
  /**
   * The cached result for each topic: its authorization error, or null if it is allowed. The map is allocated on first
   * use, because it is not needed when authorization is off.
   */
  #errorsByTopic: Map<string, StratalogError | null> | null = null
  #aclVersion: object | null = null
  #lastTopic: string | null = null
  #lastError: StratalogError | null = null

  constructor(access: AccessControl, context: RequestContext, operation: 'read' | 'write' | 'describe') {
    this.#access = access
    this.#context = context
    this.#operation = operation
  }

  /** Returns an error if the caller is not authorized; otherwise null. */
  authorizationError(topic: string): StratalogError | null {
    const access = this.#access
    if (!access.isEnabled) return null
    const { version } = access
    if (version !== this.#aclVersion) {
      this.#errorsByTopic = null
      this.#aclVersion = version
    } else if (topic === this.#lastTopic) return this.#lastError
    this.#errorsByTopic ??= new Map()
    let authorizationError = this.#errorsByTopic.get(topic)
    if (authorizationError === undefined) {
      authorizationError = access.authorizationError(this.#context, this.#operation, 'topic', topic)
      if (this.#errorsByTopic.size >= TOPICS_MAX) this.#errorsByTopic.clear()
      this.#errorsByTopic.set(topic, authorizationError)
    }
    this.#lastTopic = topic
    this.#lastError = authorizationError
    return authorizationError
  }

  /**
   * Returns an Interruption, which cancels a waiting request when the caller loses its permission on one of these
   * topics, or its authorization for the whole call.
   */
  interruption(queries: readonly TopicQuery[]): Interruption {
    return interruptionOf(this.#context, () => queries.some(({ topic }) => this.authorizationError(topic) !== null))
  }

  /**
   * Serves a request for several topics, rejecting only the unauthorized ones. If a permission is revoked while the
   * response is being prepared, any wait is interrupted and that topic is rejected too.
   *
   * @param serve receives the allowed queries. `isPartial` is true if others were rejected, in which case `serve`
   * should not wait for data.
   * @param deniedResult creates the result for an unauthorized query.
   * @returns results in query order.
   */
  async serveAllowed<Query extends TopicQuery, Result>(
    queries: readonly Query[],
    serve: (allowed: readonly Query[], isPartial: boolean, interruption: Interruption) => Promise<readonly Result[]>,
    deniedResult: (query: Query, error: StratalogError) => Result,
  ): Promise<readonly Result[]> {
    if (!this.#access.isEnabled) return await serve(queries, false, this.interruption([]))
    const initialErrors = queries.map(({ topic }) => this.authorizationError(topic))
    const allowed = queries.filter((_, index) => initialErrors[index] === null)
    const isPartial = allowed.length < queries.length
    const results = (
      allowed.length === 0 && isPartial ? [] : await serve(allowed, isPartial, this.interruption(allowed))
    ).values()
    return queries.map((query, index) => {
      const initialError = initialErrors[index]!
      if (initialError !== null) return deniedResult(query, initialError)
      const result = results.next().value!
      const currentError = this.authorizationError(query.topic)
      return currentError === null ? result : deniedResult(query, currentError)
    })
  }
}
