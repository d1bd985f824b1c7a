/**
 * The stored state of a group that uses Kafka's classic rebalance protocol: its latest generation, with each member's
 * metadata and assignment as opaque bytes.
 */

/** An assignment strategy that a member supports, such as `range`, with the member's metadata for it. */
export interface ClassicProtocol {
  readonly name: string
  /** Opaque to the broker, except in `consumer-protocol.ts`. */
  readonly metadata: Buffer
}

export interface ClassicMemberValue {
  readonly memberId: string
  /** Null for a dynamic member. */
  readonly instanceId: string | null
  readonly clientId: string
  /** Address and port. */
  readonly address: string
  readonly sessionTimeoutMs: number
  readonly rebalanceTimeoutMs: number
  /** The supported protocols, in the member's order of preference. */
  readonly protocols: readonly ClassicProtocol[]
  /** The assignment as sent by the group's leader; empty = none. */
  readonly assignment: Buffer
}

export interface ClassicValue {
  /** The kind of client, such as `consumer` or `connect`. */
  readonly protocolType: string
  /** The protocol that the members chose; null for an empty group. */
  readonly protocol: string | null
  readonly generation: number
  /** The member that assigns the partitions; null for an empty group. */
  readonly leaderId: string | null
  readonly members: readonly ClassicMemberValue[]
}

export const NO_BYTES: Buffer = Buffer.alloc(0)

/** Estimates the encoded size of the value in bytes. */
export function estimateClassicValueBytes({ protocolType, protocol, leaderId, members }: ClassicValue): number {
  let bytes = 16 + protocolType.length + (protocol?.length ?? 0) + (leaderId?.length ?? 0)
  for (const member of members) bytes += estimateMemberBytes(member)
  return bytes
}

export function estimateMemberBytes(member: ClassicMemberValue): number {
  const { memberId, instanceId, clientId, address, protocols, assignment } = member
  let bytes = 24 + memberId.length + (instanceId?.length ?? 0) + clientId.length + address.length + assignment.length
  for (const { name, metadata } of protocols) bytes += 8 + name.length + metadata.length
  return bytes
}
