/** The registry's state machine: turns a command into the entries that carry it out. It does not change the state. */
import { registryError } from '../registry-error.ts'
import { assertWritable, type Decision, type DecisionContext, decided, type RegistryCommand } from './commands.ts'
import { decideSubjectDeletion, decideVersionDeletion } from './decide-deletion.ts'
import { decideRegistration } from './decide-registration.ts'
import { decideRestore } from './decide-restore.ts'
import type { RegistryEntry } from './entries.ts'
import { type RegistryState, sizeOfEntry } from './registry-state.ts'

type CommandOf<Type> = Extract<RegistryCommand, { type: Type }>

/** Errors: SCHEMA_NOT_FOUND, INVALID_SCHEMA, SCHEMA_REQUEST_REJECTED. */
export function decide(state: RegistryState, command: RegistryCommand, context: DecisionContext): Decision {
  const decision = decideUnlimited(state, command, context)
  const addedBytes = decision.entries.reduce((sum, entry) => sum + (isNew(state, entry) ? sizeOfEntry(entry) : 0), 0)
  if (addedBytes === 0 || state.sizeBytes + addedBytes <= context.sizeBytesMax) return decision
  const text = `The registry is full: it holds ${state.sizeBytes} bytes, and schema.registry.bytes.max is ${context.sizeBytesMax}`
  context.onFull?.(text)
  throw registryError('notPermitted', `${text}. Delete unused subjects permanently, or raise the setting`)
}

function decideUnlimited(state: RegistryState, command: RegistryCommand, context: DecisionContext): Decision {
  switch (command.type) {
    case 'register':
      return decideRegistration(state, command, context)
    case 'delete-version':
      return decideVersionDeletion(state, command.subject, command.version, command.isPermanent)
    case 'delete-subject':
      return decideSubjectDeletion(state, command.subject, command.lastVersion, command.isPermanent)
    case 'set-config':
      return decideConfig(state, command)
    case 'set-mode':
      return decideMode(state, command)
    case 'restore':
      return decideRestore(state, command.entries)
  }
}

function decideConfig(state: RegistryState, { subject, config }: CommandOf<'set-config'>): Decision {
  assertWritable(state, subject)
  const own = state.ownConfig(subject) ?? null
  const value = config === null ? null : { ...own, ...config }
  return decided(JSON.stringify(value) === JSON.stringify(own) ? [] : [{ kind: 'config', subject, value }])
}

function decideMode(state: RegistryState, { subject, mode, isForced }: CommandOf<'set-mode'>): Decision {
  if (mode === 'IMPORT' && state.mode(subject) !== 'IMPORT' && !isForced) {
    const subjects = subject === null ? state.subjects() : [subject]
    if (subjects.some((each) => state.versions(each).length > 0)) {
      throw registryError(
        'notPermitted',
        'Cannot import since found existing subjects. Set force=true to import anyway',
      )
    }
  }
  return decided(mode === (state.ownMode(subject) ?? null) ? [] : [{ kind: 'mode', subject, value: mode }])
}

/** Whether an entry makes the registry grow. The few entries of the whole registry do not count. */
function isNew(state: RegistryState, entry: RegistryEntry): boolean {
  switch (entry.kind) {
    case 'schema':
      return true
    case 'version':
      return state.version(entry) === undefined
    case 'config':
      return entry.subject !== null && state.ownConfig(entry.subject) === undefined
    case 'mode':
      return entry.subject !== null && state.ownMode(entry.subject) === undefined
    case 'sequence':
      return false
  }
}
