/**
 * The versions of the peer protocol that this release supports, and the choice of a version for a connection.
 *
 * See "Versions" in docs/peer-protocol.md for the rules on changing the protocol.
 */

/** A range of versions, both ends inclusive. */
export interface ProtocolVersions {
  readonly lowest: number
  readonly highest: number
}

export const PROTOCOL_VERSIONS: ProtocolVersions = { lowest: 2, highest: 2 }

/** The highest version that both sides support; null when there is none. */
export function agreedVersion(ours: ProtocolVersions, theirs: ProtocolVersions): number | null {
  const version = Math.min(ours.highest, theirs.highest)
  return version >= Math.max(ours.lowest, theirs.lowest) ? version : null
}

export interface VersionedBroker {
  readonly brokerId: number
  /** Its release, such as 0.1.0. */
  readonly release: string
  readonly versions: ProtocolVersions
}

/**
 * Explains why two brokers without a common version cannot connect, and which of them to upgrade first. The text has no
 * final period.
 */
export function describeVersionMismatch(one: VersionedBroker, other: VersionedBroker): string {
  const [older, newer] = one.versions.highest < other.versions.highest ? [one, other] : [other, one]
  const needed = newer.versions.lowest
  return (
    `broker ${older.brokerId} speaks the peer protocol up to version ${older.versions.highest}, ` +
    `broker ${newer.brokerId} only from version ${needed} on: upgrade broker ${older.brokerId} (release ${older.release}) ` +
    `first to a release between that and ${newer.release}, one that speaks version ${needed} as well`
  )
}
