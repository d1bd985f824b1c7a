/**
 * Plot colours for the contenders (the systems being compared). A contender has the same colour in all plots of a
 * report. All colours are readable on white and on black.
 */
import { STRATALOG_CONTENDER } from '../results/figure-tables.ts'

const STRATALOG_COLOR = '#4c7dff'
const BASELINE_COLOR = '#8b939c'
const COMPETITOR_COLORS = [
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

/** Stratalog and `bare` (the raw disk baseline) have fixed colours. The others get one of ten, in order of name. */
export function paletteOf(contenders: Iterable<string>): Palette {
  const others = [...new Set(contenders)].filter((name) => name !== STRATALOG_CONTENDER && name !== 'bare').sort()
  return new Map([
    [STRATALOG_CONTENDER, STRATALOG_COLOR],
    ['bare', BASELINE_COLOR],
    ...others.map(
      (name, index) => [name, COMPETITOR_COLORS[index % COMPETITOR_COLORS.length] ?? BASELINE_COLOR] as const,
    ),
  ])
}
