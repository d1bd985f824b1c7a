/** Explains why a filter may not mean what its author intended. */

import { isDecimal } from '@stratalog/proto'
import { type Condition, conditionsOf, operandWarning, readFilter, type Term } from '@stratalog/proto/filter-text'
import type { SearchResponse } from './topic-search.ts'

/** Each costs another search. */
const PROBE_COUNT_MAX = 3

/** @param search finds one record of another filter. */
export async function filterWarnings(
  filter: string,
  hasMatched: boolean,
  search: (filter: string) => Promise<SearchResponse>,
): Promise<string[]> {
  const { terms, operatorWords } = readFilter(filter)
  const warnings = [...new Set(operatorWords)].map(
    (word) =>
      `${JSON.stringify(word)} is searched as text: the only operators are "and" and "or" between two conditions. Enclose text with spaces in quotes`,
  )
  if (!hasMatched) warnings.push(...terms.flatMap(spellingWarning))
  // A match shows that all fields exist, except those of alternatives.
  const doubtful = terms.filter((term) => !hasMatched || (term.kind === 'any' && term.alternatives.length > 1))
  const fields = doubtful.flatMap(conditionsOf).filter(({ subject }) => subject.kind === 'field')
  for (const [probe, missing] of [...new Map(fields.map(probeOf))].slice(0, PROBE_COUNT_MAX)) {
    const { matches, recordCount } = await search(probe)
    if (matches.length === 0 && recordCount > 0)
      warnings.push(`none of the ${recordCount} newest records has ${missing}`)
  }
  return warnings
}

function spellingWarning(term: Term): string[] {
  if (term.kind === 'text')
    return /^[\w.]+[:~]./.test(term.text)
      ? [`${JSON.stringify(term.text)} is searched as text: write a condition as FIELD=VALUE`]
      : []
  return conditionsOf(term).flatMap((condition) => operandWarning(condition) ?? [])
}

/** Returns a filter for the values that the condition can compare, and their description. */
function probeOf({ name, comparison, operand, isQuoted }: Condition): [filter: string, missing: string] {
  const field = `the field ${JSON.stringify(name)}`
  if (!isQuoted && (comparison === '=' || comparison === '!=')) return [`${name}=*`, field]
  return !isQuoted && isDecimal(operand)
    ? [`${name}>-1e308`, `a number in ${field}`]
    : [`${name}>=""`, `text in ${field}`]
}
