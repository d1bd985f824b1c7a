/** The dependencies that a caller can inject into a broker, and the state that its startup steps share. */
import type { ObjectStore } from '@stratalog/bucket'
import type { InvariantError } from '@stratalog/proto'
import type { DynamicSettings } from '../config/dynamic-settings.ts'
import type { RevokedCertificates } from '../config/revoked-certificates.ts'
import type { PeerNetwork } from '../peer/peer-network.ts'
import type { CertificateFiles } from '../runtime/certificate-files.ts'
import type { Clock } from '../runtime/clock.ts'
import type { Logger } from '../runtime/logger.ts'
import type { HostProbes } from '../service/metrics/host-probes.ts'
import type { ClusterRecovery } from '../service/recovery/cluster-recovery.ts'
import type { CachedPagesOf, DropPages, FileSystem } from '../storage/file-system.ts'
import type { SyncFileSystem } from '../storage/shared-sync.ts'
import type { TieringFactory } from './tiered-storage.ts'

/** Injectable dependencies of a broker. The defaults suit production. */
export interface BrokerDependencies {
  /** The file system for the partitions' files. The metadata store does not use it, and is always on disk. */
  readonly fileSystem?: FileSystem
  /**
   * Calls `syncfs` of the C library. Without it each file is synced separately, which is expensive with hundreds of
   * busy partitions.
   */
  readonly syncFileSystem?: SyncFileSystem
  /** Calls `posix_fadvise` of the C library. Without it `follower.cache.drop` has no effect. */
  readonly dropPages?: DropPages
  /** Calls `mincore` and `sendfile` of the C library. Without it, every reader's batches are read and copied. */
  readonly cachedPagesOf?: CachedPagesOf | undefined
  readonly clock?: Clock
  /** Returns numbers in [0, 1), for election timeouts. */
  readonly random?: () => number
  readonly logger?: Logger
  /** Exits the process after a broken invariant. The default uses exit status 70. */
  readonly failStop?: (error: InvariantError) => void
  /** Exits the process after a fatal error, such as the loss of the metadata. The default uses exit status 70. */
  readonly onFatal?: (error: unknown) => void
  /** Aborts the startup while it is waiting for the other brokers. */
  readonly signal?: AbortSignal
  /** For tests: a lower feature level to announce, as an earlier release would. */
  readonly featureLevelMax?: number
  /** Directory of the built web console. Without it no console is served. */
  readonly consoleDirectory?: string
  /**
   * Starts the broker only for a disaster recovery: it never serves clients. Called before the broker has joined its
   * cluster.
   */
  readonly onRecoveryAvailable?: (recovery: ClusterRecovery) => void
  /** For tests: wraps the peer network. */
  readonly aroundNetwork?: (network: PeerNetwork) => PeerNetwork
  /** For tests: wraps the bucket, outside of its retries. */
  readonly aroundBucket?: (bucket: ObjectStore) => ObjectStore
  /** If set, `/metrics` and `/readyz` cover all processes of the host. */
  readonly hostProbes?: HostProbes
  /** Runs a standalone broker inside the calling program, without a peer port. */
  readonly embedding?: Embedding
}

export interface Embedding {
  /** Whether the broker also accepts external connections on the configured addresses. */
  readonly isListening: boolean
  /** Keeps all data in memory, up to this size; null stores it in the data directory. */
  readonly memoryBytesMax: number | null
}

/** The injected dependencies, plus the state that `Broker.start` creates for the startup steps. */
export type StartupDependencies = BrokerDependencies & {
  readonly dynamicSettings: DynamicSettings
  readonly logger: Logger
  readonly auditLogger: Logger
  /** Certificate files of all TLS endpoints. */
  readonly certificates: CertificateFiles[]
  readonly revoked: RevokedCertificates
  /** Aborted with BROKER_DECOMMISSIONED when the cluster has removed this broker. */
  readonly removal: AbortController
  readonly createTiering: TieringFactory | undefined
}
