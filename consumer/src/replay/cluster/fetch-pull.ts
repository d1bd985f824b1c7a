/**
 * Reads one partition's range over a single fetch stream, without reconnecting. The broker sends only as many bytes as
 * it has *credit* for. Credit is granted only as the reader consumes data, so at most the initial credit plus one batch
 * is in memory.
 */
import { type BrokerAddress, type Client, formatAddress, onAbort } from '@stratalog/client'
import { bufferOf, fromErrorDetail, StratalogError, stratalog } from '@stratalog/proto'
import { ChangeSignal } from '../../change-signal.ts'
import { FetchStream } from '../../fetch-stream.ts'
import { type Isolation, isolationField } from '../../isolation.ts'
import type { ReplaySplit } from '../manifest.ts'
import type { SourceReadOptions } from '../source.ts'

type FetchData = stratalog.v1.FetchData.$Properties

/** If a broker sends heartbeats but no data for this many stall timeouts, its replica counts as stuck. */
const STUCK_FACTOR = 4
/** Number of stall checks per stall timeout. */
const CHECKS_PER_TIMEOUT = 10
/** Approximate sizes of a start request and a credit request, for limiting the bytes that wait to be sent. */
const START_REQUEST_BYTES = 160
const CREDIT_REQUEST_BYTES = 24
/** The fetch handle of the stream's only partition. */
const HANDLE = 1

export interface ClusterReadOptions {
  readonly readFrom: 'leader' | 'any'
  readonly rack?: string | undefined
  readonly isolation: Isolation
  /** How long attempts may keep failing before the last error is final, in ms. */
  readonly retryTimeoutMs: number
  /**
   * Time without a message after which the connection counts as dead, in ms. Brokers send heartbeats every few seconds.
   */
  readonly stallTimeoutMs: number
}

interface PullOptions extends ClusterReadOptions, SourceReadOptions {
  readonly split: ReplaySplit
  readonly broker: BrokerAddress
  /** The leader epoch of the batch before `fromOffset`, or an upper bound on it; 0 = unknown. */
  readonly lastEpoch: number
}

export interface PulledData {
  readonly bytes: Buffer
  readonly nextOffset: number
  /** The broker's current leader epoch, which none of its batches exceeds; 0 = unknown. */
  readonly leaderEpoch: number
}

/** Yields the data of the range in order, until its end. Errors: any error from the broker; STALLED. */
export async function* pullRange(client: Client, options: PullOptions): AsyncGenerator<PulledData, void, undefined> {
  const { split } = options
  const inbox = new Inbox(options)
  const stream = new FetchStream(client, options.broker, {
    onData: (data) => inbox.put(data),
    onEnd: (error) => inbox.fail(error ?? endedEarly(options)),
  })
  const stallTimer = setInterval(() => inbox.checkStalled(), options.stallTimeoutMs / CHECKS_PER_TIMEOUT)
  const stopListening = onAbort(options.signal, () => inbox.fail(new StratalogError('CANCELLED')))
  try {
    const start = {
      handle: HANDLE,
      topic: split.topic,
      partition: split.partition,
      topicId: Buffer.from(split.topicId, 'hex'),
      offset: options.fromOffset,
      endOffset: split.endOffset,
      creditBytes: options.prefetchBytes,
      lastEpoch: options.lastEpoch > 0 ? options.lastEpoch : -1,
      readClass: stratalog.v1.ReadClass.READ_CLASS_REPLAY,
      anyReplica: options.readFrom === 'any',
      ...isolationField(options.isolation),
    }
    stream.write({ starts: [start] }, START_REQUEST_BYTES)
    for (let data = await inbox.take(); data !== null; data = await inbox.take()) {
      yield data
      const { length } = data.bytes
      if (length > 0) stream.write({ credits: [{ handle: HANDLE, bytes: length }] }, CREDIT_REQUEST_BYTES)
    }
  } finally {
    stopListening()
    clearInterval(stallTimer)
    stream.close({ discardConnection: inbox.isConnectionDead })
  }
}

/** Data that was received and not taken yet, and the error that ended the stream. */
class Inbox {
  readonly #options: PullOptions
  readonly #unread: PulledData[] = []
  #position: number
  #error: StratalogError | null = null
  readonly #changed = new ChangeSignal()
  #lastMessageMs = performance.now()
  #lastProgressMs = performance.now()
  isConnectionDead = false

  constructor(options: PullOptions) {
    this.#options = options
    this.#position = options.fromOffset
  }

  put(entries: readonly FetchData[]): void {
    this.#lastMessageMs = performance.now()
    for (const entry of entries) {
      if (entry.handle !== HANDLE) continue
      if (entry.error) {
        const { topic, partition } = this.#options.split
        this.fail(fromErrorDetail(entry.error, { topic, partition }))
        return
      }
      const nextOffset = Math.max(this.#position, entry.nextOffset ?? 0)
      const bytes = bufferOf(entry.recordBatches) ?? Buffer.alloc(0)
      if (bytes.length === 0 && nextOffset === this.#position) continue
      this.#position = nextOffset
      this.#lastProgressMs = this.#lastMessageMs
      this.#unread.push({ bytes, nextOffset, leaderEpoch: entry.leaderEpoch ?? 0 })
    }
    this.#changed.notify()
  }

  /** Records an error; the first one wins. Data that arrived before it can still be taken. */
  fail(error: StratalogError): void {
    this.#error ??= error
    this.#changed.notify()
  }

  /** Waits for the next data; returns null at the end of the range. */
  async take(): Promise<PulledData | null> {
    for (;;) {
      const data = this.#unread.shift()
      if (data !== undefined) {
        this.#lastProgressMs = performance.now()
        return data
      }
      if (this.#position >= this.#options.split.endOffset) return null
      if (this.#error !== null) throw this.#error
      await this.#changed.wait()
    }
  }

  /** Fails when the broker has sent no message, or no data, for too long. */
  checkStalled(): void {
    const nowMs = performance.now()
    // Unread data holds back credit, so the broker's silence is expected.
    if (this.#unread.length > 0) return
    const { broker, stallTimeoutMs } = this.#options
    const name = formatAddress(broker)
    if (nowMs - this.#lastMessageMs > stallTimeoutMs) {
      this.isConnectionDead = true
      this.fail(new StratalogError('STALLED', `received nothing from ${name} for ${stallTimeoutMs} ms`))
    } else if (nowMs - this.#lastProgressMs > STUCK_FACTOR * stallTimeoutMs) {
      const text = `${name} has been at offset ${this.#position} for ${STUCK_FACTOR * stallTimeoutMs} ms`
      this.fail(new StratalogError('STALLED', text))
    }
  }
}

function endedEarly({ split, broker }: PullOptions): StratalogError {
  const { topic, partition } = split
  const text = `${formatAddress(broker)} ended the stream before the range was read`
  return new StratalogError('NETWORK_EXCEPTION', text, { topic, partition })
}
