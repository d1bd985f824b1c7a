/**
 * Warns about subscribed topics that do not exist, and about a pattern that matches no topic. Both are allowed, because
 * a topic may be created later. More often, however, the name is misspelled.
 *
 * The check runs when the member has joined, when it has lost a partition, and periodically while a topic is missing.
 */

import { runInNewContext } from 'node:vm'
import { type Client, isStratalogError } from '@stratalog/client'
import { joinFirst } from '@stratalog/proto'
import type { ResolvedSubscribeOptions } from './subscribe-options.ts'

const MATCH_TIMEOUT_MS = 50

const RECHECK_INTERVAL_MS = 10_000
const LISTED_NAMES_MAX = 10

interface Finding {
  readonly problem: string
  readonly hint: string
  readonly resolvedMessage: string
  readonly details: Readonly<Record<string, unknown>>
}

export class TopicCheck {
  readonly #client: Client
  readonly #options: ResolvedSubscribeOptions
  readonly #abortController = new AbortController()
  #timer: NodeJS.Timeout | undefined
  #isRunning = false
  /** False while a topic is missing or the last check failed with a retriable error, so the check must be repeated. */
  #isResolved = true

  constructor(client: Client, options: ResolvedSubscribeOptions) {
    this.#client = client
    this.#options = options
  }

  stop(): void {
    this.#abortController.abort()
    clearTimeout(this.#timer)
  }

  /** Schedules a check after `waitMs`, replacing one that is already scheduled. */
  schedule(waitMs = 0): void {
    if (this.#abortController.signal.aborted || this.#isRunning) return
    clearTimeout(this.#timer)
    this.#timer = setTimeout(() => void this.#run(), waitMs).unref()
  }

  onAssigned(): void {
    if (!this.#isResolved) this.schedule()
  }

  async #run(): Promise<void> {
    this.#isRunning = true
    try {
      this.#isResolved = await this.#check()
    } catch (error) {
      // Do not report the error: unreachable brokers are reported elsewhere, and a client that may not describe topics
      // simply goes without the check.
      if (!isStratalogError(error)) throw error
      this.#isResolved = !error.retriable
    }
    this.#isRunning = false
    if (!this.#isResolved) this.schedule(RECHECK_INTERVAL_MS)
  }

  /** @returns whether all subscribed topics exist and the pattern, if any, matches at least one topic. */
  async #check(): Promise<boolean> {
    const { topics, topicPattern, group } = this.#options
    const { metadata, admin } = this.#client
    const { signal } = this.#abortController
    if (topics.length > 0) await metadata.refresh(topics, { signal })
    const missing = topics.filter((topic) => metadata.peekError(topic)?.code === 'UNKNOWN_TOPIC_OR_PARTITION')
    const names = joinFirst(missing, LISTED_NAMES_MAX)
    this.#report(missing.length > 0, `topics ${group}`, {
      problem: missing.length === 1 ? `topic ${names}, which does not exist` : `topics that do not exist: ${names}`,
      hint: 'Check the spelling (`stratalog topic list`), or create the topic: the member reads it as soon as it exists.',
      resolvedMessage: 'all topics of the subscription exist now',
      details: { group, topics: missing },
    })
    if (topicPattern === '') return missing.length === 0
    const existing = (await admin.listTopics({ signal })).map(({ name }) => name)
    const isMatched = matchesAny(topicPattern, existing)
    this.#report(!isMatched, `pattern ${group} ${topicPattern}`, {
      problem: `the pattern ${JSON.stringify(topicPattern)}, which matches no topic`,
      hint: 'The pattern must match the whole name. The member waits until such a topic is created.',
      resolvedMessage: 'the topic pattern matches a topic now',
      details: { group, topicPattern },
    })
    return isMatched && missing.length === 0
  }

  #report(isMissing: boolean, subject: string, { problem, hint, resolvedMessage, details }: Finding): void {
    const { notices } = this.#client
    const message = `group ${this.#options.group} subscribes to ${problem}`
    if (isMissing) notices.reportOnce(subject, { code: 'TOPIC_MISSING', message, hint, details })
    else notices.settle(subject, resolvedMessage, details)
  }
}

/**
 * Whether a pattern in RE2 syntax fully matches one of the names; true if JavaScript cannot decide.
 * Brokers match with RE2 in linear time, but JavaScript can take exponential time for a pattern such as `([a-z]+-?)+`.
 * The match therefore has a time limit.
 */
export function matchesAny(pattern: string, names: readonly string[], timeoutMs: number = MATCH_TIMEOUT_MS): boolean {
  const flags = /^\(\?([ims]+)\)/.exec(pattern)
  const source = pattern.slice(flags?.[0].length ?? 0).replaceAll('(?P<', '(?<')
  // JavaScript silently misreads POSIX classes such as [[:alpha:]]. Other unsupported syntax throws with the `u` flag.
  if (source.includes('[:')) return true
  try {
    const expression = new RegExp(`^(?:${source})$`, `u${flags?.[1] ?? ''}`)
    const isMatch = (name: string): boolean => expression.test(name)
    return runInNewContext('names.some(isMatch)', { names, isMatch }, { timeout: timeoutMs }) as boolean
  } catch {
    return true
  }
}
