/** Finds the records of a topic that a data directory does not have, or does not know to be committed. */
import { setTimeout as delay } from 'node:timers/promises'
import { joinFirst } from '@stratalog/proto'
import type { Omission, SourceTopic } from '../source.ts'
import type { DataDirectory } from './data-directory.ts'
import { partitionState, visibleBounds } from './partition-bounds.ts'
import { readStoredTopic } from './stored-topic.ts'

/** A running broker records its committed offsets once a second. */
const COMMIT_WAIT_MS = 3000
const POLL_INTERVAL_MS = 100
const LISTED_PARTITION_COUNT_MAX = 20

export async function directoryOmissions(
  dataDir: DataDirectory,
  { topic, topicId, partitions }: SourceTopic,
  selected: readonly number[],
  unsafeToLogEnd: boolean,
): Promise<Omission[]> {
  const stored = await readStoredTopic(dataDir.path, topicId)
  const present = new Set(partitions)
  const count = Math.max(stored?.partitionCount ?? 0, partitions.at(-1)! + 1)
  const absent = Array.from({ length: count }, (_, partition) => partition).filter((each) => !present.has(each))
  const list = (numbers: readonly number[]): string => joinFirst(numbers.map(String), LISTED_PARTITION_COUNT_MAX)
  const lack = {
    reason: `${dataDir.path} lacks the partitions ${list(absent)} of ${topic}, and has only ${list(partitions)}`,
    hint: "Read the cluster or a backup, or each broker's data directory in turn.",
  }
  const omissions = absent.map((partition): Omission => {
    return { kind: 'partition', topic, partition, startOffset: 0, endOffset: Infinity, ...lack }
  })
  const settings = { ...stored?.inheritedConfigs, ...stored?.configs }
  const isTiered = settings['remote.storage.enable'] === 'true' && !settings['cleanup.policy']?.includes('compact')
  for (const partition of selected) {
    const found = await dataDir.partition(topic, partition)
    // A new replica gets its line with the next update.
    for (let waitedMs = 0; !unsafeToLogEnd && waitedMs < COMMIT_WAIT_MS; waitedMs += POLL_INTERVAL_MS) {
      if ((await dataDir.committed(found)) !== null) break
      await delay(POLL_INTERVAL_MS)
    }
    const { logStartOffset, visibleEnd: endOffset } = await visibleBounds(await partitionState(dataDir, found, true))
    if (isTiered && logStartOffset > 0) {
      const reason = `${topic} is tiered, and ${dataDir.path} has partition ${partition} only from offset ${logStartOffset} on`
      const hint = 'Read the cluster or its bucket.'
      omissions.push({ kind: 'head', topic, partition, startOffset: 0, endOffset: logStartOffset, reason, hint })
    }
    const { visibleEnd: startOffset } = await visibleBounds(await partitionState(dataDir, found, unsafeToLogEnd))
    if (startOffset >= endOffset) continue
    const reason = `${dataDir.path} has committed records of ${topic}-${partition} only up to offset ${startOffset}, but those up to ${endOffset} may have been acknowledged`
    const hint = 'Start the broker, or read all that its files have with unsafeToLogEnd.'
    omissions.push({ kind: 'tail', topic, partition, startOffset, endOffset, waitMs: COMMIT_WAIT_MS, reason, hint })
  }
  return omissions
}
