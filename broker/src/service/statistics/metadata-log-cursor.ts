/** Reads the commands in the metadata log with their time and user, resuming where the previous read ended. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { decodeBatchSync, iterateBatches } from '@stratalog/proto/records'
import type { ControllerClient } from '../../controller/controller-client.ts'
import { decodeMetadataRecord } from '../../metadata/metadata-codec.ts'
import { USER_HEADER } from '../../metadata/metadata-log.ts'
import type { MetadataRecord } from '../../metadata/metadata-records.ts'

export type MetadataLogSource = Pick<ControllerClient, 'image' | 'readMetadataLog'>

export interface LoggedCommand {
  readonly records: readonly MetadataRecord[]
  /** ms since 1970; null for records of releases that wrote no timestamp. */
  readonly atMs: number | null
  readonly user: string | null
}

/** The log is read in steps of this size, and other work may run between the steps. */
const READ_BYTES = 128 * 1024

export class MetadataLogCursor {
  readonly #types: readonly string[] | null
  #nextOffset: number
  /** The records of a command that continues in the next batch. */
  #pendingRecords: MetadataRecord[] = []

  /** @param types if given, parts of the log that have no record of these types are skipped without being decoded. */
  constructor(startOffset: number, types: readonly MetadataRecord['type'][] | null = null) {
    this.#nextOffset = startOffset
    this.#types = types
  }

  /** Whether exactly the commands below this offset have been read. */
  isAt(offset: number): boolean {
    return this.#nextOffset === offset && this.#pendingRecords.length === 0
  }

  /** Must not be called again before it has resolved. Errors: those of reading the log. */
  async readToEnd(source: () => MetadataLogSource, onCommand: (command: LoggedCommand) => void): Promise<void> {
    while (this.#nextOffset < source().image.metadataOffset) {
      const { chunks, nextOffset } = await source().readMetadataLog(this.#nextOffset, READ_BYTES)
      for (const chunk of chunks) if (this.#isNeeded(chunk)) this.#decode(chunk, onCommand)
      if (nextOffset === this.#nextOffset) break
      this.#nextOffset = nextOffset
      if (nextOffset < source().image.metadataOffset) await nextTurn()
    }
  }

  /** Metadata records are uncompressed JSON, so a chunk contains the type of each of its records. */
  #isNeeded(chunk: Buffer): boolean {
    return this.#types === null || this.#pendingRecords.length > 0 || this.#types.some((type) => chunk.includes(type))
  }

  #decode(chunk: Buffer, onCommand: (command: LoggedCommand) => void): void {
    for (const batch of iterateBatches(chunk)) {
      for (const { value, offset, timestamp, headers } of decodeBatchSync(chunk, batch.position)) {
        if (value === null || offset < this.#nextOffset) continue
        const record = decodeMetadataRecord(value, `the metadata log at offset ${offset}`)
        this.#pendingRecords.push(record)
        if (record.type !== 'command-executed') continue
        const user = headers.find(({ key }) => key.toString() === USER_HEADER)?.value?.toString() ?? null
        onCommand({ records: this.#pendingRecords, atMs: timestamp < 0 ? null : timestamp, user })
        this.#pendingRecords = []
      }
    }
  }
}
