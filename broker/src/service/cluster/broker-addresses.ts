/** Resolves the broker addresses that are advertised to clients. */
import type { PartitionLeader } from '../../cluster/cluster-types.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import type { RequestContext } from '../request-context.ts'

/** A broker's advertised address. */
export interface BrokerEndpoint {
  readonly brokerId: number
  readonly host: string
  readonly port: number
  /** Empty if the broker has no rack. */
  readonly rack: string
}

/** A partition's leader, and its address for this client. */
export interface LeaderEndpoint {
  /** -1 when no leader is known. */
  readonly leaderId: number
  readonly leaderEpoch: number
  readonly endpoint: BrokerEndpoint | null
}

/**
 * Resolves broker addresses for the listener that the client connected to. This broker's own address is the one that
 * the client used, unless an advertised address is configured. Another broker's address is that of its own listener of
 * the same name. If it has no such listener, or has not been up since this broker started, the address that it
 * registered in the metadata is used.
 */
export class BrokerAddresses {
  readonly #brokerId: number
  readonly #rack: string
  readonly #image: () => MetadataImage

  constructor(brokerId: number, rack: string, image: () => MetadataImage) {
    this.#brokerId = brokerId
    this.#rack = rack
    this.#image = image
  }

  /** Null when the broker is not registered. */
  endpoint({ connection }: RequestContext, brokerId: number): BrokerEndpoint | null {
    if (brokerId === this.#brokerId) {
      const { host, port } = connection.listener.advertised ?? connection.brokerAddress
      return { brokerId, host, port, rack: this.#rack }
    }
    const broker = this.#image().brokers.get(brokerId)
    if (broker === undefined) return null
    const { host, port } = connection.listener.addressOf(brokerId) ?? broker
    return { brokerId, host, port, rack: broker.rack }
  }

  /** All brokers, by id. */
  endpoints(context: RequestContext): BrokerEndpoint[] {
    const ids = [...this.#image().brokers.keys()].sort((a, b) => a - b)
    return ids.map((id) => this.endpoint(context, id)).filter((endpoint) => endpoint !== null)
  }

  leader(context: RequestContext, { leaderId, leaderEpoch }: PartitionLeader): LeaderEndpoint {
    const endpoint = leaderId === null ? null : this.endpoint(context, leaderId)
    return { leaderId: leaderId ?? -1, leaderEpoch, endpoint }
  }
}
