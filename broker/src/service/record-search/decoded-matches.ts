/** Decodes records that were found on another broker, which truncates long values. Those are read again in full. */

import { messageOf, type StratalogError } from '@stratalog/proto'
import type { LogRecord } from '@stratalog/proto/records'
import { decodeRecords } from '../plain-records/record-messages.ts'
import type { PartitionRecords, RecordRequest } from '../plain-records/record-types.ts'
import { singleRecordRequest } from '../plain-records/record-types.ts'
import type { DecodedRecord } from '../schemas/records/record-types.ts'
import { truncateDecoded } from './found-record.ts'
import type { Match } from './search-progress.ts'
import type { TopicDecoder } from './topic-decoder.ts'

/** Aborting the signal releases the response's memory. */
export type FetchRecords = (request: RecordRequest, signal: AbortSignal) => Promise<readonly PartitionRecords[]>

export class DecodedMatches {
  readonly #decoder: TopicDecoder
  readonly #topic: string
  readonly #fetch: FetchRecords
  /** The error of a read. Reads are not attempted after it, because each might wait for a timeout. */
  #readError: StratalogError | null = null

  constructor(decoder: TopicDecoder, topic: string, fetch: FetchRecords) {
    this.#decoder = decoder
    this.#topic = topic
    this.#fetch = fetch
  }

  /** Adds the decoded keys and values to the matches. Decoded values are truncated to `bytesMax`. */
  async previews(matches: readonly Match[], bytesMax: number): Promise<Match[]> {
    const previews: Match[] = []
    const needsValue = (record: LogRecord): boolean => this.#decoder.hasSchemaId(record)
    await this.forEach(matches, needsValue, (match, decoded) =>
      previews.push(truncateDecoded(match, decoded, bytesMax)),
    )
    return previews
  }

  /**
   * Calls `visit` with each match and its decoded record, in order.
   * @param needsValue whether a record with a truncated value must be read in full.
   */
  async forEach(
    matches: readonly Match[],
    needsValue: (truncated: LogRecord) => boolean,
    visit: (match: Match, decoded: DecodedRecord) => void,
  ): Promise<void> {
    let index = 0
    const visitAll = async (records: readonly LogRecord[]): Promise<void> => {
      for await (const chunk of this.#decoder.chunks(records)) for (const each of chunk) visit(matches[index++]!, each)
    }
    let complete: LogRecord[] = []
    for (const match of matches) {
      if (match.valueBytes === null || !needsValue(match.record)) {
        complete.push(match.record)
        continue
      }
      await visitAll(complete)
      complete = []
      const memory = new AbortController()
      try {
        const whole = await this.#read(match, memory.signal)
        if (typeof whole !== 'string') await visitAll([whole])
        else visit(matches[index++]!, { ...match.record, decodedValue: { cause: 'unavailable', reason: whole } })
      } finally {
        memory.abort()
      }
    }
    await visitAll(complete)
  }

  /** Returns the whole record, or the reason why it cannot be read. */
  async #read({ partition, record: { offset } }: Match, signal: AbortSignal): Promise<LogRecord | string> {
    try {
      if (this.#readError !== null) throw this.#readError
      const [response] = await this.#fetch(singleRecordRequest(this.#topic, partition, offset), signal)
      if (response!.error !== null) throw response!.error
      const [record] = decodeRecords(response!.records)
      return record?.offset === offset ? record : 'the record has been removed'
    } catch (error) {
      this.#readError = error as StratalogError
      return `the whole value cannot be read: ${messageOf(error)}`
    }
  }
}
