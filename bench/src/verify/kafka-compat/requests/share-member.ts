/** A member of a share group that sends raw requests on its own connection. */
import {
  type Draft,
  FindCoordinator,
  IncrementalAlterConfigs,
  ShareAcknowledge,
  type ShareAcknowledgeRequest,
  ShareFetch,
  type ShareFetchRequest,
  ShareGroupHeartbeat,
  type ShareGroupHeartbeatRequest,
  type ShareGroupHeartbeatResponse,
} from '@stratalog/kafka'
import { withRetries } from '../../../with-retries.ts'
import { RawConnection } from './raw-connection.ts'
import type { RequestTarget } from './request-case.ts'

/** First offset, last offset and acknowledge types. */
export type Acknowledgement = readonly [number, number, ...number[]]

export interface FetchOutcome {
  readonly errorCode: number
  /** The error code and the acknowledge error code of the first partition; zeros if the response has none. */
  readonly partitionErrors: readonly [number, number]
  /** The acquired ranges as [first offset, last offset, delivery count], with adjacent ranges merged. */
  readonly acquired: readonly (readonly number[])[]
}

const GROUP_RESOURCE = 32

/** Resolves when the group's coordinator serves requests. */
export async function awaitCoordinator({ connection }: RequestTarget, groupId: string): Promise<void> {
  await withRetries(async () => {
    const { coordinators } = await connection.call(FindCoordinator, 4, { coordinatorKeys: [groupId] })
    const leaveResponse = await connection.call(ShareGroupHeartbeat, 1, { groupId, memberId: 'probe', memberEpoch: -1 })
    const errorCode = coordinators[0]?.errorCode || leaveResponse.errorCode
    // COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR
    if ([14, 15, 16].includes(errorCode)) throw new Error(`no coordinator: ${errorCode}`)
  })
}

export async function configureGroup(
  { connection }: RequestTarget,
  groupId: string,
  settings: Readonly<Record<string, string>>,
): Promise<void> {
  const configs = Object.entries(settings).map(([name, value]) => ({ name, configOperation: 0, value }))
  const resources = [{ resourceType: GROUP_RESOURCE, resourceName: groupId, configs }]
  await connection.call(IncrementalAlterConfigs, 1, { resources })
}

export class ShareMember implements Disposable {
  readonly #connection: RawConnection
  readonly #identity: { readonly groupId: string; readonly memberId: string }
  readonly #topicId: string
  memberEpoch = 0
  sessionEpoch = 0

  private constructor(connection: RawConnection, groupId: string, topicId: string, memberId: string) {
    this.#connection = connection
    this.#identity = { groupId, memberId }
    this.#topicId = topicId
  }

  static async open(target: RequestTarget, groupId: string, topicId: string, memberId = 'm'): Promise<ShareMember> {
    await awaitCoordinator(target, groupId)
    return new ShareMember(await RawConnection.open(target.address), groupId, topicId, memberId)
  }

  async heartbeat(fields: Draft<ShareGroupHeartbeatRequest> = {}): Promise<ShareGroupHeartbeatResponse> {
    const request = { ...this.#identity, memberEpoch: this.memberEpoch, ...fields }
    const response = await this.#connection.call(ShareGroupHeartbeat, 1, request)
    if (response.errorCode === 0) this.memberEpoch = Math.max(0, response.memberEpoch)
    return response
  }

  /** Resolves when the member has partitions of the topic. */
  async join(topic: string): Promise<void> {
    await withRetries(async () => {
      const { errorCode, assignment } = await this.heartbeat({ subscribedTopicNames: [topic] })
      if (!assignment?.topicPartitions.length) throw new Error(`no assignment: ${errorCode}`)
    })
  }

  /** Reads partition 0. */
  async fetch(fields: Draft<ShareFetchRequest> = {}, acks: readonly Acknowledgement[] = []): Promise<FetchOutcome> {
    const limits = { maxWaitMs: 200, minBytes: 1, maxBytes: 1_000_000, maxRecords: 100, batchSize: 100 }
    const request = { ...this.#request(acks), ...limits, ...fields }
    const { errorCode, responses } = await this.#connection.call(ShareFetch, 2, request)
    if (errorCode === 0) this.sessionEpoch = (request.shareSessionEpoch ?? 0) + 1
    const partition = responses[0]?.partitions[0]
    const acquired: number[][] = []
    for (const { firstOffset, lastOffset, deliveryCount } of partition?.acquiredRecords ?? []) {
      const last = acquired.at(-1)
      if (last?.[1] === firstOffset - 1 && last[2] === deliveryCount) last[1] = lastOffset
      else acquired.push([firstOffset, lastOffset, deliveryCount])
    }
    return { errorCode, partitionErrors: [partition?.errorCode ?? 0, partition?.acknowledgeErrorCode ?? 0], acquired }
  }

  /** Fetches until a response has records. */
  async fetchUntilRecords(fields: Draft<ShareFetchRequest> = {}): Promise<FetchOutcome['acquired']> {
    return await withRetries(async () => {
      const outcome = await this.fetch(fields)
      if (outcome.acquired.length === 0) throw new Error(`no records: ${JSON.stringify(outcome)}`)
      return outcome.acquired
    })
  }

  /** Sends ShareAcknowledge. Returns the top-level error code, followed by the error code of each partition. */
  async acknowledge(acks: readonly Acknowledgement[], fields: Draft<ShareAcknowledgeRequest> = {}): Promise<number[]> {
    const request = { ...this.#request(acks), ...fields }
    const { errorCode, responses } = await this.#connection.call(ShareAcknowledge, 2, request)
    if (errorCode === 0) this.sessionEpoch = (request.shareSessionEpoch ?? 0) + 1
    return [errorCode, ...responses.flatMap(({ partitions }) => partitions.map((partition) => partition.errorCode))]
  }

  [Symbol.dispose](): void {
    this.#connection[Symbol.dispose]()
  }

  #request(acks: readonly Acknowledgement[]) {
    const topics = [{ topicId: this.#topicId, partitions: [partitionWithAcks(0, acks)] }]
    return { ...this.#identity, shareSessionEpoch: this.sessionEpoch, topics }
  }
}

export function partitionWithAcks(partitionIndex: number, acks: readonly Acknowledgement[]) {
  const acknowledgementBatches = acks.map(([firstOffset, lastOffset, ...acknowledgeTypes]) => {
    return { firstOffset, lastOffset, acknowledgeTypes }
  })
  return { partitionIndex, acknowledgementBatches }
}
