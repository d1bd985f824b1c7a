/**
 * `@stratalog/broker/testing`: in-process brokers for tests, fault-injecting disks for broker processes, and a
 * standalone gRPC server with which benchmarks measure the overhead of everything except the log.
 */

export { createLogger } from '../runtime/logger.ts'
export { GrpcServer, type GrpcServerOptions } from '../server/grpc/grpc-server.ts'
export { ClientPort } from '../server/port/client-port.ts'
export { NodeFileSystem } from '../storage/node-file-system.ts'
export { type BrokerThread, standStill, startBrokerThread } from './broker-thread.ts'
export {
  CertificateFolder,
  newAuthority,
  newClientCertificate,
  newServerCertificate,
} from './certificates.ts'
export { clientBatch } from './client-batches.ts'
export { type FoundCoordinator, GroupsClient } from './clients/groups-client.ts'
export { basicLogin, type HttpAnswer, type HttpRequest, requestHttp } from './clients/http-request.ts'
export { KafkaWireClient } from './clients/kafka-wire-client.ts'
export { type ServerEvent, serverEvents } from './clients/server-events.ts'
export { WireClient } from './clients/wire-client.ts'
export { seededRandom } from './disk/fake-disk.ts'
export { type DiskFaults, FaultyFileSystem } from './disk/faulty-file-system.ts'
export { LossyFileSystem, type PowerLossReport } from './disk/lossy-file-system.ts'
export {
  mountSmallDisk,
  rootSeenBy,
  spawnOnSmallDisk,
  spawnWithSmallDisks,
  unmountSmallDisk,
  whyNoSmallDisks,
} from './disk/small-disk.ts'
export { openLogins } from './logins.ts'
export { type DistantBroker, startDistantBroker } from './network/distant-broker.ts'
export { startBrokerBehindHost } from './network/middlebox.ts'
export { SlowLine, type SlowLineOptions } from './network/slow-link.ts'
export { KAFKA_ROWS } from './rights/kafka-rows.ts'
export {
  expectedRefusal,
  GROUP,
  type KafkaTarget,
  NEW_TOPIC,
  RIGHTS,
  type RightName,
  TOPIC,
} from './rights/permission-rows.ts'
export { runInThread } from './suite-thread.ts'
export { startTestBroker, type TestBroker, type TestBrokerOptions } from './test-broker.ts'
export { startTestCluster, type TestCluster, type TestClusterOptions } from './test-cluster.ts'
export { TokenIssuer } from './token-issuer.ts'
