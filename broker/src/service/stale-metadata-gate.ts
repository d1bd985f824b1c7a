/**
 * Rejects client requests in every protocol while this broker's copy of the cluster metadata is stale. Only the
 * operations that diagnose the cluster are still served.
 */
import type { StratalogError } from '@stratalog/proto'
import type { MetadataFreshness } from '../cluster/metadata-freshness.ts'
import type { Reauthorizer } from './security/reauthorizer.ts'

/** gRPC methods by path, and HTTP operations by id. None reads records or changes the cluster. */
const DIAGNOSTIC_OPERATIONS: ReadonlySet<string> = new Set([
  '/stratalog.v1.Metadata/DescribeCluster',
  '/stratalog.v1.Metadata/DescribeHistory',
  '/stratalog.v1.Metadata/DescribeHosts',
  '/stratalog.v1.Admin/DescribeQuorum',
  '/stratalog.v1.Admin/DescribeSites',
  'describeCluster',
  'describeQuorum',
  'describeSites',
  'readMetrics',
])

export type Freshness = Pick<MetadataFreshness, 'isStale' | 'stalenessError' | 'interruptionError' | 'onChange'>

export class StaleMetadataGate {
  readonly #freshness: Freshness | null
  /** The contexts of diagnostic calls. */
  readonly #exempt = new WeakSet<object>()

  /** @param freshness null: the metadata is never stale. */
  constructor(freshness: Freshness | null, reauthorizer: Pick<Reauthorizer, 'addVeto' | 'recheck'>) {
    this.#freshness = freshness
    if (freshness === null) return
    reauthorizer.addVeto((call) =>
      freshness.isStale && !this.#exempt.has(call) ? freshness.interruptionError() : null,
    )
    freshness.onChange(() => reauthorizer.recheck())
  }

  /** The reason why the broker is not ready; null if it is ready. */
  get stalenessError(): StratalogError | null {
    return this.#freshness?.stalenessError() ?? null
  }

  /**
   * Checks whether a call may proceed. This check must precede authentication. Otherwise a broker with stale metadata
   * would reject a new password, with an error that clients do not retry.
   *
   * @param call the object that is passed to `Reauthorizer.watch`.
   * @returns the error with which to reject the call, or null.
   */
  admit(call: object, operation: string): StratalogError | null {
    if (!DIAGNOSTIC_OPERATIONS.has(operation)) return this.stalenessError
    this.#exempt.add(call)
    return null
  }

  /** Calls `listener` when {@link stalenessError} has changed. */
  onChange(listener: () => void): void {
    this.#freshness?.onChange(listener)
  }
}
