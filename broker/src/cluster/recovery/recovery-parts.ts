/** Connects the components with which a broker plans a disaster recovery, and takes over the metadata log. */
import type { TopicDefaults } from '../../config/topic-config.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import type { Partition } from '../../partition/partition.ts'
import type { PartitionContext } from '../../partition/partition-types.ts'
import type { PeerNetwork } from '../../peer/peer-network.ts'
import type { ReportedProblem } from '../../runtime/reported-problem.ts'
import { reported } from '../../runtime/reported-problem.ts'
import type { BrokerContext } from '../broker-context.ts'
import { MetadataReplica } from '../metadata-replica.ts'
import type { QuorumMember } from '../quorum-member.ts'
import { HistorySurveys } from './history-surveys.ts'
import { LocalMetadata } from './local-metadata.ts'
import { RecoveryPlanning } from './recovery-planning.ts'
import { SurvivorSurvey } from './survivor-survey.ts'

export interface RecoveryParts {
  readonly planning: RecoveryPlanning
  readonly quorumMember: Pick<QuorumMember, 'takeOverMetadata'>
}

export interface RecoveryPartsOptions {
  readonly quorumMember: QuorumMember
  readonly environment: PartitionContext
  readonly network: Pick<PeerNetwork, 'isUp'>
  readonly topicDefaults: TopicDefaults
}

export function createRecoveryParts(context: BrokerContext, options: RecoveryPartsOptions): RecoveryParts {
  const { quorumMember, environment, network, topicDefaults } = options
  const metadata = new LocalMetadata({
    image: context.image,
    replica: () => quorumMember.partitionIfOpen,
    storedGeneration: () => MetadataReplica.storedGeneration(environment),
  })
  const survey = new SurvivorSurvey(context, {
    topicDefaults,
    surveyMetadata: () => metadata.survey(),
    isUp: (brokerId) => network.isUp(brokerId),
  })
  const histories = new HistorySurveys(context.requests, topicDefaults)
  const planning = new RecoveryPlanning(context, {
    survey,
    histories,
    metadata,
    controller: () => quorumMember.controller,
  })
  return { planning, quorumMember }
}

/**
 * Returns the problems for the health report.
 * @param metadataReplica this broker's replica of the metadata log; null if it is not open.
 */
export function recoveryProblems(
  image: MetadataImage,
  brokerId: number,
  metadataReplica: Partition | null,
): ReportedProblem[] {
  const isPending = [...image.topicsById.values()].some(({ partitions }) =>
    partitions.some(({ recovery }) => recovery?.isPending),
  )
  const knownGeneration = image.brokers.get(brokerId)?.metadataGeneration ?? 0
  const isTakenOver = metadataReplica?.isServing === true && metadataReplica.describe().generation > knownGeneration
  if (!isPending && !isTakenOver) return []
  return reported(
    'recovery-incomplete',
    'a recovery is not complete: if it was interrupted, run `stratalog cluster recover` again',
  )
}
