/**
 * Runs a replay, which is a bulk read of topics into a sink. Worker threads read the splits (offset ranges of one
 * partition) and pass their records to the sink. Each finished split is added to the checkpoint, and a resumed run does
 * not read it again.
 *
 * Invariant: a split is in the checkpoint only once its records are durable in the sink.
 * Invariant: the file `_SUCCESS` exists only once all splits are in the checkpoint.
 */

import { onAbort, throwIfAborted } from '@stratalog/client'
import { InvariantError, type TopicPartition } from '@stratalog/proto'
import { lostDeletions } from '../errors.ts'
import { TOMBSTONES_REMOVED } from '../gap.ts'
import { hasStartTime, plannedPartitions, type ReplaySplit } from '../manifest.ts'
import { encoderFactory, extensionOf, type FileForm, textCompressionOf } from '../sinks/file-format.ts'
import { splitFilePath } from '../sinks/file-names.ts'
import { NODE_OUTPUT_FILES, withOutputErrors } from '../sinks/output-files.ts'
import { unpackRecords } from '../sinks/packed-records.ts'
import type { MergingSink, ReplaySink, TextSink } from '../sinks/sink.ts'
import { SplitFile } from '../sinks/split-file.ts'
import { StreamCompressor } from '../sinks/stream-compressor.ts'
import { orderSplits } from '../split-cuts.ts'
import { checkAncestry, copiedRanges, copiedSplits, inPartitions } from './check-ancestry.ts'
import { isRunFinished } from './existing-export.ts'
import { addRun, emptyTotals } from './export-totals.ts'
import type { JournalEntry, JournalHeader } from './journal.ts'
import { readMerged } from './merged-read.ts'
import { type ChunkConsumer, OrderedChunks } from './ordered-chunks.ts'
import { OutputDirectory } from './output-directory.ts'
import { exhaustiveForm, type PreparedRun, prepareRun } from './prepare-run.ts'
import { ProgressMeter } from './progress.ts'
import { createRateLimit } from './rate-limiter.ts'
import { type ReplayOptions, type ResolvedReplayOptions, resolveReplayOptions } from './replay-options.ts'
import { checkFieldsFound, type ReplaySummary, summarize } from './summary.ts'
import type { SplitResult, WorkerOutput } from './thread-messages.ts'
import { WorkerPool } from './worker-pool.ts'

/**
 * Schema files have an export's columns and no rows. A topic without records has one, so that a query over the export
 * finds a file and its columns.
 *
 * Invariant: a schema file never has other columns than a file with rows. An export's columns may change until it has
 * rows, so each run rewrites the schema files before it reads.
 */
class SchemaFiles {
  readonly #directory: string
  readonly #form: FileForm

  constructor(directory: string, form: FileForm) {
    this.#directory = directory
    this.#form = form
  }

  /** Gives the existing schema files the current columns. Errors: OUTPUT_FAILED, UNSUPPORTED_FORMAT. */
  async rewrite(partitions: readonly TopicPartition[]): Promise<void> {
    const existing = new Map(partitions.filter((each) => this.#exists(each)).map((each) => [this.#pathOf(each), each]))
    for (const partition of existing.values()) await this.#write(partition)
  }

  /**
   * Creates the schema files of topics without records, and removes the others. Errors: as for `rewrite`.
   * @returns their paths, relative to the export.
   */
  async update(partitions: readonly (TopicPartition & { readonly recordCount: number })[]): Promise<string[]> {
    if (this.#form.format === 'ndjson') return []
    const topicsWithFile = new Set(partitions.filter(({ recordCount }) => recordCount > 0).map(({ topic }) => topic))
    const paths: string[] = []
    for (const partition of partitions) {
      const path = this.#pathOf(partition)
      if (topicsWithFile.has(partition.topic)) {
        withOutputErrors(this.#directory, () => NODE_OUTPUT_FILES.remove(`${this.#directory}/${path}`))
        continue
      }
      if (!this.#exists(partition)) await this.#write(partition)
      topicsWithFile.add(partition.topic)
      paths.push(path)
    }
    return paths
  }

  /** No split is empty, so this is never the path of a file with rows. */
  #pathOf({ topic, partition }: TopicPartition): string {
    return splitFilePath({ topic, partition, startOffset: 0, endOffset: 0 }, extensionOf(this.#form))
  }

  #exists(partition: TopicPartition): boolean {
    return NODE_OUTPUT_FILES.exists(`${this.#directory}/${this.#pathOf(partition)}`)
  }

  async #write(partition: TopicPartition): Promise<void> {
    const makeEncoder = await encoderFactory(this.#form)
    const file = new SplitFile(NODE_OUTPUT_FILES, this.#directory, this.#pathOf(partition))
    try {
      const compression = textCompressionOf(this.#form)
      const compressor = compression === null ? null : new StreamCompressor(file, compression)
      makeEncoder(compressor ?? file, partition, true).finish()
      await compressor?.end()
      file.commit()
    } catch (error) {
      file.discard()
      throw error
    }
  }
}

/**
 * Resolves when all planned records are in the sink and durable.
 *
 * Errors: INVALID_CONFIG; OUTPUT_EXISTS, CHECKPOINT_MISMATCH and CHECKPOINT_DAMAGED before anything is read;
 * OUTPUT_FAILED, for example on a full disk; CANCELLED; OUTPUT_IN_USE; any error of `planReplay`, `planAppend`,
 * `readSplit` or the sink. After any of these errors, the replay can be resumed.
 */
export async function replay(options: ReplayOptions): Promise<ReplaySummary> {
  const resolved = resolveReplayOptions(options)
  throwIfAborted(options.signal)
  for (;;) {
    const run = new ReplayRun(options, resolved)
    const summary = await run.run().finally(() => run.close())
    if (!run.precedesAppend || !summary.isComplete) return summary
  }
}

class ReplayRun {
  /** See `PreparedRun.precedesAppend`. */
  precedesAppend = false
  readonly #options: ReplayOptions
  readonly #resolved: ResolvedReplayOptions
  readonly #directory: OutputDirectory | null
  readonly #monotonicStartMs = performance.now()
  readonly #results = new Map<string, SplitResult>()
  /** The output's format, compression and schema; null for sinks that do not encode records. */
  #form: FileForm | null = null
  /** See `PreparedRun.decode`. */
  #decode: boolean | undefined
  /** Those with values that an earlier run has delivered, and those that the sink names. */
  #topicsNeedingTombstones: ReadonlySet<string> = new Set()

  constructor(options: ReplayOptions, resolved: ResolvedReplayOptions) {
    const { sink, checkpointDir } = options
    this.#options = options
    this.#resolved = resolved
    const dir = sink.kind === 'files' ? sink.dir : checkpointDir
    this.#directory = dir === undefined ? null : new OutputDirectory(NODE_OUTPUT_FILES, dir)
  }

  async run(): Promise<ReplaySummary> {
    const prepared = await prepareRun(this.#options, this.#resolved, this.#directory)
    this.precedesAppend = prepared.precedesAppend === true
    let summary = await this.#write(prepared)
    const corrected = await this.#withCorrectedColumns(prepared, summary)
    if (corrected !== null) summary = await this.#write(corrected)
    this.#directory?.complete(summary)
    return summary
  }

  /**
   * Starts the run again if its sample has given columns that do not hold all values, and no earlier run has files with
   * them. Otherwise returns null.
   */
  async #withCorrectedColumns(run: PreparedRun, { misfits, rejects }: ReplaySummary): Promise<PreparedRun | null> {
    const directory = this.#directory!
    if (this.#options.sink.kind !== 'files' || run.header.earlier?.recordCount) return null
    if (!misfits.some(({ reason }) => ['type', 'precision', 'no-column'].includes(reason))) return null
    if (isRunFinished(NODE_OUTPUT_FILES, directory.path, run)) return null
    const resolved = await exhaustiveForm(this.#options, this.#resolved, run)
    if (JSON.stringify(resolved) === JSON.stringify(this.#form)) return null
    const header = { ...run.header, resolved }
    directory.beginNextRun(header, [])
    directory.removeFiles(rejects)
    this.#results.clear()
    return { ...run, header, entries: [] }
  }

  async #write({ header, entries, isResumed, decode }: PreparedRun): Promise<ReplaySummary> {
    const { sink, onProgress } = this.#options
    const { manifest } = header
    const form = header.resolved as FileForm | null
    this.#form = form
    this.#decode = decode
    const schemaFiles = sink.kind === 'files' ? new SchemaFiles(sink.dir, form!) : null
    if (header.earlier !== undefined)
      await schemaFiles?.rewrite([...header.earlier.partitions, ...plannedPartitions(manifest)])
    if (sink.kind === 'text' && manifest.splits.length === 0 && !isResumed) await writeHeader(sink, form!)
    const meter = new ProgressMeter(manifest.splits, performance.now())
    for (const entry of entries) {
      this.#results.set(entry.splitId, entry)
      meter.recordDone(entry.splitId, entry)
    }
    const resumedSplitCount = this.#results.size
    if (sink.kind === 'records') {
      const doneSplits = entries.map(({ splitId, sinkState }) => ({ splitId, sinkState }))
      if (header.earlierSplit !== undefined) doneSplits.unshift(header.earlierSplit)
      await sink.open?.({ manifest, isResumed, doneSplits, options: this.#options })
    }
    const { tracksKeys, topicsNeedingTombstones = [] } = sink as Partial<MergingSink>
    const delivered =
      header.earlier?.partitions.flatMap(({ topic, recordCount }) => (recordCount > 0 ? topic : [])) ?? []
    if (this.#resolved.readPolicy.onDeleted !== 'skip')
      this.#topicsNeedingTombstones = new Set([...delivered, ...topicsNeedingTombstones])
    const remaining = orderSplits(manifest.splits).filter(({ id }) => !this.#results.has(id))
    const reportProgress = (): void => onProgress?.(meter.snapshot(performance.now()))
    const timer = setInterval(reportProgress, this.#resolved.progressIntervalMs)
    try {
      if ((header.asked as { readonly isMerged?: true }).isMerged || (tracksKeys && hasStartTime(manifest)))
        await this.#readMerged(manifest.splits, entries, meter)
      else await this.#read(remaining, resumedSplitCount > 0, meter)
    } finally {
      clearInterval(timer)
    }
    reportProgress()
    await this.#checkSameLog(header, entries)
    const run = this.#summarize(header, resumedSplitCount)
    // The few records of a later append may well lack a field.
    if (this.#options.allowAbsentFields !== true && !header.earlier?.recordCount) checkFieldsFound(run)
    const paths = (await schemaFiles?.update((run.total ?? run).partitions)) ?? []
    return paths.length === 0 ? run : { ...run, schemaFiles: paths }
  }

  async close(): Promise<void> {
    const { sink } = this.#options
    this.#directory?.close()
    if (sink.kind === 'records') await sink.close?.()
  }

  /**
   * A cluster's log can be replaced between the reads of two splits, which neither of them notices.
   * @param entries the splits that earlier runs had finished.
   */
  async #checkSameLog(header: JournalHeader, entries: readonly JournalEntry[]): Promise<void> {
    const { source, signal } = this.#options
    const { manifest, earlier } = header
    if (source.kind !== 'cluster' || this.#directory === null) return
    if (isRunFinished(NODE_OUTPUT_FILES, this.#directory.path, { header, entries })) return
    const copied = copiedRanges(earlier, manifest, [...this.#results.values()])
    await checkAncestry(source, inPartitions(copied, manifest.splits), signal)
  }

  #summarize({ manifest, startedAtMs, earlier }: JournalHeader, resumedSplitCount: number): ReplaySummary {
    const results = [...this.#results.values()]
    const summary = summarize({
      manifest,
      form: this.#form,
      results,
      resumedSplitCount,
      startedAtMs,
      finishedAtMs: Date.now(),
      durationMs: Math.round(performance.now() - this.#monotonicStartMs),
    })
    if (earlier === undefined && this.#options.append !== true) return summary
    const before = earlier ?? emptyTotals(manifest.from, startedAtMs)
    return { ...summary, total: addRun(before, summary, manifest.topics, copiedSplits(manifest, results)) }
  }

  #readMerged(splits: readonly ReplaySplit[], entries: readonly JournalEntry[], meter: ProgressMeter): Promise<void> {
    const remaining = splits.filter(({ id }) => !this.#results.has(id))
    return readMerged(remaining, this.#options.sink as MergingSink, {
      options: this.#options,
      resolved: this.#resolved,
      meter,
      positions: entries.at(-1)?.positions,
      finish: (entry) => this.#recordFinishedSplit(entry, entry.sinkState, meter),
    })
  }

  async #read(splits: readonly ReplaySplit[], isResumed: boolean, meter: ProgressMeter): Promise<void> {
    const { source, sink, filter, signal, schemaRegistry } = this.#options
    const { parallelism, readPolicy, bytesPerSecondMax } = this.#resolved
    const rateLimit = bytesPerSecondMax === null ? null : createRateLimit(bytesPerSecondMax)
    const readOptions = { filter, readPolicy, rateLimit, decode: this.#decode, schemaRegistry }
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
    const loss = result.gaps.find(
      ({ topic, detail }) => detail === TOMBSTONES_REMOVED && this.#topicsNeedingTombstones.has(topic),
    )
    if (loss !== undefined) throw lostDeletions(loss, loss.endOffset)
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

/** Writes the header of a stream without splits, if its format has one. */
async function writeHeader(sink: TextSink, form: FileForm): Promise<void> {
  const chunks: Buffer[] = []
  const makeEncoder = await encoderFactory(form)
  makeEncoder({ write: (bytes) => void chunks.push(Buffer.from(bytes)) }, { topic: '', partition: 0 }, true).finish()
  for (const chunk of chunks) await sink.write(chunk)
}
