/**
 * The capacities of a broker that ordinary use can reach, and the reports of reaching them. docs/sizing.md has this table.
 *
 * Reports go to every broker of the process. They change no state of their caller, so state machines may make them.
 */
import { StratalogError } from '@stratalog/proto'

export interface Capacity {
  readonly subject: string
  readonly limit: string
  /** What happens at the limit. Default: {@link DEFAULT_EFFECT}. */
  readonly effect?: string
}

export const DEFAULT_EFFECT = 'requests fail with `OVERLOADED`, and clients retry'

export type CapacityName = keyof typeof TABLE

const TABLE = {
  connections: {
    subject: 'client connections',
    limit: '`limits.connections.max`, `limits.address.connections.max`, and 3/8 of `ulimit -n`',
    effect: 'new ones are closed',
  },
  'produce-memory': {
    subject: 'memory for unacknowledged writes',
    limit: '`limits.produce.in.flight.bytes`',
    effect: 'streams and large requests wait; other writes fail with `OVERLOADED`',
  },
  'fetch-memory': {
    subject: 'memory for reads',
    limit: '`limits.fetch.outstanding.bytes`',
    effect: 'reads [wait](#memory-for-reads), and then fail with `OVERLOADED`',
  },
  'large-requests': {
    subject: 'memory for large requests that are being handled',
    limit: 'an eighth of the memory limit, and one request that needs more than half of that',
    effect: 'Kafka and gRPC requests [wait](#memory-for-requests); HTTP requests fail with `OVERLOADED`',
  },
  'uncommitted-bytes': {
    subject: 'uncommitted bytes of a partition',
    limit: '`limits.partition.uncommitted.bytes`',
  },
  recompression: { subject: 'growth of batches through recompression', limit: '256 MiB in flight' },
  'idempotent-producers': {
    subject: 'idempotent producers',
    limit:
      '`limits.partition.producers.max` per partition; per broker, one per partition for each 6 KiB of the memory limit',
    effect:
      'producers that were idle for five minutes are forgotten, oldest first. If there are none, new producers of the fullest partitions get `OVERLOADED`',
  },
  'sequence-gaps': {
    subject: 'unknown producers that wait to continue their sequence',
    limit: '20,000, counted per producer and partition',
    effect: 'further ones retry until there is room',
  },
  'open-transactions': {
    subject: 'open transactions of a partition',
    limit: '`limits.partition.producers.max`',
  },
  'transactional-ids': {
    subject: 'transactional producers',
    limit: '100,000 per partition of `__transaction_state`; less below 2 GiB of memory, and 14,000 at 512 MiB',
    effect:
      'the longest-idle ids without an open transaction expire early. If there are none, new ones get `OVERLOADED`',
  },
  'staged-offsets': {
    subject: 'open transactions of a group',
    limit: '10,000, with 8 MiB of offsets and jobs',
  },
  'coordinator-backlog': { subject: 'uncommitted records of a coordinator', limit: '8 MiB' },
  'group-size': {
    subject: 'members of a group',
    limit: '`group.max.size`, and 8 MiB of member metadata',
    effect: 'further members get `GROUP_MAX_SIZE_REACHED`',
  },
  'share-sessions': {
    subject: 'share sessions of a connection',
    limit: '100',
    effect: 'further ones get `SHARE_SESSION_LIMIT_REACHED`',
  },
  'fetch-handles': {
    subject: 'partitions of a fetch stream',
    limit: '`limits.fetch.handles.max`',
    effect: 'further partitions fail with `OVERLOADED`',
  },
  'open-jobs': {
    subject: 'jobs that are in flight or wait for their key',
    limit:
      '10,000 per group and partition, or 200,000 with order by key; per broker, one for each 6 KiB of the memory limit',
    effect: 'partitions with over 1,000 such jobs deliver no new ones',
  },
  'retrying-jobs': {
    subject: 'jobs that await a retry or their key, and indexed job ids',
    limit: 'a quarter of the memory limit',
    effect: 'further retries count as jobs in flight, further keys wait, and searches by id fail',
  },
  'removed-jobs': {
    subject: 'removed jobs that their group has not reached',
    limit: '100,000 per group and partition',
    effect: 'further removals fail with `INVALID_REQUEST`',
  },
  'deleted-topics': {
    subject: 'deleted topics that can be undeleted',
    limit: '1,000',
    effect: 'further deletions are refused or permanent',
  },
  'security-entries': {
    subject: 'credentials, ACLs or quotas',
    limit: '100,000 of each',
    effect: 'further ones fail with `INVALID_REQUEST`',
  },
  schemas: {
    subject: 'registered schemas',
    limit: '`schema.registry.bytes.max`, and 10,000 versions of a subject',
    effect: 'registrations fail with `SCHEMA_REQUEST_REJECTED`',
  },
  'waiting-requests': { subject: 'callers that wait for the response to a job', limit: '10,000' },
  'metadata-changes': { subject: 'pending metadata changes', limit: '1,000' },
  'schema-requests': { subject: 'pending work of the schema registry', limit: '256 changes' },
  'table-writers': { subject: 'table writers', limit: '100', effect: 'further writers get `OVERLOADED`' },
  'peer-requests': { subject: 'requests in flight to another broker', limit: '1,000' },
} as const

export const CAPACITIES: Readonly<Record<CapacityName, Capacity>> = TABLE

type CapacityListener = (name: CapacityName, detail: string) => void
const listeners = new Set<CapacityListener>()

/** @param detail says where, for the broker's log. */
export function reportCapacity(name: CapacityName, detail: string): void {
  for (const listener of listeners) listener(name, detail)
}

/** Reports the capacity, and returns the error that reaching it causes. */
export function atCapacity(name: CapacityName, error: StratalogError): StratalogError {
  reportCapacity(name, error.topic === null ? error.message : `${error.message} (topic ${error.topic})`)
  return error
}

export function outOfProduceMemory(): StratalogError {
  return atCapacity('produce-memory', new StratalogError('OVERLOADED'))
}

/** Returns a function that removes the listener. */
export function onCapacityReached(listener: CapacityListener): () => void {
  listeners.add(listener)
  return () => listeners.delete(listener)
}
