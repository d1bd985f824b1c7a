/** Reports where the cluster differs from its desired state, and what the planner waits for. Pure. */

import { pluralize } from '@stratalog/proto'
import { cli } from '@stratalog/proto/terminal-text'
import { surveyOf } from '../../cluster/balance-survey.ts'
import type { BrokerStatus, PartitionStatus, QuorumStatus } from '../../cluster/cluster-types.ts'
import type { PlacementContext } from '../../controller/commands.ts'
import { desiredControllerCount } from '../../controller/intent.ts'
import { unavailability } from '../../controller/placement.ts'
import type { Difference } from '../../controller/planner/plan.ts'
import { PAUSED } from '../../controller/planner/plan.ts'
import { planCluster } from '../../controller/planner/planner.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import { replicaOnBroker } from '../../metadata/metadata-image.ts'
import { joinNames } from '../format-text.ts'
import { hasFullDisk } from './partition-causes.ts'
import type { Problem } from './problem.ts'

export function intentProblems(
  image: MetadataImage,
  brokers: readonly BrokerStatus[],
  partitions: readonly PartitionStatus[],
  quorum: QuorumStatus | null,
): Problem[] {
  const byId = new Map(brokers.map((status) => [status.brokerId, status]))
  const context: PlacementContext = {
    isBrokerUp: ({ brokerId }) => byId.get(brokerId)?.isUp === true,
    hasDiskSpace: (brokerId) => !byId.has(brokerId) || !hasFullDisk(byId.get(brokerId)!),
    hasDiskFault: (brokerId) => byId.get(brokerId)?.report?.health.diskFault !== undefined,
  }
  const { differences } = planCluster(image, context, {
    quorum: quorum?.voters.filter(({ role }) => role !== 'missing'),
    reports: {
      activeSite: surveyOf({ image, brokers, partitions, abandonedBrokerId: null }),
      hasCaughtUp: () => false,
    },
    // Without free moves, no time is spent on choosing any.
    movesMax: 0,
  })
  const explained = differences.map((each) => ({
    ...each,
    obstacle: each.obstacle ?? moveObstacle(image, each, context),
  }))
  const byCause = Map.groupBy(explained, ({ kind, obstacle }) => `${kind} ${obstacle}`)
  return Array.from(byCause.values(), (group) => problemOf(image, group))
}

/** Says why the partition's move in progress cannot complete; null if it can, or there is none. */
function moveObstacle(image: MetadataImage, { place }: Difference, context: PlacementContext): string | null {
  const partition = place && image.topicsByName.get(place.topic)?.partitions[place.partition]
  for (const { brokerId } of partition?.target ?? []) {
    const broker = image.brokers.get(brokerId)
    if (broker === undefined || replicaOnBroker(partition!.replicas, brokerId) !== undefined) continue
    // A move that has started continues onto a drained broker.
    const reason = unavailability({ ...broker, isDrained: false, isDecommissioning: false }, context)
    if (reason !== null) return reason
  }
  return null
}

/** @param group differences with the same kind and obstacle. */
function problemOf(image: MetadataImage, group: readonly Difference[]): Problem {
  const { kind, obstacle, place } = group[0]!
  const topics = [...new Set(group.flatMap((each) => each.place?.topic ?? []))]
  const subject = `${pluralize(group.length, 'partition')} of ${joinNames(topics, 3)} ${group.length === 1 ? 'has' : 'have'}`
  const { title, advice, command } = {
    controllers: {
      title: `The cluster does not have ${pluralize(desiredControllerCount(image), 'controller')} in the desired places`,
      advice: '',
      command: 'stratalog cluster quorum',
    },
    replicas: {
      title: `${subject} fewer replicas than desired`,
      advice: " Replicas are added as brokers become available, unless you lower the topic's replication factor.",
      command: cli`topic describe ${topics[0]!}`,
    },
    spread: {
      title: `${subject} replicas that needlessly share a rack, host or disk`,
      advice: '',
      command: cli`topic describe ${topics[0]!}`,
    },
    evacuation: {
      title: `${subject} a replica on a broker that is being decommissioned`,
      advice: ' `stratalog broker decommission ID --cancel` keeps the broker.',
      command: 'stratalog broker list',
    },
  }[kind]
  return {
    kind: 'intent-unmet',
    consequence: obstacle === null || kind === 'evacuation' ? 'degraded' : 'at-risk',
    title,
    text:
      obstacle === null
        ? 'The cluster is correcting this.'
        : `The cluster waits because ${obstacle}.${obstacle === PAUSED ? '' : advice}`,
    sinceAtMs: null,
    place: group.length === 1 && place !== undefined ? place : {},
    command: obstacle === PAUSED ? 'stratalog cluster balance --resume' : command,
  }
}
