/**
 * Validates a hello, the first frame on a peer connection. Both sides run the same checks, which have no side effects.
 */
import { FEATURE_LEVEL_MIN } from '../config/feature-levels.ts'
import { peerDnsName } from '../config/peer-name.ts'
import type { Hello } from './frame-codec.ts'
import type { PeerCertificate } from './peer-certificate.ts'
import type { PeerIdentity, PeerListener, Rejection } from './peer-network.ts'
import { agreedVersion, describeVersionMismatch, PROTOCOL_VERSIONS } from './protocol-version.ts'

export type { Rejection }

export interface HelloExpectation {
  /** This broker's identity. */
  readonly local: PeerIdentity
  /** The broker that this side dialled; null on the accepting side. */
  readonly brokerId: number | null
  /** The peer's certificate; null without TLS. */
  readonly certificate: PeerCertificate | null
  /** An additional check, run last. Returns the reason to reject the peer, or null. */
  readonly extraCheck: (peer: PeerIdentity) => Rejection | null
}

/**
 * Text in the rejection of a peer with a different founding id (the random id chosen when a cluster is bootstrapped).
 * The text is part of the protocol, because a different cluster id gives the same error code, and only this text
 * distinguishes the two cases.
 */
const FOUNDED_TWICE = 'was founded twice'
const TOO_OLD = 'cannot run beside'

/** Returns the reason to reject the hello, or null if it is accepted. */
export function rejectionOf(hello: Hello, expected: HelloExpectation): Rejection | null {
  const { local } = expected
  const peer = hello.identity
  // Authenticate first: no other field of the hello can be trusted before that.
  const unauthenticated = authenticationRejection(peer, local, expected.certificate)
  if (unauthenticated !== null) return unauthenticated
  if (peer.featureLevelMax < FEATURE_LEVEL_MIN) {
    const text = `broker ${peer.brokerId} runs release ${peer.version}, which ${TOO_OLD} ${local.version}`
    return unavailableRejection(`${text}: upgrade one release at a time, or restart all brokers with ${local.version}`)
  }
  if (agreedVersion(PROTOCOL_VERSIONS, hello.versions) === null) {
    const localBroker = { brokerId: local.brokerId, release: local.version, versions: PROTOCOL_VERSIONS }
    return unavailableRejection(
      describeVersionMismatch(localBroker, {
        brokerId: peer.brokerId,
        release: peer.version,
        versions: hello.versions,
      }),
    )
  }
  // Check the cluster before the broker ids, which are only comparable within one cluster.
  const otherCluster = clusterRejection(peer, local)
  if (otherCluster !== null) return otherCluster
  if (peer.brokerId === local.brokerId) {
    return unavailableRejection(
      peer.directoryId === local.directoryId
        ? `broker ${local.brokerId} is connected to itself: an address of another broker leads back here`
        : `two brokers have the id ${local.brokerId}: this one with directory ${local.directoryId}, the other with ${peer.directoryId}`,
    )
  }
  if (expected.brokerId !== null && peer.brokerId !== expected.brokerId) {
    return unavailableRejection(`broker ${peer.brokerId} responds at the address of broker ${expected.brokerId}`)
  }
  return expected.extraCheck(peer)
}

/** Returns a rejection if the certificate is revoked or does not name the peer, and otherwise null. */
export function authenticationRejection(
  peer: PeerIdentity,
  local: PeerIdentity,
  certificate: PeerCertificate | null,
): Rejection | null {
  const mismatch = identityMismatchOf(peer, local, certificate)
  return revocationRejection(certificate) ?? (mismatch === null ? null : unavailableRejection(mismatch))
}

/**
 * Returns a rejection if the peer has another cluster id or founding id, and otherwise null. A broker may learn its own
 * ids after the handshake, so open connections are checked too.
 */
export function clusterRejection(peer: PeerIdentity, local: PeerIdentity): Rejection | null {
  if (peer.clusterId !== null && local.clusterId !== null && peer.clusterId !== local.clusterId) {
    const reason = `broker ${peer.brokerId} belongs to cluster ${peer.clusterId}, broker ${local.brokerId} to ${local.clusterId}`
    return { reason, code: 'INCONSISTENT_CLUSTER_ID' }
  }
  return foundingRejection(peer, local)
}

/**
 * Returns a rejection if the peer's certificate is revoked, and otherwise null. Open connections are checked too.
 * @param certificate null without TLS.
 */
export function revocationRejection(certificate: PeerCertificate | null): Rejection | null {
  return certificate?.isRevoked() ? unavailableRejection('its certificate is revoked') : null
}

function foundingRejection(peer: PeerIdentity, local: PeerIdentity): Rejection | null {
  if (peer.foundingId === null || local.foundingId === null || peer.foundingId === local.foundingId) return null
  const reason =
    `cluster ${local.clusterId ?? peer.clusterId} ${FOUNDED_TWICE}, probably by controllers with empty data directories: broker ` +
    `${peer.brokerId} has founding id ${peer.foundingId} and broker ${local.brokerId} has ${local.foundingId}. Keep both data ` +
    'directories, and see "The cluster was bootstrapped twice" in docs/runbook.md'
  return { reason, code: 'INCONSISTENT_CLUSTER_ID' }
}

/** Whether a rejection was caused by different founding ids. Either side may have issued it. */
export function isFoundingIdMismatch({ code, reason }: Rejection): boolean {
  return code === 'INCONSISTENT_CLUSTER_ID' && reason.includes(FOUNDED_TWICE)
}

/** Whether a request failed because the peer does not support {@link FEATURE_LEVEL_MIN}. */
export function isOutdatedPeer({ message }: Error): boolean {
  return message.includes(TOO_OLD)
}

/** Returns why the certificate does not authenticate the broker named in the hello, or null if it does. */
function identityMismatchOf(
  peer: PeerIdentity,
  local: PeerIdentity,
  certificate: PeerCertificate | null,
): string | null {
  if (certificate === null) return null
  const clusterId = local.clusterId ?? peer.clusterId
  if (clusterId === null)
    return 'neither side belongs to a cluster yet, which certificates have to name: set cluster.id'
  if (certificate.identifies(peer.brokerId, clusterId)) return null
  return `it claims to be broker ${peer.brokerId}, but its certificate is not for ${peerDnsName(peer.brokerId, clusterId)}`
}

/**
 * Returns the reason to reject a broker that this broker has dialled, or null. The process at its address may not be
 * the registered one: it may be an old process that is still running, or one that was given the same id by mistake.
 */
export function rejectionOfDialled(
  listener: Pick<PeerListener, 'rejectionOf' | 'mayReplicate'>,
  peer: PeerIdentity,
): Rejection | null {
  const rejection = listener.rejectionOf(peer)
  if (rejection !== null || listener.mayReplicate(peer)) return rejection
  return unavailableRejection(
    `broker ${peer.brokerId} with data directory ${peer.directoryId}, run ${peer.runs.at(-1)}, is not the one that is registered`,
  )
}

/**
 * Converts this broker's rejection of a dialled peer into the reason for closing the connection. On an outgoing
 * connection, BROKER_DECOMMISSIONED would be taken to mean that this broker was decommissioned, not the peer. That code
 * is therefore replaced by BROKER_NOT_AVAILABLE.
 */
export function asLocalRejection(rejection: Rejection): Rejection {
  return rejection.code === 'BROKER_DECOMMISSIONED' ? unavailableRejection(rejection.reason) : rejection
}

export function unavailableRejection(reason: string): Rejection {
  return { reason, code: 'BROKER_NOT_AVAILABLE' }
}
