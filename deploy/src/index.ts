/** The main entry point of `stratalog`: helpers for tools that start local broker processes or read the demo data. */

export { freePorts } from '@stratalog/broker/free-ports'
export { tuneHeapForBroker } from './cli/broker/heap-tuning.ts'
export { BrokerProcess, type BrokerProcessOptions, BrokerStartError } from './cli/cluster/broker-process.ts'
export { DevCluster, type DevClusterOptions } from './cli/cluster/dev-cluster.ts'
export { type DevBroker, type DevTopologyOptions, planDevCluster } from './cli/cluster/dev-topology.ts'
export { type FlightRecord, readFlights } from './cli/demo/flights.ts'
