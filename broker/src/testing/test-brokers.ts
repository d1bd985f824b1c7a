/** `@stratalog/broker/test-brokers`: the brokers of `stratalog/testing`, without the fixtures of our own tests. */
export { startTestBroker, type TestBroker, type TestBrokerOptions } from './test-broker.ts'
export { startTestCluster, type TestCluster, type TestClusterOptions } from './test-cluster.ts'
