/**
 * Ties every type of record that a broker stores to the registry of state kinds. The tables are exhaustive, so a new type of record does
 * not compile until it names a kind, and with that its part of a backup, or a reason to have none.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { STATE_KINDS, type StateKind } from '@stratalog/proto'
import type { RegistryEntry } from '@stratalog/registry/state'
import type { GroupRecord } from '../coordinator/consumer-groups/group-records.ts'
import type { MetadataRecord } from '../metadata/metadata-records.ts'

/** `cluster` describes the brokers, which a restore replaces; `session` ends with the connections of clients. */
type Owner = readonly StateKind[] | 'cluster' | 'session'

const TOPICS: Owner = ['topic', 'compacted-topic', 'queue', 'dead-letter']

const METADATA: Readonly<Record<MetadataRecord['type'], Owner>> = {
  'topic-created': TOPICS,
  'topic-deleted': TOPICS,
  'topic-retained': TOPICS,
  'retained-replicas-reclaimed': TOPICS,
  'topic-undeleted': TOPICS,
  'broker-fenced': 'cluster',
  'partition-recovered': 'cluster',
  'recovery-completed': 'cluster',
  'replica-count-accepted': 'cluster',
  'topic-config-changed': TOPICS,
  'partitions-added': TOPICS,
  'credential-set': ['user'],
  'credential-removed': ['user'],
  'acl-added': ['acl'],
  'acl-removed': ['acl'],
  'quota-set': ['quota'],
  'quota-removed': ['quota'],
  'broker-settings-changed': ['dynamic-setting'],
  'producer-ids-allocated': 'session',
  'command-executed': 'session',
  'cluster-founded': 'cluster',
  'feature-level-raised': 'cluster',
  'controllers-changed': 'cluster',
  'secret-made': 'cluster',
  'broker-registered': 'cluster',
  'broker-host-named': 'cluster',
  'broker-configured': 'cluster',
  'cluster-intent-changed': 'cluster',
  'intent-changed': TOPICS,
  'broker-drained': 'cluster',
  'broker-decommissioned': 'cluster',
  'broker-removed': 'cluster',
  'partition-reassigned': 'cluster',
  'promotion-approved': 'cluster',
  'reassignment-completed': 'cluster',
  'reassignment-cancelled': 'cluster',
  'replica-renewed': 'cluster',
  'balancing-requested': 'cluster',
  'balancing-completed': 'cluster',
  'balancing-paused': 'cluster',
  'sites-changed': 'cluster',
  'standbys-changed': 'cluster',
  'balancing-excluded': 'cluster',
}

const GROUPS: Readonly<Record<GroupRecord['type'], Owner>> = {
  group: ['consumer-group', 'classic-group'],
  offset: ['consumer-group', 'classic-group'],
  'group-settings': ['share-group'],
  'queue-end': ['queue', 'share-group', 'dead-letter'],
  'queue-page': ['queue', 'share-group', 'dead-letter'],
  'queue-controls': ['queue-controls'],
  'delayed-job': ['delayed-job', 'schedule'],
  'job-dispatch': ['delayed-job', 'schedule'],
  'staged-offsets': ['transaction'],
  member: 'session',
  target: 'session',
  current: 'session',
}

const REGISTRY: Readonly<Record<RegistryEntry['kind'], Owner>> = {
  schema: ['schema'],
  version: ['schema'],
  config: ['schema'],
  mode: ['schema'],
  sequence: ['schema'],
}

test('every kind of state is stored in some type of record', () => {
  const owners = [...Object.values(METADATA), ...Object.values(GROUPS), ...Object.values(REGISTRY)]
  const stored = new Set(owners.flatMap((owner) => (typeof owner === 'string' ? [] : owner)))
  assert.deepEqual([...stored].sort(), Object.keys(STATE_KINDS).sort())
})
