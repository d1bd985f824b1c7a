/** Clients that increment counters with conditional appends, and the history of their calls. */
import { setTimeout as sleep } from 'node:timers/promises'
import { type Client, createClient, isStratalogError } from '@stratalog/client'
import { createKeyStore, type KeyStore } from '@stratalog/producer'
import { StratalogError, type stratalog } from '@stratalog/proto'

export interface KeyOperation {
  readonly client: number
  readonly key: string
  /** All but `get` are outcomes of an append. */
  readonly kind: 'get' | 'append' | 'conflict' | 'unknown'
  /** The count, followed by an id that is unique to its append. Empty if the key is absent. */
  readonly value: string
  readonly ifVersion?: number
  /** The version in the response. */
  readonly version?: number
  readonly callNs: number
  readonly returnNs: number
}

export const TOPIC = 'counters'
export const COUNTERS: readonly string[] = Array.from({ length: 10 }, (_, index) => `counter-${index}`)
const CLIENT_COUNT = 50
const ABSENT = -1
/** One client of each counter gives up before an election ends, which leaves unknown outcomes. */
const SHORT_TIMEOUT_MS = 500
const LONG_TIMEOUT_MS = 60_000
const PAUSE_MS_MAX = 100

export class CounterClients implements AsyncDisposable {
  readonly history: KeyOperation[] = []
  /** The probability that a response is dropped. */
  lossChance = 0
  /** The dropped responses of successful appends. */
  lostAcknowledgementCount = 0
  readonly #random: () => number
  readonly #running: Promise<void>[]
  #isStopping = false

  constructor(bootstrap: string, random: () => number, onError: (error: unknown) => void) {
    this.#random = random
    this.#running = Array.from({ length: CLIENT_COUNT }, (_, index) => this.#run(bootstrap, index).catch(onError))
  }

  /** Each client finishes its increment, and reads its counter once more. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopping = true
    await Promise.all(this.#running)
  }

  async #run(bootstrap: string, index: number): Promise<void> {
    await using client = createClient({ bootstrap, requestTimeoutMs: LONG_TIMEOUT_MS })
    const isImpatient = index < COUNTERS.length
    this.#dropResponses(client, isImpatient)
    const store = createKeyStore(client)
    // A fixed counter bounds the concurrent calls per key, in which Porcupine's search is exponential.
    const key = COUNTERS[index % COUNTERS.length]!
    for (;;) {
      const read = await this.#get(store, index, key)
      if (this.#isStopping) return
      await this.#increment(store, read, isImpatient ? SHORT_TIMEOUT_MS : LONG_TIMEOUT_MS)
      await sleep(this.#random() * PAUSE_MS_MAX)
    }
  }

  async #get(store: KeyStore, client: number, key: string): Promise<KeyOperation> {
    const callNs = nowNs()
    const { version = ABSENT, value = '' } = (await store.get(TOPIC, key)) ?? {}
    const read = { client, key, kind: 'get', version, value: String(value), callNs, returnNs: nowNs() } as const
    this.history.push(read)
    return read
  }

  async #increment(store: KeyStore, read: KeyOperation, timeoutMs: number): Promise<void> {
    const { client, key, version: ifVersion = ABSENT } = read
    const callNs = nowNs()
    const value = `${countOf(read.value) + 1} ${client}-${callNs}`
    const outcome = await store
      .append(TOPIC, key, [{ value }], { ifVersion: ifVersion === ABSENT ? 'absent' : ifVersion, timeoutMs })
      .then(({ version }) => ({ kind: 'append', version: toNumber(version) }) as const, outcomeOfError)
    this.history.push({ client, key, value, ifVersion, ...outcome, callNs, returnNs: nowNs() })
  }

  /** @param isSilent whether a call whose response is dropped times out. Otherwise its stream fails, and it is retried. */
  #dropResponses(client: Client, isSilent: boolean): void {
    const openStream = client.openStream.bind(client)
    client.openStream = (method, broker, purpose, handlers, options) => {
      const onMessage: typeof handlers.onMessage = (message, ...rest) => {
        const { results } = message as stratalog.v1.KeyResults
        const isAcknowledgement = results.some(({ response }) => response?.durability)
        const isLost = this.#random() < this.lossChance && (isAcknowledgement || !isSilent)
        if (!isLost) return handlers.onMessage(message, ...rest)
        if (isAcknowledgement) this.lostAcknowledgementCount++
        if (!isSilent) handlers.onEnd(new StratalogError('NETWORK_EXCEPTION', 'the response was dropped'))
      }
      return openStream(method, broker, purpose, { ...handlers, onMessage }, options)
    }
  }
}

export function countOf(value: string): number {
  return Number(value.split(' ')[0])
}

export function nowNs(): number {
  return Math.round(performance.now() * 1e6)
}

function outcomeOfError(error: unknown): Pick<KeyOperation, 'kind' | 'version'> {
  if (!isStratalogError(error)) throw error
  if (error.code === 'VERSION_CONFLICT')
    return { kind: 'conflict', version: toNumber(error.metadata['currentVersion']!) }
  if (!error.retriable && error.metadata['written'] !== 'unknown') throw error
  return { kind: 'unknown' }
}

function toNumber(version: number | string): number {
  return version === 'absent' ? ABSENT : Number(version)
}
