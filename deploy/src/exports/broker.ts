/** `stratalog/broker`: runs a broker in this process. */
export {
  Broker,
  type BrokerConfig,
  type BrokerDependencies,
  ConfigError,
  type ConfigInputs,
  type ConfigProblem,
  type EffectiveSetting,
  type Embedding,
  type InitialTopic,
  installFailStop,
  type Logger,
  loadConfig,
  type Settings,
  StartupError,
  type StartupErrorCode,
  type StopOptions,
} from '@stratalog/broker'
