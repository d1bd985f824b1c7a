/** Recognizes the texts that people and programs write in place of a number. */

export function isMissingNumber(text: string): boolean {
  return /^\s*(?:#?n\/?a|nan|null|none|unknown|[-.?]?)\s*$/i.test(text)
}
