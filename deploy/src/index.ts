/** `stratalog`: broker processes on this machine and the demo's records, for tools. */
export { tuneHeapForBroker } from './cli/broker/heap-tuning.ts'
export { BrokerProcess, type BrokerProcessOptions, BrokerStartError } from './cli/cluster/broker-process.ts'
export { DevCluster, type DevClusterOptions } from './cli/cluster/dev-cluster.ts'
export { type DevBroker, type DevTopologyOptions, freePorts, planDevCluster } from './cli/cluster/dev-topology.ts'
export { type FlightRecord, readFlights } from './cli/demo/flights.ts'
