/**
 * The controller's decisions on registering, draining and decommissioning brokers. Each `decide…` function is pure: it
 * returns an error, or the metadata records to write and the command's result, whose fields are listed after "Result:".
 */

import { joinFirst, StratalogError } from '@stratalog/proto'
import { cli } from '@stratalog/proto/terminal-text'
import { FEATURE_LEVEL_MAX, FEATURE_LEVEL_MIN } from '../config/feature-levels.ts'
import {
  type BrokerImage,
  brokerIdsOf,
  isRemovedDirectory,
  type MetadataImage,
  type PartitionImage,
  replicaOnBroker,
  type TopicImage,
} from '../metadata/metadata-image.ts'
import type { MetadataRecord } from '../metadata/metadata-records.ts'
import { possibleVoterSets } from '../metadata/promotions.ts'
import { isFenced } from '../metadata/recovery-state.ts'
import { assignedReplicas, brokersWith, inActiveSite, roleOf, standbySiteOf } from '../metadata/sites.ts'
import { isInternalTopic } from '../metadata/topic-name.ts'
import { BROKER_ID_MAX, GENERATION_MAX, type ReplicaId } from '../replication/raft-ids.ts'
import { balancingRequestRecords } from './balance-decisions.ts'
import type { BrokerRegistration } from './commands.ts'
import {
  type Accepted,
  accepted,
  type CommandOf,
  type Decision,
  type DecisionContext,
  findBroker,
  quorumOf,
} from './commands.ts'
import { checkJoiningFeatureLevel } from './feature-decisions.ts'
import { membersOf, newClusterIntent } from './intent.ts'
import { checkLostStorage } from './lost-storage.ts'
import { ReplicaPlacer, unavailability } from './placement.ts'
import { partitionCountOn, removalRecords } from './planner/evacuation-steps.ts'
import { withFirstSteps } from './planner/planner.ts'
import { checkRestorable } from './retained-topics.ts'
import { cancellationRecords } from './retargeting.ts'
import { standbyRemovalRecords } from './sites/standby-placement.ts'

/** Maximum number of partitions listed in an error. */
const LISTED_COUNT_MAX = 3

/** Decides on the records that bootstrap the cluster. Writes none if the same cluster already exists. */
export function decideFoundCluster(image: MetadataImage, command: CommandOf<'found-cluster'>): Decision {
  const { clusterId, controllers, featureLevel } = command
  if (image.clusterId === clusterId) return accepted([])
  if (image.clusterId !== null) return clusterIdMismatchError(image.clusterId, clusterId)
  const ids = new Set(controllers.map(({ brokerId }) => brokerId))
  if (clusterId === '' || controllers.length === 0 || ids.size < controllers.length) {
    return invalid('a new cluster needs an id and at least one controller, without duplicates')
  }
  if (featureLevel < FEATURE_LEVEL_MIN || featureLevel > FEATURE_LEVEL_MAX)
    return invalid(
      `feature level is ${featureLevel}; this release supports ${FEATURE_LEVEL_MIN} to ${FEATURE_LEVEL_MAX}`,
    )
  const founding: MetadataRecord = { type: 'cluster-founded', clusterId, controllers, featureLevel }
  return accepted([founding, { type: 'cluster-intent-changed', intent: newClusterIntent(controllers.length) }])
}

/** Number of former run ids kept per broker. A delayed registration is assumed to arrive within this many restarts. */
const FORMER_RUN_COUNT_MAX = 100

/**
 * Decides whether a starting broker belongs to the cluster and still has its data. Result: storageLost.
 *
 * A *run* is one start of a broker process. The broker sends the ids of its recent runs (its history), and these are
 * compared with the run that was last registered.
 *
 * ```
 *  data directory      last registered run    case             outcome
 *  same                in the history         a restart        accepted (1)
 *  same                the current run        a retry          the result of the first attempt
 *  any                 a later run            a late message   DUPLICATE_BROKER_REGISTRATION
 *  same                not in the history     an old backup    accepted, storage lost (1)
 *  different           any                    a wiped disk     accepted, storage lost (1)
 *  a removed broker's  any                    not allowed      BROKER_DECOMMISSIONED
 * ```
 * (1) Rejected with DUPLICATE_BROKER_REGISTRATION while the last registered run is still up.
 *
 * A broker with lost storage is accepted only if the others can restore its data: see {@link checkLostStorage}.
 * Before any of this, a broker that does not support the cluster's feature level is rejected with INVALID_REQUEST.
 */
export function decideRegisterBroker(
  image: MetadataImage,
  { registration, featureLevelMax }: CommandOf<'register-broker'>,
  context: DecisionContext,
): Decision {
  const { brokerId, clusterId, directoryId } = registration
  const error = checkRegistration(registration)
  if (error !== null) return error
  if (image.clusterId === null) return new StratalogError('LEADER_NOT_AVAILABLE', 'the cluster is not bootstrapped yet')
  if (clusterId !== null && clusterId !== image.clusterId) return clusterIdMismatchError(image.clusterId, clusterId)
  const featureLevelError = checkJoiningFeatureLevel(image, brokerId, featureLevelMax)
  if (featureLevelError !== null) return featureLevelError
  if (isRemovedDirectory(image, directoryId)) {
    const text = `broker ${brokerId} presents data directory ${directoryId}, whose broker was decommissioned`
    return new StratalogError('BROKER_DECOMMISSIONED', text)
  }
  const siteRecords = siteRegistrationRecords(image, registration)
  if (siteRecords instanceof StratalogError) return siteRecords
  const decision = decideRun(image, registration, context)
  if (decision instanceof StratalogError) return decision
  return accepted([...siteRecords, ...decision.records], decision.result)
}

/** Compares the registration with the broker's last one; see the table of {@link decideRegisterBroker}. */
function decideRun(image: MetadataImage, registration: BrokerRegistration, context: DecisionContext): Decision {
  const { isBrokerUp, isRegisteredProcessUp } = context
  const { brokerId, directoryId, runs } = registration
  const known = image.brokers.get(brokerId)
  if (known === undefined) {
    const { records, result } = acceptRegistration(null, registration, false)
    return accepted([...records, ...balancingRequestRecords(image, registration)], result)
  }
  if (isFenced(image, known)) {
    const text = `the lost broker ${brokerId} still has replicas assigned; its id is free once they have been replaced`
    return new StratalogError('NOT_ENOUGH_REPLICAS', text)
  }
  if (known.formerRuns.includes(runs.at(-1)!)) {
    const text = `broker ${brokerId} has been started again since this registration was sent`
    return new StratalogError('DUPLICATE_BROKER_REGISTRATION', text)
  }
  if (known.directoryId === directoryId) {
    if (known.run === runs.at(-1)) return acceptRepeatedRegistration(known, registration)
    if (runs.includes(known.run) && !isRegisteredProcessUp(known)) return acceptRegistration(known, registration, false)
  }
  if (isBrokerUp(known)) {
    const text = `broker ${brokerId} is running at ${known.peerHost}:${known.peerPort} with data directory ${known.directoryId}; this one is ${directoryId === known.directoryId ? 'a copy of it' : directoryId}`
    return new StratalogError('DUPLICATE_BROKER_REGISTRATION', text)
  }
  const isGenerationExhausted = replicasOn(image, brokerId).some(({ generation }) => generation >= GENERATION_MAX)
  if (isGenerationExhausted)
    return invalid(`broker ${brokerId} has lost its storage too often; give it another broker id`)
  return checkLostStorage(image, known, registration, context) ?? acceptRegistration(known, registration, true)
}

/** Decides on draining a broker. Rejected if a partition or the metadata log would have no majority without it. */
export function decideDrainBroker(
  image: MetadataImage,
  { brokerId, drained, force }: CommandOf<'drain-broker'>,
  { isBrokerUp }: DecisionContext,
): Decision {
  const broker = findBroker(image, brokerId)
  if (broker instanceof StratalogError) return broker
  if (broker.isDrained === drained) return accepted([])
  if (drained && !force) {
    const staysUp = ({ brokerId: other }: ReplicaId): boolean => {
      const candidate = image.brokers.get(other)
      return other !== brokerId && candidate !== undefined && !candidate.isDrained && isBrokerUp(candidate)
    }
    const quorumError = checkQuorums(image, brokerId, staysUp, `broker ${brokerId} stops`)
    if (quorumError !== null) return quorumError
  }
  return accepted([{ type: 'broker-drained', brokerId, drained }])
}

/**
 * Decides on decommissioning a broker, or on cancelling that.
 *
 * The planner moves its replicas away, and then removes it.
 * Result: remainingCount, the number of partitions that still have a replica on the broker.
 */
export function decideDecommissionBroker(
  image: MetadataImage,
  { brokerId, decommissioning }: CommandOf<'decommission-broker'>,
  context: DecisionContext,
): Decision {
  const broker = findBroker(image, brokerId)
  if (broker instanceof StratalogError) return broker
  const remainingCount = partitionCountOn(image, brokerId)
  if (broker.isDecommissioning === decommissioning) return accepted([], { remainingCount })
  if (isFenced(image, broker)) return invalid(`a recovery has declared broker ${brokerId} lost, which cannot be undone`)
  const record: MetadataRecord = { type: 'broker-decommissioned', brokerId, decommissioning }
  if (!decommissioning) return accepted([record, ...cancelMovesOffBroker(image, brokerId)], { remainingCount })
  const quorumError = checkDecommission(image, brokerId, context)
  if (quorumError !== null) return quorumError
  const isLostStandby = roleOf(image, brokerId) !== 'active' && !context.isBrokerUp(broker)
  const records = [record, ...(isLostStandby ? standbyRemovalRecords(image, brokerId) : [])]
  return accepted(withFirstSteps(image, records, context), { remainingCount })
}

/** Removes a leaving broker if it is empty, without waiting for the planner. Result: removed, remainingCount. */
export function decideMaybeRemoveBroker(
  image: MetadataImage,
  { brokerId }: CommandOf<'maybe-remove-broker'>,
): Decision {
  const isGone = !image.brokers.has(brokerId) && image.removedBrokers.has(brokerId)
  if (isGone) return accepted([], { removed: true, remainingCount: 0 })
  const broker = findBroker(image, brokerId)
  if (broker instanceof StratalogError) return broker
  if (!broker.isDecommissioning) return invalid(`broker ${brokerId} is not being decommissioned`)
  const records = removalRecords(image, broker)
  return accepted(records, { removed: records.length > 0, remainingCount: partitionCountOn(image, brokerId) })
}

function checkRegistration(registration: BrokerRegistration): StratalogError | null {
  const { brokerId, host, port, peerHost, peerPort, directoryId, runs } = registration
  if (!Number.isInteger(brokerId) || brokerId < 0 || brokerId > BROKER_ID_MAX) {
    return invalid(`broker id is ${brokerId}; it must be 0 to ${BROKER_ID_MAX}`)
  }
  for (const [field, value] of Object.entries({ port, peerPort })) {
    if (!Number.isInteger(value) || value < 0 || value > 0xffff) {
      return invalid(`${field} of broker ${brokerId} is ${value}; it must be 0 to 65535`)
    }
  }
  for (const [field, value] of Object.entries({ host, peerHost, directoryId, run: runs.at(-1) ?? '' })) {
    if (value === '') return invalid(`${field} of broker ${brokerId} is empty`)
  }
  return null
}

function acceptRegistration(
  known: BrokerImage | null,
  { clusterId: _, runs, ...broker }: BrokerRegistration,
  storageLost: boolean,
): Accepted {
  const run = runs.at(-1)!
  const former = new Set([...(known === null ? [] : [...known.formerRuns, known.run]), ...runs.slice(0, -1)])
  former.delete(run)
  const formerRuns = [...former].slice(-FORMER_RUN_COUNT_MAX)
  return accepted([{ type: 'broker-registered', ...broker, run, formerRuns, storageLost }], { storageLost })
}

/** Handles a repeated registration of the same run, in which only the addresses can differ. */
function acceptRepeatedRegistration(known: BrokerImage, registration: BrokerRegistration): Decision {
  const { host, port, rack, peerHost, peerPort } = registration
  const isUnchanged =
    known.host === host &&
    known.port === port &&
    known.rack === rack &&
    known.peerHost === peerHost &&
    known.peerPort === peerPort
  const { storageLost } = known
  if (isUnchanged) return accepted([], { storageLost })
  const { clusterId: _, runs: __, ...broker } = registration
  const { run, formerRuns } = known
  return accepted([{ type: 'broker-registered', ...broker, run, formerRuns, storageLost: false }], { storageLost })
}

/** Returns all replicas on a broker. For a controller, this includes its replica of the metadata log. */
function replicasOn(image: MetadataImage, brokerId: number): ReplicaId[] {
  const controller = replicaOnBroker(image.controllers, brokerId)
  const found = controller === undefined ? [] : [controller]
  for (const [, partition] of partitionsOf(image)) {
    found.push(...assignedReplicas(partition).filter((replica) => replica.brokerId === brokerId))
  }
  return found
}

/** Yields all partitions, ordered by topic name. */
function* partitionsOf(image: MetadataImage): Generator<readonly [topic: TopicImage, partition: PartitionImage]> {
  const topics = [...image.topicsByName.values()].sort((left, right) => (left.name < right.name ? -1 : 1))
  for (const topic of topics) {
    for (const partition of topic.partitions) yield [topic, partition]
  }
}

/**
 * Returns an error if a partition of the broker, or the metadata log, would be left without a majority.
 * @param event the cause, for the error message, such as "broker 1 stops".
 */
export function checkQuorums(
  image: MetadataImage,
  brokerId: number,
  isRemaining: (replica: ReplicaId) => boolean,
  event: string,
): StratalogError | null {
  const namesWithoutQuorum: string[] = []
  const losesQuorum = (voters: readonly ReplicaId[]): boolean =>
    replicaOnBroker(voters, brokerId) !== undefined && voters.filter(isRemaining).length < quorumOf(voters.length)
  if (losesQuorum(image.controllers)) namesWithoutQuorum.push('the controllers')
  for (const [{ name }, partition] of partitionsOf(image)) {
    if (possibleVoterSets(partition).some(losesQuorum)) namesWithoutQuorum.push(`${name}-${partition.partition}`)
  }
  if (namesWithoutQuorum.length === 0) return null
  const text = `when ${event}, quorum would be lost for ${joinFirst(namesWithoutQuorum, LISTED_COUNT_MAX)}`
  return new StratalogError('QUORUM_WOULD_BE_LOST', text)
}

/**
 * Returns an error if the broker cannot be emptied. Each of its partitions needs a live majority to copy from, and
 * another broker that can accept the replica.
 */
function checkDecommission(image: MetadataImage, brokerId: number, context: DecisionContext): StratalogError | null {
  if (brokersWith(image, 'active').every((broker) => broker.brokerId === brokerId))
    return new StratalogError(
      'INVALID_REQUEST',
      `broker ${brokerId} is the only one${inActiveSite(image)}`,
      siteAdvice(image),
    )
  const isUp = ({ brokerId: other }: ReplicaId): boolean => {
    const broker = image.brokers.get(other)
    return broker !== undefined && context.isBrokerUp(broker)
  }
  const quorumError =
    checkDeletedTopics(image, brokerId) ??
    checkNoSoleReplicaDown(image, brokerId, isUp) ??
    checkQuorums(image, brokerId, isUp, `broker ${brokerId} is decommissioned`)
  if (quorumError !== null) return quorumError
  const placer = ReplicaPlacer.onLiveBrokers(image, {
    ...context,
    isBrokerUp: (broker) => broker.brokerId !== brokerId && context.isBrokerUp(broker),
  })
  for (const [topic, { partition, replicas, target }] of partitionsOf(image)) {
    const brokerIds = brokerIdsOf(target ?? replicas)
    const awaitsSwitch = brokerIds.some((id) => roleOf(image, id) !== 'active')
    const fits = awaitsSwitch
      ? placer.candidateCount >= brokerIds.length
      : !brokerIds.includes(brokerId) || placer.canReplace(brokerIds, brokerId)
    if (fits) continue
    const text = `partition ${topic.name}-${partition} has ${brokerIds.length} replicas; without broker ${brokerId} there are not enough brokers for them`
    const [unavailable] = membersOf(image).flatMap((each) =>
      brokerIds.includes(each.brokerId) ? [] : (unavailability(each, context) ?? []),
    )
    const hint =
      unavailable === undefined
        ? 'Internal topics keep three replicas. Add a broker first, or restore a backup into a smaller cluster.'
        : `Another broker could take the replica, but ${unavailable}.`
    const advice = siteAdvice(image) ?? (unavailable !== undefined || isInternalTopic(topic.name) ? { hint } : {})
    return new StratalogError('INVALID_REPLICATION_FACTOR', text, { topic: topic.name, partition, ...advice })
  }
  return null
}

function siteAdvice(image: MetadataImage): { readonly hint: string } | undefined {
  const standby = standbySiteOf(image)
  if (standby === null) return undefined
  return {
    hint: `Add a broker to the active site. To remove that site, first run \`${cli`site switch ${standby}`}\`.`,
  }
}

/** A switch does not move deleted topics. Returns an error if one could not be undeleted without this standby broker. */
function checkDeletedTopics(image: MetadataImage, brokerId: number): StratalogError | null {
  if (roleOf(image, brokerId) === 'active') return null
  const leavingIds = [...image.brokers.values()].filter((each) => each.isDecommissioning).map((each) => each.brokerId)
  for (const retained of image.retainedTopics.values()) {
    const survivesWithout = (ids: readonly number[]): boolean =>
      checkRestorable({ ...retained, lostBrokerIds: [...retained.lostBrokerIds, ...ids] }) === null
    if (!survivesWithout(leavingIds) || survivesWithout([...leavingIds, brokerId])) continue
    const { name } = retained.topic
    const text = `topic ${name} was deleted before the site switch, and cannot be undeleted without broker ${brokerId}`
    const hint = `Run \`${cli`topic undelete ${name}`}\` or \`${cli`topic purge ${name}`}\`, or wait until it expires.`
    return new StratalogError('QUORUM_WOULD_BE_LOST', text, { topic: name, hint })
  }
  return null
}

/** An error if the broker is down and has the only replica of a partition, or may have after a move. */
function checkNoSoleReplicaDown(
  image: MetadataImage,
  brokerId: number,
  isUp: (replica: ReplicaId) => boolean,
): StratalogError | null {
  const soleReplicaNames: string[] = []
  const isSoleAndDown = (voters: readonly ReplicaId[]): boolean =>
    voters.length === 1 && voters[0]!.brokerId === brokerId && !isUp(voters[0]!)
  let isAnyMoving = false
  for (const [{ name }, partition] of partitionsOf(image)) {
    if (!possibleVoterSets(partition).some(isSoleAndDown)) continue
    soleReplicaNames.push(`${name}-${partition.partition}`)
    isAnyMoving ||= partition.target !== null
  }
  if (soleReplicaNames.length === 0) return null
  const names = joinFirst(soleReplicaNames, LISTED_COUNT_MAX)
  if (isAnyMoving) {
    const text = `broker ${brokerId} is down and may have the only current replica of ${names}: restart it`
    const hint =
      'If a partition that is being moved has a leader on another broker, run `stratalog partition move-cancel` for it, and try again.'
    return new StratalogError('QUORUM_WOULD_BE_LOST', text, { hint })
  }
  const text = `broker ${brokerId} is down and has the only replica of ${names}: restart it, or delete these topics if their data is not needed`
  return new StratalogError('QUORUM_WOULD_BE_LOST', text, { hint: `The records of ${names} exist on no other broker.` })
}

/** Cancels the moves away from the broker. Those that cannot be cancelled now continue. */
function cancelMovesOffBroker(image: MetadataImage, brokerId: number): MetadataRecord[] {
  return [...partitionsOf(image)].flatMap(([topic, partition]) => {
    const { replicas, target } = partition
    const isMovingAway =
      target !== null &&
      replicaOnBroker(replicas, brokerId) !== undefined &&
      replicaOnBroker(target, brokerId) === undefined
    const records = isMovingAway ? cancellationRecords(image, topic, partition) : []
    return records instanceof StratalogError ? [] : records
  })
}

function clusterIdMismatchError(actual: string, requested: string): StratalogError {
  return new StratalogError('INCONSISTENT_CLUSTER_ID', `this is cluster ${actual}, not ${requested}`)
}

function invalid(message: string): StratalogError {
  return new StratalogError('INVALID_REQUEST', message)
}

/**
 * Returns the records to write with the registration.
 *
 * The first site that a controller or a registered broker names is the active one. Only new brokers can form the
 * standby site, and while it exists, no broker can change or remove its site.
 */
function siteRegistrationRecords(
  image: MetadataImage,
  { brokerId, site }: BrokerRegistration,
): MetadataRecord[] | StratalogError {
  const known = image.brokers.get(brokerId)
  if (known !== undefined && known.site === site) return []
  const { active } = image.sites
  const standby = standbySiteOf(image)
  const refusal = (reason: string): StratalogError => {
    const setting = site === undefined ? 'no broker.site' : `broker.site=${site}`
    const details = { hint: 'See docs/sites.md.', metadata: { key: 'broker.site' } }
    return new StratalogError('INVALID_CONFIG', `broker ${brokerId} has ${setting}, but ${reason}`, details)
  }
  const registered = `it is registered in site ${known?.site}: restore the setting, or decommission the broker and start it with an empty data directory`
  if (standby !== null && known !== undefined) return refusal(registered)
  if (standby !== null && site !== active && site !== standby)
    return refusal(`it must be in one of the cluster's two sites, ${active} and ${standby}`)
  if ((site ?? null) === active) return []
  const others = [...image.brokers.values()].filter((broker) => broker !== known)
  const idsWithoutSite = others.filter((broker) => broker.site === undefined).map((broker) => broker.brokerId)
  const mayVote = known !== undefined || replicaOnBroker(image.controllers, brokerId) !== undefined
  if (mayVote && idsWithoutSite.length === others.length)
    return [{ type: 'sites-changed', sites: { active: site ?? null, switch: null } }]
  if (site === undefined) return []
  if (known?.site !== undefined) return refusal(registered)
  if (mayVote) return refusal(`controllers and existing brokers must be in the active site, ${active}`)
  if (others.length === 0) return new StratalogError('LEADER_NOT_AVAILABLE', 'no controller has registered yet')
  if (idsWithoutSite.length === 0) return []
  return refusal(`these brokers must first be restarted with the name of their site: ${idsWithoutSite.join(', ')}`)
}
