/** Extracts values from JSON text by path, exactly as they are written. Pure. */
import { jsonItems, jsonMembers } from '@stratalog/proto'

/**
 * Yields the text of every value at `path`, such as `depot.city`. A name may itself contain dots. Arrays are searched
 * element by element, or by index. An array at the end of the path yields itself and each of its elements.
 *
 * @param text valid JSON.
 */
export function* valuesAt(text: string, path: string): Generator<string, void, undefined> {
  const value = text.trim()
  if (value.startsWith('{')) {
    for (const member of jsonMembers(value)) {
      if (member.name === path) yield* valueAndItems(member.text)
      else if (path.startsWith(`${member.name}.`)) yield* valuesAt(member.text, path.slice(member.name.length + 1))
    }
  } else if (value.startsWith('[')) {
    const [, indexText = '', remainingPath] = /^(\d+)(?:\.(.*))?$/s.exec(path) ?? []
    for (const [index, item] of jsonItems(value).entries()) {
      if (String(index) === indexText)
        yield* remainingPath === undefined ? valueAndItems(item) : valuesAt(item, remainingPath)
      // A nested array is reachable only by its index.
      else if (item.startsWith('{')) yield* valuesAt(item, path)
    }
  }
}

function* valueAndItems(text: string): Generator<string, void, undefined> {
  yield text
  if (text.startsWith('[')) yield* jsonItems(text)
}
