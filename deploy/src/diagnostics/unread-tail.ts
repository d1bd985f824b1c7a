/** Finds records in a data directory that a replay omits because the broker had not yet checkpointed their commit. */
import { directorySource, type ReplaySource } from '@stratalog/consumer'
import { isStratalogError, pluralize, type TopicPartition } from '@stratalog/proto'
import type { Warning } from './warning.ts'

/**
 * Checks for records beyond the broker's checkpoint of committed offsets. That checkpoint lags by about a second, so
 * after a crash, acknowledged records may lie beyond it.
 *
 * @param source the source that reads `directory` up to that checkpoint.
 * @returns a warning, or null if no planned partition has records beyond the checkpoint.
 */
export async function unreadTailWarning(
  directory: string,
  source: ReplaySource,
  planned: readonly (TopicPartition & { readonly endOffset: number })[],
): Promise<Warning | null> {
  const sourceToLogEnd = directorySource(directory, { unsafeToLogEnd: true })
  const tails: string[] = []
  for (const { topic, partition, endOffset } of planned) {
    try {
      const [committed] = await source.bounds([{ topic, partition }])
      // Skip the partition if the replay deliberately ends before the checkpoint, or if a running broker has moved the
      // checkpoint since the replay was planned.
      if (endOffset !== committed!.visibleEnd) continue
      const [written] = await sourceToLogEnd.bounds([{ topic, partition }])
      if (written!.visibleEnd > endOffset) tails.push(`${topic}-${partition} from offset ${endOffset}`)
    } catch (error) {
      // Ignore an unreadable partition here, because the replay itself will report it.
      if (!isStratalogError(error)) throw error
    }
  }
  if (tails.length === 0) return null
  return {
    code: 'TAIL_NOT_READ',
    message: `${pluralize(tails.length, 'partition')} had records that the broker had not recorded as committed, such as ${tails[0]}`,
    hint: 'after a crash they may have been acknowledged: --unsafe-to-log-end reads them too',
  }
}
