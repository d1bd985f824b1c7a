/** The subcommands of `stratalog queue` that show jobs. They never create the queue if it is missing. */
import type { DeadLetter, JobState, PeekedJob, Queue } from '@stratalog/consumer'
import { CommandError } from '../../diagnostics/command-error.ts'
import { EXIT_STATUS } from '../../diagnostics/exit-status.ts'
import { printLongListing } from '../output/long-listing.ts'
import { printDocument, printListing } from '../output/printer.ts'
import { writeRecordData } from '../output/standard-streams.ts'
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
import { withExistingQueue } from './open-queue.ts'

interface ListOptions extends JobPrintOptions {
  readonly count: number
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
      ? printLongListing<DeadLetter>(
          {
            rows: decoder.decodeAll(deadLetters(queue, group)),
            columns: DEAD_LETTER_COLUMNS,
            toJson: deadLetterAsJson,
          },
          options,
        )
      : printLongListing<ListedJob>(
          { rows: decoder.decodeAll(unfinishedJobs(queue, state)), columns: JOB_COLUMNS, toJson: listedJobAsJson },
          options,
        ),
  )
}

export async function showSchedules(name: string, options: ListOptions): Promise<void> {
  await withDecoder(name, options, (queue, decoder) =>
    printLongListing(
      { rows: decoder.decodeAll(queue.schedules()), columns: SCHEDULE_COLUMNS, toJson: listedJobAsJson },
      options,
    ),
  )
}

/** Prints one job or dead letter. Errors: `NOT_FOUND` for an unknown id. */
export async function showJob(
  name: string,
  id: string,
  options: JobPrintOptions & { readonly dead?: true; readonly value?: true },
): Promise<void> {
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
  return new CommandError('NOT_FOUND', message, hint, EXIT_STATUS.notFound)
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
