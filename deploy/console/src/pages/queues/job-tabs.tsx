/** The tabs of a queue that list jobs. Each can also look up one job by its id. */
import type { JobEntry } from '@stratalog/proto/http-api'
import type { ComponentChildren } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { deadLetterTopicOf, openRetryAll, type QueueTarget } from '../../actions/queue-actions.tsx'
import { callApi } from '../../api/client.ts'
import { mayDoOnTopic } from '../../api/session.ts'
import { useApi, useSource } from '../../api/source.ts'
import { replaceQuery, route } from '../../frame/router.ts'
import { SectionHead } from '../../parts/basics.tsx'
import { Button, Pager, SearchInput } from '../../parts/controls.tsx'
import { ErrorMessage, Section } from '../../parts/section.tsx'
import { CliCommand } from '../../parts/shell.tsx'
import type { JobContent } from './job-item.tsx'
import { DeadLetter, ScheduledJob, UnfinishedJob } from './job-kinds.tsx'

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

const EMPTY_TEXTS = {
  ready: 'No job is waiting for a worker. Put one with:',
  taken: 'No worker holds a job.',
  delayed: 'No job is waiting for a retry.',
}

export function Jobs({ target, state }: { readonly target: QueueTarget; readonly state: JobEntry['state'] }) {
  const { queue, group } = target
  const renderJob = (job: JobEntry) => <UnfinishedJob key={job.id} target={target} job={job} />
  const empty = (
    <>
      <p>{EMPTY_TEXTS[state]}</p>
      {state === 'ready' && <CliCommand words={['queue', 'put', [queue, 'JOB']]} />}
    </>
  )
  return (
    <Lookup target={target} renderJob={renderJob}>
      <h2 class="sr">Jobs</h2>
      <JobPages
        name={`jobs ${queue} ${state} ${group}`}
        load={(page) => callApi('listJobs', { queue, group, state, ...page })}
        empty={empty}
      >
        {renderJob}
      </JobPages>
    </Lookup>
  )
}

export function Scheduled({ target }: { readonly target: QueueTarget }) {
  const { queue } = target
  const section = (title: string, operation: 'listSchedules' | 'listDelayedJobs') => (
    <>
      <SectionHead title={title} />
      <JobPages
        name={`${operation} ${queue}`}
        load={(page) => callApi(operation, { queue, ...page })}
        empty={`No ${title.toLowerCase()}.`}
      >
        {(job) => <ScheduledJob key={job.id} target={target} job={job} />}
      </JobPages>
    </>
  )
  return (
    <Lookup target={target} renderJob={(job) => <UnfinishedJob target={target} job={job} />}>
      {section('Schedules', 'listSchedules')}
      {section('Delayed jobs', 'listDelayedJobs')}
    </Lookup>
  )
}

/** Lists the dead letters of all groups. */
export function DeadLetters({ target, count }: { readonly target: QueueTarget; readonly count: number }) {
  const deadTopicName = deadLetterTopicOf(target.queue)
  const deadTopic = useApi('describeTopic', { topic: deadTopicName }, 0).data.value
  const renderJob = (job: JobEntry) => <DeadLetter key={job.id} target={target} deadTopic={deadTopic} job={job} />
  const retryAllButton = count > 0 && mayDoOnTopic(deadTopic, 'read') && mayDoOnTopic(target.topic, 'write') && (
    <Button text="Retry all…" onClick={() => openRetryAll(target.queue, count)} />
  )
  return (
    <Lookup
      target={{ queue: deadTopicName, group: deadTopicName, topic: deadTopic }}
      renderJob={renderJob}
      tools={retryAllButton}
    >
      <h2 class="sr">Dead letters</h2>
      <JobPages
        name={`dead ${deadTopicName}`}
        load={(page) => callApi('listJobs', { queue: deadTopicName, ...page })}
        empty="No dead letters."
      >
        {renderJob}
      </JobPages>
    </Lookup>
  )
}

interface LookupProps {
  readonly target: QueueTarget
  readonly renderJob: (job: JobEntry) => ComponentChildren
}

/** Renders its children, or the job whose id is in the URL. */
function Lookup({
  target,
  renderJob,
  tools,
  children,
}: LookupProps & { readonly tools?: ComponentChildren; readonly children: ComponentChildren }) {
  const id = route.value.query.get('id') ?? ''
  const [text, setText] = useState(id)
  useEffect(() => setText(id), [id])
  const onSubmit = (event: SubmitEvent): void => {
    event.preventDefault()
    replaceQuery({ id: text.trim() })
  }
  return (
    <>
      <form class="tools lookup" onSubmit={onSubmit}>
        <SearchInput
          aria-label="Job id"
          placeholder="Job id, or PARTITION@OFFSET"
          value={text}
          onInput={(value) => {
            setText(value)
            if (value === '') replaceQuery({ id: null })
          }}
        />
        <button type="submit">Find</button>
        <span class="grow" />
        {tools}
      </form>
      {id === '' ? children : <LookupResult target={target} renderJob={renderJob} id={id} />}
    </>
  )
}

function LookupResult({ target, renderJob, id }: LookupProps & { readonly id: string }) {
  const { queue, group } = target
  const source = useApi('getJob', { queue, group, id })
  const error = source.error.value
  // A job that has finished since it was found must not stay on the page.
  if (error !== null) return <ErrorMessage error={error} />
  return (
    <Section source={source}>
      {({ job, delayed }) => (
        <>
          <h2 class="sr">Job</h2>
          <ol class="jobs">
            {job !== undefined && renderJob(job)}
            {delayed !== undefined && <ScheduledJob target={target} job={delayed} />}
          </ol>
        </>
      )}
    </Section>
  )
}

/** A list of jobs that the broker returns page by page. */
function JobPages<Job extends JobContent>({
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
            <Pager labels={['Previous page', 'Next page']} starts={tokens} next={nextPageToken} onChange={setTokens} />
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
