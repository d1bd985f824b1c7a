/**
 * The rule that decides between numbers and text, for CSV input, exports and tables. Placeholders do not count. A column
 * is numeric if all its other values are numbers, text if at most half of them are, and otherwise ambiguous.
 */

/** Matches what people and programs write in place of a number. */
export const MISSING_NUMBER: RegExp = /^\s*(?:#?n\/?a|nan|null|none|unknown|[-.?]?)\s*$/i

export function isMissingNumber(text: string): boolean {
  return MISSING_NUMBER.test(text)
}

/** Whether a JSON string among numbers counts as one. Leading zeros and exponents suggest an id. */
export function isQuotedNumber(text: string): boolean {
  return /^-?(?:0|[1-9]\d*)(?:\.\d+)?$/.test(text)
}

/** @param valueCount without nulls and placeholders. */
export function isMostlyNumeric(numberCount: number, valueCount: number): boolean {
  return numberCount * 2 > valueCount
}
