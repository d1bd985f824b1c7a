/** The options that `backup`, `restore` and `import` have in common. */
import type { ClusterOptions } from '../cluster/connect.ts'

export interface CopyOptions extends ClusterOptions<'allowIncomplete' | 'quiet'> {
  readonly topic?: readonly string[]
  /** Whether to copy the schema registry. False with `--no-schemas`. */
  readonly schemas: boolean
  readonly parallel: number
  /** In bytes per second. */
  readonly rateLimit?: number
}

/** The options of the commands that copy into a cluster. */
export interface CopyInOptions extends CopyOptions {
  readonly exclude?: readonly string[]
  readonly replicationFactor?: number
  readonly dryRun?: true
}
