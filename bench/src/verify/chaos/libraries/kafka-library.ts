/**
 * Lets fault-injection runs use Kafka's Java client and librdkafka. Each client runs in a child process that is
 * controlled through a pipe; bench/drivers/KafkaPipe.java describes the protocol.
 */
import { StratalogError } from '@stratalog/client'
import {
  type ClientProgram,
  type ProgramCommand,
  programCommand,
} from '../../../perf/competitors/kafka/client-programs.ts'
import type {
  ClientLibrary,
  Outcome,
  ReadBatch,
  Reader,
  ReaderOptions,
  Sender,
  SenderOptions,
  SentRecord,
  TopicPartition,
} from './client-library.ts'
import { ClientPipe } from './client-pipe.ts'
import { PolledBatch, parseRecordLine } from './polled-batch.ts'

const REQUEST_TIMEOUT_MS = 10_000
/** Kept below the topics' size limit, so that an oversized value is sent alone and does not fail other values. */
const BATCH_BYTES_MAX = 16 * 1024
/** As in Jepsen, the kind `info` means that it is unknown whether the value was written. */
const CLIENT_CLOSED: Outcome = { kind: 'info', error: 'CLIENT_CLOSED', isFatal: true }

export async function kafkaLibrary(program: ClientProgram): Promise<ClientLibrary> {
  const command = await programCommand(program, 'pipe')
  return {
    // After a failure librdkafka bumps its epoch, and resends batches that other partitions may already have written
    // under the old epoch.
    staysIdempotentAfterFailure: program === 'java',
    openSender: (options) => new PipedSender(command, options),
    openReader: async (options) => new PipedReader(command, program, options),
  }
}

class PipedSender implements Sender {
  readonly #pipe: ClientPipe
  readonly #pendingSends = new Map<string, (outcome: Outcome) => void>()
  readonly #responseLoop: Promise<void>
  #lastId = 0
  #hasExited = false

  constructor(command: ProgramCommand, { bootstrap, clientId, deliveryTimeoutMs }: SenderOptions) {
    const settings = {
      'bootstrap.servers': bootstrap,
      'client.id': clientId,
      acks: 'all',
      'enable.idempotence': true,
      'linger.ms': 0,
      'batch.size': BATCH_BYTES_MAX,
      'delivery.timeout.ms': deliveryTimeoutMs,
      'request.timeout.ms': Math.min(REQUEST_TIMEOUT_MS, deliveryTimeoutMs),
    }
    this.#pipe = new ClientPipe(command, ['produce', ...settingArguments(settings)])
    this.#responseLoop = this.#readResponses()
  }

  async send({ topic, partition, value }: SentRecord): Promise<Outcome> {
    if (this.#hasExited) return CLIENT_CLOSED
    const id = String(++this.#lastId)
    this.#pipe.sendCommand('send', id, topic, partition, value.toString('base64'))
    return await new Promise((resolve) => this.#pendingSends.set(id, resolve))
  }

  /** Waits for the program to exit. No timeout is needed, because the program's delivery timeout limits the wait. */
  async close(): Promise<void> {
    await this.#pipe.close()
    await this.#responseLoop
  }

  async #readResponses(): Promise<void> {
    for await (const line of this.#pipe.responses) {
      const [kind, id = '', detail = ''] = line.split(' ')
      const resolve = this.#pendingSends.get(id)
      this.#pendingSends.delete(id)
      if (kind === 'ok') resolve?.({ kind, offset: Number(detail), isDuplicate: false })
      else resolve?.({ kind: kind === 'fail' ? kind : 'info', error: detail, isFatal: kind === 'fatal' })
    }
    this.#hasExited = true
    for (const resolve of this.#pendingSends.values()) resolve(CLIENT_CLOSED)
    this.#pendingSends.clear()
  }
}

class PipedReader implements Reader {
  readonly #pipe: ClientPipe
  readonly #signal: AbortSignal
  /** Partitions with a seek since the last poll. Records fetched before the seek are discarded. */
  readonly #seekedPartitions = new Set<string>()

  constructor(
    command: ProgramCommand,
    program: ClientProgram,
    { bootstrap, clientId, partitions, signal }: ReaderOptions,
  ) {
    this.#signal = signal
    const settings = {
      'bootstrap.servers': bootstrap,
      'client.id': clientId,
      'enable.auto.commit': false,
      'isolation.level': 'read_committed',
      // An offset reached by reading must still exist. An automatic reset would hide the error if it does not.
      'auto.offset.reset': program === 'java' ? 'none' : 'error',
      ...(program === 'java' ? {} : { 'group.id': clientId }),
    }
    this.#pipe = new ClientPipe(command, ['consume', ...settingArguments(settings)])
    for (const { topic, partition, offset } of partitions) this.#pipe.sendCommand('seek', topic, partition, offset)
  }

  async *batches(): AsyncIterable<ReadBatch> {
    this.#pipe.sendCommand('poll')
    let batch = null as PolledBatch | null
    for await (const line of this.#pipe.responses) {
      const [kind, ...words] = line.split(' ')
      if (kind === 'error') throw parseReadError(words)
      if (kind === 'record') {
        const record = parseRecordLine(words)
        if (batch?.add(record) === true) continue
        if (batch !== null && this.#isWanted(batch)) yield batch
        batch = new PolledBatch(record)
        continue
      }
      if (batch !== null && this.#isWanted(batch)) yield batch
      batch = null
      this.#seekedPartitions.clear()
      if (this.#signal.aborted) return
      this.#pipe.sendCommand('poll')
    }
    throw new StratalogError('NETWORK_EXCEPTION', 'the client program has exited')
  }

  async seek({ topic, partition }: TopicPartition, offset: number): Promise<void> {
    this.#seekedPartitions.add(`${topic}/${partition}`)
    this.#pipe.sendCommand('seek', topic, partition, offset)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#pipe.close()
  }

  #isWanted({ topic, partition }: TopicPartition): boolean {
    return !this.#seekedPartitions.has(`${topic}/${partition}`)
  }
}

function parseReadError([name = '', topic = '', partition = '', ...text]: readonly string[]): StratalogError {
  const message = `${name}: ${text.join(' ')}`
  if (name !== 'OFFSET_OUT_OF_RANGE') return new StratalogError('NETWORK_EXCEPTION', message)
  return new StratalogError('OFFSET_OUT_OF_RANGE', message, { topic, partition: Number(partition) })
}

function settingArguments(settings: Readonly<Record<string, string | number | boolean>>): string[] {
  return Object.entries(settings).map(([name, value]) => `${name}=${value}`)
}
