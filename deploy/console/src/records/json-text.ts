/** Finds the fields of a JSON value with all their digits and in their order, even if the value is truncated. */
import { jsonTokens, stringOf } from '@stratalog/proto/json-text'

export type JsonKind = 'string' | 'number' | 'boolean' | 'null' | 'array'

export interface JsonField {
  readonly kind: JsonKind
  /** The value's source text, including the quotes of a string. */
  readonly text: string
}

/** Whether the text looks like a JSON object, even if it is truncated. */
export function isObjectText(text: string): boolean {
  return /^\s*\{\s*(?:"|\})/.test(text)
}

export function kindOf(token: string): JsonKind {
  if (token.startsWith('[')) return 'array'
  if (token.startsWith('"')) return 'string'
  if (token === 'null') return 'null'
  return token === 'true' || token === 'false' ? 'boolean' : 'number'
}

/** Returns the leaf values of a JSON object by dotted path. An array counts as one value. */
export function fieldsOf(text: string): Map<string, JsonField> {
  const fields = new Map<string, JsonField>()
  const path: string[] = []
  let arrayDepth = 0
  let arrayText = ''
  const tokens = jsonTokens(text)
  for (const [index, token] of tokens.entries()) {
    if (token === '[') arrayDepth++
    if (arrayDepth > 0) {
      arrayText += token
      if (token !== ']' || --arrayDepth > 0) continue
      fields.set(path.join('.'), { kind: 'array', text: arrayText })
      arrayText = ''
    } else if (token === '{') path.push('')
    else if (token === '}') path.pop()
    else if (tokens[index + 1] === ':') path[path.length - 1] = stringOf(token)
    else if (token !== ',' && token !== ':') fields.set(path.join('.'), { kind: kindOf(token), text: token })
  }
  return fields
}
