/** The summary and actions for each kind of job: unfinished jobs, delayed jobs and schedules, and dead letters. */
import { formatDuration } from '@stratalog/proto/duration'
import type { DelayedJob, JobEntry, Topic } from '@stratalog/proto/http-api'
import {
  deadLetterTopicOf,
  openCancel,
  openRemoveDeadLetter,
  openRemoveJob,
  openRetry,
  type QueueTarget,
} from '../../actions/queue-actions.tsx'
import { urlOf } from '../../api/client.ts'
import { now } from '../../api/connection.ts'
import { mayDoOnTopic } from '../../api/session.ts'
import { counted } from '../../format/numbers.ts'
import { printableText } from '../../format/printable-text.ts'
import { Age, Time } from '../../parts/basics.tsx'
import { ItemButton } from '../../parts/controls.tsx'
import { parseRecordPosition } from '../../records/record-position.ts'
import { Fact, JobItem } from './job-item.tsx'

const DEAD_LETTER_HEADER_PREFIX = 'stratalog.dead-letter.'
const PROGRESS_LENGTH_MAX = 200

export function UnfinishedJob({ target, job }: { readonly target: QueueTarget; readonly job: JobEntry }) {
  const { id, state, attempt, putAtMs, retryAtMs, progress } = job
  const summary = (
    <>
      <Fact label="id" text={job.putId} />
      <span>
        put <Age atMs={putAtMs} /> ago
      </span>
      <span>{state === 'taken' ? `taken, attempt ${attempt}` : counted(attempt, 'attempt')}</span>
      {retryAtMs !== undefined && <Due label="retry" atMs={retryAtMs} />}
      {progress !== undefined && <Progress id={id} progress={progress} />}
    </>
  )
  const actions = mayDoOnTopic(target.topic, 'read') && (
    <ItemButton text="Remove…" item={id} onClick={() => openRemoveJob(target, id, state === 'taken')} />
  )
  const downloadUrl = downloadUrlOf(target.queue, job.position)
  return (
    <JobItem id={id} job={job} summary={summary} actions={actions} error={job.lastError} downloadUrl={downloadUrl} />
  )
}

export function ScheduledJob({ target, job }: { readonly target: QueueTarget; readonly job: DelayedJob }) {
  const { id, runAtMs, everyMs, cron, timeZone, priority, owner } = job
  const isSchedule = everyMs !== null || cron !== null
  const noun = isSchedule ? 'schedule' : 'delayed job'
  const summary = (
    <>
      {everyMs !== null && <span>every {formatDuration(everyMs)}</span>}
      {cron !== null && (
        <span>
          <code>{printableText(cron)}</code> {timeZone ?? 'UTC'}
        </span>
      )}
      <Due label={isSchedule ? 'next run' : 'due'} atMs={runAtMs} />
      {priority !== 'normal' && <span>{priority} priority</span>}
      {owner !== null && <span>owner {printableText(owner)}</span>}
    </>
  )
  const actions = mayDoOnTopic(target.topic, 'write') && (
    <ItemButton text="Cancel…" item={id} onClick={() => openCancel(target.queue, id, noun)} />
  )
  return <JobItem id={id} job={job} summary={summary} actions={actions} downloadUrl={null} />
}

export function DeadLetter({
  target: { queue, topic },
  deadTopic,
  job,
}: {
  readonly target: QueueTarget
  readonly deadTopic: Topic | null
  readonly job: JobEntry
}) {
  const { id, putAtMs, headers = [] } = job
  const deadLetterHeader = (name: string): string =>
    headers.findLast(({ key }) => key === DEAD_LETTER_HEADER_PREFIX + name)?.value ?? ''
  const summary = (
    <>
      <Fact label="id" text={job.putId} />
      <span>
        failed <Age atMs={putAtMs} /> ago
      </span>
      {deadLetterHeader('attempts') !== '' && <span>{counted(Number(deadLetterHeader('attempts')), 'attempt')}</span>}
      {deadLetterHeader('group') !== '' && <span>group {printableText(deadLetterHeader('group'))}</span>}
    </>
  )
  const actions = mayDoOnTopic(deadTopic, 'read') && (
    <>
      {mayDoOnTopic(topic, 'write') && <ItemButton text="Retry…" item={id} onClick={() => openRetry(queue, id)} />}
      <ItemButton text="Remove…" item={id} onClick={() => openRemoveDeadLetter(queue, id)} />
    </>
  )
  return (
    <JobItem
      id={id}
      job={{ ...job, headers: headers.filter(({ key }) => !key.startsWith(DEAD_LETTER_HEADER_PREFIX)) }}
      summary={summary}
      actions={actions}
      error={[deadLetterHeader('error'), deadLetterHeader('message')].filter((part) => part !== '').join(': ')}
      stack={deadLetterHeader('stack')}
      downloadUrl={downloadUrlOf(deadLetterTopicOf(queue), job.position)}
    />
  )
}

function Due({ label, atMs }: { readonly label: string; readonly atMs: number }) {
  const remainingMs = Math.ceil((atMs - now()) / 1000) * 1000
  return (
    <span>
      {label} <Time atMs={atMs} /> ({remainingMs > 0 ? `in ${formatDuration(remainingMs)}` : 'now'})
    </span>
  )
}

/** Shows a job's progress. A number from 0 to 100 is shown as a percentage, as in BullMQ. */
function Progress({ id, progress }: { readonly id: string; readonly progress: unknown }) {
  if (typeof progress === 'number' && progress >= 0 && progress <= 100) {
    return (
      <span>
        <progress max={100} value={progress} aria-label={`Progress of ${id}`} />
        {Number(progress.toFixed(1))} %
      </span>
    )
  }
  return <Fact label="progress" text={JSON.stringify(progress).slice(0, PROGRESS_LENGTH_MAX)} />
}

function downloadUrlOf(topic: string, id: string): string | null {
  const position = parseRecordPosition(id)
  return position === null ? null : urlOf('downloadValue', { topic, ...position })
}
