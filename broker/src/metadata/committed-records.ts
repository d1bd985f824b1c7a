/**
 * Applies committed metadata records, some of which may contradict earlier ones. No I/O.
 *
 * A controller whose image was incomplete can have committed such records, for example a second creation of a topic. The
 * earlier records win. The whole command of a contradictory record is skipped, and so is any later command that depends
 * on it. That decision uses only the log, so every broker reaches the same image.
 */
import { InvariantError } from '@stratalog/proto'
import { replay } from './apply-records.ts'
import type { MetadataImage } from './metadata-image.ts'
import type { MetadataRecord } from './metadata-records.ts'

export interface CommittedReplay {
  readonly image: MetadataImage
  /** The records that took effect. */
  readonly records: readonly MetadataRecord[]
  /** Describes each skipped command. */
  readonly contradictions: readonly string[]
}

/** @param metadataOffset exclusive end offset of the records, which are whole batches. */
export function replayCommitted(
  before: MetadataImage,
  records: readonly MetadataRecord[],
  metadataOffset: number,
): CommittedReplay {
  try {
    return { image: replay(before, records, metadataOffset), records, contradictions: [] }
  } catch (error) {
    if (!(error instanceof InvariantError)) throw error
    const commandEnds = records
      .slice(0, -1)
      .flatMap(({ type }, index) => (type === 'command-executed' ? index + 1 : []))
    const middle = commandEnds[commandEnds.length >> 1]
    if (middle === undefined) {
      const contradiction = `${records[0]!.type} (${error.message})`
      return { image: { ...before, metadataOffset }, records: [], contradictions: [contradiction] }
    }
    // Bisect, because each replay copies the image.
    const first = replayCommitted(before, records.slice(0, middle), metadataOffset)
    const second = replayCommitted(first.image, records.slice(middle), metadataOffset)
    return {
      image: second.image,
      records: [...first.records, ...second.records],
      contradictions: [...first.contradictions, ...second.contradictions],
    }
  }
}

/** Describes a skipped command for operators. */
export function contradictionNotice(contradiction: string): string {
  return `a metadata change that contradicts earlier ones was skipped: ${contradiction}`
}
