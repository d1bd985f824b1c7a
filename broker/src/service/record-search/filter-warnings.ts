/** Explains an empty search result that a misspelled field or a value of the wrong type may have caused. */

import { isDecimal } from '@stratalog/proto'
import { type Condition, conditionsOf, parseFilter } from '@stratalog/proto/filter-text'
import { invalidField } from '../invalid-field.ts'
import type { SearchResponse } from './topic-search.ts'

/** Each costs another search. */
const PROBE_COUNT_MAX = 3

/**
 * Errors: INVALID_REQUEST if a condition applies to no record at all.
 * @param search finds one record of another filter.
 */
export async function filterWarnings(
  filter: string,
  hasMatched: boolean,
  search: (filter: string) => Promise<SearchResponse>,
): Promise<string[]> {
  const terms = parseFilter(filter)
  const warnings = terms.flatMap((term) =>
    !hasMatched && term.kind === 'text' && /^[\w.]+:./.test(term.text)
      ? `${JSON.stringify(term.text)} is searched as text: write a condition as FIELD=VALUE`
      : [],
  )
  // A match shows that all fields exist, except those of alternatives.
  const doubtful = terms.filter((term) => !hasMatched || (term.kind === 'any' && term.alternatives.length > 1))
  const fields = doubtful.flatMap(conditionsOf).filter(({ subject }) => subject.kind === 'field')
  for (const [probe, missing] of [...new Map(fields.map(probeOf))].slice(0, PROBE_COUNT_MAX)) {
    const { matches, recordCount, cursor, problems } = await search(probe)
    if (matches.length > 0 || recordCount === 0) continue
    if (cursor === null && problems.length === 0) throw invalidField('filter', `filter: no record has ${missing}`)
    warnings.push(`none of the ${recordCount} newest records has ${missing}`)
  }
  return warnings
}

/** Returns a filter for the values that the condition can compare, and their description. */
function probeOf({ name, comparison, operand, isQuoted }: Condition): [filter: string, missing: string] {
  const field = `the field ${JSON.stringify(name)}`
  if (!isQuoted && (comparison === '=' || comparison === '!=')) return [`${name}=*`, field]
  return !isQuoted && isDecimal(operand)
    ? [`${name}>-1e308`, `a number in ${field}`]
    : [`${name}>=""`, `text in ${field}`]
}
