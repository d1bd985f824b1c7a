/** Formats counts for messages. */

/** `1234567` becomes `1,234,567`; fractions are dropped. */
export function formatCount(count: number): string {
  return String(Math.trunc(count)).replace(/\B(?=(\d{3})+$)/g, ',')
}

/** Formats a count with its noun: `1 record`, `1,234 records`. */
export function pluralize(count: number, noun: string): string {
  return `${formatCount(count)} ${noun}${count === 1 ? '' : 's'}`
}
