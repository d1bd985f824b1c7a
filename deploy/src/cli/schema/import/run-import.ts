/** `stratalog schema import`: copies another registry, and keeps its ids so that existing records can be decoded. */
import { type Client, sendRequest } from '@stratalog/client'
import { isStratalogError, messageOf, pluralize, SchemasService, StratalogError } from '@stratalog/proto'
import { cli, escapeLine } from '@stratalog/proto/terminal-text'
import {
  connectSchemaRegistry,
  REGISTRY_CODES,
  type RegistryMode,
  registryCodeOf,
  type SchemaRegistryClient,
} from '@stratalog/registry/client'
import { CommandError, interruptedError } from '../../../diagnostics/command-error.ts'
import { EXIT_STATUS } from '../../../diagnostics/exit-status.ts'
import { type OutputFormat, printDocument } from '../../output/printer.ts'
import { ShutdownSignal } from '../../shutdown-signal.ts'
import { type RegistryCommandOptions, unlessMissing, withRegistry } from '../open-registry.ts'
import { readRegistryAccess } from '../registry-options.ts'
import { type ImportPlan, type ImportStep, planImport } from './import-plan.ts'
import { type Importable, selectImportable, versionName } from './importable.ts'
import { type Omission, readContent } from './registry-content.ts'

const RESTORE_ATTEMPTS_MAX = 3

/**
 * Carries out the steps of an import.
 *
 * A subject is in import mode only while its own steps run, and its mode is restored whatever their outcome. Requests
 * are never cancelled, because a cancelled change of mode could take effect after the restoration.
 */
class ImportWriter {
  readonly completed: ImportStep[] = []
  /** The steps that the destination has rejected. */
  readonly omissions: Omission[] = []
  readonly #registry: SchemaRegistryClient
  readonly #signal: AbortSignal

  /** @param signal stops the import before its next step. */
  constructor(registry: SchemaRegistryClient, signal: AbortSignal) {
    this.#registry = registry
    this.#signal = signal
  }

  /**
   * @param areIdsReserved false puts the whole registry into import mode, which rejects ordinary registrations.
   * Otherwise they could take the ids that are still to be imported.
   */
  async run(steps: readonly ImportStep[], areIdsReserved: boolean): Promise<void> {
    const writes = steps.filter(({ action }) => action !== 'mode')
    const needsIds = !areIdsReserved && writes.some(({ action }) => action === 'register')
    const isReadOnly = writes.length > 0 && (await this.#registry.mode(null)).startsWith('READONLY')
    if (needsIds || isReadOnly) await this.#inImportMode(null, () => this.#write(writes))
    else await this.#write(writes)
    await this.#applyAll(steps.filter(({ action }) => action === 'mode'))
  }

  async #write(steps: readonly ImportStep[]): Promise<void> {
    const runs: ImportStep[][] = []
    for (const step of steps) {
      if (runs.at(-1)?.[0]?.subject === step.subject) runs.at(-1)!.push(step)
      else runs.push([step])
    }
    for (const run of runs) {
      const { subject } = run[0]!
      if (subject === null) await this.#applyAll(run)
      else await this.#inImportMode(subject, () => this.#applyAll(run))
    }
  }

  async #applyAll(steps: readonly ImportStep[]): Promise<void> {
    for (const step of steps) {
      this.#signal.throwIfAborted()
      try {
        await this.#apply(step)
        this.completed.push(step)
      } catch (error) {
        const isRejected =
          isStratalogError(error, 'INVALID_SCHEMA') || registryCodeOf(error) === REGISTRY_CODES.referenceExists
        if (!isRejected || !('schema' in step)) throw error
        const isSchemaMissing = step.action === 'register'
        const reason = isSchemaMissing ? messageOf(error) : `it cannot be soft-deleted: ${messageOf(error)}`
        this.omissions.push({ subject: step.subject, version: step.schema.version, reason, isSchemaMissing })
      }
    }
  }

  async #apply(step: ImportStep): Promise<void> {
    const registry = this.#registry
    if (step.action === 'config') return await registry.setConfig(step.subject, step.config)
    if (step.action === 'mode') return await this.#setMode(step.subject, step.mode)
    const { subject, version, id, guid, schemaType, schema, references, metadata } = step.schema
    // The version is missing if the destination has rejected its schema.
    if (step.action === 'delete') await unlessMissing(registry.deleteVersion(subject, version))
    else await registry.register(subject, { schemaType, schema, references, metadata, id, version, guid })
  }

  async #inImportMode(subject: string | null, action: () => Promise<void>): Promise<void> {
    this.#signal.throwIfAborted()
    const previous = await unlessMissing(this.#registry.mode(subject))
    const restore = (): Promise<void> => this.#restoreMode(subject, previous)
    if (previous === 'IMPORT' && subject === null) return await action()
    await this.#registry.setMode(subject, 'IMPORT', { force: true }).catch(async (error: unknown) => {
      // A request that timed out may have taken effect.
      if (isStratalogError(error) && error.retriable) await restore()
      throw error
    })
    try {
      await action()
    } finally {
      await restore()
    }
  }

  async #restoreMode(subject: string | null, previous: RegistryMode | null): Promise<void> {
    const mode = previous === 'IMPORT' ? null : previous
    for (let attempt = 1; ; attempt++) {
      try {
        // The client retries a query until the registry is available again, but never a DELETE.
        if (attempt > 1) await unlessMissing(this.#registry.mode(subject))
        return await this.#setMode(subject, mode)
      } catch (error) {
        if (attempt < RESTORE_ATTEMPTS_MAX && isStratalogError(error) && error.retriable) continue
        const message = `${subject ?? 'the registry'} may still be in import mode: ${messageOf(error)}`
        const scope = subject === null ? [] : [subject]
        const command = mode === null ? cli`schema mode ${scope} --unset` : cli`schema mode ${scope} --set ${mode}`
        const hint = `run \`${command}\`, then import again`
        throw new CommandError('BLOCKED', message, hint, EXIT_STATUS.failure)
      }
    }
  }

  async #setMode(subject: string | null, mode: RegistryMode | null): Promise<void> {
    const request = this.#registry.setMode(subject, mode)
    await (mode === null ? unlessMissing(request) : request)
  }
}

interface ImportOptions extends RegistryCommandOptions<'dryRun'> {
  readonly from: string
  readonly fromCa?: string
  readonly fromTokenFile?: string
}

interface Source extends Importable {
  /** The greatest id, including those of omitted schemas, which records may carry too. */
  readonly lastId: number
}

/** Begins the name of a subject outside the default context. */
const CONTEXT_PREFIX = ':.'
const RESUME_HINT = 'run the same command to continue'

/**
 * Errors: `ALREADY_EXISTS` for conflicts, before anything is written; `INCOMPLETE` if a schema cannot be imported, after
 * the others are; `INTERRUPTED`.
 */
export async function runImport(options: ImportOptions): Promise<void> {
  const access = readRegistryAccess({ url: options.from, caFile: options.fromCa, tokenFile: options.fromTokenFile })
  const sourceRegistry = connectSchemaRegistry(access, options.timeout)
  using shutdown = new ShutdownSignal()
  const { signal } = shutdown
  try {
    await withRegistry(options, async (destination, client) => {
      const result = await importRegistry(sourceRegistry, destination, client, options.dryRun === true, signal)
      printImportReport(result, options.dryRun === true, options.output)
      throwIfConflicting(result)
      throwIfIncomplete(result)
    })
  } catch (error) {
    throw signal.aborted && !(error instanceof CommandError)
      ? interruptedError('the import was stopped', RESUME_HINT)
      : error
  }
}

/** Writes nothing if there are conflicts. @param client null if the destination is another registry. */
export async function importRegistry(
  source: SchemaRegistryClient,
  destination: SchemaRegistryClient,
  client: Client | null,
  isDryRun: boolean,
  signal: AbortSignal,
  select: (all: Importable) => Importable = (all) => all,
): Promise<ImportPlan> {
  const all = await readSource(source, signal)
  const plan = await planAndReserve({ ...all, ...select(all) }, destination, isDryRun ? null : client, signal)
  return isDryRun || plan.conflicts.length > 0 ? plan : await execute(plan, destination, client, signal)
}

async function readSource(registry: SchemaRegistryClient, signal: AbortSignal): Promise<Source> {
  const subjects = (await registry.subjects({ deleted: true, signal })).sort()
  const inDefaultContext = subjects.filter((subject) => !subject.startsWith(CONTEXT_PREFIX))
  const content = await readContent(registry, inDefaultContext, signal)
  const importable = await selectImportable(content, signal)
  const inOtherContexts = subjects
    .filter((subject) => subject.startsWith(CONTEXT_PREFIX))
    .map((subject) => ({ subject, version: null, reason: 'contexts are not supported', isSchemaMissing: true }))
  const versions = [...content.scopes.values()].flatMap((scope) => scope.versions)
  return {
    ...importable,
    omissions: [...importable.omissions, ...inOtherContexts],
    lastId: versions.reduce((max, { id }) => Math.max(max, id), 0),
  }
}

/** @param client null reserves no ids. */
async function planAndReserve(
  source: Source,
  destination: SchemaRegistryClient,
  client: Client | null,
  signal: AbortSignal,
): Promise<ImportPlan> {
  const plan = await planImport(source, destination, signal)
  if (client === null || plan.conflicts.length > 0 || source.lastId === 0) return plan
  await reserveIds(client, source.lastId)
  // A registration may have taken an id between the comparison and the reservation.
  return plan.steps.length === 0 ? plan : await planImport(source, destination, signal)
}

/** Returns the plan as it was carried out. */
async function execute(
  plan: ImportPlan,
  destination: SchemaRegistryClient,
  client: Client | null,
  signal: AbortSignal,
): Promise<ImportPlan> {
  const writer = new ImportWriter(destination, signal)
  try {
    await writer.run(plan.steps, client !== null)
  } catch (error) {
    const progress = `after ${writer.completed.length} of ${pluralize(plan.steps.length, 'change')}`
    if (error instanceof CommandError) throw error
    if (signal.aborted) throw interruptedError(`the import was stopped ${progress}`, RESUME_HINT)
    if (!isStratalogError(error)) throw error
    const { code, message, metadata } = error
    const hint = `${error.hint.replace(/\.$/, '')}; ${RESUME_HINT}`
    throw new StratalogError(code, `the import failed ${progress}: ${message}`, { cause: error, hint, metadata })
  }
  return { ...plan, steps: writer.completed, omissions: [...plan.omissions, ...writer.omissions] }
}

export function throwIfConflicting({ conflicts }: ImportPlan): void {
  if (conflicts.length > 0) {
    const message = `nothing was imported, because of ${pluralize(conflicts.length, 'conflict')} with the destination's schemas`
    const hint = 'import into an empty registry, or permanently delete the conflicting versions if no record uses them'
    throw new CommandError('ALREADY_EXISTS', message, hint)
  }
}

function throwIfIncomplete({ omissions }: ImportPlan): void {
  if (!omissions.some(({ isSchemaMissing }) => isSchemaMissing)) return
  const hint = 'decode their records with --schema-registry URL'
  throw new CommandError('INCOMPLETE', 'some schemas cannot be imported', hint)
}

/** Prints what an import has changed or would change, its conflicts, and what it cannot carry over. */
function printImportReport(plan: ImportPlan, isDryRun: boolean, format: OutputFormat): void {
  const { existingCount, conflicts, omissions } = plan
  const steps = conflicts.length > 0 ? [] : plan.steps
  const importedCount = steps.filter(({ action }) => action === 'register').length
  const summary = `${isDryRun ? 'would import' : 'imported'} ${pluralize(importedCount, 'version')}; ${existingCount} already present`
  const lines = [
    ...steps.map(stepText),
    ...omissions.map(omissionText),
    ...(conflicts.length > 0 ? conflicts.map((conflict) => `conflict: ${conflict}`) : [summary]),
  ]
  const data = { isDryRun, importedCount, existingCount, changes: steps.map(stepAsJson), conflicts, omissions }
  printDocument(data, () => lines.map((line) => `${escapeLine(line)}\n`).join(''), format)
}

function stepAsJson(step: ImportStep): object {
  if (!('schema' in step)) return step
  return { action: step.action, subject: step.subject, version: step.schema.version, id: step.schema.id }
}

function stepText(step: ImportStep): string {
  const scope = step.subject ?? 'the registry'
  switch (step.action) {
    case 'register':
      return `register ${versionName(step.schema)} with id ${step.schema.id}`
    case 'delete':
      return `soft-delete ${versionName(step.schema)}`
    case 'config': {
      const fields = Object.entries(step.config).map(([name, value]) => `${name}=${value}`)
      return `configure ${scope}: ${fields.join(', ')}`
    }
    case 'mode':
      return step.mode === null ? `unset the mode of ${scope}` : `set the mode of ${scope} to ${step.mode}`
  }
}

function omissionText({ subject, version, reason, isSchemaMissing }: Omission): string {
  const scope = subject !== null && version !== null ? versionName({ subject, version }) : (subject ?? 'the registry')
  return `${isSchemaMissing ? 'not imported' : 'incomplete'}: ${scope}: ${reason}`
}

/** Makes the cluster's own registry issue only ids above `lastId`. */
async function reserveIds(client: Client, lastId: number): Promise<void> {
  const sequence = { kind: 'sequence', value: { lastId, recoveryCount: 0 } }
  await sendRequest(client, SchemasService.import, { entries: [JSON.stringify(sequence)] })
}
