/**
 * Runs a replay, which is a bulk read of topics into a sink. Worker threads read the splits (offset ranges of one
 * partition) and pass their records to the sink. Each finished split is added to the checkpoint, and a resumed run does
 * not read it again.
 *
 * Invariant: a split is in the checkpoint only once its records are durable in the sink.
 * Invariant: the file `_SUCCESS` exists only once all splits are in the checkpoint.
 */

import { onAbort, throwIfAborted } from '@stratalog/client'
import { InvariantError, StratalogError } from '@stratalog/proto'
import type { ReplayManifest, ReplaySplit } from '../manifest.ts'
import { planReplay } from '../plan.ts'
import { RecordDecoder } from '../schemas/record-decoder.ts'
import { SchemaLoader } from '../schemas/schema-loader.ts'
import { type FileForm, unsupportedFormat } from '../sinks/file-format.ts'
import { NODE_OUTPUT_FILES } from '../sinks/output-files.ts'
import { unpackRecords } from '../sinks/packed-records.ts'
import type { FormOptions, ReplaySink } from '../sinks/sink.ts'
import { orderSplits } from '../split-cuts.ts'
import type { JournalEntry, LoadedJournal } from './journal.ts'
import { type ChunkConsumer, OrderedChunks } from './ordered-chunks.ts'
import { checkSameReplay, OutputDirectory } from './output-directory.ts'
import { ProgressMeter } from './progress.ts'
import { createRateLimit } from './rate-limiter.ts'
import { toReplayFilter, withoutDecimals } from './record-filter.ts'
import { type ReplayOptions, type ResolvedReplayOptions, resolveReplayOptions } from './replay-options.ts'
import { resolveForm } from './resolve-form.ts'
import { type ReplaySummary, summarize } from './summary.ts'
import type { SplitResult, WorkerOutput } from './thread-messages.ts'
import { WorkerPool } from './worker-pool.ts'

/**
 * Resolves when all planned records are in the sink and durable.
 *
 * Errors: INVALID_CONFIG; OUTPUT_EXISTS, CHECKPOINT_MISMATCH and CHECKPOINT_DAMAGED before anything is read;
 * OUTPUT_FAILED, for example on a full disk; CANCELLED; any error of `readSplit` or of the sink. After any of these
 * errors, the replay can be resumed.
 */
export async function replay(options: ReplayOptions): Promise<ReplaySummary> {
  const resolved = resolveReplayOptions(options)
  throwIfAborted(options.signal)
  const run = new ReplayRun(options, resolved)
  try {
    return await run.run()
  } finally {
    await run.close()
  }
}

class ReplayRun {
  readonly #options: ReplayOptions
  readonly #resolved: ResolvedReplayOptions
  readonly #directory: OutputDirectory | null
  readonly #startedAtMs = Date.now()
  readonly #monotonicStartMs = performance.now()
  readonly #results = new Map<string, SplitResult>()
  /** The output's format, compression and schema; null for sinks that do not encode records. */
  #form: FileForm | null = null
  /** Undefined when resuming a checkpoint of a release that did not decode, so that all files have the same form. */
  #decode: boolean | undefined

  constructor(options: ReplayOptions, resolved: ResolvedReplayOptions) {
    const { sink, checkpointDir } = options
    this.#options = options
    this.#resolved = resolved
    const dir = sink.kind === 'files' ? sink.dir : checkpointDir
    this.#directory = dir === undefined ? null : new OutputDirectory(NODE_OUTPUT_FILES, dir)
  }

  async run(): Promise<ReplaySummary> {
    const { sink, onProgress, resume } = this.#options
    const checkpoint = this.#directory?.openExisting(resume === true) ?? null
    const manifest = await this.#findManifest(checkpoint)
    await this.#prepare(manifest, checkpoint)
    const meter = new ProgressMeter(manifest.splits, performance.now())
    for (const entry of checkpoint?.entries ?? []) {
      this.#results.set(entry.splitId, entry)
      meter.recordDone(entry.splitId, entry)
    }
    const resumedSplitCount = this.#results.size
    if (sink.kind === 'records') {
      const doneSplits = (checkpoint?.entries ?? []).map(({ splitId, sinkState }) => ({ splitId, sinkState }))
      await sink.open?.({ manifest, isResumed: checkpoint !== null, doneSplits })
    }
    const remaining = orderSplits(manifest.splits).filter(({ id }) => !this.#results.has(id))
    const reportProgress = (): void => onProgress?.(meter.snapshot(performance.now()))
    const timer = setInterval(reportProgress, this.#resolved.progressIntervalMs)
    try {
      await this.#read(remaining, resumedSplitCount > 0, meter)
    } finally {
      clearInterval(timer)
    }
    reportProgress()
    const summary = summarize({
      manifest,
      form: this.#form,
      results: [...this.#results.values()],
      resumedSplitCount,
      startedAtMs: checkpoint?.header.startedAtMs ?? this.#startedAtMs,
      finishedAtMs: Date.now(),
      durationMs: Math.round(performance.now() - this.#monotonicStartMs),
    })
    this.#directory?.complete(summary)
    return summary
  }

  async close(): Promise<void> {
    const { sink } = this.#options
    this.#directory?.close()
    if (sink.kind === 'records') await sink.close?.()
  }

  async #findManifest(checkpoint: LoadedJournal | null): Promise<ReplayManifest> {
    const { manifest, plan, source, signal } = this.#options
    if (manifest !== undefined) return manifest
    if (checkpoint !== null) return checkpoint.header.manifest
    if (plan !== undefined) {
      const { skipCorrupt } = this.#resolved
      return await planReplay(source, { skipCorrupt, ...plan, signal: plan.signal ?? signal })
    }
    throw new StratalogError(
      'INVALID_REQUEST',
      'there is no checkpoint to resume from, and no manifest or plan was given',
    )
  }

  /** Checks or creates the checkpoint, and determines the output's format, compression and schema. */
  async #prepare(manifest: ReplayManifest, checkpoint: LoadedJournal | null): Promise<void> {
    const { sink, source, filter, signal, decode = true, schemaRegistry } = this.#options
    const { skipCorrupt, onDeleted } = this.#resolved
    const predatesDecoding = checkpoint !== null && !Object.hasOwn(checkpoint.header.asked as object, 'decode')
    this.#decode = predatesDecoding ? undefined : decode
    const requestedSettings = this.#requestedSettings()
    if (checkpoint !== null) {
      checkSameReplay(this.#directory?.path ?? '', checkpoint.header, manifest, requestedSettings)
      this.#directory?.removeUnfinishedFiles(manifest)
      this.#form = checkpoint.header.resolved as FileForm | null
      return
    }
    if (sink.kind === 'files' || sink.kind === 'text') {
      const loader = new SchemaLoader(source, schemaRegistry, signal)
      const decoder = decode ? new RecordDecoder(loader) : null
      const sampleFilter = toReplayFilter(filter, undefined, decoder ?? undefined)
      const readOptions = { filter: sampleFilter, skipCorrupt, onDeleted, signal }
      this.#form = await resolveForm(sink, { source, manifest, loader, decoder, readOptions })
      if (sink.kind === 'text') checkIsText(this.#form)
    }
    this.#directory?.begin({ manifest, asked: requestedSettings, resolved: this.#form, startedAtMs: this.#startedAtMs })
  }

  /** Settings that a resumed run must repeat. */
  #requestedSettings(): Readonly<Record<string, unknown>> {
    const { sink, filter, request, schemaRegistry } = this.#options
    return {
      sink: sink.kind === 'records' ? (sink.name ?? sink.kind) : sink.kind === 'module' ? sink.url : sink.kind,
      ...(sink.kind === 'files' || sink.kind === 'text' ? requestedForm(sink) : {}),
      filter: (filter && this.#decode === undefined ? withoutDecimals(filter) : filter) ?? null,
      request: request ?? {},
      decode: this.#decode,
      // The URL may contain credentials, and may change between runs.
      schemaRegistry: this.#decode === true && schemaRegistry !== undefined ? 'given' : undefined,
    }
  }

  async #read(splits: readonly ReplaySplit[], isResumed: boolean, meter: ProgressMeter): Promise<void> {
    const { source, sink, filter, signal, schemaRegistry } = this.#options
    const { parallelism, skipCorrupt, onDeleted, prefetchBytes, bytesPerSecondMax } = this.#resolved
    const rateLimit = bytesPerSecondMax === null ? null : createRateLimit(bytesPerSecondMax)
    const readOptions = {
      filter,
      skipCorrupt,
      onDeleted,
      prefetchBytes,
      rateLimit,
      decode: this.#decode,
      schemaRegistry,
    }
    const setup = { source: source.spec, access: source.access?.(), output: this.#workerOutput(), ...readOptions }
    const chunks = new OrderedChunks(splits)
    const isStream = sink.kind === 'text' || sink.kind === 'records'
    const finish = (result: SplitResult, sinkState?: unknown): void =>
      this.#recordFinishedSplit(result, sinkState, meter)
    const pool = new WorkerPool(setup, splits, parallelism, !isResumed, {
      progress: (splitId, counts, position) => meter.recordProgress(splitId, counts, position),
      chunk: (splitId, bytes, taken) => chunks.addChunk(splitId, bytes, taken),
      done: (result) => (isStream ? chunks.endSplit(result) : finish(result)),
    })
    const stopListening = onAbort(signal, (error) => pool.fail(error))
    try {
      const delivered = isStream ? chunks.deliver(chunkConsumerOf(sink, finish)) : Promise.resolve()
      // A sink failure ends the run. After a worker failure, `delivered` never settles, so it is not awaited.
      delivered.catch((error: unknown) => pool.fail(error))
      await pool.finished
      await Promise.race([delivered, pool.failed])
    } finally {
      stopListening()
      await pool.close()
    }
  }

  #recordFinishedSplit(result: SplitResult, sinkState: unknown, meter: ProgressMeter): void {
    const entry: JournalEntry = sinkState === undefined ? result : { ...result, sinkState }
    this.#directory?.append(entry)
    this.#results.set(result.splitId, result)
    meter.recordDone(result.splitId, result)
    for (const gap of result.gaps) this.#options.onGap?.(gap)
  }

  #workerOutput(): WorkerOutput {
    const { sink } = this.#options
    const form = this.#form
    if (sink.kind === 'records') return { kind: 'records' }
    if (sink.kind === 'module') return { kind: 'module', url: sink.url, options: sink.options }
    if (form === null) throw new InvariantError('a text or file output must have a form')
    return sink.kind === 'files' ? { kind: 'files', directory: sink.dir, form } : { kind: 'text', form }
  }
}

function chunkConsumerOf(sink: ReplaySink, finish: (result: SplitResult, sinkState?: unknown) => void): ChunkConsumer {
  if (sink.kind === 'text') return { take: (_, bytes) => sink.write(bytes), finish: (_, result) => finish(result) }
  if (sink.kind !== 'records') throw new InvariantError(`a ${sink.kind} sink takes no chunks`)
  return {
    take: (split, bytes) => sink.records(unpackRecords(bytes), split),
    finish: async (split, result) => finish(result, await sink.splitDone?.(split)),
  }
}

function requestedForm({
  format,
  compression,
  columns,
  fields,
  place,
  spreadsheet,
}: FormOptions): Record<string, unknown> {
  return {
    format,
    compression: compression ?? 'default',
    columns: columns ?? 'auto',
    // Checkpoints of earlier releases have `string` for a field without a type.
    fields: fields?.map((column) => (column.type === 'auto' ? { ...column, type: 'string' } : column)) ?? null,
    // Whether rows begin with position columns, such as partition and offset.
    place: place ?? true,
    // Omit the option when it is false, so that checkpoints of earlier releases still match.
    ...(spreadsheet === true ? { spreadsheet } : {}),
  }
}

function checkIsText({ format, compression }: FileForm): void {
  if (format !== 'ndjson' && format !== 'csv') {
    throw unsupportedFormat(
      `${format} requires file output; a stream can be ndjson or csv`,
      'Specify an output directory.',
    )
  }
  if (compression === 'none') return
  const hint = `Specify an output directory, or compress the stream afterwards, for example with ${compression}.`
  throw unsupportedFormat('output to a stream cannot be compressed', hint)
}
