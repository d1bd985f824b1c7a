/** The subcommands of `stratalog schema` that register, check and delete schemas, and change settings. */
import { isStratalogError, pluralize, StratalogError } from '@stratalog/proto'
import { escapeLine } from '@stratalog/proto/terminal-text'
import type {
  CompatibilityLevel,
  NewSchema,
  RegistryMode,
  SchemaReference,
  SchemaRegistryClient,
  SchemaType,
} from '@stratalog/registry/client'
import { usageError } from '../../diagnostics/command-error.ts'
import { confirm } from '../confirm.ts'
import { printDocument, printDone } from '../output/printer.ts'
import { printWarning } from '../output/warning.ts'
import { type RegistryCommandOptions, unlessMissing, withRegistry } from './open-registry.ts'
import { readVersions } from './read-subjects.ts'
import { readSchemaFile, typeFor } from './schema-file.ts'

type SettingOptions<Value> = RegistryCommandOptions<'unset'> & { readonly set?: Value }

interface SchemaInputOptions extends RegistryCommandOptions {
  readonly type?: SchemaType
  readonly reference?: readonly SchemaReference[]
}

interface VersionOption {
  readonly version?: number | 'latest'
}

type DeleteOptions = RegistryCommandOptions<'permanent' | 'yes'> & VersionOption

const UNDECODABLE = 'can no longer be decoded, unless another version has the same schema'

export async function registerSchema(
  subject: string,
  path: string | undefined,
  options: SchemaInputOptions & { readonly normalize?: true },
): Promise<void> {
  await withSchema(subject, path, options, async (registry, schema) => {
    const id = await registry.register(subject, schema, { normalize: options.normalize })
    const versions = (await registry.versionsWithId(id)).filter((each) => each.subject === subject)
    const version = versions.at(-1)?.version ?? null
    const { schemaType } = schema
    const sentence = `${schemaType} schema ${id} is version ${version} of ${subject}`
    printDone(sentence, { subject, version, id, schemaType }, options.output)
  })
}

/** Errors: INCOMPATIBLE_SCHEMA, after the reasons are printed. */
export async function checkSchema(
  subject: string,
  path: string | undefined,
  options: SchemaInputOptions & VersionOption,
): Promise<void> {
  await withSchema(subject, path, options, async (registry, schema) => {
    const { isCompatible, messages } = await registry.check(subject, schema, options.version ?? null)
    // A mistyped subject must not look like a passed check.
    const isNewSubject = (await unlessMissing(registry.versions(subject))) === null
    const verdict = isNewSubject ? `${subject} has no versions to compare with` : `compatible with ${subject}`
    const render = (): string => (isCompatible ? [verdict] : messages).map((line) => `${escapeLine(line)}\n`).join('')
    printDocument({ subject, isCompatible, isNewSubject, messages }, render, options.output)
    if (isCompatible) return
    throw new StratalogError('INCOMPATIBLE_SCHEMA', `the schema cannot be registered under ${subject}`, {
      hint: 'correct the schema, or change the level with `stratalog schema compatibility`',
    })
  })
}

export async function deleteSchemas(subject: string, options: DeleteOptions): Promise<void> {
  const { permanent, output } = options
  await withRegistry(options, async (registry) => {
    // `latest` is resolved once, so that the confirmation and both steps concern the same version.
    const version = options.version === 'latest' ? (await registry.version(subject)).version : options.version
    if (version !== undefined) await registry.version(subject, version, { deleted: permanent })
    const existing = await readVersions(registry, subject, { deleted: permanent })
    const affected = existing.filter((each) => version === undefined || each.version === version)
    const what = `${version === undefined ? pluralize(affected.length, 'version') : `version ${version}`} of ${subject}`
    const warning = permanent
      ? `This permanently deletes ${what}. Records with these schema ids ${UNDECODABLE}.`
      : `This deletes ${what}. Existing records can still be decoded.`
    await confirm({ warning, name: subject, declinedMessage: 'nothing was deleted' }, options.yes === true)
    const remove = async (isPermanent: boolean): Promise<number[]> =>
      version === undefined
        ? await registry.deleteSubject(subject, { permanent: isPermanent })
        : [await registry.deleteVersion(subject, version, { permanent: isPermanent })]
    const softDeleted = affected.some(({ deleted }) => !deleted) ? await remove(false) : []
    const versions = permanent ? await remove(true).catch(failAfterSoftDeletion) : softDeleted
    const sentence = `${permanent ? 'permanently deleted' : 'soft-deleted'} ${what}`
    printDone(sentence, { subject, versions, permanent: permanent === true }, output)
    if (!permanent) return
    const message = `records with the schema ids of ${what} ${UNDECODABLE}`
    printWarning({ code: 'SCHEMAS_REMOVED', message, hint: 'only a backup or an import restores the ids' }, output)
  })
}

function failAfterSoftDeletion(error: unknown): never {
  if (!isStratalogError(error)) throw error
  const { code, message, hint, metadata } = error
  throw new StratalogError(code, `${message}; the soft deletion is in effect`, { cause: error, hint, metadata })
}

async function withSchema(
  subject: string,
  path: string | undefined,
  options: SchemaInputOptions,
  action: (registry: SchemaRegistryClient, schema: NewSchema) => Promise<void>,
): Promise<void> {
  const file = await readSchemaFile(path)
  await withRegistry(options, async (registry) => {
    const schemaType = options.type ?? (await typeFor(file, registry, subject))
    await action(registry, { schemaType, schema: file.schema, references: options.reference })
  })
}

/** `stratalog schema compatibility` and `mode`: show or change a setting of a subject or of the whole registry. */
export async function manageCompatibility(
  subject: string | undefined,
  options: SettingOptions<CompatibilityLevel>,
): Promise<void> {
  await manage(subject ?? null, options, 'compatibility', (registry, level) =>
    registry.setCompatibility(subject ?? null, level),
  )
}

export async function manageMode(
  subject: string | undefined,
  options: SettingOptions<RegistryMode> & { readonly force?: true },
): Promise<void> {
  const { force } = options
  if (force && options.set !== 'IMPORT') throw usageError('--force requires --set IMPORT', 'omit --force')
  await manage(subject ?? null, options, 'mode', (registry, mode) => registry.setMode(subject ?? null, mode, { force }))
}

async function manage<Value>(
  subject: string | null,
  options: SettingOptions<Value>,
  name: 'compatibility' | 'mode',
  write: (registry: SchemaRegistryClient, value: Value | null) => Promise<void>,
): Promise<void> {
  await withRegistry(options, async (registry) => {
    const readOwn = async (): Promise<string | null> => (await unlessMissing<string>(registry[name](subject))) ?? null
    if (options.set !== undefined) await write(registry, options.set)
    else if (options.unset && (await readOwn()) !== null) await write(registry, null)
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
