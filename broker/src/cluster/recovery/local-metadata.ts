/** Inspects this broker's replica of the metadata log for a disaster recovery, including its uncommitted end. */
import { StratalogError } from '@stratalog/proto'
import type { MetadataSurvey } from '../../controller/recovery/recovery-types.ts'
import { replayCommitted } from '../../metadata/committed-records.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import { decodeRecords } from '../../metadata/metadata-log.ts'
import type { Partition } from '../../partition/partition.ts'
import { decodeBatches } from '../../replication/log-follower.ts'

const READ_BYTES_MAX = 1024 * 1024

export interface LocalMetadataOptions {
  readonly image: () => MetadataImage
  /** Null while the replica is not open. */
  readonly replica: () => Partition | null
  /** The generation of the stored replica; null if there is none. */
  readonly storedGeneration: () => number | null
}

export class LocalMetadata {
  readonly #options: LocalMetadataOptions

  constructor(options: LocalMetadataOptions) {
    this.#options = options
  }

  /** Errors: LEADER_NOT_AVAILABLE until the replica is open and its image is loaded. */
  assertOpen(): Partition {
    const replica = this.#options.replica()
    if (replica !== null && this.#options.image().clusterId !== null) return replica
    const hint = "See the broker's log. If its metadata log is corrupt, use another surviving broker."
    throw new StratalogError('LEADER_NOT_AVAILABLE', 'this broker has not loaded any cluster metadata', { hint })
  }

  survey(): MetadataSurvey {
    const { image, storedGeneration } = this.#options
    const replica = this.#options.replica()?.survey() ?? null
    const appliedEnd = image().metadataOffset
    const isInLog = replica !== null && appliedEnd > 0 && appliedEnd <= replica.endOffset
    const appliedEpoch = isInLog ? this.epochAt(appliedEnd - 1) : null
    return { generation: storedGeneration() ?? 0, replica, appliedEnd, appliedEpoch }
  }

  epochAt(offset: number): number {
    return this.assertOpen().inspection.epochAt(offset)
  }

  /** Returns the image that results if the log is committed up to `endOffset`. Errors: any error of a read. */
  async imageAt(endOffset: number): Promise<MetadataImage> {
    const { inspection } = this.assertOpen()
    let image = this.#options.image()
    while (image.metadataOffset < endOffset) {
      const { chunks, nextOffset } = await inspection.readUncommitted(image.metadataOffset, endOffset, READ_BYTES_MAX)
      if (nextOffset <= image.metadataOffset) break
      const batches = chunks.flatMap((chunk) => [...decodeBatches(chunk)])
      const records = batches.flatMap((batch) => [...decodeRecords(batch)])
      image = replayCommitted(image, records, nextOffset).image
    }
    return image
  }
}
