/**
 * Transaction cases: the responses of the coordinator and the partitions in each state, with request versions before
 * and after KIP-890.
 */
import {
  AddOffsetsToTxn,
  AddPartitionsToTxn,
  EndTxn,
  FindCoordinator,
  InitProducerId,
  KAFKA_ERRORS,
  ListOffsets,
  Produce,
  TxnOffsetCommit,
} from '@stratalog/kafka'
import { withRetries } from '../../../with-retries.ts'
import { type RequestCase, type RequestTarget, requestCase } from './request-case.ts'
import { batchOf, createTopic } from './topics.ts'

const TIMEOUT_MS = 10_000
/** Transient errors, which clients retry. */
const TRANSIENT_ERRORS: ReadonlySet<number> = new Set([
  KAFKA_ERRORS.COORDINATOR_LOAD_IN_PROGRESS,
  KAFKA_ERRORS.COORDINATOR_NOT_AVAILABLE,
  KAFKA_ERRORS.NOT_COORDINATOR,
  KAFKA_ERRORS.NOT_ENOUGH_REPLICAS,
  KAFKA_ERRORS.CONCURRENT_TRANSACTIONS,
])

interface Identity {
  readonly producerId: number
  readonly producerEpoch: number
}

/** Returns the first response that is not a transient error. */
async function retryTransient(attempt: () => Promise<number>): Promise<number> {
  return await withRetries(async () => {
    const errorCode = await attempt()
    if (TRANSIENT_ERRORS.has(errorCode)) throw new Error(`refused with ${errorCode}`)
    return errorCode
  })
}

/** A producer whose transactional id is also the name of its topic. */
class TransactionalProducer {
  readonly #target: RequestTarget
  readonly #name: string
  #sequence = 0
  identity: Identity = { producerId: -1, producerEpoch: -1 }

  constructor(target: RequestTarget, name: string) {
    this.#target = target
    this.#name = name
  }

  static async start(target: RequestTarget, name: string): Promise<TransactionalProducer> {
    await createTopic(target, name)
    const producer = new TransactionalProducer(target, name)
    await retryTransient(async () => {
      const found = await target.connection.call(FindCoordinator, 4, { keyType: 1, coordinatorKeys: [name] })
      return found.coordinators[0]!.errorCode
    })
    await producer.init()
    return producer
  }

  /** Sends InitProducerId and returns the error code. */
  async init(currentIdentity: Identity | null = null): Promise<number> {
    const request = { transactionalId: this.#name, transactionTimeoutMs: 60_000, ...currentIdentity }
    return await retryTransient(async () => {
      const { errorCode, producerId, producerEpoch } = await this.#target.connection.call(InitProducerId, 5, request)
      if (errorCode === 0) this.identity = { producerId, producerEpoch }
      return errorCode
    })
  }

  /** Produces one record. From version 12 on, the partition is added to the transaction implicitly. */
  async write(version: number, identity = this.identity): Promise<number> {
    const baseSequence = version < 12 ? this.#sequence++ : 0
    const records = batchOf(1, { ...identity, baseSequence, transactional: true })
    const topicData = [{ name: this.#name, partitionData: [{ index: 0, records }] }]
    const request = { transactionalId: this.#name, acks: -1, timeoutMs: TIMEOUT_MS, topicData }
    return await retryTransient(async () => {
      const { responses } = await this.#target.connection.call(Produce, version, request)
      return responses[0]!.partitionResponses[0]!.errorCode
    })
  }

  async addPartition(identity = this.identity): Promise<number> {
    const request = {
      v3AndBelowTransactionalId: this.#name,
      v3AndBelowProducerId: identity.producerId,
      v3AndBelowProducerEpoch: identity.producerEpoch,
      v3AndBelowTopics: [{ name: this.#name, partitions: [0] }],
    }
    return await retryTransient(async () => {
      const { resultsByTopicV3AndBelow } = await this.#target.connection.call(AddPartitionsToTxn, 3, request)
      return resultsByTopicV3AndBelow[0]!.resultsByPartition[0]!.partitionErrorCode
    })
  }

  /** Sends EndTxn. Returns the error code or, on success, the epoch increment. */
  async end(version: number, committed: boolean, identity = this.identity): Promise<string> {
    const request = { transactionalId: this.#name, ...identity, committed }
    let next = identity
    const errorCode = await retryTransient(async () => {
      const result = await this.#target.connection.call(EndTxn, version, request)
      if (result.errorCode === 0 && version >= 5) next = result
      return result.errorCode
    })
    if (errorCode !== 0) return String(errorCode)
    this.identity = { producerId: next.producerId, producerEpoch: next.producerEpoch }
    return `+${next.producerEpoch - identity.producerEpoch}`
  }

  async commitOffset(version: number, identity = this.identity): Promise<number> {
    const topics = [{ name: this.#name, partitions: [{ partitionIndex: 0, committedOffset: 1 }] }]
    const request = { transactionalId: this.#name, groupId: this.#name, ...identity, topics }
    return await retryTransient(async () => {
      return (await this.#target.connection.call(TxnOffsetCommit, version, request)).topics[0]!.partitions[0]!.errorCode
    })
  }

  /** Returns the timestamp of the record that ListOffsets finds, or -1. */
  async findByTimestamp(timestamp: number, isolationLevel: number): Promise<number> {
    const topics = [{ name: this.#name, partitions: [{ partitionIndex: 0, timestamp }] }]
    const response = await this.#target.connection.call(ListOffsets, 7, { replicaId: -1, isolationLevel, topics })
    return response.topics[0]!.partitions[0]!.timestamp
  }

  async addGroup(identity = this.identity): Promise<number> {
    const request = { transactionalId: this.#name, groupId: this.#name, ...identity }
    return await retryTransient(async () => (await this.#target.connection.call(AddOffsetsToTxn, 3, request)).errorCode)
  }
}

/**
 * A case that ends a transaction, and then sends EndTxn again with the same outcome and with the opposite one.
 * @param version the version of EndTxn
 */
function endCase(version: number, isCommit: boolean): RequestCase {
  const outcome = isCommit ? 'commit' : 'abort'
  return requestCase(`EndTxn ${version}: ${outcome}, then both again`, async (target) => {
    const producer = await TransactionalProducer.start(target, `end-${version}-${outcome}`)
    const { identity } = producer
    if (version < 5) await producer.addPartition()
    const writeErrorCode = await producer.write(version < 5 ? 9 : 12)
    const endResult = await producer.end(version, isCommit)
    return [
      writeErrorCode,
      endResult,
      await producer.end(version, isCommit, identity),
      await producer.end(version, !isCommit, identity),
    ]
  })
}

type IdentityRequest = (producer: TransactionalProducer, identity: Identity) => Promise<unknown>

const IDENTITY_REQUESTS: Readonly<Record<string, IdentityRequest>> = {
  AddPartitionsToTxn: (producer, identity) => producer.addPartition(identity),
  AddOffsetsToTxn: (producer, identity) => producer.addGroup(identity),
  'Produce 9': (producer, identity) => producer.write(9, identity),
  'Produce 12': (producer, identity) => producer.write(12, identity),
  'TxnOffsetCommit 3': (producer, identity) => producer.commitOffset(3, identity),
  'TxnOffsetCommit 5': (producer, identity) => producer.commitOffset(5, identity),
  'EndTxn 1': (producer, identity) => producer.end(1, false, identity),
  'EndTxn 3': (producer, identity) => producer.end(3, false, identity),
  'EndTxn 5': (producer, identity) => producer.end(5, false, identity),
  InitProducerId: (producer, identity) => producer.init(identity),
}

/**
 * Sends the request with identities that are not the producer's, and under a transactional id that was never
 * initialized.
 */
function wrongIdentityCase(name: string, send: IdentityRequest): RequestCase {
  return requestCase(`${name}: a wrong producer id or epoch`, async (target) => {
    const id = `mistaken-${name.replace(' ', '-')}`
    const other = await TransactionalProducer.start(target, `${id}-other`)
    const producer = await TransactionalProducer.start(target, id)
    for (let count = 0; count < 3; count++) await producer.init()
    await retryTransient(async () => {
      const found = await target.connection.call(FindCoordinator, 4, { keyType: 0, coordinatorKeys: [id] })
      return found.coordinators[0]!.errorCode
    })
    const { producerId, producerEpoch } = producer.identity
    // Produce skips the cases with a negative id or epoch, because the encoder cannot build such a batch.
    const sendNegative = name.startsWith('Produce') ? () => null : send
    await createTopic(target, `${id}-unused`)
    return {
      unknownId: await send(producer, { producerId: producerId + 987_654, producerEpoch }),
      otherId: await send(producer, other.identity),
      noId: await sendNegative(producer, { producerId: -1, producerEpoch }),
      olderEpoch: await send(producer, { producerId, producerEpoch: producerEpoch - 2 }),
      newerEpoch: await send(producer, { producerId, producerEpoch: producerEpoch + 2 }),
      noEpoch: await sendNegative(producer, { producerId, producerEpoch: -1 }),
      unused: await send(new TransactionalProducer(target, `${id}-unused`), { producerId, producerEpoch }),
    }
  })
}

/** A case that looks up offsets by timestamp while a transaction is open, and again after it has ended. */
function searchCase(committed: boolean): RequestCase {
  const outcome = committed ? 'commit' : 'abort'
  return requestCase(
    `ListOffsets: by time, before and after the ${outcome} of a transaction`,
    async (target) => {
      const producer = await TransactionalProducer.start(target, `searched-${outcome}`)
      const search = async (): Promise<number[]> => {
        const found = []
        for (const isolationLevel of [0, 1])
          for (const timestamp of [0, -3, 1_700_000_000_001])
            found.push(await producer.findByTimestamp(timestamp, isolationLevel))
        return found
      }
      await producer.write(12)
      const resultsWhileOpen = await search()
      await producer.end(5, committed)
      await withRetries(async () => {
        if ((await producer.findByTimestamp(0, 1)) < 0) throw new Error('the transaction is still open')
      })
      return [resultsWhileOpen, await search()]
    },
    'searches by time find records, never transaction markers',
  )
}

export const transactionCases: readonly RequestCase[] = [
  ...Object.entries(IDENTITY_REQUESTS).map(([name, send]) => wrongIdentityCase(name, send)),
  searchCase(true),
  searchCase(false),
  ...[3, 5].map((version) =>
    requestCase(`EndTxn ${version}: commit and abort of nothing`, async (target) => {
      const producer = await TransactionalProducer.start(target, `nothing-${version}`)
      return [await producer.end(version, true), await producer.end(version, false)]
    }),
  ),
  endCase(3, true),
  endCase(3, false),
  endCase(5, true),
  endCase(5, false),
  ...[9, 12].map((version) =>
    requestCase(`Produce ${version}: another client has taken over`, async (target) => {
      const producer = await TransactionalProducer.start(target, `taken-over-${version}`)
      const { identity } = producer
      if (version < 12) await producer.addPartition()
      await producer.write(version)
      const initErrorCode = await producer.init()
      const endResult = await producer.end(version < 12 ? 3 : 5, true, identity)
      return [initErrorCode, endResult, await producer.write(version, identity), await producer.init(identity)]
    }),
  ),
  requestCase('AddPartitionsToTxn: before the first batch, with an epoch of another client', async (target) => {
    const producer = await TransactionalProducer.start(target, 'joining')
    const { identity } = producer
    const writeErrorCode = await producer.write(9)
    await producer.init()
    return [writeErrorCode, await producer.addPartition(identity), await producer.addPartition()]
  }),
  requestCase('TxnOffsetCommit: the group is added explicitly, or implicitly from version 5', async (target) => {
    const producer = await TransactionalProducer.start(target, 'offsets')
    await retryTransient(async () => {
      const found = await target.connection.call(FindCoordinator, 4, { keyType: 0, coordinatorKeys: ['offsets'] })
      return found.coordinators[0]!.errorCode
    })
    const errorBeforeAddingGroup = await producer.commitOffset(3)
    const beforeKip890 = [await producer.addGroup(), await producer.commitOffset(3), await producer.end(3, true)]
    await producer.init()
    return [errorBeforeAddingGroup, beforeKip890, await producer.commitOffset(5), await producer.end(5, true)]
  }),
  requestCase('InitProducerId: with the epoch that the client has, again, and with an older one', async (target) => {
    const producer = await TransactionalProducer.start(target, 'renewed')
    const { identity } = producer
    const epochs = []
    for (let count = 0; count < 2; count++) {
      epochs.push([await producer.init(identity), producer.identity.producerEpoch - identity.producerEpoch])
    }
    await producer.init(producer.identity)
    return [epochs, await producer.init(identity)]
  }),
]
