/** Finds the jobs of a partition that no binding selects. Such a job waits for the queue's own group. */
import type { FinishedRange } from '../../coordinator/consumer-groups/group-queues.ts'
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
  const reader = new JobReader(options, new AbortController().signal)
  const isUnrouted = unroutedTest(options.topic.name, routes, partition)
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

/** Counts the jobs from the range's start up to the returned end, which is at most the range's. Errors: likewise. */
export async function countUnroutedJobs(
  options: JobReaderOptions,
  { routes, partition, startOffset, endOffset }: RoutedRange,
): Promise<FinishedRange> {
  const reader = new JobReader(options, new AbortController().signal)
  const isUnrouted = unroutedTest(options.topic.name, routes, partition)
  let [position, openCount] = [startOffset, 0]
  while (position < endOffset) {
    const { jobs, nextOffset } = await reader.readFrom(partition, position, READ_COUNT_MAX)
    if (nextOffset <= position) break
    openCount += jobs.filter((job) => job.offset < endOffset && isUnrouted(job)).length
    position = Math.min(nextOffset, endOffset)
  }
  return { endOffset: position, openCount }
}

function unroutedTest(queue: string, routes: RoutedRange['routes'], partition: number): (job: ReadJob) => boolean {
  const matchers = routes.map((controls) => compileRoute(controls, partition))
  return ({ offset, content }) => {
    const onlyGroup = optionsOf(content, queue)?.onlyGroup ?? null
    return onlyGroup === null ? !matchers.some((matches) => matches(offset, content)) : onlyGroup === queue
  }
}
