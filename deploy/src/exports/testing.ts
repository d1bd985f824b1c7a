/** `stratalog/testing`: real brokers for tests, in this process. */
export {
  startTestBroker,
  startTestCluster,
  type TestBroker,
  type TestBrokerOptions,
  type TestCluster,
  type TestClusterOptions,
} from '@stratalog/broker/test-brokers'
