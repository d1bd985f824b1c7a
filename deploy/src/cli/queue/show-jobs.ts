/** The subcommands of `stratalog queue` that show queues and jobs. They never create a queue or a group. */
import {
  type DeadLetter,
  type JobState,
  listQueues,
  type PeekedJob,
  type Queue,
  type QueueGroupSummary,
  type QueueStats,
  type QueueSummary,
} from '@stratalog/consumer'
import { CommandError } from '../../diagnostics/command-error.ts'
import { type ClusterOptions, withClient } from '../cluster/connect.ts'
import { printLongListing } from '../output/long-listing.ts'
import { printDocument, printList, printListing } from '../output/printer.ts'
import { formatDuration } from '../output/quantity.ts'
import { writeRecordData } from '../output/standard-streams.ts'
import { leftColumn, renderPairs, renderTable, rightColumn } from '../output/table.ts'
import { controlsAsJson, controlsAsRows, readControls } from './group-controls.ts'
import { JobDecoder, type JobPrintOptions } from './job-decoder.ts'
import {
  DEAD_LETTER_COLUMNS,
  deadLetterAsJson,
  JOB_COLUMNS,
  type ListedJob,
  listedJobAsJson,
  PEEK_COLUMNS,
  peekedJobAsJson,
  renderDeadLetter,
  renderJob,
  SCHEDULE_COLUMNS,
} from './job-output.ts'
import { type QueueOptions, withExistingQueue } from './open-queue.ts'

interface Row {
  readonly queue: QueueSummary
  /** Null if the user is not authorized to describe any of the queue's groups. */
  readonly group: QueueGroupSummary | null
}

const NONE = '-'
const COLUMNS = [
  leftColumn<Row>('QUEUE', ({ queue }) => queue.name),
  leftColumn<Row>('GROUP', ({ group }) => group?.group ?? NONE),
  leftColumn<Row>('STATE', ({ group }) => (group === null ? NONE : group.paused ? 'paused' : 'active')),
  rightColumn<Row>('READY', ({ group }) => group?.ready ?? NONE),
  rightColumn<Row>('TAKEN', ({ group }) => group?.taken ?? NONE),
  rightColumn<Row>('DELAYED', ({ group }) => group?.delayed ?? NONE),
  rightColumn<Row>('SCHEDULED', ({ queue }) => queue.scheduled ?? NONE),
  rightColumn<Row>('DEAD', ({ queue }) => queue.dead ?? NONE),
  rightColumn<Row>('OLDEST', ({ group }) => ageText(group?.oldestAt ?? null)),
  rightColumn<Row>('IDLE WORKERS', ({ group }) => group?.waitingWorkers ?? NONE),
]

type LargestKeys = NonNullable<QueueStats['largestKeys']>
type KeyRow = LargestKeys['keys'][number]

const KEY_COLUMNS = [
  leftColumn<KeyRow>('LARGEST KEYS', ({ key }) => key ?? NONE),
  rightColumn<KeyRow>('READY', ({ ready }) => ready),
  rightColumn<KeyRow>('TAKEN', ({ taken }) => taken),
]

interface ListOptions extends JobPrintOptions {
  readonly count?: number
}

export async function peekJobs(name: string, options: ListOptions): Promise<void> {
  await withDecoder(name, options, async (queue, decoder) => {
    const jobs: PeekedJob<Buffer>[] = []
    for (const job of await queue.peek(options.count)) jobs.push(await decoder.decode(job))
    printListing(jobs, PEEK_COLUMNS, options.output, peekedJobAsJson)
  })
}

export async function showJobs(
  name: string,
  options: ListOptions & { readonly state?: JobState | 'dead' },
): Promise<void> {
  const { state, group } = options
  await withDecoder(name, options, (queue, decoder) =>
    state === 'dead'
      ? printLongListing(decoder.decodeAll(deadLetters(queue, group)), DEAD_LETTER_COLUMNS, options, deadLetterAsJson)
      : printLongListing(decoder.decodeAll(unfinishedJobs(queue, state)), JOB_COLUMNS, options, listedJobAsJson),
  )
}

export async function showSchedules(name: string, options: ListOptions): Promise<void> {
  await withDecoder(name, options, (queue, decoder) =>
    printLongListing(decoder.decodeAll(queue.schedules()), SCHEDULE_COLUMNS, options, listedJobAsJson),
  )
}

/** Prints one job or dead letter. Errors: `NOT_FOUND` for an unknown id. */
export async function showJob(name: string, id: string, options: JobPrintOptions<'dead' | 'value'>): Promise<void> {
  await withDecoder(name, options, async (queue, decoder) => {
    const found = await (options.dead ? queue.dead.getJob(id) : queue.getJob(id))
    if (found === null) throw jobsNotFound(name, [id], options.dead === true)
    if (options.value) return await writeRecordData(found.value ?? '')
    const job: DeadLetter | ListedJob = await decoder.decode(found)
    if ('error' in job) printDocument(deadLetterAsJson(job), () => renderDeadLetter(job), options.output)
    else printDocument(listedJobAsJson(job), () => renderJob(job), options.output)
  })
}

export function jobsNotFound(queue: string, ids: readonly string[], isDead: boolean): CommandError {
  const message = `queue '${queue}' has no ${isDead ? 'dead letter' : 'unfinished job'} ${ids.join(', ')}`
  const hint = isDead
    ? 'list them with `stratalog queue jobs NAME --state dead`'
    : 'list them with `stratalog queue jobs NAME`; for a dead letter add --dead'
  return new CommandError('NOT_FOUND', message, hint)
}

async function* unfinishedJobs(queue: Queue<Buffer>, state: JobState | undefined): AsyncGenerator<ListedJob> {
  yield* queue.jobs({ state })
  if (state === undefined || state === 'delayed') yield* queue.delayedJobs()
}

/** Yields the dead letters of a group, or of all groups if `group` is undefined. */
async function* deadLetters(queue: Queue<Buffer>, group: string | undefined): AsyncGenerator<DeadLetter> {
  for await (const letter of queue.dead.jobs()) {
    if (group === undefined || letter.group === group) yield letter
  }
}

async function withDecoder(
  name: string,
  options: JobPrintOptions,
  action: (queue: Queue<Buffer>, decoder: JobDecoder) => Promise<void>,
): Promise<void> {
  await withExistingQueue(name, options, async (queue) => {
    using decoder = new JobDecoder(queue.client, options)
    await action(queue, decoder)
  })
}

export async function showQueues(options: ClusterOptions): Promise<void> {
  const queues = await withClient(options, async (client) => {
    // Fails quickly if no broker is reachable, whereas listQueues would retry.
    await client.admin.describeCluster()
    return await listQueues(client)
  })
  const rows = queues.flatMap((queue) =>
    (queue.groups.length === 0 ? [null] : queue.groups).map((group): Row => ({ queue, group })),
  )
  printList(queues, () => renderTable(COLUMNS, rows), options.output)
}

export async function showStats(name: string, options: QueueOptions): Promise<void> {
  const [stats, controls] = await withExistingQueue(name, options, (queue) =>
    Promise.all([queue.stats(), readControls(queue, options.group)]),
  )
  // Scripts parse these labels.
  const render = (): string =>
    renderPairs([
      ['ready', String(stats.ready)],
      ['taken', String(stats.taken)],
      ['awaiting a retry', String(stats.delayed)],
      ['scheduled', String(stats.scheduled)],
      ['dead letters', String(stats.dead ?? NONE)],
      ['oldest', stats.oldestAt === null ? NONE : `${ageText(stats.oldestAt)} ago`],
      ['idle workers', String(stats.waitingWorkers)],
      ...controlsAsRows(controls),
    ]) + (stats.largestKeys === undefined ? '' : renderKeys(stats.largestKeys))
  printDocument({ queue: name, ...stats, controls: controlsAsJson(controls) }, render, options.output)
}

function renderKeys({ keys, unread }: LargestKeys): string {
  const table = keys.length === 0 ? '' : `\n${renderTable(KEY_COLUMNS, keys)}`
  return unread === 0 ? table : `${table}\nready jobs whose keys are not read yet: ${unread}\n`
}

function ageText(atMs: number | null): string {
  return atMs === null ? NONE : formatDuration(Math.max(0, Date.now() - atMs))
}
