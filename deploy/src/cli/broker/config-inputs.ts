/** Collects the sources of a broker's configuration: command-line options, the environment and the configuration file. */
import { totalmem } from 'node:os'
import type { ConfigInputs } from '@stratalog/broker'
import { usageError } from '../../diagnostics/command-error.ts'

export interface ConfigOptions {
  readonly data?: string
  readonly listen?: string
  readonly config?: string
  readonly set?: Readonly<Record<string, string>>
}

/** Environment variables of `stratalog demo`. They are removed so that they are not read as broker settings. */
const DEMO_VARIABLES = ['STRATALOG_DEMO_DATA', 'STRATALOG_DEMO_PORT'] as const

export function configInputs(options: ConfigOptions): ConfigInputs {
  const env = { ...process.env }
  for (const name of DEMO_VARIABLES) delete env[name]
  return {
    file: options.config ?? process.env['STRATALOG_CONFIG'],
    env,
    containerMemoryBytes: containerMemoryBytes(),
    flags: {
      ...options.set,
      'data.dir': flagValue(options, 'data', 'data.dir'),
      listen: flagValue(options, 'listen', 'listen'),
    },
  }
}

/** Returns the value of a setting that has both its own option and `--set`. Errors: USAGE if the two differ. */
function flagValue(options: ConfigOptions, option: 'data' | 'listen', setting: string): string | undefined {
  const [own, set] = [options[option], options.set?.[setting]]
  if (own !== undefined && set !== undefined && own !== set) {
    throw usageError(`--${option} and --set ${setting} give different values`, 'give only one of them')
  }
  return own ?? set
}

/** The memory limit of this process's control group; null if it has none. */
function containerMemoryBytes(): number | null {
  // Without a limit, Node returns 0 or a number near 2^64.
  const limitBytes = process.constrainedMemory()
  return limitBytes > 0 && limitBytes < totalmem() ? limitBytes : null
}
