/** Prints the events of a table writer: progress on standard output, and problems as warnings. */
import type { TableCommitEvent, TableEvent } from '@stratalog/consumer'
import { pluralize, shortText, type TableGap } from '@stratalog/proto'
import { escapeLine } from '@stratalog/proto/terminal-text'
import { divergedWarning } from '../../diagnostics/diverged-table.ts'
import type { Warning } from '../../diagnostics/warning.ts'
import type { OutputFormat } from '../output/failure.ts'
import { printDone } from '../output/printer.ts'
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
    if (event.type === 'failed') {
      const { code, message, hint } = event.error
      this.#warn({
        code,
        message: `${event.topic === null ? 'table writer' : `table ${event.topic}`}: ${message}`,
        hint,
      })
    } else if (event.type === 'gap') this.#warn(gapWarning(event.topic, event.gap))
    else if (event.type === 'diverged') this.#warn(divergedWarning(event.topic, event.reason))
    else if (event.type === 'replaced') this.#warn(replacedWarning(event.topic, event.location))
    else if (event.type === 'misspelled') this.#warn(misspelledWarning(event.topic, event.field, event.similarField))
    else if (event.type === 'column-changed') this.#warn(columnWarning(event))
    else if (event.type === 'unavailable') this.#warn(unavailableWarning(event.topic, event.rowCount))
    else if (event.type === 'unpartitioned') this.#warn(unpartitionedWarning(event.topic, event.rowCount))
    else {
      const { type, ...details } = event
      this.#printProgress(`table ${event.topic}: ${sentenceOf(event)}`, { event: `table-${type}`, ...details })
      if (event.type === 'committed') this.#warnAboutRest(event)
    }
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

function sentenceOf(
  event: Exclude<
    TableEvent,
    {
      readonly type:
        | 'failed'
        | 'gap'
        | 'diverged'
        | 'replaced'
        | 'misspelled'
        | 'column-changed'
        | 'unpartitioned'
        | 'unavailable'
    }
  >,
): string {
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

function unpartitionedWarning(topic: string, rowCount: number): Warning {
  return {
    code: 'ROWS_NOT_PARTITIONED',
    message: `table ${topic}: wrote ${pluralize(rowCount, 'row')} to unpartitioned files, because the partition values are too numerous or too large`,
    hint: 'queries stay correct, but skip fewer files; use bucket(N, COLUMN) or a longer time unit in table.partition.by',
  }
}

function unavailableWarning(topic: string, rowCount: number): Warning {
  return {
    code: 'VALUES_UNAVAILABLE',
    message: `table ${topic}: Debezium left out unchanged large values that the table does not have, so they are null in ${pluralize(rowCount, 'row')}`,
    hint: 'see them with `where _unavailable is not null`; take a new snapshot, and set REPLICA IDENTITY FULL on the source table',
  }
}

function replacedWarning(topic: string, location: string): Warning {
  return {
    code: 'TABLE_REPLACED',
    message: `table ${topic}: its files have disappeared from ${location}; a new table gets the records that the log still has`,
    hint: 'if that was not intended, stop the writers, and replace the new files with the old ones or mount their volume',
  }
}

function misspelledWarning(topic: string, field: string, similarField: string): Warning {
  return {
    code: 'FIELD_NOT_FOUND',
    message: `table ${topic}: no record of this commit has the field ${JSON.stringify(field)} of table.fields; did you mean ${JSON.stringify(similarField)}?`,
    hint: 'if so, correct table.fields; an existing column keeps its type, so another type needs a new table.location',
  }
}
