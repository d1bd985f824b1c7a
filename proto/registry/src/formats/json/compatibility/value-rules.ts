/** Compatibility rules for bounds, patterns and enumerations. */
import { shortText } from '@stratalog/proto'
import { parseDecimal } from '../../../values/decimal-text.ts'
import { sortedText } from '../json-text.ts'
import type { ValueKeywords } from '../schema-node.ts'
import type { Comparison } from './shape.ts'

/** Enough fractional digits for the shortest text of any double. */
const DOUBLE_SCALE_MAX = 340

/** A reader may drop or relax a bound, but not add or tighten one. */
export function compareBounds(
  names: readonly (keyof ValueKeywords)[],
  writer: ValueKeywords,
  reader: ValueKeywords,
  comparison: Comparison,
): void {
  for (const name of names) {
    const [written, read] = [writer[name], reader[name]]
    if (typeof read !== 'number') continue
    const isUpper = /max/i.test(name)
    if (typeof written !== 'number') {
      reportKeyword(name, 'ADDED', writer, reader, comparison)
    } else if (isUpper ? read < written : read > written) {
      reportKeyword(name, isUpper ? 'DECREASED' : 'INCREASED', writer, reader, comparison)
    }
  }
}

export function compareStrings(writer: ValueKeywords, reader: ValueKeywords, comparison: Comparison): void {
  compareBounds(['maxLength', 'minLength'], writer, reader, comparison)
  if (reader.pattern !== undefined && reader.pattern !== writer.pattern) {
    reportKeyword('pattern', writer.pattern === undefined ? 'ADDED' : 'CHANGED', writer, reader, comparison)
  }
}

export function compareNumbers(writer: ValueKeywords, reader: ValueKeywords, comparison: Comparison): void {
  compareBounds(['maximum', 'minimum', 'exclusiveMaximum', 'exclusiveMinimum'], writer, reader, comparison)
  if (reader.multipleOf === undefined) return
  if (writer.multipleOf === undefined) {
    reportKeyword('multipleOf', 'ADDED', writer, reader, comparison)
  } else if (!isMultiple(writer.multipleOf, reader.multipleOf)) {
    const change = isMultiple(reader.multipleOf, writer.multipleOf) ? 'EXPANDED' : 'CHANGED'
    reportKeyword('multipleOf', change, writer, reader, comparison)
  }
}

export function compareEnums(
  keyword: 'enum' | 'const',
  writer: ValueKeywords,
  reader: ValueKeywords,
  comparison: Comparison,
): void {
  const valuesOf = (keywords: ValueKeywords): Set<string> =>
    new Set((keyword === 'enum' ? keywords.enum : [keywords.const])?.map(sortedText))
  const [written, read] = [valuesOf(writer), valuesOf(reader)]
  const lost = [...written].filter((value) => !read.has(value))
  if (lost.length === 0) return
  const change = read.size + lost.length === written.size ? 'ENUM_ARRAY_NARROWED' : 'ENUM_ARRAY_CHANGED'
  comparison.report(change, `/${keyword}`, `the reader does not allow ${shortText(lost.join(', '), 100)}`)
}

/** Returns the name of a keyword in the names of changes, such as `MAX_LENGTH`. */
export function changePrefix(keyword: string): string {
  return keyword.replace(/[A-Z]/g, '_$&').toUpperCase()
}

function reportKeyword(
  name: keyof ValueKeywords,
  change: string,
  writer: ValueKeywords,
  reader: ValueKeywords,
  comparison: Comparison,
): void {
  const text = (keywords: ValueKeywords): string => shortText(JSON.stringify(keywords[name]) ?? 'none', 100)
  const description = `the writer has ${text(writer)}, the reader has ${text(reader)}`
  comparison.report(`${changePrefix(name)}_${change}`, `/${name}`, description)
}

function isMultiple(value: number, factor: number): boolean {
  const unscaled = (number: number): bigint => parseDecimal(String(number), DOUBLE_SCALE_MAX) as bigint
  return unscaled(value) % unscaled(factor) === 0n
}
