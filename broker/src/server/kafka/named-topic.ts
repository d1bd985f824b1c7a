/**
 * Topic and leader references in data requests. Older versions identify topics by name and newer ones by id; responses
 * use the request's form.
 */
import type { FetchResponse } from '@stratalog/kafka'
import { NO_UUID } from '@stratalog/kafka'
import { isStratalogError, type StratalogError } from '@stratalog/proto'
import type { BrokerAddresses } from '../../service/cluster/broker-addresses.ts'
import type { RequestContext } from '../../service/request-context.ts'
import type { TopicNames } from '../../service/topics/topic-names.ts'

/**
 * Returns the name of a topic that a request identifies by name or by id, or the error of the lookup.
 * @param operation what the client is about to do with the topic.
 */
export function resolveTopicName(
  names: TopicNames,
  context: RequestContext,
  operation: 'read' | 'write',
  { name, topicId }: { readonly name: string; readonly topicId: string },
): string | StratalogError {
  return topicId === NO_UUID ? name : names.resolve(context, operation, topicId)
}

type NodeEndpoint = FetchResponse['nodeEndpoints'][number]

/** Collects the leaders mentioned in a response, so that the client can reach them without a Metadata request. */
export class LeaderHints {
  readonly #addresses: BrokerAddresses
  readonly #context: RequestContext
  readonly #endpoints = new Map<number, NodeEndpoint>()

  constructor(addresses: BrokerAddresses, context: RequestContext) {
    this.#addresses = addresses
    this.#context = context
  }

  /** Returns the leader fields of a partition's response; empty unless the error identifies the leader. */
  fieldsOf(error: unknown): { readonly currentLeader?: { readonly leaderId: number; readonly leaderEpoch: number } } {
    const leader = isStratalogError(error) ? error.leader : null
    if (leader === null || leader.leaderId === null) return {}
    const { leaderId, leaderEpoch } = leader
    const endpoint = this.#addresses.endpoint(this.#context, leaderId)
    if (endpoint === null) return {}
    const { host, port, rack } = endpoint
    this.#endpoints.set(leaderId, { nodeId: leaderId, host, port, rack: rack === '' ? null : rack })
    return { currentLeader: { leaderId, leaderEpoch } }
  }

  /** The response's top-level list of leader endpoints. Read it after calling `fieldsOf` for every partition. */
  get nodeEndpoints(): NodeEndpoint[] {
    return [...this.#endpoints.values()]
  }
}
