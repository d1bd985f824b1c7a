/** Formats jobs, schedules and dead letters as table rows, detail views and JSON. Binary values are base64 in JSON. */
import type { DeadLetter, JobInfo, PeekedJob, ScheduledJob } from '@stratalog/consumer'
import { bytesAsJson, DEAD_LETTER_HEADER_PREFIX, isText } from '@stratalog/proto'
import { parseVerbatim } from '@stratalog/proto/exact-json'
import { type DecodedJson, schemaFields } from '@stratalog/registry/decoded-json'
import { formatBytes, formatDuration } from '../output/quantity.ts'
import { type Column, leftColumn, renderPairs, rightColumn } from '../output/table.ts'

/** A job's value. It may be null if the job was produced over another protocol. */
type Value = Buffer | null
export type ListedJob = JobInfo<Value> | ScheduledJob<Value>
export interface DecodedValue {
  /** Present if the value was decoded with its schema. */
  readonly decoded?: DecodedJson | null
}
type Content = Pick<PeekedJob<Value>, 'key' | 'value' | 'headers'> & DecodedValue
type Pair = readonly [name: string, text: string | null]

const CELL_LENGTH_MAX = 60
const NONE = '-'

const KEY_COLUMN = leftColumn<Content>('KEY', ({ key }) => key ?? '')
const VALUE_COLUMN = leftColumn<Content>('VALUE', ({ value, decoded }) =>
  decoded ? shortened(decoded.text) : valueCell(value),
)

export const PEEK_COLUMNS: readonly Column<PeekedJob<Value>>[] = [
  leftColumn('JOB', ({ id }) => id),
  rightColumn('ATTEMPTS', ({ attempt }) => attempt),
  leftColumn('PUT', ({ putAt }) => timeText(putAt)),
  KEY_COLUMN,
  VALUE_COLUMN,
]

export const JOB_COLUMNS: readonly Column<ListedJob>[] = [
  leftColumn('JOB', ({ id }) => id),
  leftColumn('STATE', ({ state }) => state),
  leftColumn('PUT ID', (job) => (job.state === 'scheduled' ? job.id : (job.putId ?? NONE))),
  rightColumn('ATTEMPTS', (job) => (job.state === 'scheduled' ? 0 : job.attempt)),
  leftColumn('DUE', (job) => timeText(job.state === 'scheduled' ? job.runAt : job.retryAt)),
  KEY_COLUMN,
  VALUE_COLUMN,
  leftColumn('PROGRESS', (job) => shortened((job.state === 'scheduled' ? null : progressText(job)) ?? NONE)),
  leftColumn('LAST ERROR', (job) => shortened((job.state === 'scheduled' ? null : job.lastError) ?? NONE)),
]

export const SCHEDULE_COLUMNS: readonly Column<ScheduledJob<Value>>[] = [
  leftColumn('ID', ({ id }) => id),
  leftColumn('REPEATS', (job) => repeatText(job) ?? NONE),
  leftColumn('NEXT RUN', ({ runAt }) => timeText(runAt)),
  leftColumn('OWNER', ({ owner }) => owner ?? NONE),
  KEY_COLUMN,
  VALUE_COLUMN,
]

export const DEAD_LETTER_COLUMNS: readonly Column<DeadLetter>[] = [
  leftColumn('JOB', ({ id }) => id),
  leftColumn('GROUP', ({ group }) => group),
  rightColumn('ATTEMPTS', ({ attempts }) => attempts),
  leftColumn('FAILED', ({ putAt }) => timeText(putAt)),
  KEY_COLUMN,
  VALUE_COLUMN,
  leftColumn('ERROR', (letter) => shortened(errorText(letter))),
]

export function peekedJobAsJson(job: PeekedJob<Value>): object {
  const { id, putId, attempt, putAt } = job
  return { id, putId, attempt, putAt, ...contentAsJson(job) }
}

export function listedJobAsJson(job: ListedJob): object {
  if (job.state === 'scheduled') {
    const { id, state, runAt, everyMs, cron, timeZone, priority, owner } = job
    return { id, state, runAt, everyMs, cron, timeZone, priority, owner, ...contentAsJson(job) }
  }
  const { state, retryAt, progress, lastError } = job
  return { ...peekedJobAsJson(job), state, retryAt, progress, lastError }
}

export function deadLetterAsJson(letter: DeadLetter): object {
  const { group, attempts, error } = letter
  return { ...peekedJobAsJson(letter), state: 'dead', group, attempts, error }
}

export function renderJob(job: ListedJob): string {
  if (job.state === 'scheduled') {
    return renderDetails(job, [
      ['id', job.id],
      ['state', job.state],
      ['next run', timeText(job.runAt)],
      ['repeats', repeatText(job)],
      ['priority', job.priority],
      ['owner', job.owner],
    ])
  }
  return renderDetails(job, [
    ['id', job.id],
    ['put id', job.putId],
    ['state', job.state],
    ['put', timeText(job.putAt)],
    ['attempts', String(job.attempt)],
    ['retry', job.retryAt === null ? null : timeText(job.retryAt)],
    ['progress', progressText(job)],
    ['last error', job.lastError],
  ])
}

export function renderDeadLetter(letter: DeadLetter): string {
  const headers = letter.headers.filter(({ key }) => !key.startsWith(DEAD_LETTER_HEADER_PREFIX))
  const details = renderDetails({ ...letter, headers }, [
    ['id', letter.id],
    ['put id', letter.putId],
    ['state', 'dead'],
    ['failed', timeText(letter.putAt)],
    ['group', letter.group],
    ['attempts', String(letter.attempts)],
  ])
  const { stack } = letter.error
  return `${details}error:\n${indented(errorText(letter))}${stack === '' ? '' : `stack:\n${indented(stack)}`}`
}

function contentAsJson({ key, value, headers, decoded }: Content): object {
  return {
    key,
    headers: headers.map((header) => ({ key: header.key, ...bytesAsJson('value', header.value) })),
    ...(decoded
      ? { value: parseVerbatim(decoded.text), ...schemaFields('value', decoded) }
      : bytesAsJson('value', value)),
  }
}

function renderDetails({ key, value, headers, decoded }: Content, fields: readonly Pair[]): string {
  const pairs: Pair[] = [
    ...fields,
    ['key', key],
    ...headers.map((header): Pair => ['header', `${header.key}=${bytesText(header.value)}`]),
    ['schema', decoded ? `${decoded.schemaKey} ${decoded.message ?? ''}` : null],
    ['value', decoded?.text ?? bytesText(value)],
  ]
  return renderPairs(pairs.flatMap(([name, text]) => (text === null ? [] : [[name, text] as const])))
}

function bytesText(bytes: Value): string {
  if (bytes === null) return '(null)'
  return isText(bytes) ? bytes.toString() : `(${formatBytes(bytes.length)} of binary data)`
}

function valueCell(value: Value): string {
  return value !== null && isText(value) ? JSON.stringify(shortened(value.toString())) : bytesText(value)
}

function shortened(text: string): string {
  return text.length > CELL_LENGTH_MAX ? `${text.slice(0, CELL_LENGTH_MAX)}…` : text
}

/** Indents text from a client, so that its lines cannot be mistaken for fields. */
function indented(text: string): string {
  return `${text.replace(/^/gm, '  ')}\n`
}

function timeText(atMs: number | null): string {
  return atMs === null ? NONE : (new Date(atMs).toJSON() ?? `${atMs} ms`)
}

function progressText({ progress }: JobInfo<Value>): string | null {
  return progress === null ? null : JSON.stringify(progress)
}

function repeatText({ everyMs, cron, timeZone }: ScheduledJob<Value>): string | null {
  if (cron !== null) return `${cron} (${timeZone ?? 'UTC'})`
  return everyMs === null ? null : `every ${formatDuration(everyMs)}`
}

function errorText({ error: { name, message } }: DeadLetter): string {
  return name === '' ? message : `${name}: ${message}`
}
