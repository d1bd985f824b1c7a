/**
 * `stratalog queue put`: puts jobs from arguments, files or standard input. It exits on the first error, and reports
 * the line to resume from.
 */
import { isUtf8 } from 'node:buffer'
import { isStratalogError } from '@stratalog/client'
import type { PutOptions, Queue } from '@stratalog/consumer'
import { SendBatchError } from '@stratalog/producer'
import { pluralize } from '@stratalog/proto'
import { escapeLine } from '@stratalog/proto/terminal-text'
import { interruptedError, usageError } from '../../diagnostics/command-error.ts'
import type { InputPosition } from '../input/input-line-map.ts'
import { checkSkipLines, type InputOptions, inputRulesFromOptions } from '../input/input-options.ts'
import {
  type InputHeader,
  type InputRecord,
  type InputRules,
  invalidLine,
  type LineLocation,
  readInputRecord,
} from '../input/input-record.ts'
import { readerFactory } from '../input/open-reader.ts'
import { checkEncoding } from '../input/text-encoding.ts'
import { type OutputFormat, printDone } from '../output/printer.ts'
import { writeOutput } from '../output/standard-streams.ts'
import { findInputs, type InputSource, readInput } from '../produce/input-source.ts'
import { withResumeHint } from '../produce/resume-hint.ts'
import { RecordEncoder } from '../schema/record-encoder.ts'
import { ShutdownSignal } from '../shutdown-signal.ts'
import { type QueueOptions, queueExists, withQueue } from './open-queue.ts'

interface InputJob {
  readonly key: string | null
  readonly value: Buffer
  /** Header names are unique, and header values are not null. */
  readonly headers: readonly InputHeader[]
  /** The job's input line; null if the job was a command-line argument. */
  readonly inputPosition: InputPosition | null
}

interface JobInput {
  readonly inputs: readonly InputSource[]
  readonly options: InputOptions
  readonly rules: InputRules
  readonly encoder: RecordEncoder
  readonly signal: AbortSignal
}

/** Maximum jobs per batch. It equals the broker's limit on delayed jobs per request. */
const BATCH_COUNT_MAX = 1000

/**
 * Reads jobs from files or standard input, in the same formats as `stratalog produce`. Yields them as soon as their
 * lines are complete, so that input from a pipe is not delayed. If a line is invalid, the jobs before it are yielded
 * before the error is thrown.
 * Errors: `INPUT_INVALID` naming the line; any error from {@link readInput}.
 */
async function* inputBatches({ inputs, options, rules, encoder, signal }: JobInput): AsyncGenerator<InputJob[], void> {
  const openReader = readerFactory(options, rules, encoder)
  for (const [inputIndex, input] of inputs.entries()) {
    const [lines, inputRules] = await openReader(input.name, inputIndex)
    const skippedCount = inputIndex === 0 ? (options.skipLines ?? 0) : 0
    for await (const completeLines of lines.read(readInput(input, signal))) {
      let batch: InputJob[] = []
      try {
        for (const line of completeLines) {
          const { lineNumber } = lines
          if (lineNumber <= skippedCount) continue
          const record = readInputRecord(line, lines, inputRules)
          if (record === null) continue
          if (record.jsonParts?.[0]?.part === 'key')
            throw invalidLine(lines, 'has a key schema', 'the key of a job is text')
          const encoded = encoder.encode(record, lines)
          const content = contentOf(encoded instanceof Promise ? await encoded : encoded, lines)
          batch.push({ ...content, inputPosition: { inputIndex, lineNumber } })
          if (batch.length < BATCH_COUNT_MAX) continue
          yield batch
          batch = []
        }
      } catch (error) {
        if (batch.length > 0) yield batch
        throw error
      }
      if (batch.length > 0) yield batch
    }
    checkSkipLines(skippedCount, lines)
  }
}

/** Extracts a job's key, value and headers from a record. Throws if they are not valid for a job. */
function contentOf(
  { key, value, headers, timestamp, partition, offset }: InputRecord,
  location: LineLocation,
): Omit<InputJob, 'inputPosition'> {
  if (value === null) throw invalidLine(location, 'has the value null', 'a job needs a value, which may be empty')
  if (key !== null && !isUtf8(key))
    throw invalidLine(location, 'has a key that is not UTF-8', 'the key of a job is text')
  const problem = headerProblem(headers)
  if (problem !== null) throw invalidLine(location, `has ${problem}`, 'a job has one value for each header')
  if (offset === undefined && (timestamp ?? partition) !== undefined)
    throw invalidLine(
      location,
      'has a timestamp or a partition, which the queue assigns',
      'remove them, or use `stratalog produce`',
    )
  return { key: key?.toString() ?? null, value, headers }
}

/** The output of `queue put`. Ids are written as they arrive, because the input may be endless. */
class PutReport {
  readonly #queue: string
  readonly #format: OutputFormat
  /** Whether any ids were printed. If so, {@link end} must be called to complete the output, even after an error. */
  hasIds = false

  constructor(queue: string, format: OutputFormat) {
    this.#queue = queue
    this.#format = format
  }

  addIds(ids: readonly string[]): void {
    if (this.#format === 'table') writeOutput(ids.map((id) => `id: ${escapeLine(id)}\n`).join(''))
    else {
      const prefix = this.hasIds ? ',' : `{"queue":${JSON.stringify(this.#queue)},"ids":[`
      writeOutput(prefix + ids.map((id) => JSON.stringify(id)).join(','))
    }
    this.hasIds = true
  }

  end(count: number, isDuplicate = false): void {
    const queue = this.#queue
    if (isDuplicate) {
      const text = `put no job into ${queue}: it was dropped, because a job with its id was put recently`
      printDone(text, { queue, count: 0, duplicate: true }, this.#format)
    } else if (this.hasIds && this.#format !== 'table') writeOutput(`],"count":${count}}\n`)
    else printDone(`put ${pluralize(count, 'job')} into ${queue}`, { queue, count }, this.#format)
  }
}

/** Enqueues batches of jobs in input order, and tracks the input line up to which all jobs are acknowledged. */
class JobSender {
  /** Jobs acknowledged before the first failure. */
  acknowledgedCount = 0
  /** The input line of the last acknowledged job; null if there is none. */
  acknowledgedPosition: InputPosition | null = null
  /** Whether the job with `--id` was dropped. */
  isDuplicate = false
  readonly #queue: Queue<Buffer>
  readonly #options: PutOptions
  readonly #onIds: (ids: readonly string[]) => void

  /** @param onIds receives the ids of delayed jobs and schedules. */
  constructor(queue: Queue<Buffer>, options: PutOptions, onIds: (ids: readonly string[]) => void) {
    this.#queue = queue
    this.#options = options
    this.#onIds = onIds
  }

  /** Puts the jobs into the queue. Rejects with the error of the first job that failed. */
  async send(jobs: readonly InputJob[]): Promise<void> {
    const { delayMs, everyMs, cron, id } = this.#options
    const runs = runsOf(jobs)
    if (delayMs !== undefined || everyMs !== undefined || cron !== undefined) {
      // Delayed jobs are sent one request at a time, because concurrent requests could be reordered.
      for (const run of runs) {
        this.#onIds(await this.#put(run))
        this.#acknowledge(run)
      }
      return
    }
    if (id !== undefined && jobs.length > 0) {
      this.isDuplicate = !(await this.#queue.putIfAbsent(jobs[0]!.value, { ...this.#optionsOf(jobs[0]!), id }))
      return this.#acknowledge(jobs)
    }
    // The queue's producer keeps the order of concurrent calls.
    const results = await Promise.allSettled(runs.map((run) => this.#put(run)))
    for (const [index, result] of results.entries()) {
      if (result.status === 'rejected') this.#fail(runs[index]!, result.reason)
      this.#acknowledge(runs[index]!)
    }
  }

  #put(run: readonly InputJob[]): Promise<string[]> {
    return this.#queue.putMany(
      run.map(({ value }) => value),
      this.#optionsOf(run[0]!),
    )
  }

  #optionsOf({ key, headers }: InputJob): PutOptions {
    return {
      ...this.#options,
      ...(key === null ? {} : { key }),
      headers: Object.fromEntries(headers.map((header) => [header.key, header.value!])),
    }
  }

  #fail(run: readonly InputJob[], error: unknown): never {
    if (!(error instanceof SendBatchError)) throw error
    const failedIndex = error.results.findIndex((result) => isStratalogError(result))
    this.#acknowledge(run.slice(0, failedIndex))
    throw error.results[failedIndex]
  }

  #acknowledge(jobs: readonly InputJob[]): void {
    this.acknowledgedCount += jobs.length
    this.acknowledgedPosition = jobs.at(-1)?.inputPosition ?? this.acknowledgedPosition
  }
}

/** The command's options. Durations are in ms. */
interface PutJobsOptions
  extends QueueOptions,
    InputOptions,
    Pick<PutOptions, 'key' | 'priority' | 'cron' | 'timeZone' | 'id' | 'attempts'> {
  readonly delay?: number
  readonly every?: number
  readonly ttl?: number
  readonly backoff?: number
  readonly backoffMax?: number
}

type Batches = AsyncIterable<readonly InputJob[]> | Iterable<readonly InputJob[]>

/** How long an interrupted command waits for outstanding acknowledgements. */
const GRACE_MS = 4000
/** Fields that `queue take`, `peek` and `jobs` print. They are ignored here, so that their output is valid input. */
const PRINTED_FIELDS = ['id', 'putId', 'attempt', 'putAt', 'state', 'retryAt', 'progress', 'lastError']

/** Errors: `USAGE`; `INPUT_INVALID` naming the line; the error of the first failed job; `INTERRUPTED` after Ctrl-C. */
export async function putJobs(name: string, values: readonly string[], options: PutJobsOptions): Promise<void> {
  const inputRules = { ...inputRulesFromOptions(options), ignoredFields: PRINTED_FIELDS }
  checkUsage(values, options, inputRules)
  const inputs = values.length > 0 ? [] : await findInputs(options.file ?? [])
  using shutdown = new ShutdownSignal()
  const { signal } = shutdown
  const report = new PutReport(name, options.output)
  await withQueue(name, options, async (queue) => {
    const putOptions = { ...putOptionsOf(options), signal: abortAfterGrace(shutdown) }
    // Called only to fail quickly if no broker is reachable.
    await queueExists(queue)
    const encoder = await RecordEncoder.create(queue.client, options, name, signal)
    const batches =
      values.length > 0
        ? await argumentBatches(values, inputRules, encoder)
        : inputBatches({ inputs, options, rules: inputRules, encoder, signal })
    // Validates the options and creates the queue before the first line arrives, which may take long.
    await queue.putMany([], { ...putOptions, signal })
    const sender = new JobSender(queue, putOptions, (ids) => report.addIds(ids))
    try {
      for await (const batch of options.id === undefined ? batches : await readSingleJob(batches)) {
        signal.throwIfAborted()
        await sender.send(batch)
      }
    } catch (error) {
      if (report.hasIds) report.end(sender.acknowledgedCount)
      await queue.close({ timeoutMs: 0 })
      const cause = signal.aborted ? interruptedError('stopped', '') : error
      throw values.length > 0 ? cause : withResumeHint(cause, sender.acknowledgedPosition, inputs, options)
    }
    report.end(sender.acknowledgedCount, sender.isDuplicate)
  })
}

function checkUsage(values: readonly string[], options: PutJobsOptions, inputRules: InputRules): void {
  checkEncoding(options.encoding)
  const problem = headerProblem(inputRules.headers)
  if (problem !== null) throw usageError(`--header gives ${problem}`, 'a job has one value for each header')
  if (options.backoffMax !== undefined && options.backoff === undefined) {
    throw usageError('--backoff-max requires --backoff', 'add the delay of the first retry, such as --backoff 5s')
  }
  if (options.timeZone !== undefined && options.cron === undefined) {
    throw usageError('--time-zone requires --cron', "add the schedule, such as --cron '0 8 * * *'")
  }
  const inputOptions = {
    '--file': options.file !== undefined,
    '--skip-lines': options.skipLines !== undefined,
    '--encoding': options.encoding !== 'auto',
    '--format': inputRules.format !== 'lines',
    '--key-separator': options.keySeparator !== undefined,
    '--key-field': options.keyField !== undefined,
  }
  const [givenInputOption] = Object.entries(inputOptions).find(([, isGiven]) => isGiven) ?? []
  if (givenInputOption !== undefined && values.length > 0) {
    throw usageError(
      `${givenInputOption} does not apply to jobs in arguments`,
      'pass the jobs on standard input or with --file',
    )
  }
}

function putOptionsOf(options: PutJobsOptions): PutOptions {
  const { key, priority, cron, timeZone, id, attempts, backoff, backoffMax } = options
  const maxDelay = backoffMax === undefined ? {} : { maxDelayMs: backoffMax }
  const all = {
    key,
    priority,
    cron,
    timeZone,
    id,
    attempts,
    delayMs: options.delay,
    everyMs: options.every,
    ttlMs: options.ttl,
    backoff: backoff === undefined ? undefined : { delayMs: backoff, ...maxDelay },
  }
  return Object.fromEntries(Object.entries(all).filter(([, value]) => value !== undefined))
}

/** Errors: `INPUT_INVALID` for a value that does not match its schema. Each argument counts as a line. */
async function argumentBatches(values: readonly string[], rules: InputRules, encoder: RecordEncoder): Promise<Batches> {
  const batches: InputJob[][] = []
  for (const [index, text] of values.entries()) {
    const location = { source: 'the arguments', lineNumber: index + 1 }
    const record = readInputRecord(Buffer.from(text), location, rules)
    if (record === null) throw invalidLine(location, 'is empty', 'give the value as JSON')
    const { value, headers } = await encoder.encode(record, location)
    if (index % BATCH_COUNT_MAX === 0) batches.push([])
    batches.at(-1)!.push({ key: null, value: value!, headers, inputPosition: null })
  }
  return batches
}

/**
 * Reads the whole input and checks that it has at most one job, as `--id` requires. A second job with the same id would
 * be dropped as a duplicate, or would replace the first.
 */
async function readSingleJob(batches: Batches): Promise<Batches> {
  const jobs: InputJob[] = []
  for await (const batch of batches) {
    if (jobs.push(...batch) > 1) throw usageError('--id identifies one job, and several are given', 'omit --id')
  }
  return [jobs]
}

function abortAfterGrace(shutdown: ShutdownSignal): AbortSignal {
  const controller = new AbortController()
  void shutdown.received.then(() => setTimeout(() => controller.abort(), GRACE_MS).unref())
  return controller.signal
}

/** Splits jobs into runs of consecutive jobs with the same key and headers. Each run is enqueued with one call. */
function runsOf(jobs: readonly InputJob[]): InputJob[][] {
  const runs: InputJob[][] = []
  for (const job of jobs) {
    const run = runs.at(-1)
    if (run !== undefined && hasSameOptions(run[0]!, job)) run.push(job)
    else runs.push([job])
  }
  return runs
}

function hasSameOptions(a: InputJob, b: InputJob): boolean {
  if (a.key !== b.key || a.headers.length !== b.headers.length) return false
  return a.headers.every(({ key, value }, index) => {
    const other = b.headers[index]!
    return key === other.key && value!.equals(other.value!)
  })
}

/** Describes the first header that a job cannot have; null if there is none. */
function headerProblem(headers: readonly InputHeader[]): string | null {
  const names = new Set<string>()
  for (const { key, value } of headers) {
    if (value === null) return `the header ${JSON.stringify(key)} without a value`
    if (names.has(key)) return `the header ${JSON.stringify(key)} twice`
    names.add(key)
  }
  return null
}
