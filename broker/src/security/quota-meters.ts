/**
 * Meters client usage of one kind of quota.
 *
 * The first existing quota applies, in Kafka's order: user and client id, user and default client id, user, default
 * user and client id, default user and default client id, default user, client id, default client id. All connections
 * of an entity share its quota; a default quota is metered separately for each user or client id.
 *
 * As in Kafka, unused quota from the last ten seconds is available as a burst. Usage beyond that is a debt, repaid at
 * the quota's rate. A client that honors the throttle time stays exactly at the limit, for any request sizes and number
 * of connections.
 *
 * Memory is bounded. At the limit, idle meters are evicted first, which does not affect throttling. If too many meters
 * remain, the oldest are evicted too.
 */
import { isIPv6, SocketAddress } from 'node:net'
import { differences } from '../metadata/overlay-map.ts'
import type { Quota } from '../metadata/security-image.ts'
import type { Clock } from '../runtime/clock.ts'
import { TokenBucket } from '../runtime/token-bucket.ts'
import type { Principal } from './principal.ts'
import type { QuotaKey } from './quota-check.ts'

/** The client to meter. A request context satisfies this type. */
export interface QuotaClient {
  readonly principal: Principal
  readonly clientId: string
}

export interface QuotaMetersOptions {
  /** Returns the cluster's quotas, as a new object after each change. */
  readonly quotas: () => ReadonlyMap<string, Quota>
  readonly clock: Pick<Clock, 'monotonicMs'>
}

type EntityName = string | null | undefined
/**
 * Limits by user, then by client id. A null key stands for the default user or client id. An undefined key means that
 * the quota does not specify a user or client id.
 */
type Limits = Map<EntityName, Map<EntityName, number>>

/** The period over which unused quota accumulates. A consumer can use all of that quota in one response. */
const BURST_WINDOW_MS = 10_000
/** Maximum number of meters. */
const METERS_MAX = 10_000
/** Client ids are truncated to this length in meter keys, because they are untrusted and can be long. */
const CLIENT_ID_LENGTH_MAX = 256
const NO_LIMITS: ReadonlyMap<EntityName, number> = new Map()

export class QuotaMeters {
  readonly key: QuotaKey
  readonly #options: QuotaMetersOptions
  readonly #clock = { nowMs: (): number => this.#options.clock.monotonicMs() }
  #quotas: ReadonlyMap<string, Quota> = new Map()
  readonly #limits: Limits = new Map()
  /** The meters, by metered user and client id. */
  readonly #meters = new Map<string, TokenBucket>()
  /** Number of times that a client was throttled. */
  throttleCount = 0

  constructor(key: QuotaKey, options: QuotaMetersOptions) {
    this.key = key
    this.#options = options
  }

  /** Number of meters. */
  get size(): number {
    return this.#meters.size
  }

  /** Whether any quota of this kind exists. If not, metering can be skipped. */
  get hasQuotas(): boolean {
    const quotas = this.#options.quotas()
    if (quotas !== this.#quotas) this.#updateLimits(quotas)
    return this.#limits.size > 0
  }

  /**
   * Charges usage that has already occurred to the client's quota.
   * @returns the throttle time, in ms.
   */
  spend(user: QuotaClient, amount: number): number {
    const meter = this.#meterOf(user)
    meter?.spend(amount)
    const waitMs = meter?.overdraftMs ?? 0
    if (waitMs > 0) this.throttleCount++
    return waitMs
  }

  /** Returns the remaining throttle time, in ms. */
  waitMs(user: QuotaClient): number {
    return this.#meterOf(user)?.overdraftMs ?? 0
  }

  /** Returns the burst that the client can use after being idle. */
  burstMax(user: QuotaClient): number {
    return this.#meterOf(user)?.capacity ?? Number.POSITIVE_INFINITY
  }

  #meterOf({ principal, clientId }: QuotaClient): TokenBucket | null {
    if (!this.hasQuotas) return null
    const { name } = principal
    for (const user of [name, null]) {
      const limits = this.#limits.get(user) ?? NO_LIMITS
      const userAndClientLimit = limits.get(clientId) ?? limits.get(null)
      if (userAndClientLimit !== undefined) return this.#getOrCreateMeter(name, clientId, userAndClientLimit)
      const userLimit = limits.get(undefined)
      if (userLimit !== undefined) return this.#getOrCreateMeter(name, null, userLimit)
    }
    const limits = this.#limits.get(undefined) ?? NO_LIMITS
    const clientIdLimit = limits.get(clientId) ?? limits.get(null)
    return clientIdLimit === undefined ? null : this.#getOrCreateMeter(null, clientId, clientIdLimit)
  }

  #getOrCreateMeter(user: string | null, clientId: string | null, limitPerSecond: number): TokenBucket {
    const key = `${user === null ? '' : user.length}:${user}:${clientId?.slice(0, CLIENT_ID_LENGTH_MAX) ?? ''}`
    let meter = this.#meters.get(key)
    if (meter === undefined) {
      if (this.#meters.size >= METERS_MAX) this.#evict()
      meter = new TokenBucket(this.#clock, limitPerSecond, BURST_WINDOW_MS)
      this.#meters.set(key, meter)
    }
    meter.rate = limitPerSecond
    return meter
  }

  /** Evicts at least a tenth of the meters, to amortize the full scan. */
  #evict(): void {
    for (const [key, meter] of this.#meters) if (meter.isFull) this.#meters.delete(key)
    for (const key of this.#meters.keys()) {
      if (this.#meters.size <= METERS_MAX * 0.9) return
      this.#meters.delete(key)
    }
  }

  #updateLimits(quotas: ReadonlyMap<string, Quota>): void {
    const limits = this.#limits
    const changes = differences(this.#quotas, quotas)
    // Another spelling of a removed address may have a quota too.
    const hasRemovedAddress = changes.some(([, before, quota]) => quota === undefined && before?.entity.address)
    for (const [, before, quota] of hasRemovedAddress ? [...changes, ...differences(new Map(), quotas)] : changes) {
      const { entity, key } = quota ?? before!
      if (key !== this.key) continue
      const user = entity.address === undefined ? entity.user : normalizedAddress(entity.address)
      const limitsByClientId = limits.get(user) ?? new Map<EntityName, number>()
      if (quota === undefined) limitsByClientId.delete(entity.clientId)
      else limitsByClientId.set(entity.clientId, quota.value)
      if (limitsByClientId.size === 0) limits.delete(user)
      else limits.set(user, limitsByClientId)
    }
    this.#quotas = quotas
    if (limits.size === 0) this.#meters.clear()
  }
}

/** Normalizes an address to the form that sockets report: `::1`, not `0:0:0:0:0:0:0:1`. */
function normalizedAddress(address: string | null): string | null {
  return address !== null && isIPv6(address) ? new SocketAddress({ address, family: 'ipv6' }).address : address
}
