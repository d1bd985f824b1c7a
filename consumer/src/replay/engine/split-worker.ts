/**
 * A replay worker. It reads the splits (offset ranges of partitions) that the main thread assigns, one at a time, and
 * passes their records to the output. A worker communicates only by messages, so it can run in any thread.
 *
 * Invariant: every offset of a finished split is accounted for as an output record, a filtered record, or a gap with
 * its cause. Otherwise the replay fails, and the split's output is discarded.
 */

import { throwIfAborted } from '@stratalog/client'
import { invariant, StratalogError } from '@stratalog/proto'
import { toPlainError } from '@stratalog/proto/threads'
import { encodeTrail } from '../ancestry/trail.ts'
import { clientOptionsFrom } from '../cluster/source-access.ts'
import type { ReplayGap } from '../gap.ts'
import type { ReplaySplit } from '../manifest.ts'
import { openReplaySource } from '../open-source.ts'
import { readSplit } from '../read-split.ts'
import { NO_DECODER, type PartDecoder } from '../schemas/decoded-part.ts'
import { ReplayDecoder } from '../schemas/replay-decoder.ts'
import { SchemaLoader } from '../schemas/schema-loader.ts'
import { type EncoderFactory, encoderFactory } from '../sinks/file-format.ts'
import type { Misfit } from '../sinks/misfits.ts'
import { NODE_OUTPUT_FILES, type OutputFiles } from '../sinks/output-files.ts'
import { PackedEncoder } from '../sinks/packed-records.ts'
import type { ReplaySource } from '../source.ts'
import { RateLimiter } from './rate-limiter.ts'
import { namesFields, needsSchemas, type RecordFilter, toReplayFilter, type WhereFindings } from './record-filter.ts'
import {
  ChunkCredit,
  ChunkOutput,
  FileOutput,
  moduleOutput,
  type SplitHandler,
  type SplitOutput,
} from './split-output.ts'
import type { FromWorker, SplitCounts, SplitResult, ToWorker, WorkerSetup } from './thread-messages.ts'

/** Maximum bytes of output chunks that a worker has sent and the main thread has not yet consumed. */
export const CHUNK_CREDIT_BYTES: number = 4 * 1024 * 1024
const PROGRESS_INTERVAL_MS = 100

/** The exports of a module that the application supplies to process splits itself. */
export interface SplitModule {
  openSplit(split: ReplaySplit, options: unknown): SplitHandler | Promise<SplitHandler>
}

function openSource({ source, access }: WorkerSetup): ReplaySource {
  return openReplaySource(source, access === undefined ? {} : clientOptionsFrom(access))
}

/** Marks the keys and values that were not decoded, although the filter or the output depends on their content. */
export function markLosses(
  undecoded: readonly Misfit[],
  filter: RecordFilter | undefined,
  hasFieldColumns: boolean,
): Misfit[] {
  const isNeeded = {
    key: (filter?.keys ?? filter?.keyPattern) !== undefined,
    value: namesFields(filter, hasFieldColumns),
  }
  return undecoded.map((misfit) =>
    isNeeded[misfit.field as keyof typeof isNeeded] ? { ...misfit, isLoss: true } : misfit,
  )
}

type OutputFactory = (split: ReplaySplit, withHeader: boolean) => SplitOutput | Promise<SplitOutput>

/** Opens a worker and sends `ready`. If that fails, sends `failed` and returns null. */
export async function startSplitWorker(
  setup: WorkerSetup,
  send: (message: FromWorker) => void,
): Promise<SplitWorker | null> {
  try {
    const worker = await SplitWorker.open(setup, send)
    send({ type: 'ready' })
    return worker
  } catch (error) {
    send({ type: 'failed', splitId: null, error: toPlainError(error) })
    return null
  }
}

export class SplitWorker {
  readonly #setup: WorkerSetup
  readonly #send: (message: FromWorker) => void
  readonly #source: ReplaySource
  readonly #decoder: ReplayDecoder
  /** The decoder for the filter and the encoders, which decodes nothing if decoding is disabled. */
  readonly #partDecoder: PartDecoder
  readonly #filter: ReturnType<typeof toReplayFilter>
  /** Filled in by the filter: the fields that its `where` conditions name and that no record has. */
  readonly #whereFindings: WhereFindings = { absentFields: undefined }
  readonly #limiter: RateLimiter | null
  readonly #credit: ChunkCredit
  readonly #stopping = new AbortController()
  #openOutput: OutputFactory = () => {
    throw new Error('the worker is not open')
  }
  #running: Promise<void> | null = null
  #splitId = ''

  private constructor(setup: WorkerSetup, source: ReplaySource, send: (message: FromWorker) => void) {
    this.#setup = setup
    this.#source = source
    this.#send = send
    const loader = new SchemaLoader(source, setup.schemaRegistry, this.#stopping.signal)
    const hasChosenFields = 'form' in setup.output && setup.output.form.schema.chosen
    this.#decoder = new ReplayDecoder(loader, namesFields(setup.filter, hasChosenFields))
    this.#partDecoder = setup.decode === true ? this.#decoder : NO_DECODER
    this.#filter = toReplayFilter(setup.filter, this.#whereFindings, this.#partDecoder)
    this.#limiter = setup.rateLimit === null ? null : new RateLimiter(setup.rateLimit)
    this.#credit = new ChunkCredit(CHUNK_CREDIT_BYTES, (bytes) =>
      send({ type: 'chunk', splitId: this.#splitId, bytes }),
    )
  }

  /** Creates a worker and prepares its output. Errors: UNSUPPORTED_FORMAT, INVALID_REQUEST. */
  static async open(
    setup: WorkerSetup,
    send: (message: FromWorker) => void,
    source: ReplaySource = openSource(setup),
    files: OutputFiles = NODE_OUTPUT_FILES,
  ): Promise<SplitWorker> {
    const worker = new SplitWorker(setup, source, send)
    worker.#openOutput = await worker.#prepareOutput(files)
    return worker
  }

  receive(message: ToWorker): void {
    if (message.type === 'split') void this.run(message.split, message.withHeader)
    else if (message.type === 'credit') this.#credit.grant(message.bytes)
    else void this.stop()
  }

  /** Reads a split and sends `done` or `failed` at its end. */
  run(split: ReplaySplit, withHeader: boolean): Promise<void> {
    invariant(this.#running === null, 'a worker may read only one split at a time')
    this.#running = this.#run(split, withHeader)
    return this.#running
  }

  /** Stops the current split and closes the source. */
  async stop(): Promise<void> {
    this.#stopping.abort(new StratalogError('CANCELLED', 'the replay was stopped'))
    // The main thread takes no more chunks, so unblock a split that is waiting for credit.
    this.#credit.liftLimit()
    await this.#running
    await this.#source[Symbol.asyncDispose]()
  }

  async #run(split: ReplaySplit, withHeader: boolean): Promise<void> {
    this.#splitId = split.id
    let finalMessage: FromWorker
    try {
      finalMessage = { type: 'done', result: await this.#readInto(await this.#openOutput(split, withHeader), split) }
    } catch (error) {
      finalMessage = { type: 'failed', splitId: split.id, error: toPlainError(error) }
    }
    this.#running = null
    this.#send(finalMessage)
  }

  async #readInto(output: SplitOutput, split: ReplaySplit): Promise<SplitResult> {
    const gaps: ReplayGap[] = []
    this.#decoder.beginSplit(split)
    try {
      const read = await this.#copyRecords(output, split, gaps)
      const { file, rejects, misfits: outputMisfits, absentFields } = await output.finish()
      const { filter, output: target } = this.#setup
      const form = 'form' in target ? target.form : null
      const hasFieldColumns = form?.schema.mode === 'json' && (form.format !== 'ndjson' || form.schema.chosen === true)
      const misfits = [...markLosses(this.#decoder.misfits, filter, hasFieldColumns), ...outputMisfits]
      const { absentFields: absentWhereFields, incomparableFields: incomparableWhereFields } = this.#whereFindings
      return {
        splitId: split.id,
        ...read,
        gaps,
        file,
        rejects,
        misfits,
        absentFields,
        absentWhereFields,
        incomparableWhereFields,
      }
    } catch (error) {
      output.discard()
      throw error
    }
  }

  async #copyRecords(
    output: SplitOutput,
    split: ReplaySplit,
    gaps: ReplayGap[],
  ): Promise<SplitCounts & Pick<SplitResult, 'trail'>> {
    const { signal } = this.#stopping
    const onGap = (gap: ReplayGap): number => gaps.push(gap)
    const options = { ...this.#setup.readPolicy, filter: this.#filter, signal, onGap }
    const reader = readSplit(this.#source, split, options)
    const reportProgress = (position: number): SplitCounts => {
      const { filteredCount, missingCount, bytes: readBytes, recordCount } = reader.stats
      const { rejectedCount } = output
      const counts = {
        recordCount: output.recordCount ?? recordCount,
        filteredCount,
        rejectedCount,
        missingCount,
        readBytes,
      }
      this.#send({ type: 'progress', splitId: split.id, counts, position })
      return counts
    }
    let reportedAtMs = performance.now()
    for await (const batch of reader) {
      const { recordCount } = reader.stats
      const backpressure = output.take(batch, this.#decoder)
      if (backpressure !== null) await backpressure
      // A batch's records are counted only when it is iterated to its end. Iterate it here if the application module
      // did not.
      if (output.recordCount === null && reader.stats.recordCount === recordCount) batch.forEach(() => {})
      if (this.#limiter !== null) await this.#limiter.pace(batch.sizeBytes, signal)
      throwIfAborted(signal)
      if (performance.now() - reportedAtMs < PROGRESS_INTERVAL_MS) continue
      reportProgress(reader.stats.position)
      reportedAtMs = performance.now()
    }
    throwIfAborted(signal)
    const counts = reportProgress(split.endOffset)
    const accountedCount = counts.recordCount + counts.filteredCount + counts.missingCount
    const offsetCount = split.endOffset - split.startOffset
    invariant(
      accountedCount === offsetCount,
      () => `split ${split.id}: ${accountedCount} of ${offsetCount} offsets are accounted for`,
    )
    return { ...counts, trail: encodeTrail(reader.trail) }
  }

  async #prepareOutput(files: OutputFiles): Promise<OutputFactory> {
    const { output, decode, filter } = this.#setup
    if (output.kind === 'files') {
      const makeEncoder = await encoderFactory(output.form, this.#partDecoder)
      return (split) => new FileOutput(files, output.directory, output.form, makeEncoder, split)
    }
    if (output.kind === 'module') {
      const { openSplit } = (await import(output.url)) as Partial<SplitModule>
      if (typeof openSplit !== 'function') {
        throw new StratalogError('INVALID_REQUEST', `${output.url} exports no function openSplit(split, options)`)
      }
      const filterDecodes = decode === true && needsSchemas(filter)
      return async (split) => moduleOutput(await openSplit(split, output.options), filterDecodes)
    }
    const makeEncoder: EncoderFactory =
      output.kind === 'text'
        ? await encoderFactory(output.form, this.#partDecoder)
        : (target) => new PackedEncoder(target)
    const credit = this.#credit
    return (split, withHeader) => new ChunkOutput(credit, makeEncoder(credit, split, withHeader), split)
  }
}
