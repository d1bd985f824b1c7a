/**
 * The registry of everything that a cluster stores for its clients.
 *
 * Code that must handle every kind of state uses tables keyed by {@link StateKind} or {@link BackupPart}. After a kind
 * is added, the project therefore does not compile until the broker's record types, backup, restore and the randomized
 * backup test handle it. docs/backup.md lists the kinds.
 */

export type StateKind =
  | 'topic'
  | 'compacted-topic'
  | 'transaction'
  | 'consumer-group'
  | 'classic-group'
  | 'share-group'
  | 'queue'
  | 'queue-controls'
  | 'dead-letter'
  | 'delayed-job'
  | 'schedule'
  | 'schema'
  | 'user'
  | 'acl'
  | 'quota'
  | 'dynamic-setting'

/** A part of a backup that is saved and restored as a unit. */
export type BackupPart = 'records' | 'groups' | 'delayed-jobs' | 'schemas' | 'access' | 'settings'

export interface StateKindInfo {
  /** The name of this kind of state in messages, in the singular. */
  readonly noun: string
  /** The parts of a backup that contain this kind of state. */
  readonly backup: readonly [BackupPart, ...BackupPart[]]
  /** The CLI command that shows it. */
  readonly listCommand: string
  /** The CLI command that deletes it; null if only the client API can. */
  readonly deleteCommand: string | null
}

export const STATE_KINDS: Readonly<Record<StateKind, StateKindInfo>> = {
  topic: { noun: 'topic', backup: ['records'], listCommand: 'topic list', deleteCommand: 'topic delete' },
  'compacted-topic': {
    noun: 'compacted topic',
    backup: ['records'],
    listCommand: 'topic list',
    deleteCommand: 'topic delete',
  },
  transaction: {
    noun: 'transaction',
    backup: ['records', 'groups'],
    listCommand: 'transaction list',
    deleteCommand: 'transaction abort',
  },
  'consumer-group': {
    noun: 'consumer group',
    backup: ['groups'],
    listCommand: 'group list',
    deleteCommand: 'group delete',
  },
  'classic-group': {
    noun: 'classic group',
    backup: ['groups'],
    listCommand: 'group list',
    deleteCommand: 'group delete',
  },
  'share-group': { noun: 'share group', backup: ['groups'], listCommand: 'group list', deleteCommand: 'group delete' },
  queue: { noun: 'queue', backup: ['records', 'groups'], listCommand: 'queue list', deleteCommand: 'queue purge' },
  'queue-controls': {
    noun: 'queue control',
    backup: ['groups'],
    listCommand: 'queue stats',
    deleteCommand: 'group delete',
  },
  'dead-letter': {
    noun: 'dead letter',
    backup: ['records', 'groups'],
    listCommand: 'queue jobs',
    deleteCommand: 'queue remove',
  },
  'delayed-job': {
    noun: 'delayed job',
    backup: ['delayed-jobs'],
    listCommand: 'queue jobs',
    deleteCommand: 'queue remove',
  },
  schedule: {
    noun: 'schedule',
    backup: ['delayed-jobs'],
    listCommand: 'queue schedules',
    deleteCommand: 'queue remove',
  },
  schema: { noun: 'schema', backup: ['schemas'], listCommand: 'schema list', deleteCommand: 'schema delete' },
  user: { noun: 'user', backup: ['access'], listCommand: 'user list', deleteCommand: 'user remove' },
  acl: { noun: 'ACL', backup: ['access'], listCommand: 'acl list', deleteCommand: 'acl remove' },
  quota: { noun: 'quota', backup: ['access'], listCommand: 'quota list', deleteCommand: 'quota remove' },
  'dynamic-setting': {
    noun: 'dynamic setting',
    backup: ['settings'],
    listCommand: 'broker config',
    deleteCommand: 'broker config',
  },
}
