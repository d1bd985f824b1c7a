/**
 * Reads and selects benchmark workloads. A workload is a file in bench/workloads that specifies a scenario, its
 * parameters, the contenders (the systems to compare), and the named sets that include the workload.
 */
import { readdir, readFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { z } from 'zod'

/**
 * Named sets of workloads. `smoke` takes less than two minutes, and `core` covers the write path. `all` has every
 * workload except the long ones, which run only when named.
 */
export const WORKLOAD_SETS = ['smoke', 'core', 'all'] as const
export type WorkloadSet = (typeof WORKLOAD_SETS)[number]

const workloadSchema = z.strictObject({
  /** A heading that names what the workload measures. */
  title: z.string().min(1),
  /** A description of the workload in a sentence or two. */
  description: z.string().min(1),
  scenario: z.string(),
  /** The sets that include this workload. It is also in `all`, unless `isLong` is set. */
  sets: z.array(z.enum(['smoke', 'core'])).default([]),
  isLong: z.boolean().default(false),
  rounds: z.int().min(1).default(5),
  /** If set, the published figures are the medians of at least this many runs. */
  runCountMin: z.int().min(1).optional(),
  /**
   * Each is `system@class` or `system/client@class`, where `class` is a durability class. Systems that are not
   * installed are skipped.
   */
  contenders: z.array(z.string()).min(1),
  parameters: z.unknown(),
})

export interface Workload extends z.infer<typeof workloadSchema> {
  readonly name: string
}

export const WORKLOADS_DIRECTORY = join(import.meta.dirname, '../../../workloads')

export async function readWorkloads(directory = WORKLOADS_DIRECTORY): Promise<Workload[]> {
  const files = (await readdir(directory)).filter((file) => file.endsWith('.json')).sort()
  return Promise.all(files.map((file) => readWorkload(join(directory, file))))
}

async function readWorkload(path: string): Promise<Workload> {
  const parsed = workloadSchema.safeParse(JSON.parse(await readFile(path, 'utf8')))
  if (!parsed.success) throw new RangeError(`${basename(path)}: ${z.prettifyError(parsed.error)}`)
  return { name: basename(path, '.json'), ...parsed.data }
}

export function selectWorkloads(workloads: readonly Workload[], names: readonly string[]): Workload[] {
  for (const name of names) {
    if (WORKLOAD_SETS.some((set) => set === name) || workloads.some((workload) => workload.name === name)) continue
    throw new RangeError(
      `workload ${name}: must be ${[...WORKLOAD_SETS, ...workloads.map((each) => each.name)].join(', ')}`,
    )
  }
  return workloads.filter(
    ({ name, ...each }) => names.includes(name) || setsOf(each).some((set) => names.includes(set)),
  )
}

export function setsOf({ sets, isLong }: Pick<Workload, 'sets' | 'isLong'>): WorkloadSet[] {
  return isLong ? [...sets] : [...sets, 'all']
}
