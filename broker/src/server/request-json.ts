/**
 * Parses the JSON in requests. Three bytes of it can become an object of 64, so the size of the text does not bound the
 * memory of its values.
 */
import { hasMoreEntriesThan } from '@stratalog/proto'
import { JsonOutline } from '@stratalog/proto/json-outline'
import { invalidField } from '../service/invalid-field.ts'

/** Array items and object members, at all depths together. */
const JSON_ENTRIES_MAX = 500_000

/**
 * Errors: INVALID_REQUEST if the text is too large to be parsed.
 * @param location where the text came from, for the error message.
 */
export function checkJsonEntries(text: string, location = 'body'): void {
  if (!hasMoreEntriesThan(text, JSON_ENTRIES_MAX)) return
  const problem = `has more than ${JSON_ENTRIES_MAX} array items and object members, which is the limit`
  throw invalidField(location, `${subjectOf(location)} ${problem}`)
}

/** Parses JSON; empty text yields an empty object. Errors: INVALID_REQUEST. */
export function parseJson(text: string, location = 'body'): unknown {
  checkJsonEntries(text, location)
  return parse(text, location)
}

/** Validates JSON that is stored as text, and may therefore have any number of values. Errors: INVALID_REQUEST. */
export function validateJson(text: string, location = 'body'): void {
  // `JSON.parse` describes faults better.
  if (!hasMoreEntriesThan(text, JSON_ENTRIES_MAX)) {
    parse(text, location)
    return
  }
  const outline = new JsonOutline()
  if (outline.scan(Buffer.from(text))) return
  throw invalidField(location, `${subjectOf(location)} is not JSON: it is invalid at byte ${outline.position}`)
}

function parse(text: string, location: string): unknown {
  try {
    return text === '' ? {} : JSON.parse(text)
  } catch (cause) {
    throw invalidField(location, `${subjectOf(location)} is not JSON: ${(cause as Error).message}`)
  }
}

function subjectOf(location: string): string {
  return location === 'body' ? 'the body' : location
}
