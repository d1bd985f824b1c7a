import { deepEqual, rejects } from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { RUN_SCHEMA_VERSION } from './run-file.ts'
import { readNewestRuns, readRun, serializeForPublishing } from './stored-runs.ts'
import type { StoredRun } from './workload-run.ts'

const run = (name: string, at: string) =>
  ({
    schema: RUN_SCHEMA_VERSION,
    at,
    workload: { name },
    samples: [{ round: 1, figures: { a: 1.23456789 } }],
  }) as unknown as StoredRun

test('the newest run of each workload is taken, other files are left out', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'runs-'))
  try {
    const keep = (file: string, content: object) => writeFile(join(directory, file), JSON.stringify(content))
    await keep('1.json', run('b', '2026-02'))
    await keep('2.json', run('b', '2026-01'))
    await keep('3.json', run('a', '2026-01'))
    await keep('4.json', { schema: RUN_SCHEMA_VERSION, scenario: 'idle', rounds: [] })
    const found = (await readNewestRuns(directory)).map(({ workload, at }) => [workload.name, at])
    deepEqual(found, [
      ['a', '2026-01'],
      ['b', '2026-02'],
    ])
    await rejects(readRun(join(directory, '4.json')), RangeError)
  } finally {
    await rm(directory, { recursive: true })
  }
})

test('published runs have one line per sample, with rounded figures', () => {
  const text = serializeForPublishing(run('a', '2026'))
  deepEqual(text.split('\n').slice(4, 6), ['  "samples": [', '    {"round":1,"figures":{"a":1.2346}}'])
  deepEqual(JSON.parse(text).workload, { name: 'a' })
})
