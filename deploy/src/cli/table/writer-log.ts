/** Prints the events of a table writer: progress on standard output, and problems as warnings. */
import type { TableCommitEvent, TableEvent } from '@stratalog/consumer'
import { pluralize, shortText, type TableGap } from '@stratalog/proto'
import { escapeLine } from '@stratalog/proto/terminal-text'
import { divergedWarning } from '../../diagnostics/diverged-table.ts'
import type { Warning } from '../../diagnostics/warning.ts'
import { type OutputFormat, printDone } from '../output/printer.ts'
import { printWarning } from '../output/warning.ts'

export class WriterLog {
  hasStartedTable = false
  /** The topics whose tables have diverged, or that this writer has left without records or values. */
  readonly incompleteTopics: Set<string> = new Set()
  readonly #output: OutputFormat
  readonly #isQuiet: boolean
  /** The topics whose rows in `_rest` were reported. Later ones are only counted in the progress lines. */
  readonly #warnedTopics = new Set<string>()

  constructor(output: OutputFormat, isQuiet: boolean) {
    this.#output = output
    this.#isQuiet = isQuiet
  }

  printStart(): void {
    this.#printProgress('the table writer is running; stop it with Ctrl-C', { event: 'writer-started' })
  }

  print(event: TableEvent): void {
    this.hasStartedTable ||= event.type === 'started'
    const isLoss = event.type === 'gap' && event.gap.cause === 'deleted'
    if (isLoss || event.type === 'diverged' || event.type === 'unavailable') this.incompleteTopics.add(event.topic)
    const report = reportOf(event)
    if (typeof report === 'string') {
      const { type, ...details } = event
      this.#printProgress(`table ${event.topic}: ${report}`, { event: `table-${type}`, ...details })
    } else this.#warn(report)
    if (event.type === 'committed') this.#warnAboutRest(event)
  }

  #warnAboutRest({ topic, rejectedCount, misfitCount }: TableCommitEvent): void {
    if (rejectedCount + misfitCount === 0 || this.#warnedTopics.has(topic)) return
    this.#warnedTopics.add(topic)
    this.#warn({
      code: 'VALUES_DO_NOT_FIT',
      message: `table ${topic}: data that fits no column is in _rest, for ${pluralize(rejectedCount + misfitCount, 'row')} so far`,
      hint: 'see them with `where _rest is not null`; table.fields declares the types of columns (docs/tables.md)',
    })
  }

  #printProgress(sentence: string, data: object): void {
    const time = new Date().toISOString()
    if (!this.#isQuiet) printDone(`${time} ${sentence}`, { time, ...data }, this.#output)
  }

  #warn(warning: Warning): void {
    printWarning({ ...warning, message: escapeLine(warning.message) }, this.#output)
  }
}

/** Returns the warning for a problem, and a sentence for progress. */
function reportOf(event: TableEvent): Warning | string {
  switch (event.type) {
    case 'started':
      return `writing to ${event.location}`
    case 'stopped':
      return 'no longer written by this writer'
    case 'committed': {
      const { version, rowCount, rejectedCount, misfitCount, isBehind } = event
      const restCount = rejectedCount + misfitCount
      const rest = restCount === 0 ? '' : `, ${pluralize(restCount, 'row')} with data in _rest`
      return `committed version ${version} with ${pluralize(rowCount, 'new row')}${rest}${isBehind ? '; catching up' : ''}`
    }
    case 'rewritten':
      return `rewrote files with the current columns in version ${event.version}${event.isComplete ? '' : '; more remain'}`
    case 'expired':
      return `removed expired rows in version ${event.version}`
    case 'merged':
      return `merged small files in version ${event.version}`
    case 'swept':
      return `deleted ${pluralize(event.fileCount, 'unused file')}`
    case 'failed': {
      const { code, message, hint } = event.error
      return { code, message: `${event.topic === null ? 'table writer' : `table ${event.topic}`}: ${message}`, hint }
    }
    case 'gap':
      return gapWarning(event.topic, event.gap)
    case 'diverged':
      return divergedWarning(event.topic, event.reason)
    case 'column-changed':
      return columnWarning(event)
    case 'unpartitioned':
      return {
        code: 'ROWS_NOT_PARTITIONED',
        message: `table ${event.topic}: wrote ${pluralize(event.rowCount, 'row')} to unpartitioned files, because the partition values are too numerous or too large`,
        hint: 'queries stay correct, but skip fewer files; use bucket(N, COLUMN) or a longer time unit in table.partition.by',
      }
    case 'unavailable':
      return {
        code: 'VALUES_UNAVAILABLE',
        message: `table ${event.topic}: Debezium left out unchanged large values that the table does not have, so they are null in ${pluralize(event.rowCount, 'row')}`,
        hint: 'see them with `where _unavailable is not null`; take a new snapshot, and set REPLICA IDENTITY FULL on the source table',
      }
    case 'replaced':
      return {
        code: 'TABLE_REPLACED',
        message: `table ${event.topic}: its files have disappeared from ${event.location}; a new table gets the records that the log still has`,
        hint: 'if that was not intended, stop the writers, and replace the new files with the old ones or mount their volume',
      }
    case 'misspelled':
      return {
        code: 'FIELD_NOT_FOUND',
        message: `table ${event.topic}: no record of this commit has the field ${JSON.stringify(event.field)} of table.fields; did you mean ${JSON.stringify(event.similarField)}?`,
        hint: 'if so, correct table.fields; an existing column keeps its type, so another type needs a new table.location',
      }
  }
}

function columnWarning(event: TableEvent & { readonly type: 'column-changed' }): Warning {
  const { topic, column, columnType, previousColumn, previousType } = event
  const code = 'COLUMN_CHANGED'
  if (column !== previousColumn) {
    const message = `table ${topic}: the column ${previousColumn} is now named ${column}`
    return {
      code,
      message,
      hint: 'its field was renamed, or another field has that name; update the queries that use it',
    }
  }
  const [from, to] = [shortText(previousType, 200), shortText(columnType, 200)]
  const change = from === to ? 'has a new unit or form' : `has changed from ${from} to ${to}`
  const message = `table ${topic}: the column ${column} ${change}`
  const hint = `until its files are rewritten, other engines find the earlier values in _replaced_${column}; to prevent such changes, declare the type in table.fields`
  return { code, message, hint }
}

function gapWarning(topic: string, { cause, partition, startOffset, endOffset }: TableGap): Warning {
  const range = `offsets ${startOffset} to ${endOffset - 1} of partition ${partition}`
  if (cause === 'truncated') {
    const message = `table ${topic}: the log has lost ${range}; new records reuse these offsets`
    const hint =
      'an append table keeps their rows, so _partition_id and _offset no longer identify a row; an upsert table undoes them, or diverges'
    return { code: 'TABLE_GAP', message, hint }
  }
  if (cause === 'compacted') {
    const message = `table ${topic}: compaction removed tombstones among ${range} before they were read, so the table may show deleted keys`
    return {
      code: 'TABLE_GAP',
      message,
      hint: 'keep a writer running, or raise delete.retention.ms; an upsert table rebuilds the partition',
    }
  }
  const message = `table ${topic}: ${range} were deleted before they were read, so the table lacks them`
  return { code: 'TABLE_GAP', message, hint: "keep a writer running, or raise the topic's retention" }
}
