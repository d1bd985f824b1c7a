import { deepEqual, equal, match, throws } from 'node:assert/strict'
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import type { Sample } from '../results/samples.ts'
import { readNewestRuns } from '../results/stored-runs.ts'
import type { StoredRun } from '../results/workload-run.ts'
import { readTargets } from '../targets/target.ts'
import { markup } from './markup.ts'
import { reportPage } from './page.ts'
import { publishedFiles } from './published-files.ts'
import { renderReadmeFigures, replaceReadmeFigures } from './readme-part.ts'
import { PUBLISHED_DIRECTORY, README_PATH } from './report-command.ts'
import { linearTicks, logTicks, parseCaseSize, tickText } from './scales.ts'
import { spreadApart } from './size-plot.ts'

const AGAIN = 'npm run bench -- report'

test('bench/README.md and the published tables and plots match the published runs', async () => {
  const runs = await readNewestRuns(PUBLISHED_DIRECTORY)
  const readme = await readFile(README_PATH, 'utf8')
  equal(
    readme,
    replaceReadmeFigures(readme, renderReadmeFigures(runs, await readTargets())),
    `write it again: ${AGAIN}`,
  )
  const files = publishedFiles(runs, await readTargets())
  for (const [file, text] of files) equal(await readFile(join(PUBLISHED_DIRECTORY, file), 'utf8'), text, AGAIN)
  deepEqual((await readdir(PUBLISHED_DIRECTORY)).sort(), [...files.keys()].sort())
})

const samples = ['stratalog', 'a<b'].flatMap((contender): Sample[] =>
  ['1 KiB', 'other'].map((cell, index) => ({
    contender,
    cell,
    durabilityClass: 'majority-fsync',
    round: 1,
    figures: { writeRecordsPerSecond: 1000 * (index + 1) },
  })),
)

const run: StoredRun = {
  schema: 3,
  at: '2026-01-02T03:04:05.000Z',
  machine: { platform: 'linux-x64', kernel: '6', cpu: 'some', cpuCount: 2, memoryBytes: 2 ** 30 },
  versions: { stratalog: '1', commit: null, node: 'v24', v8: '13' },
  workload: {
    name: 'w',
    title: 'T',
    description: 'D',
    scenario: 's',
    sets: [],
    isLong: false,
    rounds: 1,
    contenders: [],
    parameters: {},
  },
  scale: 0.5,
  contenders: [],
  turns: [],
  samples,
}

test('a page has each figure, escapes names, and marks a reduced run', () => {
  const page = reportPage([run], [])
  match(page, /<svg/)
  match(page, /a&lt;b/)
  match(page, /0\.5 of the workload's data/)
  equal(page.includes('undefined') || page.includes('NaN'), false)
  equal(page, reportPage([run], []))
})

test('the part between the markers is replaced, and only that', () => {
  throws(() => replaceReadmeFigures('no markers', 'x'), RangeError)
})

test('templates escape text, and join lists of markup', () => {
  equal(markup`<i title="${'"'}">${['a&b', markup`<b>${1}</b>`]}</i>`.text, '<i title="&quot;">a&amp;b<b>1</b></i>')
})

test('axes have round numbers', () => {
  deepEqual(linearTicks(23, 5), [0, 5, 10, 15, 20])
  deepEqual(linearTicks(0.9, 5), [0, 0.2, 0.4, 0.6000000000000001, 0.8])
  deepEqual(logTicks(3, 3000), [10, 100, 1000])
  deepEqual(logTicks(3, 60), [5, 10, 20, 50])
  deepEqual([0.6000000000000001, 20_000, 1.5e6].map(tickText), ['0.6', '20k', '1.5M'])
})

test('sizes are read from the names of cases', () => {
  deepEqual(['100 B', '1 KiB', '2 MiB', '1 KiB, 2,000/s'].map(parseCaseSize), [100, 1024, 2 * 1024 * 1024, null])
})

test('overlapping labels are moved apart, within the plot', () => {
  deepEqual(spreadApart([10, 12, 50], { distance: 14, end: 100 }), [10, 24, 50])
  deepEqual(spreadApart([90, 95], { distance: 14, end: 100 }), [86, 100])
})
