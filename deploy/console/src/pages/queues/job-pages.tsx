/** A list of jobs that the broker returns page by page. */
import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { useSource } from '../../api/source.ts'
import { Section } from '../../parts/section.tsx'
import type { JobContent } from './job-item.tsx'

interface Page<Job> {
  readonly jobs: readonly Job[]
  readonly nextPageToken: string | null
}

type LoadPage<Job> = (request: { readonly count: number; readonly pageToken: string }) => Promise<Page<Job>>

const PAGE_SIZE = 20
/**
 * The maximum number of consecutive empty pages to request. The broker returns an empty page if it reaches its scan
 * limit before it finds a job.
 */
const EMPTY_PAGES_MAX = 10
/** Pages with more characters than this are refreshed less often. */
const LARGE_PAGE_CHARS = 256 * 1024

export function JobPages<Job extends JobContent>({
  name,
  load,
  empty,
  children,
}: {
  /** Identifies the list. */
  readonly name: string
  readonly load: LoadPage<Job>
  /** Shown if the list has no jobs. */
  readonly empty: ComponentChildren
  readonly children: (job: Job) => ComponentChildren
}) {
  const [tokens, setTokens] = useState<readonly string[]>([])
  const token = tokens.at(-1) ?? ''
  const source = useSource(`${name} ${token}`, () => loadNonEmptyPage(load, token), pollIntervalMsOf)
  return (
    <Section source={source} rows={4}>
      {({ jobs, nextPageToken }) => {
        const isOnlyPage = tokens.length === 0 && nextPageToken === null
        return (
          <>
            {jobs.length > 0 && <ol class="jobs">{jobs.map(children)}</ol>}
            {jobs.length === 0 && <div class="empty">{isOnlyPage ? empty : 'No jobs on this page.'}</div>}
            {!isOnlyPage && (
              <div class="actions">
                <button type="button" disabled={tokens.length === 0} onClick={() => setTokens(tokens.slice(0, -1))}>
                  Previous page
                </button>
                <button
                  type="button"
                  disabled={nextPageToken === null}
                  onClick={() => setTokens([...tokens, nextPageToken!])}
                >
                  Next page
                </button>
              </div>
            )}
          </>
        )
      }}
    </Section>
  )
}

async function loadNonEmptyPage<Job>(load: LoadPage<Job>, pageToken: string): Promise<Page<Job>> {
  let page = await load({ count: PAGE_SIZE, pageToken })
  for (let count = 1; page.jobs.length === 0 && page.nextPageToken !== null && count < EMPTY_PAGES_MAX; count++) {
    page = await load({ count: PAGE_SIZE, pageToken: page.nextPageToken })
  }
  return page
}

function pollIntervalMsOf({ jobs }: Page<JobContent>): number {
  const length = jobs.reduce((sum, { value, valueBase64 }) => sum + (value ?? valueBase64 ?? '').length, 0)
  return length > LARGE_PAGE_CHARS ? 30_000 : 5000
}
