/**
 * The controller's decisions on cluster balancing, as pure functions from a command to metadata records. A balancing
 * *round* lasts from a request until the cluster is balanced, and consists of partition moves.
 */

import { StratalogError } from '@stratalog/proto'
import { type BalanceRecord, partitionKey } from '../metadata/balance-image.ts'
import type { BrokerImage, MetadataImage } from '../metadata/metadata-image.ts'
import { accepted, type CommandOf, type Decision, type DecisionContext } from './commands.ts'
import { intentRecords } from './intent.ts'
import { decideMovePartition } from './move-decisions.ts'

/**
 * Starts a balancing round on explicit request, which also ends all manual placements. Rounds that start because a broker
 * joins or leaves keep them.
 */
export function decideRequestBalancing(image: MetadataImage): Decision {
  if (image.balance.isPaused) {
    const hint = 'Resume it first: `stratalog cluster balance --resume`.'
    return new StratalogError('INVALID_REQUEST', 'balancing is paused', { hint })
  }
  const releases = [...image.topicsById.values()].flatMap((topic) => {
    const manual = topic.partitions.filter(({ placement }) => placement === 'manual')
    return intentRecords(topic, manual, { placement: 'spread' })
  })
  return accepted([...releases, { type: 'balancing-requested' }])
}

export function decidePauseBalancing(image: MetadataImage, { paused }: CommandOf<'pause-balancing'>): Decision {
  return accepted(image.balance.isPaused === paused ? [] : [{ type: 'balancing-paused', paused }])
}

/**
 * Decides on a manual move, whose brokers become the partition's intent. It replaces a move that the planner has started
 * by itself. During a balancing round, the partition is excluded from the rest of the round.
 */
export function decideManualMove(
  image: MetadataImage,
  command: CommandOf<'move-partition'>,
  context: DecisionContext,
): Decision {
  const topic = image.topicsByName.get(command.topic)
  const partition = topic?.partitions[command.partition]
  const partitionRef = { topicId: topic?.topicId ?? '', partition: command.partition }
  // `kept` holds the partitions that are already excluded from the round.
  const overridesRound = image.balance.isUnderWay && !image.balance.kept.has(partitionKey(partitionRef))
  const decision = decideMovePartition(image, command, context, overridesRound || partition?.placement === 'spread')
  if (decision instanceof StratalogError) return decision
  const intent = { replicationFactor: command.brokerIds.length, placement: 'manual' } as const
  return accepted([
    ...decision.records,
    ...intentRecords(topic!, [partition!], intent),
    ...(overridesRound ? [{ type: 'balancing-excluded', ...partitionRef } as const] : []),
  ])
}

/**
 * Returns the records that start a round after a broker has changed. There are none without topics, below the feature
 * level of balancing, or for the standby site, which is balanced without rounds.
 */
export function balancingRequestRecords(
  { topicsById, sites }: MetadataImage,
  { site }: Pick<BrokerImage, 'site'> = {},
): readonly BalanceRecord[] {
  const isPossible = topicsById.size > 0
  return isPossible && (site === undefined || site === sites.active) ? [{ type: 'balancing-requested' }] : []
}
