/** Decides which metadata records the controller writes for a change to users, ACLs or quotas. Pure. */

import { StratalogError } from '@stratalog/proto'
import type { MetadataImage } from '../metadata/metadata-image.ts'
import { layersOf } from '../metadata/overlay-map.ts'
import {
  type Acl,
  credentialKey,
  quotaKey,
  SecurityDraft,
  type SecurityImage,
  type SecurityRecord,
} from '../metadata/security-image.ts'
import { atCapacity } from '../runtime/capacities.ts'
import { accepted, type CommandOf, type Decision, type DecisionContext } from './commands.ts'

/** The limit on each of credentials, ACLs and quotas. It exists because every broker keeps them all in memory. */
const ENTRIES_MAX = 100_000
/** Memoize {@link idsByKey} and {@link aclKey}. */
const BASE_IDS = new WeakMap<object, ReadonlyMap<string, string>>()
const KEYS = new WeakMap<Acl, string>()

/** Accepts or rejects all requested records together. Adding the first user also creates the cluster's secret. */
export function decideChangeSecurity(
  image: MetadataImage,
  { records: requested }: CommandOf<'change-security'>,
  context: DecisionContext,
): Decision {
  const draft = new SecurityDraft(image.security)
  const { base, changes } = layersOf(image.security.acls)
  const recentIds = idsByKey(changes)
  const hasEquivalent = (key: string): boolean =>
    [recentIds, BASE_IDS.getOrInsertComputed(base, () => idsByKey(base))].some((ids) =>
      draft.image.acls.has(ids.get(key) ?? ''),
    )
  const records: SecurityRecord[] = []
  const addRecord = (record: SecurityRecord): void => {
    records.push(record)
    draft.apply(record)
  }
  for (const record of requested) {
    if (!wouldChange(draft.image, record)) continue
    if (record.type === 'acl-added') {
      if (hasEquivalent(aclKey(record))) continue
      recentIds.set(aclKey(record), record.id)
    }
    if (record.type === 'credential-set' && draft.image.secret === null) {
      addRecord({ type: 'secret-made', secret: context.newTopicId() + context.newTopicId() })
    }
    addRecord(record)
  }
  for (const [kind, { size }] of Object.entries({ ...draft.image, secret: new Map() })) {
    if (size <= ENTRIES_MAX) continue
    const text = `the cluster would have ${size} ${kind}; the limit is ${ENTRIES_MAX}`
    return atCapacity('security-entries', new StratalogError('INVALID_REQUEST', text))
  }
  return accepted(records)
}

function wouldChange({ credentials, acls, quotas }: SecurityImage, record: SecurityRecord): boolean {
  switch (record.type) {
    case 'credential-set':
      return true
    case 'credential-removed':
      return credentials.has(credentialKey(record))
    case 'acl-added':
      return !acls.has(record.id)
    case 'acl-removed':
      return acls.has(record.id)
    case 'quota-set':
      return quotas.get(quotaKey(record))?.value !== record.value
    case 'quota-removed':
      return quotas.has(quotaKey(record))
    // Callers cannot set the secret; only decideChangeSecurity creates this record.
    case 'secret-made':
      return false
  }
}

function idsByKey(acls: ReadonlyMap<string, Acl | undefined>): Map<string, string> {
  const ids = new Map<string, string>()
  for (const acl of acls.values()) if (acl !== undefined) ids.set(KEYS.getOrInsertComputed(acl, aclKey), acl.id)
  return ids
}

/** Returns a key that is equal for equivalent ACLs, regardless of their ids. */
function aclKey({ resourceType, pattern, name, principal, host, operation, permission }: Acl): string {
  return JSON.stringify([resourceType, pattern, name, principal, host, operation, permission])
}
