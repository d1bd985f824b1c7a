/**
 * The simulated network between clients and brokers. Requests and responses may be delayed or lost.
 *
 * A call completes with null: soon if its broker is down or dies, and after its timeout if it is lost. Calls on one
 * connection arrive and complete in order.
 */
import type { Random } from 'raft-ts/testing'
import type { BrokerCore } from './sim-broker.ts'
import type { SimCluster } from './sim-cluster.ts'

/** Calls of one connection stay in order. */
export interface Connection {
  arrivesMs: number
  answersMs: number
}

/** A call to a broker. */
export interface ClientCall<T> {
  readonly brokerId: number
  readonly connection: Connection
  readonly timeoutMs: number
  /** Runs on the broker. Must call `respond` at most once. */
  readonly ask: (core: BrokerCore, respond: (answer: T) => void) => void
  /** Called on the client exactly once; null = unknown outcome. */
  readonly answered: (answer: T | null) => void
}

const REFUSED_MS = 2

export class ClientLink {
  /** The probability that a request or a response is lost. */
  loss = 0
  readonly #cluster: SimCluster
  readonly #random: Random
  readonly #delayMaxMs: number

  constructor(cluster: SimCluster, random: Random, delayMaxMs: number) {
    this.#cluster = cluster
    this.#random = random
    this.#delayMaxMs = delayMaxMs
  }

  /** Calls a broker. */
  call<T>({ brokerId, connection, timeoutMs, ask, answered }: ClientCall<T>): void {
    const { world } = this.#cluster
    let open = true
    const end = (answer: T | null): void => {
      if (!open) return
      open = false
      answered(answer)
    }
    world.after(timeoutMs, () => end(null))
    if (this.#random.chance(this.loss)) return
    connection.arrivesMs = Math.max(world.now + this.#delayMs(), connection.arrivesMs)
    world.after(connection.arrivesMs - world.now, () => {
      const broker = this.#cluster.brokers.get(brokerId)!
      const { process, core } = broker
      if (process === null || core === null) {
        world.after(REFUSED_MS, () => end(null))
        return
      }
      const forget = process.onDeath(() => world.after(REFUSED_MS, () => end(null)))
      const respond = (answer: T): void => {
        forget()
        if (this.#random.chance(this.loss)) return
        connection.answersMs = Math.max(world.now + this.#delayMs(), connection.answersMs)
        world.after(connection.answersMs - world.now, () => end(answer))
      }
      process.enter(() => ask(core, respond))
    })
  }

  #delayMs(): number {
    return this.#random.between(1, this.#delayMaxMs)
  }
}

export function connect(): Connection {
  return { arrivesMs: 0, answersMs: 0 }
}
