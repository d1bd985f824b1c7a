/**
 * Appends one producer batch to a partition through its leader. Retries are safe because the leader deduplicates by the
 * producer's sequence.
 */

import * as v from '@badrap/valita'
import { isStratalogError } from '@stratalog/proto'
import type { ProduceOutcome, ProduceSuccess } from '../../partition/produce-outcome.ts'
import { jsonBody, type PeerRequestType } from '../../peer/peer-requests.ts'
import { headAndBytesCodec } from '../head-and-bytes-codec.ts'
import type { ServiceContext } from '../service-context.ts'

export interface TargetPartition {
  readonly topic: string
  /** 32 hexadecimal digits. */
  readonly topicId: string
  readonly partition: number
  /** Bytes by which the batch may exceed the size limit; see ProduceOptions. */
  readonly extraBytes?: number | undefined
}

interface AppendRequest extends TargetPartition {
  readonly batch: Buffer
}

type Appended = Pick<ProduceSuccess, 'baseOffset'>

const TIMEOUT_MS = 10_000

const TARGET_AND_BATCH = headAndBytesCodec(
  v.object({ topic: v.string(), topicId: v.string(), partition: v.number(), extraBytes: v.number().optional() }),
)

/** Encoded as a length-prefixed JSON object followed by the batch. */
const APPEND_BATCH: PeerRequestType<AppendRequest, Appended> = {
  kind: 'append-batch',
  timeoutMs: TIMEOUT_MS,
  request: {
    encode: ({ batch, ...head }) => TARGET_AND_BATCH.encode({ head, bytes: batch }),
    decode: (body) => {
      const { head, bytes } = TARGET_AND_BATCH.decode(body)
      // The batch is copied, because the leader modifies it in place.
      return { ...head, batch: Buffer.from(bytes) }
    },
  },
  response: jsonBody(v.object({ baseOffset: v.number() })),
}

export class BatchAppend {
  readonly #broker: ServiceContext

  constructor(broker: ServiceContext) {
    this.#broker = broker
    broker.requests.serve(APPEND_BATCH, (request) => this.#produce(request))
  }

  /** Resolves with the batch's offset when it is committed. Errors: any error from the partition or its leader. */
  async append(target: TargetPartition, batch: Buffer): Promise<Appended> {
    const { errors, requests } = this.#broker
    const leaderId = errors.otherLeaderOf(target.topic, target.partition)
    if (leaderId === null) return await this.#produce({ ...target, batch: Buffer.from(batch) })
    return await requests.send(leaderId, APPEND_BATCH, { ...target, batch })
  }

  async #produce({ topic, topicId, partition, batch, extraBytes = 0 }: AppendRequest): Promise<Appended> {
    const { registry, errors } = this.#broker
    const found = registry.get(topic, partition, Buffer.from(topicId, 'hex'))
    if (isStratalogError(found)) throw errors.of(found)
    const options = { acks: 'all', timeoutMs: TIMEOUT_MS, isEncoderTrusted: true, origin: 'queue', extraBytes } as const
    const outcome = await new Promise<ProduceOutcome>((resolve) => found.produce(batch, options, resolve))
    if (outcome.kind === 'error') throw errors.of(outcome.error)
    return { baseOffset: outcome.baseOffset }
  }
}
