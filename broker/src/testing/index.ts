/**
 * `@stratalog/broker/testing`: in-process brokers for tests, fault-injecting disks for broker processes, and a
 * standalone gRPC server with which benchmarks measure the overhead of everything except the log.
 */

export { seededRandom } from '@stratalog/test-support/seeded-random'
export { createLogger } from '../runtime/logger.ts'
export { GrpcServer } from '../server/grpc/grpc-server.ts'
export { ClientPort } from '../server/port/client-port.ts'
export { NodeFileSystem } from '../storage/node-file-system.ts'
export { disabledAuthentication } from './authentication.ts'
export { blockEventLoop, startBrokerThread } from './broker-thread.ts'
export {
  CertificateDirectory,
  newCertificateAuthority,
  newClientCertificate,
  newServerCertificate,
} from './certificates.ts'
export { clientBatch } from './client-batches.ts'
export { GroupsClient } from './clients/groups-client.ts'
export { basicAuthHeader, requestHttp } from './clients/http-request.ts'
export { KafkaWireClient } from './clients/kafka-wire-client.ts'
export { openTransaction } from './clients/open-transaction.ts'
export { serverEvents } from './clients/server-events.ts'
export { WireClient } from './clients/wire-client.ts'
export { type DiskFaults, FaultyFileSystem } from './disk/faulty-file-system.ts'
export { LossyFileSystem, type PowerLossReport } from './disk/lossy-file-system.ts'
export {
  mountSmallDisk,
  rootPathOf,
  smallDiskSkipReason,
  spawnOnSmallDisk,
  spawnWithSmallDisks,
  unmountSmallDisk,
} from './disk/small-disk.ts'
export { HANG_MS, SyncDelays } from './disk/sync-delays.ts'
export { CuttablePeerNetwork } from './network/cuttable-peer-network.ts'
export { startBrokerBehindProxy } from './network/middlebox.ts'
export { SlowLink } from './network/slow-link.ts'
export { startSlowLinkBroker } from './network/slow-link-broker.ts'
export { KAFKA_ROWS } from './permissions/kafka-rows.ts'
export {
  expectedDenial,
  GROUP,
  type KafkaTarget,
  NEW_TOPIC,
  PERMISSIONS,
  type PermissionName,
  TOPIC,
} from './permissions/permission-rows.ts'
export { runInThread } from './suite-thread.ts'
export { startTestBroker, type TestBroker, type TestBrokerOptions } from './test-broker.ts'
export { startTestCluster, type TestCluster } from './test-cluster.ts'
export { TokenIssuer } from './token-issuer.ts'
