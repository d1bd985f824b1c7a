/**
 * What one caller may do with topics, for streams that last and requests that name a topic often: a topic is asked for when it
 * first comes up, and again only when an ACL has changed.
 */
import type { StratalogError } from '@stratalog/proto'
import type { AccessControl } from '../security/access-control.ts'
import { type Interruption, interruptionOf } from '../security/call-authorization.ts'
import type { RequestContext } from './request-context.ts'

interface TopicQuery {
  readonly topic: string
}

/** Topics that are remembered; beyond them all are asked for again. */
const TOPICS_MAX = 1000

export class TopicRights {
  readonly #access: AccessControl
  readonly #context: RequestContext
  readonly #operation: 'read' | 'write' | 'describe'
  /** Null before the first question: most requests ask none, as rights are off. */
  #refusals: Map<string, StratalogError | null> | null = null
  #version: object | null = null
  #lastTopic: string | null = null
  #lastRefusal: StratalogError | null = null

  constructor(access: AccessControl, context: RequestContext, operation: 'read' | 'write' | 'describe') {
    this.#access = access
    this.#context = context
    this.#operation = operation
  }

  /** Why the caller may not do it, or null. */
  refusal(topic: string): StratalogError | null {
    const access = this.#access
    if (!access.isEnabled) return null
    const { version } = access
    if (version !== this.#version) {
      this.#refusals = null
      this.#version = version
    } else if (topic === this.#lastTopic) return this.#lastRefusal
    this.#refusals ??= new Map()
    let refusal = this.#refusals.get(topic)
    if (refusal === undefined) {
      refusal = access.refusal(this.#context, this.#operation, 'topic', topic)
      if (this.#refusals.size >= TOPICS_MAX) this.#refusals.clear()
      this.#refusals.set(topic, refusal)
    }
    this.#lastTopic = topic
    this.#lastRefusal = refusal
    return refusal
  }

  /** Happens when the caller loses its permission on one of these topics, or its whole call is revoked. */
  interruption(queries: readonly TopicQuery[]): Interruption {
    return interruptionOf(this.#context, () => queries.some(({ topic }) => this.refusal(topic) !== null))
  }

  /**
   * Answers a request about several topics: those that the caller has no right to are refused, and the others answered. A right that
   * is taken away while the answer is made counts, and interrupts a wait.
   *
   * @param answer gets the allowed queries; `isPart` when others are refused, and the client should hear of that at once.
   * @returns in the order of the queries.
   */
  async answerAllowed<Query extends TopicQuery, Answer>(
    queries: readonly Query[],
    answer: (allowed: readonly Query[], isPart: boolean, interruption: Interruption) => Promise<readonly Answer[]>,
    refuse: (query: Query, error: StratalogError) => Answer,
  ): Promise<readonly Answer[]> {
    if (!this.#access.isEnabled) return await answer(queries, false, this.interruption([]))
    const refusals = queries.map(({ topic }) => this.refusal(topic))
    const allowed = queries.filter((_, place) => refusals[place] === null)
    const isPart = allowed.length < queries.length
    const answers = (
      allowed.length === 0 && isPart ? [] : await answer(allowed, isPart, this.interruption(allowed))
    ).values()
    return queries.map((query, place) => {
      const before = refusals[place]!
      if (before !== null) return refuse(query, before)
      const answered = answers.next().value!
      const since = this.refusal(query.topic)
      return since === null ? answered : refuse(query, since)
    })
  }
}
