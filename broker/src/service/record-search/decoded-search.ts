/**
 * Scans a partition with a filter that matches decoded keys and values.
 *
 * The partition's leader decodes, with the permissions of the client. If it uses another registry, as during a rolling
 * restart, it sends its records unfiltered, and this broker decodes and filters them.
 */
import { isStratalogError, StratalogError } from '@stratalog/proto'
import { parseFilter } from '@stratalog/proto/filter-text'
import type { FetchAccount } from '../../runtime/fetch-memory.ts'
import type { RegistryCaller } from '../schemas/registry-parts.ts'
import type { DecodedMatches } from './decoded-matches.ts'
import { undecodedProblem } from './decoding-scan.ts'
import type { PartitionQuery } from './partition-search.ts'
import { recordPredicate } from './record-predicate.ts'
import type { FoundRecord, ScanResult } from './search-progress.ts'
import { type DecodingSchemas, TopicDecoder } from './topic-decoder.ts'
import type { ScanPartition } from './topic-search.ts'

export interface DecodedPartitionQuery extends PartitionQuery {
  /** The `recordRegistry` of the broker that serves the client. */
  readonly registry: string
  /** The client's user name and address, to which the ACLs of schemas apply. */
  readonly user: string
  readonly clientAddress: string
}

export interface DecodedScans {
  readonly plain: ScanPartition
  readonly decoded: (query: DecodedPartitionQuery, waitMs: number) => ReturnType<ScanPartition>
}

/** The records per response of an unfiltered scan. Its limit on bytes applies too. */
const UNFILTERED_RECORDS_MAX = 5000

/** Returns the scan function of one search. */
export function decodedScan(
  scans: DecodedScans,
  registry: string,
  { principal, connection }: RegistryCaller,
  matches: DecodedMatches,
): ScanPartition {
  const client = { registry, user: principal.name, clientAddress: connection.clientAddress }
  return async (query, waitMs) => {
    const result = await scans.decoded({ ...query, ...client }, waitMs)
    if (!isStratalogError(result, 'INVALID_REQUEST')) return result
    const limits = { ...query.limits, records: UNFILTERED_RECORDS_MAX }
    const all = await scans.plain({ ...query, filter: '', limits }, waitMs)
    return all === null || isStratalogError(all) ? all : await filterScan(query, all, matches)
  }
}

async function filterScan(query: PartitionQuery, all: ScanResult, decoded: DecodedMatches): Promise<ScanResult> {
  const isMatch = recordPredicate(parseFilter(query.filter))
  const matches: FoundRecord[] = []
  let { problem } = all
  await decoded.forEach(
    all.matches.map((found) => ({ ...found, partition: query.partition })),
    () => true,
    (match, record) => {
      problem ??= undecodedProblem(query, record)
      if (isMatch(record)) matches.push(match)
    },
  )
  return { ...all, matches, problem }
}

/** Opens the leader's decoder for a query. Errors: INVALID_REQUEST if this broker does not use the query's registry. */
export async function leaderDecoder(
  schemas: DecodingSchemas,
  { registry, user, clientAddress, topic }: DecodedPartitionQuery,
  account: FetchAccount,
): Promise<TopicDecoder | null> {
  if (schemas.recordRegistry !== registry) {
    throw new StratalogError('INVALID_REQUEST', 'the leader uses another schema registry')
  }
  const principal = { kind: 'User', name: user } as const
  const caller = { principal, clientId: '', connection: { clientAddress }, signal: new AbortController().signal }
  return await TopicDecoder.open(schemas, { caller, topic }, account)
}
