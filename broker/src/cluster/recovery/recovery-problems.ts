/** Reports an interrupted disaster recovery. */

import type { MetadataImage } from '../../metadata/metadata-image.ts'
import type { Partition } from '../../partition/partition.ts'
import type { ReportedProblem } from '../../runtime/reported-problem.ts'
import { reported } from '../../runtime/reported-problem.ts'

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
