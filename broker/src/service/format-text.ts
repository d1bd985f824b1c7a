/** Formats numbers and names for messages to operators. */
import { joinFirst } from '@stratalog/proto'

export { formatDuration } from '@stratalog/proto/duration'

/** Formats broker ids as `broker 2` or `brokers 2, 3 and 5`. */
export function formatBrokerIds(ids: readonly number[]): string {
  return `${ids.length === 1 ? 'broker' : 'brokers'} ${joinNames(ids.map(String))}`
}

/** Joins names as `a, b and c`. A long list is cut to its first names and a count of the rest. */
export function joinNames(names: readonly string[], countMax = 5): string {
  if (names.length > countMax + 1) return joinFirst(names, countMax)
  return names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`
}

export function capitalize(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1)
}

export function formatSize(bytes: number): string {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB']
  const unit = Math.min(units.length - 1, bytes < 1 ? 0 : Math.floor(Math.log2(bytes) / 10))
  return `${Number((bytes / 1024 ** unit).toPrecision(3))} ${units[unit]}`
}
