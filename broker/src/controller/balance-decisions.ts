/**
 * The controller's decisions on cluster balancing, as pure functions from a command to metadata records. A balancing
 * *round* lasts from a request until the cluster is balanced, and consists of partition moves.
 */
import { StratalogError } from '@stratalog/proto'
import { featureGate } from '../config/feature-levels.ts'
import { type BalanceRecord, partitionKey } from '../metadata/balance-image.ts'
import type { MetadataImage } from '../metadata/metadata-image.ts'
import type { MetadataRecord } from '../metadata/metadata-records.ts'
import { accepted, type CommandOf, type Decision, type DecisionContext } from './commands.ts'
import { decideMovePartition } from './move-decisions.ts'

/** Starts a balancing round on explicit request. Rounds also start when a broker joins or leaves. */
export function decideRequestBalancing(image: MetadataImage): Decision {
  if (image.balance.isPaused) {
    const hint = 'Resume it first: `stratalog cluster balance --resume`.'
    return new StratalogError('INVALID_REQUEST', 'balancing is paused', { hint })
  }
  return accepted([{ type: 'balancing-requested' }])
}

export function decidePauseBalancing(image: MetadataImage, { paused }: CommandOf<'pause-balancing'>): Decision {
  return accepted(image.balance.isPaused === paused ? [] : [{ type: 'balancing-paused', paused }])
}

/**
 * Starts the planned partition moves. Skips partitions that changed since the plan was made. Starts nothing if
 * balancing is paused or no round is in progress.
 * The command's result is `startedCount`.
 */
export function decideBalancePartitions(
  image: MetadataImage,
  { steps }: CommandOf<'balance-partitions'>,
  context: DecisionContext,
): Decision {
  const { isPaused, isUnderWay: isInProgress, kept: excludedPartitions } = image.balance
  const records: MetadataRecord[] = []
  const moved = new Set<string>()
  for (const { topic, partition, from, to } of isPaused || !isInProgress ? [] : steps) {
    const topicImage = image.topicsByName.get(topic)
    const current = topicImage?.partitions[partition]
    if (topicImage === undefined || current === undefined || current.target !== null) continue
    const key = partitionKey({ topicId: topicImage.topicId, partition })
    if (excludedPartitions.has(key) || moved.has(key)) continue
    const isAsPlanned =
      current.replicas.length === from.length && current.replicas.every(({ brokerId }, i) => brokerId === from[i])
    if (!isAsPlanned) continue
    const move = decideMovePartition(image, { type: 'move-partition', topic, partition, brokerIds: to }, context)
    if (move instanceof StratalogError) continue
    records.push(...move.records)
    moved.add(key)
  }
  return accepted(records, { startedCount: records.length })
}

/** Ends the round. Writes no records if another round was requested after the cluster was found to be balanced. */
export function decideCompleteBalancing(
  image: MetadataImage,
  { requestCount }: CommandOf<'complete-balancing'>,
): Decision {
  const { balance } = image
  const isCurrent = balance.isUnderWay && balance.requestCount === requestCount
  return accepted(isCurrent ? [{ type: 'balancing-completed' }] : [])
}

/**
 * Decides on a manual move. During a balancing round, the manual move replaces any move of that partition in progress,
 * and the partition is excluded from the rest of the round.
 */
export function decideManualMove(
  image: MetadataImage,
  command: CommandOf<'move-partition'>,
  context: DecisionContext,
): Decision {
  const topicId = image.topicsByName.get(command.topic)?.topicId ?? ''
  const partitionRef = { topicId, partition: command.partition }
  // `kept` holds the partitions that are already excluded from the round.
  const overridesRound = image.balance.isUnderWay && !image.balance.kept.has(partitionKey(partitionRef))
  const decision = decideMovePartition(image, command, context, overridesRound)
  if (!overridesRound || decision instanceof StratalogError) return decision
  return accepted([...decision.records, { type: 'balancing-excluded', ...partitionRef }], decision.result)
}

/**
 * Returns the records that start a round after a broker joined or left; none if there are no topics or the feature
 * level is too low for balancing.
 */
export function balancingRequestRecords({ featureLevel, topicsById }: MetadataImage): readonly BalanceRecord[] {
  const isPossible = topicsById.size > 0 && featureGate(() => featureLevel).allows('balancing')
  return isPossible ? [{ type: 'balancing-requested' }] : []
}
