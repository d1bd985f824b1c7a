/**
 * Searches a topic's records, newest first, for a limited time. Each partition is scanned by its leader, and a few
 * partitions are scanned concurrently.
 */
import { isStratalogError, type StratalogError } from '@stratalog/proto'
import { parseFilter } from '@stratalog/proto/filter-text'
import type { TopicImage } from '../../metadata/metadata-image.ts'
import { invalidField } from '../invalid-field.ts'
import type { PartitionQuery } from './partition-search.ts'
import { mayHaveMatches } from './record-predicate.ts'
import { decodeCursor, encodeCursor, type SearchCursor } from './search-cursor.ts'
import { type Match, type ScanResult, type SearchPosition, SearchProgress } from './search-progress.ts'

export interface SearchRequest {
  readonly topic: string
  /** See filter-text.ts. */
  readonly filter: string
  /** The cursor from the previous response; null for the first request. */
  readonly cursor: string | null
  /** The search starts at each partition's first offset at or after this time; null = at the partition's end. */
  readonly beforeMs: number | null
  readonly limit: number
  /** Whether to add decoded keys and values to the matches. The filter matches decoded records in any case. */
  readonly decodes?: boolean
}

export interface SearchResponse {
  readonly matches: readonly Match[]
  /** The number of records scanned. */
  readonly recordCount: number
  /** All records after this time were scanned; null if there is no such time. */
  readonly reachedMs: number | null
  /** Null when nothing is left to scan. */
  readonly cursor: string | null
  /** Errors of partitions that were not, or only partly, searched. */
  readonly problems: readonly StratalogError[]
}

/** Scans a partition on its leader. Returns null if live readers had priority for all of `waitMs`. */
export type ScanPartition = (query: PartitionQuery, waitMs: number) => Promise<ScanResult | StratalogError | null>

const SEARCH_MS_MAX = 2_000
const READ_BYTES_MAX = 64 * 1024 * 1024
/** Maximum bytes of matches in a response. */
export const MATCH_BYTES_MAX: number = 4 * 1024 * 1024
/** Maximum bytes of matches from one scan. It is small because the peer connection also carries heartbeats. */
const SCAN_RESPONSE_BYTES_MAX = 512 * 1024
/** Maximum scans in flight. Typically one reads the local disk while the others run on other brokers. */
const CONCURRENT_SCANS = 4
/** Maximum partitions per search. The cursor holds a number for each partition and must fit in a URL. */
const PARTITIONS_MAX = 1_500

export class TopicSearch {
  readonly #scan: ScanPartition

  constructor(scan: ScanPartition) {
    this.#scan = scan
  }

  /** Errors: INVALID_REQUEST; the first partition error if no partition could be searched. */
  async search(topic: TopicImage, request: SearchRequest, signal: AbortSignal): Promise<SearchResponse> {
    const { filter, beforeMs, limit } = request
    const subject = { topicId: topic.topicId, filter, beforeMs }
    const start = startCursorOf(request, topic)
    const progress = new SearchProgress(start.positions, start.reachedMs, { records: limit, bytes: MATCH_BYTES_MAX })
    const limits = { records: limit, bytes: SCAN_RESPONSE_BYTES_MAX }
    await this.#run(progress, { ...subject, topic: topic.name, limits }, signal)
    const { matches, recordCount, reachedMs, positions, problems } = progress
    const [problem] = problems
    if (problem !== undefined && !progress.hasSearched) throw problem
    const cursor = progress.isDone ? null : encodeCursor(subject, { reachedMs, positions })
    return { matches, recordCount, reachedMs, cursor, problems }
  }

  async #run(
    progress: SearchProgress,
    subject: Pick<PartitionQuery, 'topic' | 'topicId' | 'filter' | 'beforeMs' | 'limits'>,
    signal: AbortSignal,
  ): Promise<void> {
    const endMs = performance.now() + SEARCH_MS_MAX
    let readBytes = 0
    const work = async (): Promise<void> => {
      while (!signal.aborted && readBytes < READ_BYTES_MAX) {
        const waitMs = Math.ceil(endMs - performance.now())
        const task = waitMs > 0 ? progress.next() : null
        if (task === null) return
        const scanResult = await this.#scan({ ...subject, ...task, waitMs }, waitMs)
        if (scanResult === null) progress.release(task.partition)
        else if (isStratalogError(scanResult)) progress.fail(task.partition, scanResult)
        else {
          readBytes += scanResult.readBytes
          progress.add(task.partition, scanResult)
        }
      }
    }
    await Promise.all(Array.from({ length: CONCURRENT_SCANS }, work))
  }
}

/** Computes the start positions of the search. Errors: INVALID_REQUEST. */
function startCursorOf(
  { filter, cursor, beforeMs }: SearchRequest,
  { name, topicId, partitions }: TopicImage,
): SearchCursor {
  const terms = parseFilter(filter)
  const previousCursor = cursor === null ? null : decodeCursor({ topicId, filter, beforeMs }, cursor)
  const positions = new Map<number, SearchPosition>(
    partitions.map((_, partition) => {
      const initialPosition = mayHaveMatches(terms, partition) ? 'end' : 'done'
      return [partition, previousCursor?.positions.get(partition) ?? initialPosition]
    }),
  )
  const count = [...positions.values()].filter((position) => position !== 'done').length
  if (count <= PARTITIONS_MAX) return { positions, reachedMs: previousCursor?.reachedMs ?? null }
  const text = `${name} has ${count} partitions to search, and the limit is ${PARTITIONS_MAX}: select fewer with a filter such as p>=0 p<1000`
  throw invalidField('filter', text)
}
