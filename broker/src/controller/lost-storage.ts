/**
 * Decides whether a broker may register without its previous data. That is allowed only if other brokers have all of
 * the data. The decision has no side effects.
 *
 * An unknown data directory usually means an unmounted disk. Registering the broker gives each of its replicas a new
 * generation. The old directory is then invalid, even if the disk is mounted later. A partition without a majority on
 * other brokers would thereby be lost, although its records still exist.
 *
 * ```
 *  state of a partition of the broker                     outcome of the registration
 *  a leader and a majority, not counting this broker      accepted
 *  no leader, but a majority has kept its storage         retried until that majority is up and has a leader
 *  no leader, and no majority has kept its storage        rejected: an operator must restore a disk
 * ```
 * Invariant: brokers that have lost their storage do not wait for one another.
 */

import { joinFirst, StratalogError } from '@stratalog/proto'
import {
  type BrokerImage,
  type MetadataImage,
  type PartitionImage,
  replicaOfPartition,
} from '../metadata/metadata-image.ts'
import { type BrokerRegistration, type Command, type Decision, type DecisionContext, quorumOf } from './commands.ts'
import { needsMigration } from './level-migration.ts'

/** Maximum number of partitions or brokers listed in an error. */
const LISTED_COUNT_MAX = 5

/** The state of the partitions that the broker had a replica of. */
interface AffectedPartitions {
  /** Names of the partitions that have no leader now, but can elect one again. */
  readonly waiting: string[]
  /** Names of the partitions that can never elect a leader again. */
  readonly lost: string[]
  /** Brokers that hold replicas of these partitions and are down. */
  readonly down: Set<number>
  /** Brokers that hold replicas of these partitions and have also lost their storage. */
  readonly alsoWithoutStorage: Set<number>
}

/**
 * Checks the registration of a broker that has lost its storage.
 *
 * @returns null if every partition can be rebuilt from the other brokers; QUORUM_WOULD_BE_LOST if a partition can never
 * be rebuilt; NOT_ENOUGH_REPLICAS, which the broker retries, while a partition has no leader.
 */
export function checkLostStorage(
  image: MetadataImage,
  known: BrokerImage,
  registration: BrokerRegistration,
  context: Pick<DecisionContext, 'hasLeader' | 'isBrokerUp' | 'hasLostStorage'>,
): StratalogError | null {
  const { brokerId } = known
  const affected: AffectedPartitions = { waiting: [], lost: [], down: new Set(), alsoWithoutStorage: new Set() }
  for (const { name, topicId, partitions } of image.topicsById.values()) {
    for (const partition of partitions) {
      if (replicaOfPartition(partition, brokerId) === undefined) continue
      if (context.hasLeader(topicId, partition.partition, brokerId)) continue
      classifyPartition(affected, `${name}-${partition.partition}`, partition, image, known, context)
    }
  }
  const situation = `broker ${brokerId} started with ${describeDirectory(known, registration)}`
  if (affected.lost.length > 0) return quorumLostError(situation, affected)
  return affected.waiting.length > 0 ? retryLaterError(situation, affected) : null
}

/**
 * Whether a known broker registers without its previous data. A different directory id means another disk. A directory
 * that has no record of the broker's last registered run (process start) is an old backup.
 */
export function lacksStorage(image: MetadataImage, { brokerId, directoryId, runs }: BrokerRegistration): boolean {
  const known = image.brokers.get(brokerId)
  if (known === undefined) return false
  return known.directoryId !== directoryId || !runs.includes(known.run)
}

function classifyPartition(
  { waiting, lost, down, alsoWithoutStorage }: AffectedPartitions,
  name: string,
  { replicas, target }: PartitionImage,
  image: MetadataImage,
  { brokerId }: BrokerImage,
  { isBrokerUp, hasLostStorage }: Pick<DecisionContext, 'isBrokerUp' | 'hasLostStorage'>,
): void {
  const isMajorityElsewhere = [replicas, target ?? []].some((members) => {
    const others = members.flatMap((member) =>
      member.brokerId === brokerId ? [] : (image.brokers.get(member.brokerId) ?? []),
    )
    const withStorage = others.filter((broker) => !hasLostStorage(broker))
    for (const broker of others) {
      if (!withStorage.includes(broker)) alsoWithoutStorage.add(broker.brokerId)
      else if (!isBrokerUp(broker)) down.add(broker.brokerId)
    }
    return withStorage.length >= quorumOf(members.length)
  })
  const names = isMajorityElsewhere ? waiting : lost
  names.push(name)
}

function quorumLostError(situation: string, { lost, alsoWithoutStorage }: AffectedPartitions): StratalogError {
  const alsoLost =
    alsoWithoutStorage.size === 0
      ? ''
      : `, ${formatBrokers(alsoWithoutStorage)} ${alsoWithoutStorage.size === 1 ? 'has' : 'have'} also lost data`
  const text =
    `${situation}${alsoLost}, and the other brokers cannot rebuild its replicas of ${joinFirst(lost, LISTED_COUNT_MAX)}: ` +
    'mount the disk with that data and restart the broker. If that disk is permanently lost, first run ' +
    '`stratalog partition recover` or delete these topics'
  return new StratalogError('QUORUM_WOULD_BE_LOST', text)
}

function retryLaterError(situation: string, { waiting, down }: AffectedPartitions): StratalogError {
  const remedy =
    down.size > 0
      ? `start ${formatBrokers(down)}, or mount its previous disk`
      : 'all brokers with other replicas are up, so a leader should be elected shortly. If not, they lack data from its previous ' +
        'disk: mount that disk, or run `stratalog partition recover` if it is permanently lost'
  const text =
    `${situation}. Its replicas can be rebuilt once ${joinFirst(waiting, LISTED_COUNT_MAX)} ` +
    `${waiting.length === 1 ? 'has a leader' : 'have leaders'}: ${remedy}`
  return new StratalogError('NOT_ENOUGH_REPLICAS', text)
}

function describeDirectory(known: BrokerImage, { directoryId }: BrokerRegistration): string {
  return directoryId === known.directoryId
    ? `an old backup of its data directory ${directoryId}`
    : `a new data directory, ${directoryId}, in place of ${known.directoryId}`
}

function formatBrokers(ids: ReadonlySet<number>): string {
  const sorted = [...ids].sort((left, right) => left - right)
  return `broker${ids.size === 1 ? '' : 's'} ${joinFirst(sorted.map(String), LISTED_COUNT_MAX)}`
}

/** The errors of {@link checkLostStorage}. No other registration check uses these codes. */
const LOST_STORAGE_ERRORS: ReadonlySet<string> = new Set(['QUORUM_WOULD_BE_LOST', 'NOT_ENOUGH_REPLICAS'])

/**
 * Tracks the brokers whose registration was rejected because they lost their storage.
 *
 * The list is not persisted. A new active controller rebuilds it from the brokers that still retry. It has at most one
 * entry per registered broker.
 */
export class RejectedBrokers {
  /** For each rejected broker, the id of its last registered run (process start), in which it still had its storage. */
  readonly #lastRuns = new Map<number, string>()

  /** Records the outcome of a decision, if it concerned a registration. */
  recordDecision(command: Command, decision: Decision, image: MetadataImage): void {
    // Every registration is rejected until the migration, which says nothing about the broker's storage.
    if (command.type !== 'register-broker' || needsMigration(image)) return
    const known = image.brokers.get(command.registration.brokerId)
    if (known === undefined) return
    const isRefused = decision instanceof StratalogError && LOST_STORAGE_ERRORS.has(decision.code)
    if (isRefused) this.#lastRuns.set(known.brokerId, known.run)
    else if (!(decision instanceof StratalogError)) this.#lastRuns.delete(known.brokerId)
  }

  /** Whether the broker was rejected and has not registered since. */
  has({ brokerId, run }: BrokerImage): boolean {
    return this.#lastRuns.get(brokerId) === run
  }
}
