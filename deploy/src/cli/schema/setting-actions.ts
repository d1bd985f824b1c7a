/** `stratalog schema compatibility` and `mode`: show or change a setting of a subject or of the whole registry. */
import type { CompatibilityLevel, RegistryMode, SchemaRegistryClient } from '@stratalog/registry/client'
import { usageError } from '../../diagnostics/command-error.ts'
import { printDone } from '../output/printer.ts'
import { printWarning } from '../output/warning.ts'
import { type RegistryCommandOptions, unlessMissing, withRegistry } from './open-registry.ts'

interface SettingOptions<Value> extends RegistryCommandOptions {
  readonly set?: Value
  readonly unset?: true
}

interface Setting<Value> {
  readonly name: 'compatibility' | 'mode'
  write(registry: SchemaRegistryClient, subject: string | null, value: Value | null): Promise<void>
}

export async function manageCompatibility(
  subject: string | undefined,
  options: SettingOptions<CompatibilityLevel>,
): Promise<void> {
  await manage(subject ?? null, options, {
    name: 'compatibility',
    write: (registry, scope, level) => registry.setCompatibility(scope, level),
  })
}

export async function manageMode(
  subject: string | undefined,
  options: SettingOptions<RegistryMode> & { readonly force?: true },
): Promise<void> {
  const { force } = options
  if (force && options.set !== 'IMPORT') throw usageError('--force requires --set IMPORT', 'omit --force')
  await manage(subject ?? null, options, {
    name: 'mode',
    write: (registry, scope, mode) => registry.setMode(scope, mode, { force }),
  })
}

async function manage<Value>(
  subject: string | null,
  options: SettingOptions<Value>,
  { name, write }: Setting<Value>,
): Promise<void> {
  await withRegistry(options, async (registry) => {
    const readOwn = async (): Promise<string | null> => (await unlessMissing<string>(registry[name](subject))) ?? null
    if (options.set !== undefined) await write(registry, subject, options.set)
    else if (options.unset && (await readOwn()) !== null) await write(registry, subject, null)
    if (subject !== null && options.set !== undefined && (await unlessMissing(registry.versions(subject))) === null) {
      const message = `the subject ${subject} has no versions; the setting applies once it has`
      printWarning(
        { code: 'NO_SUBJECT', message, hint: 'if the name is misspelled, undo this with --unset' },
        options.output,
      )
    }
    const own = await readOwn()
    const global = subject === null && own !== null ? own : await registry[name](null)
    const isInherited = subject !== null && (own === null || global === 'READONLY_OVERRIDE')
    const value = isInherited ? global : (own ?? global)
    const sentence = `${name} of ${subject ?? 'the registry'}: ${value}${isInherited ? ' (from the registry)' : ''}`
    printDone(sentence, { subject, [name]: value, isInherited }, options.output)
  })
}
