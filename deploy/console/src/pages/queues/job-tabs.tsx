/** The tabs of a queue that list jobs. Each can also look up one job by its id. */
import type { FoundJob, JobEntry } from '@stratalog/proto/http-api'
import type { ComponentChildren } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { deadTopicOf, openRetryAll, type QueueTarget } from '../../actions/queue-actions.tsx'
import { callApi } from '../../api/client.ts'
import { mayDo } from '../../api/session.ts'
import { useSource } from '../../api/source.ts'
import { replaceQuery, route } from '../../frame/router.ts'
import { SectionHead } from '../../parts/basics.tsx'
import { ErrorMessage, Section } from '../../parts/section.tsx'
import { Shell } from '../../parts/shell.tsx'
import { DeadLetter, ScheduledJob, UnfinishedJob } from './job-kinds.tsx'
import { JobPages } from './job-pages.tsx'

const EMPTY_TEXTS = {
  ready: 'No job is waiting for a worker. Put one with:',
  taken: 'No worker holds a job.',
  delayed: 'No job is waiting for a retry.',
}

export function Jobs({ target, state }: { readonly target: QueueTarget; readonly state: JobEntry['state'] }) {
  const { queue, group } = target
  const item = (job: JobEntry) => <UnfinishedJob key={job.id} target={target} job={job} />
  const empty = (
    <>
      <p>{EMPTY_TEXTS[state]}</p>
      {state === 'ready' && <Shell words={['queue', 'put', queue, 'JOB']} />}
    </>
  )
  return (
    <Lookup target={target} item={item}>
      <h2 class="sr">Jobs</h2>
      <JobPages
        name={`jobs ${queue} ${state} ${group}`}
        load={(page) => callApi('listJobs', { queue, group, state, ...page })}
        empty={empty}
      >
        {item}
      </JobPages>
    </Lookup>
  )
}

export function Scheduled({ target }: { readonly target: QueueTarget }) {
  const { queue } = target
  return (
    <Lookup target={target} item={(job) => <UnfinishedJob target={target} job={job} />}>
      <SectionHead title="Schedules" />
      <JobPages
        name={`schedules ${queue}`}
        load={(page) => callApi('listSchedules', { queue, ...page })}
        empty="No schedules."
      >
        {(job) => <ScheduledJob key={job.id} target={target} job={job} />}
      </JobPages>
      <SectionHead title="Delayed jobs" />
      <JobPages
        name={`delayed ${queue}`}
        load={(page) => callApi('listDelayedJobs', { queue, ...page })}
        empty="No delayed jobs."
      >
        {(job) => <ScheduledJob key={job.id} target={target} job={job} />}
      </JobPages>
    </Lookup>
  )
}

/** Lists the dead letters of all groups. */
export function DeadLetters({ target, count }: { readonly target: QueueTarget; readonly count: number }) {
  const name = deadTopicOf(target.queue)
  const deadTopic = useSource(`queue topic ${name}`, () => callApi('describeTopic', { topic: name }), 0).data.value
  const item = (job: JobEntry) => <DeadLetter key={job.id} target={target} deadTopic={deadTopic} job={job} />
  const retryAll = count > 0 && mayDo(deadTopic, 'read') && mayDo(target.topic, 'write') && (
    <button type="button" onClick={() => openRetryAll(target.queue, count)}>
      Retry all…
    </button>
  )
  return (
    <Lookup target={{ queue: name, group: name, topic: deadTopic }} item={item} tools={retryAll}>
      <h2 class="sr">Dead letters</h2>
      <JobPages
        name={`dead ${name}`}
        load={(page) => callApi('listJobs', { queue: name, ...page })}
        empty="No dead letters."
      >
        {item}
      </JobPages>
    </Lookup>
  )
}

interface LookupProps {
  readonly target: QueueTarget
  readonly item: (job: JobEntry) => ComponentChildren
}

/** Renders its children, or the job whose id is in the URL. */
function Lookup({
  target,
  item,
  tools,
  children,
}: LookupProps & { readonly tools?: ComponentChildren; readonly children: ComponentChildren }) {
  const id = route.value.query.get('id') ?? ''
  const [text, setText] = useState(id)
  useEffect(() => setText(id), [id])
  const onSubmit = (event: SubmitEvent): void => {
    event.preventDefault()
    replaceQuery({ id: text })
  }
  return (
    <>
      <form class="tools lookup" onSubmit={onSubmit}>
        <input
          id="filter"
          type="search"
          aria-label="Job id"
          placeholder="Job id, or PARTITION@OFFSET"
          spellcheck={false}
          autocomplete="off"
          value={text}
          onInput={({ currentTarget: { value } }) => {
            setText(value)
            if (value === '') replaceQuery({ id: null })
          }}
        />
        <button type="submit">Find</button>
        <span class="grow" />
        {tools}
      </form>
      {id === '' ? children : <Found target={target} item={item} id={id} />}
    </>
  )
}

function Found({ target, item, id }: LookupProps & { readonly id: string }) {
  const { queue, group } = target
  const source = useSource<FoundJob>(`job ${JSON.stringify([queue, group, id])}`, () =>
    callApi('getJob', { queue, group, id }),
  )
  const error = source.error.value
  // A job that has finished since it was found must not stay on the page.
  if (error !== null) return <ErrorMessage error={error} />
  return (
    <Section source={source}>
      {({ job, delayed }) => (
        <>
          <h2 class="sr">Job</h2>
          <ol class="jobs">
            {job !== undefined && item(job)}
            {delayed !== undefined && <ScheduledJob target={target} job={delayed} />}
          </ol>
        </>
      )}
    </Section>
  )
}
