/** The subcommands of `stratalog queue`. */

import { createInterface } from 'node:readline'
import { BYTES_SERDE } from '@stratalog/client'
import { createQueue, type Job, type PeekedJob, type PutOptions, type Queue } from '@stratalog/consumer'
import { type ClusterOptions, withClient } from '../cluster/connect.ts'
import { confirm } from '../confirm.ts'
import { printDocument, printDone, printListing } from '../output/printer.ts'
import { counted, formatDuration } from '../output/quantity.ts'
import { writeDiagnostic, writeRecordData } from '../output/standard-streams.ts'
import { left, renderPairs, right } from '../output/table.ts'
import { ShutdownSignal } from '../shutdown-signal.ts'
import { runForJob } from './job-program.ts'

interface QueueOptions extends ClusterOptions {
  readonly group?: string
}

/** Jobs of standard input that are sent together. */
const PUT_TOGETHER = 1000
const VALUE_LENGTH_MAX = 60

export async function putJobs(
  name: string,
  jobs: readonly string[],
  options: QueueOptions &
    Pick<PutOptions, 'key' | 'priority' | 'cron' | 'timeZone' | 'id'> & { readonly delay?: number },
): Promise<void> {
  const { key, priority, delay: delayMs, cron, timeZone, id, output } = options
  const given = Object.entries({ key, priority, delayMs, cron, timeZone, id }).filter(
    ([, value]) => value !== undefined,
  )
  const put: PutOptions = Object.fromEntries(given)
  const count = await withQueue(name, options, async (queue) => {
    if (jobs.length > 0) return (await queue.putMany(jobs.map(bytesOf), put)).length
    let total = 0
    let lines: Buffer[] = []
    for await (const line of createInterface({ input: process.stdin, crlfDelay: Number.POSITIVE_INFINITY })) {
      if (lines.push(bytesOf(line)) < PUT_TOGETHER) continue
      total += (await queue.putMany(lines, put)).length
      lines = []
    }
    return lines.length === 0 ? total : total + (await queue.putMany(lines, put)).length
  })
  printDone(`put ${counted(count, 'job')} into ${name}`, { queue: name, count }, output)
}

export async function takeJobs(
  name: string,
  options: QueueOptions & { readonly count: number; readonly wait: number },
): Promise<void> {
  await withQueue(name, options, async (queue) => {
    const jobs = await queue.take({ count: options.count, waitMs: options.wait })
    for (const job of jobs) {
      const text = options.output === 'table' ? job.value.toString() : JSON.stringify(jobAsData(job))
      // Whoever reads the output has the job now.
      await writeRecordData(`${text}\n`)
      await job.done()
    }
  })
}

export async function runProgram(
  name: string,
  program: readonly string[],
  options: QueueOptions & { readonly concurrency: number; readonly exclusive?: true },
): Promise<void> {
  const shutdown = new ShutdownSignal()
  try {
    await withQueue(name, options, async (queue) => {
      writeDiagnostic(`waiting for the jobs of ${name}; stop with Ctrl-C\n`)
      await queue.run({
        concurrency: options.concurrency,
        exclusive: options.exclusive === true,
        signal: shutdown.signal,
        handler: (job, { signal }) => runForJob(job, program, signal),
      })
    })
  } finally {
    shutdown.release()
  }
}

export async function showStats(name: string, options: QueueOptions): Promise<void> {
  const stats = await withQueue(name, options, (queue) => queue.stats())
  const { ready, taken, delayed, scheduled, dead, oldestAt, waitingWorkers } = stats
  const render = (): string =>
    renderPairs([
      ['ready', String(ready)],
      ['worked on', String(taken)],
      ['come again later', String(delayed)],
      ['to be put later', String(scheduled)],
      ['with the dead letters', String(dead ?? '-')],
      ['oldest', oldestAt === null ? '-' : `${formatDuration(Date.now() - oldestAt)} ago`],
      ['workers that wait', String(waitingWorkers)],
    ])
  printDocument({ queue: name, ...stats }, render, options.output)
}

export async function peekJobs(name: string, options: QueueOptions & { readonly count: number }): Promise<void> {
  const jobs = await withQueue(name, options, (queue) => queue.peek(options.count))
  const columns = [
    left<PeekedJob<Buffer>>('JOB', ({ id }) => id),
    right<PeekedJob<Buffer>>('ATTEMPTS', ({ attempt }) => attempt),
    left<PeekedJob<Buffer>>('PUT', ({ putAt }) => new Date(putAt).toISOString()),
    left<PeekedJob<Buffer>>('KEY', ({ key }) => key ?? ''),
    left<PeekedJob<Buffer>>('VALUE', ({ value }) => JSON.stringify(value.toString().slice(0, VALUE_LENGTH_MAX))),
  ]
  printListing(jobs, columns, options.output, jobAsData)
}

export async function purgeQueue(name: string, options: QueueOptions & { readonly yes?: true }): Promise<void> {
  const warning = `All jobs of ${name} will be dropped, also those that workers have.`
  await confirm({ warning, name, refusal: 'no job was dropped' }, options.yes === true)
  await withQueue(name, options, (queue) => queue.purge())
  printDone(`${name} is empty`, { queue: name }, options.output)
}

export async function retryDead(name: string, options: QueueOptions): Promise<void> {
  const count = await withQueue(name, options, (queue) => queue.dead.retry())
  printDone(`put ${counted(count, 'dead letter')} back into ${name}`, { queue: name, count }, options.output)
}

/** Jobs are bytes here, whatever they are for others. */
async function withQueue<Result>(
  name: string,
  options: QueueOptions,
  action: (queue: Queue<Buffer>) => Promise<Result>,
): Promise<Result> {
  return await withClient(options, async (client) => {
    const group = options.group === undefined ? {} : { group: options.group }
    await using queue = createQueue<Buffer>(client, name, { serde: BYTES_SERDE, ...group })
    return await action(queue)
  })
}

function bytesOf(text: string): Buffer {
  return Buffer.from(text)
}

function jobAsData({ id, key, attempt, putAt, headers, value }: Job<Buffer> | PeekedJob<Buffer>): object {
  const names = headers.map((header) => ({ key: header.key, value: header.value?.toString() ?? null }))
  return { id, key, attempt, putAt, headers: names, value: value.toString() }
}
