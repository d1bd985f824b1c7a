/** Ports and settings of the brokers of a local cluster. */
import { freePorts } from '@stratalog/broker/free-ports'

/** A broker's port for inter-broker traffic is its client port plus this offset. */
const PEER_PORT_OFFSET = 100
const CONTROLLER_COUNT = 3

export interface DevBroker {
  readonly brokerId: number
  /** Client port; 0 picks a free port. */
  readonly port: number
  /** The settings of docs/config.md that make this broker part of the cluster. */
  readonly settings: Readonly<Record<string, string>>
}

export interface DevTopologyOptions {
  /** 1 or more. */
  readonly brokerCount: number
  /** Port of the first broker; 0 picks free ports. */
  readonly basePort: number
  readonly host: string
  /** `broker.processes`; default 1. With more, each broker stands for a host, and has as many ports. */
  readonly processCount?: number
}

/**
 * Plans brokers 1 to `brokerCount`. With fewer than three there is one controller, because a quorum of two needs both
 * to be up.
 */
export async function planDevCluster(options: DevTopologyOptions): Promise<DevBroker[]> {
  const { brokerCount, basePort, host, processCount = 1 } = options
  const ids = Array.from({ length: brokerCount }, (_, index) => index + 1)
  const controllerIds = ids.slice(0, brokerCount < CONTROLLER_COUNT ? 1 : CONTROLLER_COUNT)
  const portOf = (id: number): number => basePort + (id - 1) * processCount
  const peerPorts =
    basePort === 0 ? await freePorts(brokerCount, host, processCount) : ids.map((id) => portOf(id) + PEER_PORT_OFFSET)
  const peerAddress = (id: number) => `${host}:${peerPorts[id - 1]}`
  const controllers = controllerIds.map((id) => `${id}@${peerAddress(id)}`).join(',')
  return ids.map((brokerId) => ({
    brokerId,
    port: basePort === 0 ? 0 : portOf(brokerId),
    settings: {
      'peer.listen': peerAddress(brokerId),
      ...(processCount > 1 && { 'broker.host': `host-${brokerId}` }),
      ...(controllerIds.includes(brokerId) ? { controllers } : { join: controllerIds.map(peerAddress).join(',') }),
    },
  }))
}
