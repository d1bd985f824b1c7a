/** Collects the sources of a broker's configuration: command-line options, the environment and the configuration file. */
import { totalmem } from 'node:os'
import type { ConfigInputs } from '@stratalog/broker'
import { usageError } from '../../diagnostics/command-error.ts'

export interface ConfigOptions {
  /** One directory for each disk. */
  readonly data?: string | readonly string[]
  readonly listen?: string
  readonly processes?: string
  readonly config?: string
  readonly set?: Readonly<Record<string, string>>
}

/** The settings of a process that runs a broker itself. */
export const ONE_BROKER = { 'broker.processes': '1', 'data.extra.dirs': '' } as const

/** Environment variables of `stratalog demo`. They are removed so that they are not read as broker settings. */
const DEMO_VARIABLES = ['STRATALOG_DEMO_DATA', 'STRATALOG_DEMO_PORT'] as const

/** Errors: USAGE if an option and `--set` give a setting different values. */
export function configInputs(options: ConfigOptions): ConfigInputs {
  const env = { ...process.env }
  for (const name of DEMO_VARIABLES) delete env[name]
  const [dataDir, ...extraDirs] = new Set([options.data ?? []].flat())
  if (extraDirs.some((path) => path.includes(','))) {
    throw usageError('only the first --data may have a comma in its path', 'use another path, or a symbolic link')
  }
  const flagValue = (option: string, setting: string, own: string | undefined): Record<string, string | undefined> => {
    const set = options.set?.[setting]
    if (own !== undefined && set !== undefined && own !== set) {
      throw usageError(`--${option} and --set ${setting} give different values`, 'give only one of them')
    }
    return { [setting]: own ?? set }
  }
  return {
    file: options.config ?? process.env['STRATALOG_CONFIG'],
    env,
    containerMemoryBytes: containerMemoryBytes(),
    flags: {
      ...options.set,
      ...flagValue('data', 'data.dir', dataDir),
      ...flagValue('data', 'data.extra.dirs', extraDirs.join(',') || undefined),
      ...flagValue('listen', 'listen', options.listen),
      ...flagValue('processes', 'broker.processes', options.processes),
    },
  }
}

/** Like {@link configInputs}, for one broker of a host that may have several. */
export function oneBrokerInputs(options: ConfigOptions): ConfigInputs {
  const inputs = configInputs(options)
  return { ...inputs, flags: { ...inputs.flags, ...ONE_BROKER } }
}

/** The memory limit of this process's control group; null if it has none. */
function containerMemoryBytes(): number | null {
  // Without a limit, Node returns 0 or a number near 2^64.
  const limitBytes = process.constrainedMemory()
  return limitBytes > 0 && limitBytes < totalmem() ? limitBytes : null
}
