/**
 * `stratalog replay`: creates or loads a plan, then prints or runs it. A plan (`ReplayManifest`) lists the splits to
 * read, which are offset ranges of partitions.
 *
 * Memory use is bounded by the data that the replay threads prefetch, plus a few MiB buffered for standard output. A
 * slow reader of standard output applies backpressure.
 */
import { readFile, writeFile } from 'node:fs/promises'
import { isDeepStrictEqual } from 'node:util'
import { type Client, StratalogError } from '@stratalog/client'
import {
  parseManifest,
  planAppend,
  planReplay,
  type ReplayBound,
  type ReplayManifest,
  type ReplayProgress,
  type ReplaySink,
  type ReplaySource,
  type ReplaySummary,
  readCheckpoint,
  replay,
} from '@stratalog/consumer'
import { decodeText, messageOf, pluralize } from '@stratalog/proto'
import { CommandError, fileError, interruptedError, usageError } from '../../diagnostics/command-error.ts'
import { EXIT_STATUS } from '../../diagnostics/exit-status.ts'
import { withClient } from '../cluster/connect.ts'
import { formatTimestamp } from '../input/timestamp.ts'
import { printDocument, printList } from '../output/printer.ts'
import { ProgressLine } from '../output/progress.ts'
import { writeDiagnostic, writeOutput, writeRecordData } from '../output/standard-streams.ts'
import { printResolvedTimes, printWarning } from '../output/warning.ts'
import { ShutdownSignal } from '../shutdown-signal.ts'
import { withCliFlags } from './cli-flags.ts'
import {
  appendWarnings,
  decodeWarnings,
  describeRejects,
  misfitWarnings,
  progressBarLine,
  renderAppend,
  renderPlan,
  renderSummary,
} from './replay-report.ts'
import { parseReplayRequest, type ReplayCommandOptions, type ReplayRequest } from './replay-request.ts'
import { openSource } from './replay-source.ts'
import type { TopicDestination } from './topic-sink.ts'

/** Errors: `INTERRUPTED` (status 130) after Ctrl-C; planning and read errors. */
export async function runReplay(topics: readonly string[], options: ReplayCommandOptions): Promise<void> {
  const request = parseReplayRequest(topics, options)
  printResolvedTimes(describeTimeOptions(request), options)
  using shutdown = new ShutdownSignal()
  try {
    if (options.data !== undefined && request.target.kind !== 'topic') {
      await run(request, options, null, shutdown.signal)
    } else await withClient(options, async (client) => await run(request, options, client, shutdown.signal))
  } catch (error) {
    throw withCliFlags(error)
  }
}

async function run(
  request: ReplayRequest,
  options: ReplayCommandOptions,
  client: Client | null,
  signal: AbortSignal,
): Promise<void> {
  await using source = await openSource(options, client)
  // An append is planned by the replay itself, which holds the directory's lock.
  const isPlannedByReplay = options.append === true && options.plan === undefined && options.dryRun !== true
  const plan = isPlannedByReplay ? null : await loadOrCreatePlan(request, options, source, signal)
  if (plan !== null && options.savePlan !== undefined) await savePlan(options.savePlan, plan.manifest)
  if (plan !== null && options.dryRun === true) return printPlan(plan.manifest, options)
  await using destination = await destinationOf(request, options, client, source, signal)
  const onPlan = async (manifest: ReplayManifest): Promise<void> => {
    if (plan === null && options.savePlan !== undefined) await savePlan(options.savePlan, manifest)
    await destination?.prepare(manifest)
  }
  const isAppended = options.append === true && destination !== null
  const earlierRequest = isAppended ? readCheckpoint(checkpointDirOf(request)!)?.request : undefined
  const bar = new ProgressLine(options.output, options.quiet)
  let lastProgress: ReplayProgress | null = null
  try {
    const summary = await replay({
      ...request.replayOptions,
      ...sinkOf(request, destination),
      source,
      ...(plan === null ? { plan: { ...request.planOptions, signal } } : { manifest: plan.manifest }),
      request: earlierRequest ?? { ...plan?.planOptions, ...(destination?.isOwned && { ownsDestination: true }) },
      onPlan,
      signal,
      onProgress: (progress) => {
        lastProgress = progress
        bar.show(progressBarLine(progress), progress)
      },
    })
    bar.stop()
    if (options.quiet !== true) printSummary(summary, request, options)
    const warnings = [
      ...decodeWarnings(summary),
      ...appendWarnings(summary),
      ...(options.quiet === true && summary.total === undefined ? misfitWarnings(summary) : []),
    ]
    for (const warning of warnings) printWarning(warning, options.output)
    if (!summary.isComplete) throw incompleteError(summary, request)
  } catch (error) {
    bar.stop()
    throw signal.aborted ? replayInterruptedError(lastProgress, request, options) : error
  }
}

/** Formats the time options with their UTC offset, so that the user sees which time zone was assumed. */
function describeTimeOptions({ from, to, replayOptions: { filter } }: ReplayRequest): (string | null)[] {
  const text = (option: string, timestamp: number | Date | undefined): string | null =>
    timestamp === undefined ? null : `${option} is ${formatTimestamp(Number(timestamp))}`
  const timeOf = (bound: ReplayBound): number | Date | undefined =>
    typeof bound === 'object' && 'timestamp' in bound ? bound.timestamp : undefined
  return [
    text('--from', timeOf(from)),
    text('--to', timeOf(to)),
    text('--after', filter?.fromTimestampMs),
    text('--before', filter?.toTimestampMs),
  ]
}

/** A plan and the options that it was made from. A resumed replay must use the same options. */
interface PlanWithOptions {
  readonly manifest: ReplayManifest
  readonly planOptions: Readonly<Record<string, unknown>>
}

/** Loads the plan from `--plan` or from the checkpoint of the replay to resume. Otherwise creates a new plan. */
async function loadOrCreatePlan(
  request: ReplayRequest,
  options: ReplayCommandOptions,
  source: ReplaySource,
  signal: AbortSignal,
): Promise<PlanWithOptions> {
  const { plan, resume, append, from, to, partition } = options
  const dir = checkpointDirOf(request)
  const checkpoint = resume === true && dir !== null ? readCheckpoint(dir) : null
  // The plan already fixes all options of the first run, so any replay with the same plan may resume that run.
  if (plan !== undefined) return { manifest: await readPlan(plan), planOptions: checkpoint?.request ?? {} }
  if (append === true && dir !== null) {
    const { onDeleted } = request.replayOptions
    const manifest = await planAppend(source, dir, { ...request.planOptions, onDeleted, signal })
    return { manifest, planOptions: {} }
  }
  if (checkpoint !== null) {
    checkTopics(dir ?? '', request.topics, checkpoint.manifest)
    // Omitted options keep their previous values.
    const specified = { from, to, partition }
    const given = Object.entries(specified).filter(([, value]) => value !== undefined)
    const [unknown] = given.filter(([name]) => !(name in checkpoint.request))
    if (unknown !== undefined) {
      throw usageError(`--${unknown[0]} is fixed by the plan of the replay in ${dir}`, 'omit it')
    }
    return { manifest: checkpoint.manifest, planOptions: { ...checkpoint.request, ...Object.fromEntries(given) } }
  }
  if (request.topics.length === 0) throw usageError('there is no replay to resume', 'specify the topics to read')
  const manifest = await planReplay(source, { ...request.planOptions, signal })
  return { manifest, planOptions: { from: from ?? 'earliest', to: to ?? 'latest', partition: partition ?? null } }
}

function checkTopics(dir: string, requestedTopics: readonly string[], { topics }: ReplayManifest): void {
  const checkpointTopics = topics.map(({ topic }) => topic).sort()
  const names = requestedTopics.map((nameOrId) => topics.find(({ topicId }) => topicId === nameOrId)?.topic ?? nameOrId)
  if (names.length === 0 || isDeepStrictEqual(names.sort(), checkpointTopics)) return
  const message = `the checkpoint in ${dir} is for ${checkpointTopics.join(', ')}, not for ${requestedTopics.join(', ')}`
  throw new StratalogError('CHECKPOINT_MISMATCH', message, { metadata: { path: dir } })
}

function checkpointDirOf({ target }: ReplayRequest): string | null {
  if (target.kind === 'files') return target.dir
  return target.kind === 'topic' ? target.checkpointDir : null
}

async function destinationOf(
  { target }: ReplayRequest,
  { resume, append }: ReplayCommandOptions,
  client: Client | null,
  source: ReplaySource,
  signal: AbortSignal,
): Promise<TopicDestination | null> {
  if (target.kind !== 'topic') return null
  const checkpoint = resume === true || append === true ? readCheckpoint(target.checkpointDir!) : null
  const wasOwned = checkpoint === null ? undefined : checkpoint.request['ownsDestination'] === true
  const { openTopicDestination } = await import('./topic-sink.ts')
  return await openTopicDestination(client!, source, target, { wasOwned, signal })
}

function sinkOf(
  { target, outputFormat }: ReplayRequest,
  destination: TopicDestination | null,
): { sink: ReplaySink; checkpointDir?: string | undefined } {
  if (target.kind === 'files') return { sink: { kind: 'files', dir: target.dir, ...outputFormat } }
  if (target.kind === 'stdout') return { sink: { kind: 'text', ...outputFormat, write: writeRecordData } }
  return { sink: destination!.sink, checkpointDir: target.checkpointDir ?? undefined }
}

function printPlan(manifest: ReplayManifest, { output }: ReplayCommandOptions): void {
  if (output === 'jsonl') printList(manifest.splits, () => '', output)
  else printDocument(manifest, () => renderPlan(manifest), output)
}

function printSummary(summary: ReplaySummary, { target }: ReplayRequest, options: ReplayCommandOptions): void {
  const { output } = options
  // Standard output may be used for the records.
  const write = target.kind === 'stdout' ? writeDiagnostic : writeOutput
  if (output === 'table') write(renderSummary(summary) + renderAppend(summary, options))
  else write(`${JSON.stringify(summary, null, output === 'json' ? 2 : undefined)}\n`)
}

/** Creates the error for a replay that has ended with some records missing from the output. */
function incompleteError(summary: ReplaySummary, { target }: ReplayRequest): CommandError {
  const { gaps, rejectedCount, misfits } = summary
  const rejects = rejectedCount === 0 ? null : describeRejects(summary)
  const lost = gaps.filter(({ cause }) => cause === 'corrupt' || cause === 'deleted')
  const missingCount = lost.reduce((sum, gap) => sum + gap.missingCount, 0)
  const [first] = lost
  const location =
    first === undefined ? '' : `, from offset ${first.startOffset} of ${first.topic}-${first.partition} on`
  const parts = [
    ...(missingCount === 0 ? [] : [`${pluralize(missingCount, 'record')} skipped${location}`]),
    ...(rejects ? [rejects.message] : []),
    ...misfits
      .filter(({ isLoss }) => isLoss)
      .map(({ count, field }) => `${pluralize(count, field!)} not decoded (--no-decode reads all as bytes)`),
  ]
  const hint = target.kind === 'files' ? `${target.dir}/_INCOMPLETE lists them` : 'without --quiet each gap is listed'
  return new CommandError(
    'INCOMPLETE',
    `the output is incomplete: ${parts.join('; ')}`,
    rejects ? `${hint}; ${rejects.hint}` : hint,
  )
}

/** Creates the error for Ctrl-C. It counts only finished splits as done, because `--resume` rereads the others. */
function replayInterruptedError(
  progress: ReplayProgress | null,
  request: ReplayRequest,
  { append }: ReplayCommandOptions,
): CommandError {
  const hint =
    checkpointDirOf(request) === null
      ? 'start again; with --out, or with --into and --checkpoint, a replay can be resumed'
      : `run the same command ${append === true ? 'again' : 'with --resume'}`
  const { recordCount = 0, doneSplitCount = 0, splitCount = 0 } = progress ?? {}
  const done = splitCount === 0 ? '' : `: ${doneSplitCount} of ${splitCount} splits are done`
  const message = `stopped after reading ${pluralize(recordCount, 'record')}${done}`
  return interruptedError(message, hint)
}

/**
 * Writes the plan. Does nothing if the file already holds the same plan, as when a replay is resumed.
 * Errors: `USAGE` if the file holds anything else.
 */
async function savePlan(path: string, manifest: ReplayManifest): Promise<void> {
  try {
    await writeFile(path, `${JSON.stringify(manifest, null, 2)}\n`, { flag: 'wx' })
  } catch (cause) {
    if (!(cause instanceof Error && 'code' in cause && cause.code === 'EEXIST')) throw fileError(path, cause)
    const existingPlan = await readPlan(path).catch(() => null)
    if (existingPlan?.id === manifest.id && existingPlan.from === manifest.from) return
    const message = `${path} already exists, and is ${existingPlan === null ? 'not a plan' : 'another plan'}`
    throw new CommandError('USAGE', message, 'give another file', EXIT_STATUS.alreadyExists)
  }
}

/**
 * Reads a plan file.
 * Errors: `FILE_NOT_FOUND`, `FILE_UNREADABLE`, `INPUT_INVALID` for invalid JSON, `INVALID_REQUEST` for an invalid plan.
 */
async function readPlan(path: string): Promise<ReplayManifest> {
  const bytes = await readFile(path).catch((cause: unknown) => {
    throw fileError(path, cause)
  })
  let content: unknown
  try {
    content = JSON.parse(decodeText(bytes))
  } catch (cause) {
    throw new CommandError(
      'INPUT_INVALID',
      `${path} is not JSON: ${messageOf(cause)}`,
      'give a file that --save-plan wrote',
    )
  }
  return parseManifest(content)
}
