/**
 * Rejects unknown options, because a misspelled one would silently take its default.
 *
 * The valid names are declared next to the options type, as a constant of type {@link OptionNames}, so the compiler
 * rejects a missing or superfluous name.
 */
import { nearestName } from './nearest-name.ts'
import { shortText } from './short-text.ts'
import { StratalogError } from './stratalog-error.ts'

/**
 * All option names of T, or of all members of a union. Options that take a list are marked `list`. Such an option
 * rejects a string, because iterating over a string would yield single characters.
 */
export type OptionNames<T> = { readonly [Name in NameIn<T>]: IsList<ValueIn<T, Name>> extends true ? 'list' : true }

type NameIn<T> = T extends object ? keyof T : never
type ValueIn<T, Name extends PropertyKey> = T extends { readonly [Key in Name]?: infer Value } ? Value : never
type IsList<Value> = [NonNullable<Value>] extends [never]
  ? false
  : [NonNullable<Value>] extends [readonly unknown[]]
    ? true
    : false

/** Maps nonexistent option names that users often try to a hint about what to use instead. */
export type OptionHints = Readonly<Record<string, string>>

/**
 * Validates option names. An option whose value is `undefined` counts as omitted.
 *
 * @param functionName the function that takes the options, for the message: `createClient`, `onError.retry of run`.
 * Errors: INVALID_CONFIG naming the option, the closest match and all valid names; or naming an option that must be a
 * list.
 */
export function checkOptions(
  functionName: string,
  given: object,
  names: Readonly<Record<string, true | 'list'>>,
  advice?: OptionHints,
): void {
  if (typeof given !== 'object' || given === null || Array.isArray(given)) throw notObjectError(functionName, given)
  for (const [name, value] of Object.entries(given)) {
    if (value === undefined) continue
    if (!Object.hasOwn(names, name)) throw unknownOption(functionName, name, Object.keys(names), advice)
    if (names[name] === 'list' && !isList(value)) throw notListError(functionName, name, value)
  }
}

/** Accepts any iterable object, such as a Set. Also accepts null, which the option's own validation may reject. */
function isList(value: unknown): boolean {
  return value === null || (typeof value === 'object' && Symbol.iterator in value)
}

function notListError(functionName: string, name: string, value: unknown): StratalogError {
  const isObject = typeof value === 'object'
  const text = isObject
    ? 'an object'
    : typeof value === 'string'
      ? JSON.stringify(shortText(value, 100))
      : String(value)
  return new StratalogError('INVALID_CONFIG', `${name} of ${functionName} is ${text}; it must be a list`, {
    hint: `Use a list, even for a single value: ${name}: [${isObject ? '{...}' : text}].`,
    metadata: { field: name },
  })
}

function unknownOption(
  functionName: string,
  name: string,
  names: readonly string[],
  advice: OptionHints = {},
): StratalogError {
  const nearest =
    nearestName(name, names) ?? names.find((validNamesText) => isPrefixMatch(validNamesText, name)) ?? null
  const validNamesText = `it takes ${names.join(', ')}`
  const suggestion = Object.hasOwn(advice, name)
    ? advice[name]
    : nearest === null
      ? validNamesText
      : `did you mean ${nearest}?`
  return new StratalogError('INVALID_CONFIG', `${functionName} has no option ${shortText(name, 100)}: ${suggestion}`, {
    hint: `For ${functionName}: ${validNamesText}. Remove options that belong elsewhere.`,
    metadata: { field: name, ...(nearest === null ? {} : { nearest }) },
  })
}

/** Whether one name is a prefix of the other, as with `groupId` and `group`. */
function isPrefixMatch(known: string, name: string): boolean {
  const [a, b] = [known.toLowerCase(), name.toLowerCase()]
  return Math.min(a.length, b.length) > 3 && (a.startsWith(b) || b.startsWith(a))
}

function notObjectError(functionName: string, given: unknown): StratalogError {
  const actualType = Array.isArray(given) ? 'a list' : given === null ? 'null' : `a ${typeof given}`
  return new StratalogError('INVALID_CONFIG', `${functionName} takes an object of options, not ${actualType}`)
}
