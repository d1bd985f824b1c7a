/** The warnings about records that a query's result may lack or misrepresent. */
import { divergenceOfSources, stateOf, type TableView } from '@stratalog/consumer/tables'
import type { TableMetadata } from '@stratalog/iceberg'
import { pluralize, shortText } from '@stratalog/proto'
import { divergedWarning } from '../../diagnostics/diverged-table.ts'
import type { Warning } from '../../diagnostics/warning.ts'
import { overlaps, regionOfRange, type Selection } from '../query/selection.ts'

export interface Gap {
  readonly cause: string
  readonly partition: number
  readonly startOffset: number
  /** Exclusive. */
  readonly endOffset: number
}

const GAP_TEXTS: Readonly<Record<string, Omit<Warning, 'message'> & { readonly predicate: string }>> = {
  deleted: {
    code: 'RECORDS_MISSING',
    predicate: 'deleted from the log before being read',
    hint: 'exclude their offsets in the query, or read a backup or tiered history that has them',
  },
  corrupt: {
    code: 'RECORDS_SKIPPED',
    predicate: 'skipped because of corruption',
    hint: 'the result lacks their records; another replica may still have them',
  },
  compacted: {
    code: 'TOMBSTONES_MISSING',
    predicate: 'compacted before its table had their tombstones',
    hint: 'the last row of a deleted key may be its old value; --no-table reads only the log',
  },
  truncated: {
    code: 'OFFSETS_REUSED',
    predicate: 'reused after the log had lost records',
    hint: 'each of these offsets may have two rows; --latest gives the current row of each key, and orders those by _timestamp',
  },
  'truncated-upserts': {
    code: 'INCOMPLETE',
    predicate: 'reused after the log had lost records',
    hint: 'the result has the rows of the lost records until a writer has run; --no-table reads only the log',
  },
}

/**
 * Returns a warning for each cause of the gaps that the selection touches.
 * @param isLatest whether the result has current rows, which a missed tombstone makes wrong.
 */
export function gapWarnings(topic: string, gaps: readonly Gap[], selection: Selection, isLatest: boolean): Warning[] {
  return Object.entries(GAP_TEXTS).flatMap(([cause, { code, predicate, hint }]) => {
    const found = gaps.filter((gap) => gap.cause === cause && (isLatest || overlaps(selection, regionOfRange(gap))))
    const [first] = found
    if (first === undefined) return []
    const count = found.reduce((sum, gap) => sum + gap.endOffset - gap.startOffset, 0)
    const example = `${first.startOffset} to ${first.endOffset - 1} of partition ${first.partition}`
    const message = `${topic} has ${pluralize(count, 'offset')} ${predicate}, such as ${example}`
    return { code: isLatest && cause === 'compacted' ? 'INCOMPLETE' : code, message, hint }
  })
}

/** @param fields some of the fields that are in `_rest`. */
export function restWarning(topic: string, rowCount: number, fields: readonly string[]): Warning {
  const names = fields.map((name) => JSON.stringify(shortText(name, 100))).join(', ')
  const examples = fields.length === 0 ? '' : `; results that use ${names} lack those values`
  const message = `values that do not fit the columns of ${topic} are in _rest, in ${pluralize(rowCount, 'row')} of those read${examples}`
  const hint = `to see them: select _partition, _offset, _rest from "${topic}" where _rest is not null`
  return { code: 'VALUES_IN_REST', message, hint }
}

/**
 * The gaps of an upsert table that its divergence does not stand for: those of pending rebuilds, and those that no writer
 * has seen yet.
 */
export function upsertGaps(stored: readonly Gap[], unseen: readonly Gap[], metadata: TableMetadata): Gap[] {
  const { unverified } = stateOf(metadata)
  return [
    ...stored.filter(({ cause, partition }) => cause === 'compacted' && unverified.includes(partition)),
    ...unseen.map((gap) => (gap.cause === 'truncated' ? { ...gap, cause: 'truncated-upserts' } : gap)),
  ]
}

/** @param hasTable false if the rows come from the log alone, which no resync repairs. */
export function divergenceWarnings(topic: string, sources: TableView['sources'], hasTable: boolean): Warning[] {
  const divergence = divergenceOfSources(sources)
  if (divergence === null) return []
  const warning = divergedWarning(topic, divergence.reason)
  return [hasTable ? warning : { ...warning, hint: '--no-latest shows all records' }]
}

export function missingKeysWarning(topic: string): Warning {
  return {
    code: 'INCOMPLETE',
    message: `the first records of ${topic} were deleted, so keys without a later record have no current row`,
    hint: 'to keep every key, use cleanup.policy=compact, or give the topic a table before retention begins',
  }
}

export function rejectedWarnings(topic: string, count: number, envelope: string | undefined): Warning[] {
  const expected = envelope === 'debezium' ? 'a Debezium change event' : 'a usable value'
  const message = `${topic} has ${pluralize(count, 'record')} without a key or ${expected}`
  return count > 0 ? [{ code: 'RECORDS_REJECTED', message, hint: '--no-latest shows all records' }] : []
}

export function expiryWarning(topic: string, retentionMs: number): Warning {
  return {
    code: 'KEYS_EXPIRE',
    message: `${topic} has table.retention.ms=${retentionMs}, so a key whose last record is older has no current row`,
    hint: '--no-table reads all keys that the log has',
  }
}
