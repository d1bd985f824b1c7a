/** Builds the metadata image from the files of this broker's replica of the metadata log, before it is opened. */
import type { FileSystem } from '../storage/file-system.ts'
import { replayCommitted } from './committed-records.ts'
import { type MetadataBatch, readMetadataFiles } from './metadata-files.ts'
import { EMPTY_IMAGE, type MetadataImage } from './metadata-image.ts'

/** Batches are applied in groups, because each replay copies the image. */
const REPLAY_BATCH_COUNT = 1000

export interface RebuiltImage {
  readonly image: MetadataImage
  /** The image if all readable batches are committed. */
  readonly latestImage: MetadataImage
  /** Describes each command that was skipped; see committed-records.ts. */
  readonly contradictions: readonly string[]
  /** The exclusive end of the readable batches. */
  readonly logEnd: number
  /** The ids of the broker's starts that the log names, oldest first. */
  readonly runs: readonly string[]
}

/**
 * Errors: MetadataError, file system errors.
 * @param committedEnd the offset up to which to apply the log. If null, all batches but the last are applied. They are
 * committed, because a controller appends a batch only after it has applied all earlier ones.
 */
export async function rebuildImage(
  fileSystem: FileSystem,
  directory: string,
  { brokerId, committedEnd }: { readonly brokerId: number; readonly committedEnd: number | null },
): Promise<RebuiltImage> {
  let image = EMPTY_IMAGE
  let logEnd = 0
  const contradictions: string[] = []
  const runs: string[] = []
  const apply = (batches: readonly MetadataBatch[]): void => {
    if (batches.length === 0) return
    const records = batches.flatMap((batch) => batch.records)
    const replayed = replayCommitted(image, records, batches.at(-1)!.endOffset)
    image = replayed.image
    contradictions.push(...replayed.contradictions)
  }
  const pending: MetadataBatch[] = []
  for await (const batch of readMetadataFiles(fileSystem, directory)) {
    logEnd = batch.endOffset
    if (batch.records.length === 0 || logEnd > (committedEnd ?? logEnd)) continue
    if (pending.length >= REPLAY_BATCH_COUNT) apply(pending.splice(0))
    pending.push(batch)
    for (const record of batch.records)
      if (record.type === 'broker-registered' && record.brokerId === brokerId) runs.push(record.run)
  }
  const undecided = committedEnd === null ? pending.pop() : undefined
  apply(pending)
  const latestImage = replayCommitted(image, undecided?.records ?? [], logEnd).image
  return { image, latestImage, contradictions, logEnd, runs }
}
