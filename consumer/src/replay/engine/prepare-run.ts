/** Determines the plan and the form of a run, which starts, resumes or appends to a replay, and writes its checkpoint. */

import { isDeepStrictEqual } from 'node:util'
import { StratalogError } from '@stratalog/proto'
import { subjectOf } from '@stratalog/registry'
import { withVersionOrder } from '../columnar/derive-type.ts'
import { ownerOf } from '../columnar/match-fields.ts'
import { JSON_TYPE, sourceOf, type TableField, type TableStruct, type TableType } from '../columnar/table-type.ts'
import type { ReplayManifest } from '../manifest.ts'
import { checkOptionRules } from '../option-rules.ts'
import { planReplay } from '../plan.ts'
import type { PlanReplayOptions } from '../plan-options.ts'
import { ReplayDecoder } from '../schemas/replay-decoder.ts'
import { SchemaLoader } from '../schemas/schema-loader.ts'
import { loadVersions, mergeVersions } from '../schemas/version-types.ts'
import {
  type ColumnsMode,
  checkChosenFields,
  checkSchema,
  nameColumns,
  type OutputSchema,
  POSITION_COLUMNS,
  REST_COLUMN,
} from '../sinks/columns.ts'
import {
  COMPRESSIONS,
  checkForm,
  type FileForm,
  type FileFormat,
  isColumnar,
  unsupportedFormat,
} from '../sinks/file-format.ts'
import { type FormOptions, requestedForm } from '../sinks/form-options.ts'
import { NODE_OUTPUT_FILES } from '../sinks/output-files.ts'
import type { MergingSink } from '../sinks/sink.ts'
import { checkContinuesExport } from './append-manifest.ts'
import { checkAncestry, copiedRanges, inPartitions } from './check-ancestry.ts'
import { type ExistingExport, isRunFinished } from './existing-export.ts'
import { checkpointMismatch, type JournalContent, type JournalHeader } from './journal.ts'
import type { OutputDirectory } from './output-directory.ts'
import { type AppendPlan, planFirstRun, planNextRun } from './plan-append.ts'
import { namesFields, storedFilter, toReplayFilter } from './record-filter.ts'
import type { ReplayOptions, ResolvedReplayOptions } from './replay-options.ts'
import { type ColumnSampling, completeColumns, inferColumns } from './sample-columns.ts'

/** Partition directories of the output (`topic=T/part=P`), which readers treat as columns. */
const DIRECTORY_COLUMNS = ['topic', 'part']

/** Among the chosen fields, this stands for all that are inferred. */
const ALL_FIELDS = '*'

type RequestedForm = FormOptions & { readonly kind: 'files' | 'text' }

type Settings = Readonly<Record<string, unknown>>

/** The entries are the splits that are already finished. */
export interface PreparedRun extends JournalContent {
  /** Whether an earlier run has written a checkpoint. */
  readonly isResumed: boolean
  /** Undefined when continuing a checkpoint of a release that did not decode, so that all files have the same form. */
  readonly decode: boolean | undefined
  /** Whether this run only finishes an interrupted one, so that the append needs another. */
  readonly precedesAppend?: boolean
}

interface RunContext {
  readonly options: ReplayOptions
  readonly resolved: ResolvedReplayOptions
  readonly decode: boolean | undefined
  readonly startedAtMs: number
  /** See `SampleSource.isExhaustive`. */
  readonly isExhaustive?: boolean
}

/** @param directory null if the replay has no checkpoint. */
export async function prepareRun(
  options: ReplayOptions,
  resolved: ResolvedReplayOptions,
  directory: OutputDirectory | null,
): Promise<PreparedRun> {
  const { append, resume, manifest } = options
  const checkpoint = (append === true ? directory?.openForAppend() : directory?.openExisting(resume === true)) ?? null
  const predatesDecoding = checkpoint !== null && !Object.hasOwn(checkpoint.header.asked as object, 'decode')
  const decode = predatesDecoding ? undefined : (options.decode ?? true)
  const context = { options, resolved, decode, startedAtMs: Date.now() }
  if (directory === null || checkpoint === null)
    return { ...(await start(context, directory)), isResumed: false, decode }
  // A record sink relies on the order of the interrupted run, which further splits would change.
  const isInterrupted = options.sink.kind !== 'files' && !isRunFinished(NODE_OUTPUT_FILES, directory.path, checkpoint)
  // An append that repeats the last run's manifest has nothing to add to that run.
  const isAppend = append === true && manifest?.id !== checkpoint.header.manifest.id
  const content = await (isAppend && !isInterrupted ? appendRun : resumeRun)(context, directory, checkpoint)
  return { ...content, isResumed: true, decode, precedesAppend: isAppend && isInterrupted }
}

/** Returns the form whose columns are inferred from all records of a run, rather than from a sample. */
export function exhaustiveForm(
  options: ReplayOptions,
  resolved: ResolvedReplayOptions,
  { header, decode }: Pick<PreparedRun, 'header' | 'decode'>,
): Promise<FileForm | null> {
  return sampleForm({ options, resolved, decode, startedAtMs: header.startedAtMs, isExhaustive: true }, header.manifest)
}

async function start(context: RunContext, directory: OutputDirectory | null): Promise<JournalContent> {
  const { options, decode, startedAtMs } = context
  const plan = options.append === true ? planFirstRun : planReplay
  const manifest = options.manifest ?? (await plan(options.source, planOptionsOf(context)))
  await options.onPlan?.(manifest)
  const resolved = await sampleForm(context, manifest)
  const header = { manifest, asked: requestedSettings(options, decode), resolved, startedAtMs }
  directory?.begin(header)
  return { header, entries: [] }
}

async function resumeRun(
  { options, decode }: RunContext,
  directory: OutputDirectory,
  { header, entries }: JournalContent,
): Promise<JournalContent> {
  const { manifest = header.manifest } = options
  checkSameReplay(directory.path, header, manifest, requestedSettings(options, decode))
  if (options.append === true) directory.checkFiles(entries)
  const finishedIds = new Set(entries.map(({ splitId }) => splitId))
  const remaining = manifest.splits.filter(({ id }) => !finishedIds.has(id))
  const continued = inPartitions(copiedRanges(header.earlier, manifest, entries), remaining)
  await checkAncestry(options.source, continued, options.signal)
  await options.onPlan?.(manifest)
  directory.removeUnfinishedFiles(manifest)
  return { header: { ...header, manifest }, entries }
}

async function appendRun(
  context: RunContext,
  directory: OutputDirectory,
  checkpoint: JournalContent,
): Promise<JournalContent> {
  const { options, decode } = context
  const existing = directory.inspect(checkpoint)
  checkSameReplay(directory.path, checkpoint.header, null, requestedSettings(options, decode))
  const entries = existing.interrupted?.entries ?? []
  directory.checkFiles(entries)
  const { manifest, from } = await appendPlanOf(context, existing)
  await checkAncestry(options.source, copiedRanges(existing.finished, manifest, entries), options.signal)
  await options.onPlan?.(manifest)
  const loader = new SchemaLoader(options.source, options.schemaRegistry, options.signal)
  const last = checkpoint.entries.at(-1) ?? checkpoint.header.earlierSplit
  const header = {
    manifest,
    asked: checkpoint.header.asked,
    resolved: await (existing.form
      ? followVersions(existing.form, loader, manifest.topics)
      : sampleForm(context, manifest)),
    startedAtMs: existing.interrupted === null ? context.startedAtMs : checkpoint.header.startedAtMs,
    earlier: { ...existing.finished, from },
    earlierSplit: last?.sinkState === undefined ? undefined : { splitId: last.splitId, sinkState: last.sinkState },
  }
  if (existing.interrupted === null && checkpoint.entries.length > 0) directory.keepSummary(existing.finished.runCount)
  directory.beginNextRun(header, entries)
  directory.removeUnfinishedFiles(manifest)
  return { header, entries }
}

async function appendPlanOf(context: RunContext, existing: ExistingExport): Promise<AppendPlan> {
  const { source, manifest } = context.options
  if (manifest === undefined)
    return await planNextRun(source, existing, planOptionsOf(context), context.resolved.readPolicy.onDeleted)
  checkContinuesExport(existing, manifest)
  return { manifest, from: existing.planned.from }
}

function planOptionsOf({ options: { plan, signal }, resolved }: RunContext): PlanReplayOptions {
  if (plan !== undefined)
    return { skipCorrupt: resolved.readPolicy.skipCorrupt, ...plan, signal: plan.signal ?? signal }
  throw new StratalogError(
    'INVALID_REQUEST',
    'there is no checkpoint to resume from, and no manifest or plan was given',
  )
}

/** Returns the output's format, compression and schema; null for sinks that do not encode records. */
async function sampleForm(context: RunContext, manifest: ReplayManifest): Promise<FileForm | null> {
  const { sink, source, filter, signal, schemaRegistry } = context.options
  if (sink.kind !== 'files' && sink.kind !== 'text') return null
  const loader = new SchemaLoader(source, schemaRegistry, signal)
  const decoder = context.decode === true ? new ReplayDecoder(loader, namesFields(filter)) : null
  const sampleFilter = toReplayFilter(filter, undefined, decoder ?? undefined)
  const readOptions = { ...context.resolved.readPolicy, filter: sampleFilter, signal }
  const form = await resolveForm(sink, {
    source,
    manifest,
    loader,
    decoder,
    readOptions,
    isAppend: context.options.append,
    isExhaustive: context.isExhaustive === true,
  })
  if (sink.kind === 'text') checkUncompressed(form)
  return form
}

function checkUncompressed({ compression }: FileForm): void {
  if (compression === 'none') return
  const hint = `Specify an output directory, or compress the stream afterwards, for example with ${compression}.`
  throw unsupportedFormat('output to a stream cannot be compressed', hint)
}

/**
 * Lets the fixed columns of an appended export follow their fields through the versions registered since.
 * Names and types stay as they are. Errors: those of the registry.
 */
export async function followVersions(
  form: FileForm,
  loader: SchemaLoader,
  topics: readonly { readonly topic: string }[],
): Promise<FileForm> {
  const columns = form.schema.fields
  const knownIds = columns.flatMap(({ history }) => history?.schemaId ?? [])
  if (knownIds.length === 0) return form
  const names = new Set(columns.flatMap(({ history }) => history?.keys.map(ownerOf) ?? []))
  const before = columns.map((column): TableField => ({ ...column, type: column.dataType ?? JSON_TYPE }))
  let merged: TableStruct = { kind: 'struct', fields: before }
  for (const { topic } of topics) {
    const orders = await loader.versionOrders(subjectOf(topic, 'value'), knownIds)
    const ids = orders.flatMap((order) => order.slice(order.findIndex((id) => knownIds.includes(id)) + 1))
    merged = mergeVersions(await loadVersions(loader, ids, names), orders, withVersionOrder(merged, orders))
  }
  const fields = columns.map((column, index) => {
    const { field, history, type } = followed(before[index]!, merged.fields[index]!)
    return { ...column, field, history, dataType: column.dataType && type }
  })
  return { ...form, schema: { ...form.schema, fields } }
}

function followed(field: TableField, merged: TableField): TableField {
  if (field.history === undefined) return field
  const source = sourceOf(merged) === field.name ? undefined : sourceOf(merged)
  return { ...field, field: source, history: merged.history, type: followedType(field.type, merged.type) }
}

/** A merge keeps the positions of the fields. */
function followedType(type: TableType, merged: TableType): TableType {
  if (type.kind === 'list' && merged.kind === 'list')
    return { ...type, element: followedType(type.element, merged.element) }
  if (type.kind === 'map' && merged.kind === 'map') return { ...type, value: followedType(type.value, merged.value) }
  if (type.kind !== 'struct' || merged.kind !== 'struct') return type
  return { ...type, fields: type.fields.map((field, index) => followed(field, merged.fields[index]!)) }
}

/**
 * The settings that a checkpoint records, and that a later run must repeat in order to resume or to append.
 * @param decode undefined for a checkpoint of a release that did not decode.
 */
function requestedSettings(options: ReplayOptions, decode: boolean | undefined): Settings {
  const { sink, filter, request, schemaRegistry } = options
  return {
    sink: sink.kind === 'records' ? (sink.name ?? sink.kind) : sink.kind === 'module' ? sink.url : sink.kind,
    ...(sink.kind === 'files' || sink.kind === 'text' ? requestedForm(sink) : {}),
    filter: filter === undefined ? null : storedFilter(filter, decode !== undefined),
    request: request ?? {},
    isMerged: ('merged' in sink && ((sink as MergingSink).joinsPartitions || filter !== undefined)) || undefined,
    decode,
    // The URL may contain credentials, and may change between runs.
    schemaRegistry: decode === true && schemaRegistry !== undefined ? 'given' : undefined,
  }
}

/**
 * Checks that a checkpoint belongs to this replay. Errors: CHECKPOINT_MISMATCH naming the difference.
 * @param manifest null for an append, which has a plan of its own.
 */
export function checkSameReplay(
  directory: string,
  header: JournalHeader,
  manifest: ReplayManifest | null,
  settings: unknown,
): void {
  if (manifest !== null && manifest.id !== header.manifest.id) {
    const currentTopics = topicsOf(manifest)
    const checkpointTopics = topicsOf(header.manifest)
    throw checkpointMismatch(
      directory,
      currentTopics === checkpointTopics
        ? `of ${checkpointTopics}, but with other offsets or splits`
        : `of ${checkpointTopics}, not ${currentTopics}`,
    )
  }
  const isAppended = manifest === null || header.earlier !== undefined
  const previous = withResolvedCompression(header.asked as Settings)
  const current = withResolvedCompression(JSON.parse(JSON.stringify(settings)) as Settings)
  for (const name of new Set([...Object.keys(previous), ...Object.keys(current)])) {
    if (isDeepStrictEqual(previous[name], current[name])) continue
    // A resumed run may leave `request` empty, because the checkpoint's manifest determines which records are read.
    if (name === 'request' && isDeepStrictEqual(current[name], {})) continue
    // A copy of release 0.5.0 continues in its own order.
    if (name === 'isMerged' && previous[name] === undefined) continue
    // An append may read from a source that lacks the schemas.
    if (name === 'schemaRegistry' && isAppended && previous[name] === undefined) continue
    throw checkpointMismatch(
      directory,
      `${name} was ${JSON.stringify(previous[name]) ?? 'not given'}, and is ${JSON.stringify(current[name]) ?? 'not given'}`,
      isAppended
        ? `Repeat the format (--format ${previous['format']}), output options and filters of the first run, or export to another directory.`
        : undefined,
    )
  }
}

function withResolvedCompression(settings: Settings): Settings {
  if (settings['compression'] !== 'default') return settings
  return { ...settings, compression: COMPRESSIONS[settings['format'] as FileFormat]?.[0] }
}

function topicsOf({ topics }: ReplayManifest): string {
  return topics.map(({ topic, topicId }) => `${topic} (${topicId})`).join(', ')
}

/**
 * Determines the output's format, compression and schema.
 * Errors: UNSUPPORTED_FORMAT, INVALID_CONFIG; any error from reading the sample.
 */
export async function resolveForm(
  requested: RequestedForm,
  sample: Omit<ColumnSampling, 'isColumnar'>,
): Promise<FileForm> {
  // `place` adds the columns that give each record's position in the log. `rest` adds a column for all other fields.
  const { format, place = true, fields, spreadsheet } = requested
  const compression = requested.compression ?? COMPRESSIONS[format]?.[0] ?? 'none'
  const columnsMode = requested.columns ?? (fields === undefined ? 'auto' : 'json')
  checkForm(format, compression, columnsMode === 'auto' ? 'text' : columnsMode)
  checkOptionRules(requested)
  const formWithSchema = (schema: OutputSchema): FileForm => ({
    format,
    compression,
    // If the user selected no fields, NDJSON contains the value unchanged, so there are no columns to check.
    schema: format === 'ndjson' && fields === undefined ? schema : checkSchema(schema),
    ...(spreadsheet !== undefined && { spreadsheet }),
    ...(spreadsheet === undefined && format === 'csv' && { protectsFormulas: true }),
  })
  const unparsedValueForm = (mode: ColumnsMode): FileForm => formWithSchema({ mode, fields: [], place: true })
  if (format === 'ndjson' && fields === undefined)
    return unparsedValueForm(columnsMode === 'auto' ? 'text' : columnsMode)
  if (columnsMode === 'raw' || columnsMode === 'text') return unparsedValueForm(columnsMode)
  const directoryColumnNames = requested.kind === 'files' && format !== 'ndjson' ? DIRECTORY_COLUMNS : []
  const builtInColumnNames = place ? [...POSITION_COLUMNS, REST_COLUMN].map(({ name }) => name) : []
  // A duplicate or reserved column name is the application's mistake, so report it before columns are renamed.
  if (fields !== undefined) checkChosenFields(fields, place)
  const sampling = { ...sample, isColumnar: isColumnar(format) }
  const isChosen = fields?.every(({ name }) => name !== ALL_FIELDS) === true
  const declared = fields?.filter(({ name, type }) => name !== ALL_FIELDS && type !== 'auto')
  const sampled = isChosen
    ? await completeColumns(sampling, fields)
    : await inferColumns(sampling, requested.columns === 'json' ? 'json' : 'auto', declared)
  if (sampled.mode === 'raw' && sample.decoder !== null)
    return formWithSchema({ mode: 'raw', fields: [], place: true, reportsSchemaIds: true })
  if (sampled.mode !== 'json') return unparsedValueForm(sampled.mode)
  // A file needs at least one column. Without records, no row is written in this form.
  const columns = sampled.fields.filter(({ role }) => place || role === undefined)
  if (!place && columns.length === 0 && sample.manifest.splits.length === 0) return unparsedValueForm('text')
  return formWithSchema({
    mode: 'json',
    fields: nameColumns(columns, [...directoryColumnNames, ...builtInColumnNames]),
    place,
    ...(place ? { rest: true } : {}),
    ...(isChosen ? { chosen: true } : {}),
    ...(sampled.envelopes ? { envelopes: true } : {}),
  })
}
