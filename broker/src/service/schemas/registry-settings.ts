/**
 * The compatibility level and mode of a subject, or with a null subject of the whole registry. Any client may read the
 * latter, because they apply to its subjects.
 */
import { type RegistryMode, registryError } from '@stratalog/registry'
import { type RegistryConfig, type RegistryState, subjectNotFound } from '@stratalog/registry/state'
import type { RegistryCaller, RegistryParts } from './registry-parts.ts'

export class RegistrySettings {
  readonly #parts: RegistryParts

  constructor(parts: RegistryParts) {
    this.#parts = parts
  }

  /** @param isInherited whether a subject without its own configuration has the registry's, instead of none. */
  async config(caller: RegistryCaller, subject: string | null, isInherited: boolean): Promise<RegistryConfig> {
    const state = await this.#read(caller, subject)
    if (subject === null || isInherited || state.ownConfig(subject) !== undefined) return state.config(subject)
    throw registryError(
      'compatibilityNotConfigured',
      `Subject '${subject}' does not have subject-level compatibility configured`,
    )
  }

  /** Sets the given fields. */
  async setConfig(caller: RegistryCaller, subject: string | null, config: RegistryConfig): Promise<void> {
    this.#parts.authorizer.assert(caller, 'alter-configs', subject)
    await this.#parts.link.execute({ type: 'set-config', subject, config })
  }

  /** Returns the configuration that was in effect. */
  async deleteConfig(caller: RegistryCaller, subject: string | null): Promise<RegistryConfig> {
    const { authorizer, link } = this.#parts
    authorizer.assert(caller, 'alter-configs', subject)
    const state = await link.current()
    if (subject !== null && state.ownConfig(subject) === undefined) throw subjectNotFound(subject)
    const previous = state.config(subject)
    await link.execute({ type: 'set-config', subject, config: null })
    return previous
  }

  async mode(caller: RegistryCaller, subject: string | null, isInherited: boolean): Promise<RegistryMode> {
    const state = await this.#read(caller, subject)
    const mode = subject === null || isInherited ? state.mode(subject) : state.ownMode(subject)
    if (mode !== undefined) return mode
    throw registryError('modeNotConfigured', `Subject '${subject}' does not have subject-level mode configured`)
  }

  /**
   * @param mode null restores the default.
   * @param isForced allows import mode although there are schemas.
   */
  async setMode(
    caller: RegistryCaller,
    subject: string | null,
    mode: RegistryMode | null,
    isForced: boolean,
  ): Promise<void> {
    this.#parts.authorizer.assert(caller, 'alter-configs', subject)
    await this.#parts.link.execute({ type: 'set-mode', subject, mode, isForced })
  }

  /** Returns the mode that was set. */
  async deleteMode(caller: RegistryCaller, subject: string | null): Promise<RegistryMode> {
    const { authorizer, link } = this.#parts
    authorizer.assert(caller, 'alter-configs', subject)
    const previous = (await link.current()).ownMode(subject)
    if (subject !== null && previous === undefined) throw subjectNotFound(subject)
    await link.execute({ type: 'set-mode', subject, mode: null, isForced: false })
    return previous ?? 'READWRITE'
  }

  async #read(caller: RegistryCaller, subject: string | null): Promise<RegistryState> {
    if (subject !== null) this.#parts.authorizer.assert(caller, 'describe', subject)
    return await this.#parts.link.current()
  }
}
