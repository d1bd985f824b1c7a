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
  /** Allocated on first use, because most requests never need it when authorization is off. */
  #refusals: Map<string, StratalogError | null> | null = null
  #version: object | null = null
  #lastTopic: string | null = null
  #lastRefusal: StratalogError | null = null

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
    if (version !== this.#version) {
      this.#refusals = null
      this.#version = version
    } else if (topic === this.#lastTopic) return this.#lastRefusal
    this.#refusals ??= new Map()
    let authorizationError = this.#refusals.get(topic)
    if (authorizationError === undefined) {
      authorizationError = access.authorizationError(this.#context, this.#operation, 'topic', topic)
      if (this.#refusals.size >= TOPICS_MAX) this.#refusals.clear()
      this.#refusals.set(topic, authorizationError)
    }
    this.#lastTopic = topic
    this.#lastRefusal = authorizationError
    return authorizationError
  }

  /**
   * An interruption that fires when the caller loses its permission on one of these topics, or its whole call is
   * revoked.
   */
  interruption(queries: readonly TopicQuery[]): Interruption {
    return interruptionOf(this.#context, () => queries.some(({ topic }) => this.authorizationError(topic) !== null))
  }

  /**
   * Serves a request for several topics, rejecting only the unauthorized ones. If a permission is revoked while the
   * response is being prepared, any wait is interrupted and that topic is rejected too.
   *
   * @param serve receives the allowed queries. `isPart` is true if others were rejected, in which case it should not
   * wait.
   * @returns results in query order.
   */
  async serveAllowed<Query extends TopicQuery, Result>(
    queries: readonly Query[],
    serve: (allowed: readonly Query[], isPart: boolean, interruption: Interruption) => Promise<readonly Result[]>,
    refuse: (query: Query, error: StratalogError) => Result,
  ): Promise<readonly Result[]> {
    if (!this.#access.isEnabled) return await serve(queries, false, this.interruption([]))
    const refusals = queries.map(({ topic }) => this.authorizationError(topic))
    const allowed = queries.filter((_, index) => refusals[index] === null)
    const isPart = allowed.length < queries.length
    const results = (
      allowed.length === 0 && isPart ? [] : await serve(allowed, isPart, this.interruption(allowed))
    ).values()
    return queries.map((query, index) => {
      const before = refusals[index]!
      if (before !== null) return refuse(query, before)
      const result = results.next().value!
      const since = this.authorizationError(query.topic)
      return since === null ? result : refuse(query, since)
    })
  }
}
