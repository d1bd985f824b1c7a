/** A simulated consumer. It reads one partition continuously from its leader, and adds what it sees to the history. */
import { StratalogError } from '@stratalog/proto'
import { decodeBatchSync, sizeOf } from '@stratalog/proto/records'
import type { ClientHost, ClientPartition } from './client-host.ts'
import { newConnection } from './client-link.ts'
import { decodeValueIdentity } from './history.ts'
import { readBatchInfo } from './log-image.ts'

interface ReadResponse {
  readonly bytes: Buffer | null
  readonly nextOffset: number
  /** Whether the records are from the bucket, whose reads can be small although the consumer is far behind. */
  readonly isCold: boolean
}

const READ_BYTES_MAX = 64 * 1024
const TIMEOUT_MS = 3000
/** After a read of at least this many offsets, the consumer is probably behind, so it reads again without a pause. */
const CATCH_UP_OFFSET_COUNT = 10

export class SimConsumer {
  readonly partition: ClientPartition
  /** The next offset to read. */
  position = 0
  readonly #clients: ClientHost
  readonly #id: number
  #leaderId: number
  #closed = false

  constructor(clients: ClientHost, partition: ClientPartition, id: number) {
    this.#clients = clients
    this.partition = partition
    this.#id = id
    this.#leaderId = clients.randomBrokerId()
    const { world } = clients
    // A `place` event records the offset at which the consumer starts to read.
    clients.record(partition, { kind: 'place', at: world.now, consumer: id, partition: partition.number, offset: 0 })
    this.#scheduleRead()
  }

  close(): void {
    this.#closed = true
  }

  #scheduleRead(): void {
    this.#clients.world.after(this.#clients.readPauseMs(this.partition), () => {
      if (!this.#closed) this.#read()
    })
  }

  #read(): void {
    const { topic, topicId, partition } = this.partition
    const { observer, link } = this.#clients
    const from = this.position
    link.call<ReadResponse | StratalogError>({
      brokerId: this.#leaderId,
      connection: newConnection(),
      timeoutMs: TIMEOUT_MS,
      handle: (core, respond) => {
        const { current } = this.#clients.world
        const replica = core.registry.get(topic, partition, topicId)
        if (replica instanceof StratalogError) {
          respond(replica)
          return
        }
        replica.read(from, READ_BYTES_MAX).then(
          ({ bytes, nextOffset, source }) => {
            if (bytes !== null) observer.onRead(current!.brokerId, replica, bytes)
            respond({ bytes, nextOffset, isCold: source === 'bucket' })
          },
          (error: unknown) => {
            if (!(error instanceof StratalogError)) throw error
            respond(error)
          },
        )
      },
      onResponse: (response) => {
        if (this.#closed) return
        const before = this.position
        if (response === null || response instanceof StratalogError) this.#onError(response)
        else this.#onRecords(response)
        // Continues without a pause while behind.
        const behindThreshold =
          this.partition.isIdle || (response !== null && 'isCold' in response && response.isCold)
            ? 1
            : CATCH_UP_OFFSET_COUNT
        if (this.position - before >= behindThreshold && !this.#closed) this.#read()
        else this.#scheduleRead()
      },
    })
  }

  #onError(error: StratalogError | null): void {
    this.#clients.countError(error?.code ?? 'NO_ANSWER')
    if (error?.code === 'OFFSET_OUT_OF_RANGE' && this.#clients.removesRecords) {
      this.position = Math.max(this.position, Number(error.metadata['logStartOffset']))
    }
    if (this.#clients.isDeleted(this.partition)) this.close()
    else
      this.#leaderId =
        error?.leader?.leaderId ?? this.#clients.leaderOf(this.partition) ?? this.#clients.randomBrokerId()
  }

  #onRecords({ bytes, nextOffset }: ReadResponse): void {
    if (bytes !== null) {
      for (let at = 0; at < bytes.length; at += sizeOf(bytes, at)) {
        const batch = readBatchInfo(bytes, at)
        // The batch that holds the position may begin before it.
        if (batch.end <= this.position) continue
        this.#recordBatch(batch.epoch, bytes, at)
      }
    }
    this.position = Math.max(this.position, nextOffset)
  }

  #recordBatch(epoch: number, bytes: Buffer, position: number): void {
    const { number: partition } = this.partition
    const event = { at: this.#clients.world.now, consumer: this.#id, partition }
    const runs: Run[] = []
    const reader = decodeBatchSync(bytes, position)
    for (let record = reader.next(); record !== null; record = reader.next()) {
      const { offset } = record
      if (offset < this.position) continue
      const identity = decodeValueIdentity(record.value)
      if (identity !== null && identity.partition === partition)
        runs.push([offset, identity.producer, identity.sequence, 1])
      else
        this.#clients.record(this.partition, {
          kind: 'strange',
          ...event,
          offset,
          reason: 'not a value of any producer',
        })
    }
    this.#clients.record(this.partition, { kind: 'poll', ...event, epoch, runs })
    this.#clients.readCount += runs.length
  }
}

/** `count` consecutive records of one producer, starting at `offset` with the sequence number `first`. */
type Run = readonly [offset: number, producer: number, first: number, count: number]
