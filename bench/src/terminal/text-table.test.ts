import { deepEqual, equal, ok } from 'node:assert/strict'
import { test } from 'node:test'
import { figureTables } from '../perf/results/figure-tables.ts'
import { FIGURE_GROUPS, figuresOf } from '../perf/results/figures.ts'
import type { Sample } from '../perf/results/samples.ts'
import { renderTable, wrapWords } from './text-table.ts'

const sample = (contender: string, round: number, figures: Sample['figures']): Sample => ({
  contender,
  round,
  durabilityClass: 'majority-fsync',
  cell: '1 KiB',
  figures,
})

test('figures are grouped by operation, and a contender is listed only where it was measured', () => {
  const samples = [
    sample('bare', 1, { writeRecordsPerSecond: 2000 }),
    sample('stratalog', 1, { writeRecordsPerSecond: 1000, readRecordsPerSecond: 5000 }),
    sample('stratalog', 2, { writeRecordsPerSecond: 3000, readRecordsPerSecond: 7000 }),
    sample('bare', 2, { writeRecordsPerSecond: 2000 }),
  ]
  deepEqual(figureTables(samples), [
    {
      title: 'Writing',
      head: ['case', 'class', 'contender', 'written records/s', 'written records/s: Stratalog relative to it'],
      rows: [
        ['1 KiB', 'majority-fsync', 'bare', '2,000', '1.00 (0.50..1.50)'],
        ['1 KiB', 'majority-fsync', 'stratalog', '2,000', ''],
      ],
    },
    {
      title: 'Reading',
      head: ['case', 'class', 'contender', 'read records/s'],
      rows: [['1 KiB', 'majority-fsync', 'stratalog', '6,000']],
    },
  ])
})

test('tables with every figure of their group fit a terminal', () => {
  const names = FIGURE_GROUPS.slice(0, -1).flatMap(figuresOf)
  const figures = Object.fromEntries(names.map((name) => [name, 123_456.789]))
  const samples = ['stratalog', 'kafka/platformatic'].flatMap((name) =>
    [1, 2].map((round) => sample(name, round, figures)),
  )
  const lines = figureTables(samples).flatMap((table) => renderTable(table).split('\n'))
  const widths = lines.map((line) => line.length)
  ok(Math.max(...widths) <= 140, `${Math.max(...widths)} columns`)
})

test('headings break between words', () => {
  equal(wrapWords('servers CPU s/GB written', 12), 'servers CPU\ns/GB written')
})
