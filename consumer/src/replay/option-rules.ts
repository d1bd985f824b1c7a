/** The combinations of replay options that are rejected. The CLI applies the same rules, and names its flags. */
import { invalidOption } from '@stratalog/client'
import { invalidField } from './errors.ts'
import type { PlanReplayOptions } from './plan-options.ts'
import { isColumnar, unsupportedFormat } from './sinks/file-format.ts'
import type { FormOptions } from './sinks/form-options.ts'
import type { ReplaySink } from './sinks/sink.ts'

/** A rule accepts options that are absent, so a caller passes only those that it is responsible for. */
interface RuledOptions extends Partial<PlanReplayOptions>, Partial<FormOptions> {
  readonly kind?: ReplaySink['kind'] | undefined
  readonly append?: boolean | undefined
  readonly checkpointDir?: string | undefined
  readonly decode?: boolean | undefined
  readonly schemaRegistry?: unknown
}

export type OptionRule =
  | 'appendToFiles'
  | 'streamAsText'
  | 'distinctTopics'
  | 'oneSplitOption'
  | 'fieldsOfJson'
  | 'spreadsheetAsCsv'
  | 'registryToDecode'

const RULES: Readonly<Record<OptionRule, (options: RuledOptions) => Error | false>> = {
  appendToFiles: ({ append, kind, checkpointDir }) =>
    append === true &&
    kind !== 'files' &&
    (kind !== 'records' || checkpointDir === undefined) &&
    invalidOption('append', append, "false unless the sink's kind is 'files', or 'records' with a checkpointDir"),
  streamAsText: ({ kind, format = 'ndjson' }) =>
    kind === 'text' &&
    isColumnar(format) &&
    unsupportedFormat(`${format} requires file output; a stream can be ndjson or csv`, 'Specify an output directory.'),
  distinctTopics: ({ topics = [] }) => {
    const duplicate = topics.find((topic, index) => topics.indexOf(topic) !== index)
    return duplicate !== undefined && invalidField('topics', `topics names ${duplicate} twice`)
  },
  oneSplitOption: ({ splits, splitBytes }) =>
    splits !== undefined &&
    splitBytes !== undefined &&
    invalidField('splits', 'splits and splitBytes are both set: choose one'),
  fieldsOfJson: ({ fields, columns }) =>
    fields !== undefined &&
    (columns === 'raw' || columns === 'text') &&
    unsupportedFormat(`fields cannot be chosen with ${columns} columns`, 'Use json columns, or omit the fields.'),
  spreadsheetAsCsv: ({ spreadsheet = false, format }) =>
    spreadsheet &&
    format !== 'csv' &&
    unsupportedFormat(`${format} does not support the spreadsheet option`, 'Choose csv.'),
  registryToDecode: ({ decode, schemaRegistry }) =>
    decode === false &&
    schemaRegistry !== undefined &&
    invalidOption('decode', decode, 'true or omitted if schemaRegistry is given'),
}

/**
 * Errors: INVALID_CONFIG, INVALID_REQUEST or UNSUPPORTED_FORMAT for the first rule that is violated.
 * @param errorOf replaces that error.
 */
export function checkOptionRules(options: RuledOptions, errorOf?: (rule: OptionRule) => Error): void {
  for (const [rule, check] of Object.entries(RULES)) {
    const error = check(options)
    if (error) throw errorOf?.(rule as OptionRule) ?? error
  }
}
