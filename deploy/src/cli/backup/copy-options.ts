/** The options that `backup`, `restore` and `import` have in common. */
import type { ClusterOptions } from '../cluster/connect.ts'

export type CopyOptions<Switch extends string> = ClusterOptions<'allowIncomplete' | 'quiet' | Switch> & {
  readonly topic?: readonly string[]
  /** Whether to copy the schema registry. False with `--no-schemas`. */
  readonly schemas: boolean
  readonly parallel: number
  /** In bytes per second. */
  readonly rateLimit?: number
}

/** The options of the commands that copy into a cluster. */
export type CopyInOptions<Switch extends string> = CopyOptions<'dryRun' | Switch> & {
  readonly exclude?: readonly string[]
  readonly replicationFactor?: number
}
