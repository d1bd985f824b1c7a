/** Reports an interrupted disaster recovery, and the redundancy that the cluster has not regained since a recovery. */

import { pluralize } from '@stratalog/proto'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import { isInternalTopic } from '../../metadata/topic-name.ts'
import type { Partition } from '../../partition/partition.ts'
import type { ReportedProblem } from '../../runtime/reported-problem.ts'

/**
 * Returns the problems for the health report.
 * @param metadataReplica this broker's replica of the metadata log; null if it is not open.
 */
export function recoveryProblems(
  image: MetadataImage,
  brokerId: number,
  metadataReplica: Partition | null,
): ReportedProblem[] {
  let isPending = false
  let shortCount = 0
  for (const { name, partitions } of image.topicsById.values()) {
    for (const { recovery, wantedReplicaCount } of partitions) {
      isPending ||= recovery?.isPending === true
      // Internal topics get as many replicas as there are brokers for, so an operator cannot accept fewer.
      if (wantedReplicaCount !== undefined && !isInternalTopic(name)) shortCount++
    }
  }
  const knownGeneration = image.brokers.get(brokerId)?.metadataGeneration ?? 0
  const isTakenOver = metadataReplica?.isServing === true && metadataReplica.describe().generation > knownGeneration
  const problems: ReportedProblem[] = []
  if (isPending || isTakenOver)
    problems.push({
      kind: 'recovery-incomplete',
      text: 'a recovery is not complete: if it was interrupted, run `stratalog cluster recover` again',
    })
  if (shortCount > 0) {
    problems.push({
      kind: 'replicas-lacking',
      text: `${pluralize(shortCount, 'partition')} ${shortCount === 1 ? 'has' : 'have'} fewer replicas since a recovery: replicas are added as brokers join, unless you lower the topic's replication factor`,
    })
  }
  return problems
}
