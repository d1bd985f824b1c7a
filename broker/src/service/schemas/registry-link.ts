/**
 * This broker's copy of the registry, and its connection to the registry's leader. It retries during an election.
 *
 * The copy is updated on demand: a reader catches up first, so it sees every change that any broker has acknowledged.
 */
import { isStratalogError, messageOf, StratalogError } from '@stratalog/proto'
import { exponentialDelayMs } from '@stratalog/proto/waiting'
import {
  type CommandResult,
  checkedEntry,
  type FeedCursor,
  type FeedPage,
  type RegistryCommand,
  RegistryCopy,
  type RegistryState,
  START_CURSOR,
} from '@stratalog/registry/state'
import { SCHEMAS_TOPIC } from '../../metadata/schemas-topic.ts'
import type { PeerRequestType } from '../../peer/peer-requests.ts'
import { sleepOn } from '../../runtime/clock.ts'
import { CoalescedTask } from '../../runtime/coalesced-task.ts'
import { SCHEMA_CHANGES, SCHEMA_COMMAND } from './peer-requests.ts'
import type { SchemaOptions } from './schema-options.ts'

export type RegistryLinkOptions = Pick<SchemaOptions, 'image' | 'controller' | 'cluster' | 'requests' | 'clock'>

/** How long a request waits for a leader. Confluent's clients time out after 10 s or more. */
const LEADER_TIMEOUT_MS = 8000
const BACKOFF = { initialMs: 5, maxMs: 200 }
/** How long a reader waits for the leader if the copy can already serve it. */
const PREFERRED_CATCH_UP_MS = 250
const EMPTY_PAGE: FeedPage = { entries: [], cursor: START_CURSOR, isComplete: true }

export class RegistryLink {
  readonly #options: RegistryLinkOptions
  readonly #copy = new RegistryCopy()
  readonly #catchUp = new CoalescedTask(() => this.#runCatchUp())
  #caughtUpAtMs = Number.NEGATIVE_INFINITY
  #isClosed = false

  constructor(options: RegistryLinkOptions) {
    this.#options = options
  }

  /** May be outdated. It changes between turns of the event loop, so it must not be kept across an `await`. */
  get state(): RegistryState {
    return this.#copy.state
  }

  /** An object that is replaced whenever the state changes. */
  get revision(): object {
    return this.#copy.cursor
  }

  /** The time since the last successful catch-up began; infinite before the first. */
  get ageMs(): number {
    return this.#options.clock.monotonicMs() - this.#caughtUpAtMs
  }

  /** Returns a state with all changes that were acknowledged before the call. Errors: SCHEMA_REGISTRY_UNAVAILABLE. */
  async current(): Promise<RegistryState> {
    await this.#catchUp.run()
    return this.state
  }

  /** Like {@link current}, but if `isSufficient` accepts the copy, that is returned unless the leader responds quickly. */
  async currentOrSufficient(isSufficient: (state: RegistryState) => boolean): Promise<RegistryState> {
    const caughtUp = this.current()
    if (!isSufficient(this.state)) return await caughtUp
    await Promise.race([caughtUp.catch(() => undefined), sleepOn(this.#options.clock, PREFERRED_CATCH_UP_MS)])
    return this.state
  }

  /** Returns a page of the leader's feed. Errors: SCHEMA_REGISTRY_UNAVAILABLE. */
  async pageAfter(cursor: FeedCursor): Promise<FeedPage> {
    // This broker may not yet know that the topic exists.
    if (!this.#hasTopic) await this.#catchUpMetadata()
    if (!this.#hasTopic) return EMPTY_PAGE
    const page = await this.#retry(() => this.#sendToLeader(SCHEMA_CHANGES, cursor))
    for (const entry of page.entries) checkedEntry(entry)
    return page
  }

  /**
   * Errors: those of the decision; SCHEMA_REGISTRY_UNAVAILABLE, after which the command may still take effect.
   * @param onRetry called after an attempt whose outcome is unknown.
   */
  async execute(command: RegistryCommand, onRetry: () => void = () => undefined): Promise<CommandResult> {
    if (!this.#hasTopic) await this.#retry(() => this.#options.controller().ensureSchemasTopic())
    return await this.#retry(() => this.#sendToLeader(SCHEMA_COMMAND, command), onRetry)
  }

  close(): void {
    this.#isClosed = true
  }

  get #hasTopic(): boolean {
    return this.#options.image().topicsByName.has(SCHEMAS_TOPIC)
  }

  #catchUpMetadata(): Promise<void> {
    return this.#retry(() => this.#options.controller().catchUp())
  }

  async #runCatchUp(): Promise<void> {
    const startMs = this.#options.clock.monotonicMs()
    await this.#copy.catchUp((cursor) => this.pageAfter(cursor))
    this.#caughtUpAtMs = startMs
  }

  async #sendToLeader<Request, Response>(
    type: PeerRequestType<Request, Response>,
    request: Request,
  ): Promise<Response> {
    const { image, cluster, requests } = this.#options
    const topic = image().topicsByName.get(SCHEMAS_TOPIC)
    const leaderId = topic === undefined ? null : cluster.leaderOf(topic.topicId, 0).leaderId
    if (leaderId === null) throw new StratalogError('LEADER_NOT_AVAILABLE', `${SCHEMAS_TOPIC}-0 has no leader`)
    return await requests.send(leaderId, type, request)
  }

  async #retry<Result>(attempt: () => Promise<Result>, onRetry?: () => void): Promise<Result> {
    const { clock } = this.#options
    const deadlineMs = clock.monotonicMs() + LEADER_TIMEOUT_MS
    for (let failureCount = 1; ; failureCount++) {
      if (this.#isClosed) throw new StratalogError('SHUTTING_DOWN')
      try {
        return await attempt()
      } catch (cause) {
        if (!isStratalogError(cause) || !cause.retriable) throw cause
        const delayMs = exponentialDelayMs(failureCount, BACKOFF)
        if (clock.monotonicMs() + delayMs >= deadlineMs) {
          const text = `the schema registry is unavailable: ${messageOf(cause)}`
          throw new StratalogError('SCHEMA_REGISTRY_UNAVAILABLE', text, { cause })
        }
        onRetry?.()
        await sleepOn(clock, delayMs)
      }
    }
  }
}
