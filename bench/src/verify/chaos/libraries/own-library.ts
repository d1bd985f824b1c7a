/** Adapts Stratalog's own producer and consumer to the client interface of the chaos tests. */
import { createConsumer } from '@stratalog/consumer'
import { createProducer, isStratalogError, type Producer } from '@stratalog/producer'
import type { ClientLibrary, Outcome, Sender, SenderOptions, SentRecord } from './client-library.ts'

/** Idle time after which a consumer closes a connection. This detects a paused broker, whose connections stay open. */
const STALL_TIMEOUT_MS = 5000
const REQUEST_TIMEOUT_MS = 10_000

/** Errors that guarantee the value was not written: it was never sent, or every broker rejects it. */
const DEFINITE_FAILURES: ReadonlySet<string> = new Set([
  'RECORD_TOO_LARGE',
  'MESSAGE_TOO_LARGE',
  'SERIALIZATION_FAILED',
  'INVALID_TIMESTAMP',
  'INVALID_RECORD',
])
/** Errors from which the producer does not recover. */
const FATAL_FAILURES: ReadonlySet<string> = new Set(['CLIENT_CLOSED', 'INVALID_PRODUCER_EPOCH', 'UNKNOWN_PRODUCER_ID'])

export const stratalogLibrary: ClientLibrary = {
  staysIdempotentAfterFailure: true,
  openSender: (options) => new StratalogSender(options),
  openReader: async ({ bootstrap, clientId, partitions, signal }) => {
    const consumer = createConsumer(
      { bootstrap, clientId, requestTimeoutMs: REQUEST_TIMEOUT_MS },
      { stallTimeoutMs: STALL_TIMEOUT_MS },
    )
    try {
      const subscription = await consumer.assign({ partitions }, { signal })
      return {
        batches: () => subscription.batches(),
        seek: (partition, offset) => subscription.seek(partition, { offset }),
        [Symbol.asyncDispose]: () => consumer.close(),
      }
    } catch (error) {
      await consumer.close()
      throw error
    }
  },
}

class StratalogSender implements Sender {
  readonly #producer: Producer

  constructor({ bootstrap, clientId, acks, deliveryTimeoutMs }: SenderOptions) {
    const requestTimeoutMs = Math.min(REQUEST_TIMEOUT_MS, deliveryTimeoutMs)
    this.#producer = createProducer(
      { bootstrap, clientId },
      { acks, idempotent: true, deliveryTimeoutMs, requestTimeoutMs },
    )
  }

  async send(record: SentRecord): Promise<Outcome> {
    try {
      const { offset, durability, duplicate: isDuplicate, leaderEpoch } = await this.#producer.send(record)
      // A duplicate reports the epoch of its first write, which may be that of an earlier leader, so it is omitted.
      return { kind: 'ok', offset, durability, isDuplicate, ...(isDuplicate ? {} : { leader: leaderEpoch }) }
    } catch (error) {
      const code = isStratalogError(error) ? error.code : String(error)
      // As in Jepsen, `info` means that the outcome is unknown.
      const kind = DEFINITE_FAILURES.has(code) ? 'fail' : 'info'
      return { kind, error: code, isFatal: FATAL_FAILURES.has(code) }
    }
  }

  async close(timeoutMs: number): Promise<void> {
    await this.#producer.close({ timeoutMs })
  }
}
