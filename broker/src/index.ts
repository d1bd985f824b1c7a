/** The broker as a library: the `Broker` that the CLI runs, its configuration, and segment tools. */

export { Broker, type BrokerDependencies, type Embedding, type StopOptions } from './broker.ts'
export { formatHostPort, parseBrokerAddresses, parseHostPort } from './config/host-port.ts'
export { PROCESS_ID_STEP, processBrokerId } from './config/host-settings.ts'
export {
  type BrokerConfig,
  ConfigError,
  type ConfigInputs,
  type ConfigProblem,
  type EffectiveSetting,
  loadConfig,
  renderEffectiveConfig,
} from './config/load-config.ts'
export { budgetScaleOf } from './config/memory-limit.ts'
export { localAddressOf, processCountOf, processSettings } from './config/process-settings.ts'
export {
  formatRevocation,
  parseRevocation,
  REVOKED_CERTIFICATES,
  type Revocation,
  RevocationList,
  revocationId,
} from './config/revoked-certificates.ts'
export type { Settings } from './config/settings.ts'
export { dumpSegment, type SegmentDumpEntry } from './log/segment-dump.ts'
export { type SegmentProblem, type SegmentVerdict, verifySegment } from './log/segment-verify.ts'
export { withoutSecrets } from './metadata/redact-secrets.ts'
export {
  authorityIdOf,
  type CertificateIdentity,
  identityOf as certificateIdentityOf,
  normalizeSerial,
} from './runtime/certificate-identity.ts'
export { installFailStop } from './runtime/fail-stop.ts'
export { createLogger, type Logger } from './runtime/logger.ts'
export { StartupError, type StartupErrorCode } from './runtime/startup-error.ts'
export type { KeyedCertificate } from './security/certificates/certificate.ts'
export {
  createClusterAuthority,
  issueBrokerCertificate,
  issueClientCertificate,
} from './security/certificates/identities.ts'
export type { HostProbes } from './service/metrics/host-probes.ts'
export { checkConfig } from './startup/check-config.ts'
export { checkInitialTopics, type InitialTopic } from './startup/initial-topics.ts'
export { prepareRejoin, type Rejoin } from './startup/rejoin.ts'
export { storedControllerIds } from './startup/stored-controllers.ts'
export { type StoppedBrokerRecovery, withStoppedBroker } from './stopped-broker-recovery.ts'
export { FENCED_FILE, META_PROPERTIES_FILE, parseMetaProperties } from './storage/data-directory.ts'
export { NodeFileSystem } from './storage/node-file-system.ts'
export { verifyStore } from './storage/store-check.ts'
