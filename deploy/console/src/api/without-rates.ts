/** Removes the current rates from a stale response, so that every page shows them as unknown. */

/**
 * Returns a copy in which each number whose field name ends in `PerSecond` is null, the API's value for unknown. Time
 * series are kept, because their values have a time.
 */
export function withoutRates<Data>(data: Data): Data {
  if (Array.isArray(data)) return data.map(withoutRates) as Data
  if (typeof data !== 'object' || data === null) return data
  const fields = Object.entries(data).map(([name, value]) => [
    name,
    typeof value === 'number' && name.endsWith('PerSecond') ? null : withoutRates(value),
  ])
  return Object.fromEntries(fields) as Data
}
