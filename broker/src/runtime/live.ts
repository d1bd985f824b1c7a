/**
 * Values that may change at runtime, such as dynamic settings.
 *
 * Read such a value with {@link current} on every use. A constant is passed as a plain value.
 */
export type Live<Value extends number | boolean | readonly object[]> = Value | (() => Value)

export function current<Value extends number | boolean | readonly object[]>(live: Live<Value>): Value {
  return typeof live === 'function' ? live() : live
}
