/**
 * Carries out the steps of an import.
 *
 * A subject is in import mode only while its own steps run, and its mode is restored whatever their outcome. Requests
 * are never cancelled, because a cancelled change of mode could take effect after the restoration.
 */
import type { Client } from '@stratalog/client'
import { sendRequest } from '@stratalog/client'
import { isStratalogError, messageOf, SchemasService } from '@stratalog/proto'
import { shellQuote } from '@stratalog/proto/terminal-text'
import {
  REGISTRY_CODES,
  type RegistryMode,
  registryCodeOf,
  type SchemaRegistryClient,
} from '@stratalog/registry/client'
import { CommandError } from '../../../diagnostics/command-error.ts'
import { EXIT_STATUS } from '../../../diagnostics/exit-status.ts'
import { unlessMissing } from '../open-registry.ts'
import type { ImportStep } from './import-plan.ts'
import type { Omission } from './registry-content.ts'

const RESTORE_ATTEMPTS_MAX = 3

/** Makes the cluster's own registry issue only ids above `lastId`. */
export async function reserveIds(client: Client, lastId: number): Promise<void> {
  const sequence = { kind: 'sequence', value: { lastId, recoveryCount: 0 } }
  await sendRequest(client, SchemasService.import, { entries: [JSON.stringify(sequence)] })
}

export class ImportWriter {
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
        const scope = subject === null ? '' : ` ${shellQuote(subject)}`
        const hint = `run \`stratalog schema mode${scope} ${mode === null ? '--unset' : `--set ${mode}`}\`, then import again`
        throw new CommandError('BLOCKED', message, hint, EXIT_STATUS.failure)
      }
    }
  }

  async #setMode(subject: string | null, mode: RegistryMode | null): Promise<void> {
    const request = this.#registry.setMode(subject, mode)
    await (mode === null ? unlessMissing(request) : request)
  }
}
