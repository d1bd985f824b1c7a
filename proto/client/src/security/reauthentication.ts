/**
 * Re-authenticates a connection while it has open calls, so that they outlive the credentials that they started with.
 *
 * The request is a health check with a special header.
 */
import type { Metadata, ServiceError } from '@grpc/grpc-js'
import { HealthService } from '@stratalog/proto'
import { asBackground } from '../background.ts'
import type { CallChannel } from '../connection/local-transport.ts'
import { startDeadline } from '../deadline.ts'
import type { ClientAuthenticator } from './login.ts'

/** The longest time between re-authentications: a third of the smallest allowed `connections.max.reauth.ms`. */
const INTERVAL_MS_MAX = 20_000
const INTERVAL_MS_MIN = 50
const RETRY_MS = 1_000
const TIMEOUT_MS = 15_000

export class Reauthentication {
  readonly #login: ClientAuthenticator
  readonly #channel: () => CallChannel | null
  #openCallCount = 0
  #timer: NodeJS.Timeout | undefined
  /** The `performance.now()` time at which the timer fires. */
  #timerAtMs = Infinity

  /** @param channel returns null while disconnected. */
  constructor(login: ClientAuthenticator, channel: () => CallChannel | null) {
    this.#login = login
    this.#channel = channel
  }

  /**
   * Counts a call as open.
   * @returns the function to call, once, when it has ended.
   */
  track(metadata: Metadata): () => void {
    this.#openCallCount++
    this.#scheduleAt(this.#login.renewalTimeOf(metadata))
    return () => void this.#openCallCount--
  }

  close(): void {
    clearTimeout(this.#timer)
  }

  /** Schedules the next re-authentication, unless an earlier one is already scheduled. */
  #scheduleAt(atMs: number): void {
    const nowMs = performance.now()
    const delayMs = Math.max(INTERVAL_MS_MIN, Math.min(atMs - nowMs, INTERVAL_MS_MAX))
    if (nowMs + delayMs >= this.#timerAtMs) return
    clearTimeout(this.#timer)
    this.#timerAtMs = nowMs + delayMs
    this.#timer = setTimeout(
      asBackground(() => void this.#run()),
      Math.ceil(delayMs),
    ).unref()
  }

  /**
   * Re-authenticates once. Never rejects: if no attempt succeeds, the broker ends the open calls with SESSION_ENDED.
   */
  async #run(): Promise<void> {
    this.#timerAtMs = Infinity
    if (this.#openCallCount === 0) return
    try {
      const metadata = await this.#login.renewedMetadata()
      const channel = this.#channel()
      if (channel === null) return
      await checkHealth(channel, this.#login.reauthenticationOf(metadata))
      this.#scheduleAt(this.#login.renewalTimeOf(metadata))
    } catch {
      this.#scheduleAt(performance.now() + RETRY_MS)
    }
  }
}

function checkHealth(channel: CallChannel, metadata: Metadata): Promise<void> {
  const { path, requestSerialize, responseDeserialize } = HealthService.check
  return new Promise((resolve, reject) => {
    const onResponse = (error: ServiceError | null): void => {
      cancelDeadline()
      if (error === null) resolve()
      else reject(error)
    }
    const call = channel.makeUnaryRequest(path, requestSerialize, responseDeserialize, {}, metadata, onResponse)
    const cancelDeadline = startDeadline(TIMEOUT_MS, () => call.cancel())
  })
}
