/** Options of `replay`: defaults and validation. */
import { checkedInteger, invalidOption, type NumberRange } from '@stratalog/client'
import { checkOptions, type OptionNames } from '@stratalog/proto'
import { connectSchemaRegistry, type SchemaRegistryOptions } from '@stratalog/registry/client'
import type { ReplayGap } from '../gap.ts'
import type { ReplayManifest } from '../manifest.ts'
import { checkOptionRules } from '../option-rules.ts'
import { PARALLELISM } from '../option-values.ts'
import type { PlanReplayOptions } from '../plan-options.ts'
import { READ_POLICY_NAMES, type ReadPolicy, type ResolvedReadPolicy, resolveReadPolicy } from '../read-options.ts'
import { FORM_OPTION_NAMES } from '../sinks/form-options.ts'
import type { FileSink, ModuleSink, ReplaySink, TextSink } from '../sinks/sink.ts'
import type { ReplaySource } from '../source.ts'
import type { ReplayProgress } from './progress.ts'
import { type RecordFilter, toReplayFilter } from './record-filter.ts'

export interface ReplayOptions extends ReadPolicy {
  /** The source to read; `replay` does not close it. Worker threads open their own source from its `spec`. */
  readonly source: ReplaySource
  /** The plan to run, as returned by `planReplay`. Cannot be combined with `plan`. */
  readonly manifest?: ReplayManifest | undefined
  /**
   * The options for planning, if there is no manifest yet. With `resume`, the plan in the checkpoint is used instead.
   */
  readonly plan?: PlanReplayOptions | undefined
  readonly sink: ReplaySink
  /**
   * The number of worker threads, 1..64. Default: the number of cores, at most 8. A thread reads one split (an offset
   * range of one partition) at a time.
   */
  readonly parallelism?: number | undefined
  readonly filter?: RecordFilter | undefined
  /** Succeeds even if no record has a chosen field, or a value that a condition can compare. Default false. */
  readonly allowAbsentFields?: boolean | undefined
  /**
   * Whether filters, files and text sinks decode the keys and values that have a schema. Other sinks always receive the
   * bytes, and `topicCopy` copies the schemas only if this is true. Default true.
   */
  readonly decode?: boolean | undefined
  /** The URL or options of the schema registry to use instead of the source's own. They are never persisted. */
  readonly schemaRegistry?: string | SchemaRegistryOptions | undefined
  /**
   * Resumes the replay in the output directory, or starts one if there is none. If false (the default), the directory
   * must be empty.
   */
  readonly resume?: boolean | undefined
  /**
   * Adds the records that are new since the last run to the export in the output directory, or starts one if there is
   * none. An interrupted run is finished too. Requires a file sink, or a record sink and `checkpointDir`; the same options
   * and filter in every run; and a `plan`, or a `manifest` from `planAppend`. Default false.
   */
  readonly append?: boolean | undefined
  /** The checkpoint directory for a sink that writes no files. Without it, such a replay cannot be resumed. */
  readonly checkpointDir?: string | undefined
  /**
   * Any further data that distinguishes this replay from others, as plain JSON. It is stored in the checkpoint and
   * compared on resume.
   */
  readonly request?: Readonly<Record<string, unknown>> | undefined
  /** Bytes of batches read per second by all threads together, 1..2^53-1. Default: no limit. */
  readonly bytesPerSecondMax?: number | undefined
  /** Ends the replay with CANCELLED; finished splits remain, and the replay can be resumed. */
  readonly signal?: AbortSignal | undefined
  /** Called with the run's plan before any record is read. The run waits for the returned promise. */
  readonly onPlan?: ((manifest: ReplayManifest) => void | Promise<void>) | undefined
  /** Called every `progressIntervalMs` (50..3,600,000 ms, default 250) and at the end. */
  readonly onProgress?: ((progress: ReplayProgress) => void) | undefined
  readonly progressIntervalMs?: number | undefined
  /** Called for every gap (a range of offsets that was skipped) when its split is finished. */
  readonly onGap?: ((gap: ReplayGap) => void) | undefined
}

export const REPLAY_OPTION_NAMES: OptionNames<ReplayOptions> = {
  source: true,
  manifest: true,
  plan: true,
  sink: true,
  parallelism: true,
  filter: true,
  allowAbsentFields: true,
  decode: true,
  schemaRegistry: true,
  resume: true,
  append: true,
  checkpointDir: true,
  request: true,
  ...READ_POLICY_NAMES,
  bytesPerSecondMax: true,
  signal: true,
  onPlan: true,
  onProgress: true,
  progressIntervalMs: true,
  onGap: true,
}
const FILE_SINK_OPTION_NAMES: OptionNames<FileSink> = { ...FORM_OPTION_NAMES, kind: true, dir: true }
const TEXT_SINK_OPTION_NAMES: OptionNames<TextSink> = { ...FORM_OPTION_NAMES, kind: true, write: true }
const MODULE_SINK_OPTION_NAMES: OptionNames<ModuleSink> = { kind: true, url: true, options: true }

export interface ResolvedReplayOptions {
  readonly parallelism: number
  readonly readPolicy: ResolvedReadPolicy
  readonly bytesPerSecondMax: number | null
  readonly progressIntervalMs: number
}

const PROGRESS_INTERVAL_MS: NumberRange = { default: 250, min: 50, max: 3_600_000 }
const BYTES_PER_SECOND: NumberRange = { default: 1, min: 1, max: Number.MAX_SAFE_INTEGER }

/** Errors: INVALID_CONFIG naming the option, its value and what is allowed; INVALID_REQUEST for a wrong filter. */
export function resolveReplayOptions(options: ReplayOptions): ResolvedReplayOptions {
  checkOptions('replay', options, REPLAY_OPTION_NAMES)
  const { sink, manifest, plan, resume, bytesPerSecondMax, append = false, decode = true, schemaRegistry } = options
  checkSink(sink)
  if (typeof append !== 'boolean') throw invalidOption('append', append, 'true or false')
  if (typeof decode !== 'boolean') throw invalidOption('decode', decode, 'true or false')
  checkOptionRules({ ...options, kind: sink.kind })
  if (append && plan === undefined && manifest === undefined) throw invalidOption('plan', plan, 'the topics to append')
  // Compile the filter only to validate it, so that an invalid one is reported before anything is written.
  toReplayFilter(options.filter)
  // This only validates the options: the client connects on first use.
  if (schemaRegistry !== undefined) connectSchemaRegistry(schemaRegistry)
  if (manifest === undefined && plan === undefined && resume !== true) {
    throw invalidOption('manifest', manifest, 'the result of planReplay, unless there is a plan or a replay to resume')
  }
  if (manifest !== undefined && plan !== undefined) throw invalidOption('plan', plan, 'omitted if a manifest is given')
  return {
    parallelism: checkedInteger('parallelism', options.parallelism, PARALLELISM),
    readPolicy: resolveReadPolicy(options),
    bytesPerSecondMax:
      bytesPerSecondMax === undefined ? null : checkedInteger('bytesPerSecondMax', bytesPerSecondMax, BYTES_PER_SECOND),
    progressIntervalMs: checkedInteger('progressIntervalMs', options.progressIntervalMs, PROGRESS_INTERVAL_MS),
  }
}

function checkSink(sink: ReplaySink): void {
  if (sink?.kind === 'files') checkOptions('a file sink', sink, FILE_SINK_OPTION_NAMES)
  else if (sink?.kind === 'text') checkOptions('a text sink', sink, TEXT_SINK_OPTION_NAMES)
  else if (sink?.kind === 'module') checkOptions('a module sink', sink, MODULE_SINK_OPTION_NAMES)
  // A `records` sink is an application object that may have other members, so its names are not checked.
  else if (sink?.kind !== 'records') {
    throw invalidOption('sink', sink, "an object whose kind is 'files', 'text', 'records' or 'module'")
  }
}
