/**
 * Decides how a starting broker enters the metadata quorum: as an initial controller, as an existing member, or as a
 * new one.
 *
 * ```
 *  has a replica of the metadata log? ── yes ──> resume with that replica
 *        │ no
 *  one of the configured controllers? ── no ──> join: register with any broker, then start an empty replica of the
 *        │ yes                                  assigned generation
 *  no longer a controller, according to the others? ── yes ──> join
 *        │ no
 *  known to the others with another data directory? ── yes ──> join (its disk was lost); fail if too few controllers
 *        │ no                                                  still have their data to form a majority
 *  found (bootstrap) the cluster: start as a voter of the initial configuration
 * ```
 * A replica's generation distinguishes it from earlier replicas on the same broker.
 *
 * A controller that lost its disk and cannot reach any other controller starts as an initial controller. This is safe:
 * the others ignore its Raft messages (BrokerDirectory.mayReplicate), it does not vote (QuorumMember.mayVoteFor), and
 * its subsequent registration gives it a new generation. If a majority of the controllers start this way, and no contact
 * in `join` has metadata either, they bootstrap a new cluster. The brokers of the original cluster reject the new one
 * (founding-id-store.ts).
 */
import { StratalogError } from '@stratalog/proto'
import { quorumOf } from '../controller/commands.ts'
import type { PeerAddress, PeerIdentity } from '../peer/peer-network.ts'
import type { ReplicaId } from '../replication/raft-ids.ts'
import type { WhoAmIResponse } from './peer-requests.ts'

/** How to open the replica of the metadata log. */
export type JoinPlan =
  | { readonly kind: 'resume'; readonly generation: number }
  /** Founds (bootstraps) a new cluster. */
  | { readonly kind: 'found'; readonly voters: readonly ReplicaId[] }
  | { readonly kind: 'join' }

export interface JoinPlanInputs {
  readonly identity: PeerIdentity
  /** Generation of the stored replica; null when there is none. */
  readonly storedGeneration: number | null
  /** The initial controllers and their peer addresses, from the settings. */
  readonly controllers: ReadonlyMap<number, PeerAddress>
  /** The setting `join`. After a site switch, only these brokers may know the cluster. Default: none. */
  readonly join?: readonly PeerAddress[]
  /** Queries another controller for its record of this broker; null if it does not respond. */
  readonly queryController: (address: PeerAddress) => Promise<WhoAmIResponse | null>
}

/**
 * Implements the decision tree above. Errors: QUORUM_WOULD_BE_LOST if a majority of the controllers have lost their
 * disks.
 */
export async function planJoin(inputs: JoinPlanInputs): Promise<JoinPlan> {
  const { identity, storedGeneration, controllers, join = [], queryController } = inputs
  if (storedGeneration !== null) return { kind: 'resume', generation: storedGeneration }
  if (!controllers.has(identity.brokerId)) return { kind: 'join' }
  const others = [...controllers].filter(([id]) => id !== identity.brokerId)
  const responses = new Map(
    await Promise.all(others.map(async ([id, address]) => [id, await queryController(address)] as const)),
  )
  // This comes first, because a former controller may not know of a promotion or recovery.
  const allResponses = [...responses.values(), ...(await Promise.all(join.map(queryController)))]
  if (allResponses.some((response) => isControllerSetOutdated(response, identity.brokerId))) return { kind: 'join' }
  const previousRecord = allResponses.find(
    (response) => response !== null && response.directoryId !== null && response.directoryId !== identity.directoryId,
  )
  if (previousRecord != null) {
    checkMajorityHasData(identity, previousRecord, responses)
    return { kind: 'join' }
  }
  // The contact has no record of this broker, but the empty controllers could found a second cluster without it.
  const emptyCount = 1 + [...responses.values()].filter(hasNoMetadata).length
  if (emptyCount >= quorumOf(controllers.size) && allResponses.some((response) => response?.foundingId))
    return { kind: 'join' }
  const brokerIds = [...controllers.keys()].sort((a, b) => a - b)
  return { kind: 'found', voters: brokerIds.map((brokerId) => ({ brokerId, generation: 0 })) }
}

/** Whether the cluster exists and no longer has this broker as a controller, as after a recovery that removed it. */
function isControllerSetOutdated(response: WhoAmIResponse | null, brokerId: number): boolean {
  return response !== null && response.controllerIds.length > 0 && !response.controllerIds.includes(brokerId)
}

/**
 * Whether a controller has no metadata. The cluster id alone does not show this, because with `cluster.id` set, even a
 * controller with an empty data directory has one. So the founding id, which identifies one bootstrap of the cluster,
 * is checked too.
 */
function hasNoMetadata(controller: WhoAmIResponse | null | undefined): boolean {
  return controller?.clusterId === null || controller?.foundingId === null
}

/**
 * Fails if the controllers that still have their data are not a majority. Registration requires a majority, so the
 * controllers that lost their data would wait indefinitely.
 */
function checkMajorityHasData(
  { brokerId, directoryId }: PeerIdentity,
  previousRecord: WhoAmIResponse,
  responses: ReadonlyMap<number, WhoAmIResponse | null>,
): void {
  const { controllerIds } = previousRecord
  const idsWithoutData = controllerIds.filter((id) => id === brokerId || hasNoMetadata(responses.get(id)))
  if (
    !idsWithoutData.includes(brokerId) ||
    controllerIds.length - idsWithoutData.length >= quorumOf(controllerIds.length)
  )
    return
  const text =
    `broker ${brokerId} has a new data directory, ${directoryId}, in place of ${previousRecord.directoryId}, and too few ` +
    `controllers still have their data: ${idsWithoutData.join(', ')} of ${controllerIds.join(', ')} have lost it. Mount their disks ` +
    'and start them again. If the disks are lost, run `stratalog cluster recover` or `stratalog site promote` first'
  throw new StratalogError('QUORUM_WOULD_BE_LOST', text)
}
