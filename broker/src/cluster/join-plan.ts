/**
 * How a broker becomes a member of the metadata quorum at start: as a first controller, as the member it was, or as a new one.
 *
 * ```
 *  kept a replica of the metadata log? ── yes ──> resume with that replica
 *        │ no
 *  one of the configured controllers? ── no ──> join: register with any broker, begin an empty replica of the answer's generation
 *        │ yes
 *  do the others know this broker by another data folder? ── yes ──> join (its disk was lost), unless so many controllers
 *        │ no                                                        have lost theirs that none could register it
 *  found: a voter of the first configuration
 * ```
 * A controller whose disk was lost while none of the others could be asked begins like a first one. That does no harm: the
 * others ignore its Raft messages (BrokerDirectory.mayReplicate), and its registration, which comes next, gives it another
 * generation. If a majority begins like that, it founds another cluster, which brokers of the first one refuse (founding.ts).
 */
import { StratalogError } from '@stratalog/proto'
import { quorumOf } from '../controller/commands.ts'
import type { PeerAddress, PeerIdentity } from '../peer/peer-port.ts'
import type { ReplicaId } from '../replication/raft-ids.ts'
import type { KnownBroker } from './peer-requests.ts'

/** How to open the replica of the metadata log. */
export type JoinPlan =
  | { readonly kind: 'resume'; readonly generation: number }
  | { readonly kind: 'found'; readonly voters: readonly ReplicaId[] }
  | { readonly kind: 'join' }

export interface JoinPlanInputs {
  readonly identity: PeerIdentity
  /** Generation of the stored replica; null when there is none. */
  readonly storedGeneration: number | null
  /** From the settings. */
  readonly controllers: ReadonlyMap<number, PeerAddress>
  /** Asks another controller what it knows of this broker; null when it does not answer. */
  readonly ask: (address: PeerAddress) => Promise<KnownBroker | null>
}

/** Decides; see the file's header. Errors: QUORUM_WOULD_BE_LOST when a majority of the controllers has lost its disks. */
export async function planJoin(inputs: JoinPlanInputs): Promise<JoinPlan> {
  const { identity, storedGeneration, controllers, ask } = inputs
  if (storedGeneration !== null) return { kind: 'resume', generation: storedGeneration }
  if (!controllers.has(identity.brokerId)) return { kind: 'join' }
  const others = [...controllers].filter(([id]) => id !== identity.brokerId)
  const answers = new Map(await Promise.all(others.map(async ([id, address]) => [id, await ask(address)] as const)))
  const knowing = [...answers.values()].find(
    (answer) => answer !== null && answer.directoryId !== null && answer.directoryId !== identity.directoryId,
  )
  if (knowing != null) {
    checkControllersLeft(identity, knowing, answers)
    return { kind: 'join' }
  }
  const brokerIds = [...controllers.keys()].sort((a, b) => a - b)
  return { kind: 'found', voters: brokerIds.map((brokerId) => ({ brokerId, generation: 0 })) }
}

/** With `cluster.id` set, a controller has a cluster id even when its data directory is empty. */
function isEmpty(controller: KnownBroker | null | undefined): boolean {
  return controller?.clusterId === null || controller?.foundingId === null
}

/** Controllers that have lost their disks must not wait for one another: only a majority of them can register a broker. */
function checkControllersLeft(
  { brokerId, directoryId }: PeerIdentity,
  knowing: KnownBroker,
  answers: ReadonlyMap<number, KnownBroker | null>,
): void {
  const { controllerIds } = knowing
  const emptied = controllerIds.filter((id) => id === brokerId || isEmpty(answers.get(id)))
  if (!emptied.includes(brokerId) || controllerIds.length - emptied.length >= quorumOf(controllerIds.length)) return
  const text =
    `broker ${brokerId} comes with a new data folder, ${directoryId}, in place of ${knowing.directoryId}, and too few ` +
    `controllers are left that have theirs: ${emptied.join(', ')} of ${controllerIds.join(', ')} have not. Mount their disks ` +
    'and start them again'
  throw new StratalogError('QUORUM_WOULD_BE_LOST', text)
}
