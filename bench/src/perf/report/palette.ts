/**
 * Colours of contenders. A contender keeps its colour in all plots of a report. All are readable on white and black.
 */
import { OURS } from '../results/figure-tables.ts'

const OURS_COLOR = '#4c7dff'
const LIMIT_COLOR = '#8b939c'
const OTHERS = [
  '#f0883e',
  '#3fb68b',
  '#d65db1',
  '#c9a227',
  '#a07cf0',
  '#e5534b',
  '#39a9c9',
  '#9c7a5b',
  '#7aa63c',
  '#e08cae',
]

export type Palette = ReadonlyMap<string, string>

/** Other contenders get colours in order of name; after ten, colours repeat. */
export function paletteOf(contenders: Iterable<string>): Palette {
  const others = [...new Set(contenders)].filter((name) => name !== OURS && name !== 'bare').sort()
  return new Map([
    [OURS, OURS_COLOR],
    ['bare', LIMIT_COLOR],
    ...others.map((name, index) => [name, OTHERS[index % OTHERS.length] ?? LIMIT_COLOR] as const),
  ])
}
