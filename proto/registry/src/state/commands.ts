/** The commands that change a registry, and the decisions about them. All are plain JSON. */
import { registryError } from '../registry-error.ts'
import type { RegistryMode } from '../schema-types.ts'
import type { RegistryConfig, RegistryEntry, StoredSchema } from './entries.ts'
import type { RegistryState } from './registry-state.ts'

export interface RegisterCommand {
  readonly type: 'register'
  readonly subject: string
  readonly schema: StoredSchema
  /** Whether a version that differs only by normalization counts as the same schema. */
  readonly isNormalized: boolean
  /** The id to assign, in import mode; otherwise null. */
  readonly id: number | null
  /** The version to assign; null = the next. */
  readonly version: number | null
  /** The result of `registrationBasis` in the state against which the schema was parsed and checked. */
  readonly basis: string
}

export type RegistryCommand =
  | RegisterCommand
  | {
      readonly type: 'delete-version'
      readonly subject: string
      readonly version: number
      readonly isPermanent: boolean
    }
  | {
      readonly type: 'delete-subject'
      readonly subject: string
      /** Later versions are kept, so that a retry cannot delete what was registered after the first attempt. */
      readonly lastVersion: number
      readonly isPermanent: boolean
    }
  /** Sets the given fields, or with null removes the configuration. A null subject stands for the whole registry. */
  | { readonly type: 'set-config'; readonly subject: string | null; readonly config: RegistryConfig | null }
  | {
      readonly type: 'set-mode'
      readonly subject: string | null
      readonly mode: RegistryMode | null
      readonly isForced: boolean
    }
  /** Adds entries from a backup. */
  | { readonly type: 'restore'; readonly entries: readonly RegistryEntry[] }

export interface CommandResult {
  /** True if the command was not applied because its basis is outdated. The caller must check the schema again. */
  readonly isOutdated: boolean
  /** The registered schema's id; null for other commands. */
  readonly id: number | null
  /** The registered version, or the deleted ones. */
  readonly versions: readonly number[]
}

export interface Decision {
  /** The entries to write, in order. Every prefix of them leaves a consistent state. */
  readonly entries: readonly RegistryEntry[]
  readonly result: CommandResult
}

export interface DecisionContext {
  /** Called before a command is rejected because a limit is reached. */
  readonly onFull?: (reason: string) => void
  /** The limit on the state's `sizeBytes`. */
  readonly sizeBytesMax: number
  /** Increases with each recovery from a lost majority that may have lost entries. */
  readonly recoveryCount: number
  /** The number of ids to skip before the next new one. Default 0. */
  readonly skippedIdCount?: number
}

export function decided(
  entries: readonly RegistryEntry[],
  versions: readonly number[] = [],
  id: number | null = null,
): Decision {
  return { entries, result: { isOutdated: false, id, versions } }
}

/** Errors: SCHEMA_REQUEST_REJECTED in a read-only mode. */
export function assertWritable(state: RegistryState, subject: string | null): void {
  if (!state.mode(subject).startsWith('READONLY')) return
  throw registryError(
    'notPermitted',
    `${subject === null ? 'The registry' : `Subject '${subject}'`} is in read-only mode`,
  )
}
