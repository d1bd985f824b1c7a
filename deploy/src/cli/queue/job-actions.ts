/** The subcommands of `stratalog queue` that take, remove or redrive jobs. */
import { pluralize } from '@stratalog/proto'
import { CommandError } from '../../diagnostics/command-error.ts'
import { confirm } from '../confirm.ts'
import { printDone } from '../output/printer.ts'
import { writeRecordData } from '../output/standard-streams.ts'
import { JobDecoder, type JobPrintOptions } from './job-decoder.ts'
import { peekedJobAsJson } from './job-output.ts'
import { type QueueOptions, queueExists, withExistingQueue, withQueue } from './open-queue.ts'
import { jobsNotFound } from './show-jobs.ts'

const NEWLINE = Buffer.from('\n')

export async function takeJobs(
  name: string,
  options: JobPrintOptions & { readonly count: number; readonly wait: number },
): Promise<void> {
  await withQueue(name, options, async (queue) => {
    using decoder = new JobDecoder(queue.client, options)
    // The result is unused. The call fails quickly if no broker is reachable, whereas `take` would retry.
    if (options.wait === 0) await queueExists(queue)
    for (const job of await queue.take({ count: options.count, waitMs: options.wait })) {
      const { id, putId, key, headers, attempt, putAt } = job
      const shown = await decoder.decode({ id, putId, key, headers, attempt, putAt, value: job.value as Buffer | null })
      const value = shown.decoded ? Buffer.from(shown.decoded.text) : (shown.value ?? Buffer.alloc(0))
      // The job is printed before it is acknowledged, so that a failed write does not lose it.
      await writeRecordData(
        options.output === 'table' ? Buffer.concat([value, NEWLINE]) : `${JSON.stringify(peekedJobAsJson(shown))}\n`,
      )
      await job.done()
    }
  })
}

/** Removes jobs or dead letters by id. Errors: `NOT_FOUND` for unknown ids, after the others are removed. */
export async function removeJobs(name: string, ids: readonly string[], options: QueueOptions<'dead'>): Promise<void> {
  const removed: string[] = []
  const missing: string[] = []
  await withExistingQueue(name, options, async (queue) => {
    const jobs = options.dead ? queue.dead : queue
    try {
      for (const id of new Set(ids)) {
        if (await jobs.removeJob(id)) removed.push(id)
        else missing.push(id)
      }
    } finally {
      const count = removed.length
      const sentence = `removed ${pluralize(count, options.dead ? 'dead letter' : 'job')} from ${name}`
      if (count > 0) printDone(sentence, { queue: name, count, ids: removed }, options.output)
    }
  })
  if (missing.length > 0) throw jobsNotFound(name, missing, options.dead === true)
}

export async function purgeQueue(name: string, options: QueueOptions<'yes'>): Promise<void> {
  const warning = `All jobs of ${name} will be removed, including those that workers hold.`
  await withExistingQueue(name, options, async (queue) => {
    await confirm({ warning, name, declinedMessage: 'no job was removed' }, options.yes === true)
    await queue.purge()
  })
  printDone(`${name} is empty`, { queue: name }, options.output)
}

/**
 * Moves dead letters back into the queue: those with the given ids, or all if no id is given.
 * Errors: `NOT_FOUND` for unknown ids, after the others are redriven.
 */
export async function retryDead(name: string, requestedIds: readonly string[], options: QueueOptions): Promise<void> {
  const ids = [...new Set(requestedIds)]
  const count = await withExistingQueue(name, options, (queue) => queue.dead.retry(ids.length === 0 ? {} : { ids }))
  printDone(`put ${pluralize(count, 'dead letter')} back into ${name}`, { queue: name, count }, options.output)
  if (count >= ids.length) return
  const message = `${ids.length - count} of ${pluralize(ids.length, 'dead letter')} not redriven: unknown, or the queue is full`
  const hint = 'list the remaining ones with `stratalog queue jobs NAME --state dead`'
  throw new CommandError('NOT_FOUND', message, hint)
}
