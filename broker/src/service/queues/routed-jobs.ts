/** Finds the first job of a partition that no binding selects. Such a job waits for the queue's own group. */
import { optionsOf } from '../../coordinator/queues/job-options.ts'
import type { GroupControls } from '../../coordinator/queues/queue-types.ts'
import { compileRoute } from '../../coordinator/queues/routes.ts'
import { JobReader, type JobReaderOptions, READ_COUNT_MAX, type ReadJob } from './job-reader.ts'

export interface RoutedRange {
  readonly routes: readonly GroupControls[]
  readonly partition: number
  readonly startOffset: number
  readonly endOffset: number
  /** Default: no limit. */
  readonly readCountMax?: number
}

/** Returns the job's offset, or null if all jobs that were read are routed. Errors: as for JobReader.readFrom. */
export async function findUnroutedJob(options: JobReaderOptions, range: RoutedRange): Promise<number | null> {
  const { routes, partition, startOffset, endOffset, readCountMax = Number.POSITIVE_INFINITY } = range
  const { name } = options.topic
  const reader = new JobReader(options, new AbortController().signal)
  const matchers = routes.map((controls) => compileRoute(controls, partition))
  const isUnrouted = ({ offset, content }: ReadJob): boolean => {
    const onlyGroup = optionsOf(content, name)?.onlyGroup ?? null
    return onlyGroup === null ? !matchers.some((matches) => matches(offset, content)) : onlyGroup === name
  }
  for (let [position, count] = [startOffset, 0]; position < endOffset && count < readCountMax; count++) {
    const { jobs, nextOffset } = await reader.readFrom(partition, position, READ_COUNT_MAX)
    const offset = jobs.find(isUnrouted)?.offset
    if (offset !== undefined) return offset < endOffset ? offset : null
    // A new leader may not show all committed jobs yet.
    if (nextOffset <= position) return Number.isFinite(endOffset) ? position : null
    position = nextOffset
  }
  return null
}
