/** Reads and serializes the JSON files that store the results of benchmark runs. */
import { readdir, readFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { z } from 'zod'
import { combineRuns } from './repeated-runs.ts'
import { RUN_SCHEMA_VERSION } from './run-file.ts'
import type { StoredRun } from './workload-run.ts'

const SIGNIFICANT_DIGITS = 5

/** Recognizes the result file of a workload. Other fields are not validated, because the schema version matches. */
const envelopeSchema = z.looseObject({
  schema: z.literal(RUN_SCHEMA_VERSION),
  at: z.string(),
  workload: z.looseObject({ name: z.string() }),
  samples: z.array(z.looseObject({})),
})

/** Rejects with a RangeError if the file is not a workload's result file, or has another schema version. */
export async function readRun(path: string): Promise<StoredRun> {
  const run = asRun(await readFile(path, 'utf8'))
  if (run === null)
    throw new RangeError(`${basename(path)} is not a workload run in schema ${RUN_SCHEMA_VERSION}: run it again`)
  return run
}

/** The newest run of each workload, or its combined runs, in a directory, in order of name; other files are ignored. */
export async function readNewestRuns(directory: string): Promise<StoredRun[]> {
  const files = (await readdir(directory)).filter((file) => file.endsWith('.json')).sort()
  const runs: StoredRun[] = []
  for (const file of files) {
    const run = asRun(await readFile(join(directory, file), 'utf8'))
    if (run !== null) runs.push(run)
  }
  const byWorkload = Map.groupBy(
    runs.sort((a, b) => a.at.localeCompare(b.at)),
    ({ workload }) => workload.name,
  )
  return Array.from(byWorkload.values(), combineRuns).sort((a, b) => (a.workload.name < b.workload.name ? -1 : 1))
}

function asRun(text: string): StoredRun | null {
  const content: unknown = JSON.parse(text)
  return envelopeSchema.safeParse(content).success ? (content as StoredRun) : null
}

/** Serializes a run for the repository, with rounded numbers and one line per sample, turn and contender. */
export function serializeForPublishing(run: StoredRun): string {
  const parts = Object.entries(run).map(([name, value]) => {
    const items = Array.isArray(value) ? value.map((item) => `\n    ${toRoundedJson(item)}`) : null
    return `  ${JSON.stringify(name)}: ${items === null ? toRoundedJson(value) : `[${items.join(',')}\n  ]`}`
  })
  return `{\n${parts.join(',\n')}\n}\n`
}

function toRoundedJson(value: unknown): string {
  return JSON.stringify(value, (_, each: unknown) =>
    typeof each === 'number' && !Number.isInteger(each) ? Number(each.toPrecision(SIGNIFICANT_DIGITS)) : each,
  )
}
