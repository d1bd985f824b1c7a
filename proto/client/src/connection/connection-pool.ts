/**
 * All gRPC connections of one client, by broker address and purpose (the kind of traffic that a connection carries).
 *
 * Memory: one ConnectionSet for each broker and each of the four purposes. If a broker moves to another address, the
 * entry for the old address stays idle until the client is closed.
 */

import { HealthService, StratalogError } from '@stratalog/proto'
import { callOnce } from '../calls/unary-call.ts'
import type { ResolvedClientOptions } from '../options.ts'
import { type BrokerAddress, formatAddress } from './address.ts'
import { BrokerConnection, type ChannelKind } from './connection.ts'
import { CONNECTION_COUNT_MAX, ConnectionSet } from './connection-set.ts'
import { ConnectionWatch } from './connection-watch.ts'

export class ConnectionPool {
  readonly #options: ResolvedClientOptions
  readonly #connections = new Map<string, ConnectionSet>()
  readonly #watch: ConnectionWatch
  /** Connections that are authenticating in advance, before their first request. */
  readonly #authenticating = new Set<BrokerConnection>()
  readonly #closing = new AbortController()

  constructor(options: ResolvedClientOptions) {
    this.#options = options
    this.#watch = new ConnectionWatch(options, (broker) => {
      if (!this.#closing.signal.aborted) this.connect(broker, 'call')
    })
  }

  /** Returns the connections to a broker for a purpose, without connecting them. Errors: CLIENT_CLOSED. */
  get(address: BrokerAddress, purpose: ChannelKind): ConnectionSet {
    if (this.#closing.signal.aborted) throw new StratalogError('CLIENT_CLOSED')
    const key = `${purpose} ${formatAddress(address)}`
    return this.#connections.getOrInsertComputed(key, () => this.#createSet(address, purpose))
  }

  /** Connects in the background; a failure is ignored. Errors: CLIENT_CLOSED. */
  connect(address: BrokerAddress, purpose: ChannelKind): void {
    const connections = this.get(address, purpose)
    if (this.#options.login === null) connections.first.ready().catch(() => {})
    else void this.#authenticate(connections)
  }

  #createSet(address: BrokerAddress, purpose: ChannelKind): ConnectionSet {
    let hasWarned = false
    const onFull = (): void => {
      if (hasWarned) return
      hasWarned = true
      const text = `streams and long polls fill all ${CONNECTION_COUNT_MAX} connections to a broker, so further ones wait`
      const hint = 'Use several clients, or raise limits.connection.streams.max on the broker.'
      this.#options.logger.warn({ broker: formatAddress(address), purpose, hint }, text)
    }
    return new ConnectionSet(() => new BrokerConnection(address, purpose, this.#options, this.#watch), onFull)
  }

  /** Authenticates in advance, because brokers soon close unauthenticated connections. Never rejects. */
  async #authenticate(connections: ConnectionSet): Promise<void> {
    const connection = connections.first
    if (connection.isConnected || this.#authenticating.has(connection)) return
    this.#authenticating.add(connection)
    await callOnce(connections, HealthService.check, {}, this.#options.requestTimeoutMs, this.#closing.signal)
    this.#authenticating.delete(connection)
  }

  /** Returns how long ago the broker last sent any data, in ms; 0 if there is no connection to it. */
  silentMs(address: BrokerAddress): number {
    return this.#watch.silentMs(address)
  }

  close(): void {
    this.#closing.abort(new StratalogError('CLIENT_CLOSED'))
    for (const connections of this.#connections.values()) connections.close()
    this.#connections.clear()
  }
}
