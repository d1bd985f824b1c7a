/** Stratalog's performance targets, from bench/targets.json. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { z } from 'zod'
import { STRATALOG_CONTENDER } from '../results/figure-tables.ts'
import { FIGURES, type FigureName } from '../results/figures.ts'
import { DURABILITY_CLASSES } from '../systems/system.ts'

const targetSchema = z.strictObject({
  /** A description of the target. */
  says: z.string().min(1),
  workload: z.string().min(1),
  /** The workload case to judge, such as `1 KiB`. Default: the case with the worst result. */
  case: z.string().optional(),
  /** The durability class (acknowledgement guarantee) at which the target is judged. */
  class: z.enum(DURABILITY_CLASSES),
  /** The measured quantity, such as a throughput or a latency. */
  figure: z.enum(Object.keys(FIGURES) as [FigureName, ...FigureName[]]),
  /** The contender (system under test) whose figure is judged. */
  of: z.string().default(STRATALOG_CONTENDER),
  /**
   * An optional divisor, which turns the figure into a ratio. A number is a constant divisor. With an object, the
   * divisor is the best value of the same figure in the same round, among `contenders` (default: the contender being
   * judged) in `case` and `class` (default: those being judged).
   */
  over: z
    .union([
      z.number().positive(),
      z.strictObject({
        contenders: z.array(z.string()).min(1).optional(),
        case: z.string().optional(),
        class: z.enum(DURABILITY_CLASSES).optional(),
      }),
    ])
    .optional(),
  direction: z.enum(['at least', 'at most']),
  /** The threshold for meeting the target. */
  bar: z.number().positive(),
  /** Stretch goal. */
  aim: z.number().positive().optional(),
})

export type Target = z.infer<typeof targetSchema>

const TARGETS_FILE = join(import.meta.dirname, '../../../targets.json')

export async function readTargets(path = TARGETS_FILE): Promise<Target[]> {
  const parsed = z.array(targetSchema).safeParse(JSON.parse(await readFile(path, 'utf8')))
  if (!parsed.success) throw new RangeError(`targets.json: ${z.prettifyError(parsed.error)}`)
  return parsed.data
}
