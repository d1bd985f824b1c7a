/** The jars and settings of Apache Iceberg's sink for Kafka Connect. bench/README.md gives the reasons for them. */
import { join } from 'node:path'
import { installJars } from '../../verify/kafka-compat/kafka-jars.ts'
import { TOPIC } from './page-views.ts'

export interface SinkOptions {
  readonly bootstrap: string
  readonly taskCount: number
  /** An empty directory for the worker's files and the table. */
  readonly directory: string
}

export const CONNECTOR_NAME = 'iceberg'
/** The topic through which the sink's tasks and its coordinator agree on a commit. */
export const CONTROL_TOPIC = 'control-iceberg'

const ICEBERG_VERSION = '1.12.0'
/** The sink does not start on Kafka 4.4, which lacks a class that it uses (`common.utils.AppInfoParser`). */
const CONNECT_VERSION = '4.3.2'
const HADOOP_VERSION = '3.5.0'
const NAMESPACE = 'bench'

/** Returns the class path. */
export function installSink(): Promise<string> {
  return installJars(`connect-${CONNECT_VERSION}-iceberg-${ICEBERG_VERSION}`, [
    ...['runtime', 'json', 'transforms'].map((name) => `org.apache.kafka:connect-${name}:${CONNECT_VERSION}`),
    ...['kafka-connect', 'data', 'parquet', 'orc'].map(
      (name) => `org.apache.iceberg:iceberg-${name}:${ICEBERG_VERSION}`,
    ),
    ...['api', 'runtime'].map((name) => `org.apache.hadoop:hadoop-client-${name}:${HADOOP_VERSION}`),
  ])
}

export function sinkTableLocation({ directory }: SinkOptions): string {
  return join(directory, NAMESPACE, TOPIC)
}

export function workerSettings({ bootstrap, directory }: SinkOptions, restUrl: string): Record<string, string> {
  return {
    'bootstrap.servers': bootstrap,
    listeners: restUrl,
    'plugin.discovery': 'service_load',
    'offset.storage.file.filename': join(directory, 'offsets'),
    // A task without records responds to a commit request only once per this interval.
    'offset.flush.interval.ms': '200',
    'key.converter': 'org.apache.kafka.connect.storage.StringConverter',
    'value.converter': 'org.apache.kafka.connect.json.JsonConverter',
    'value.converter.schemas.enable': 'false',
    'consumer.isolation.level': 'read_committed',
    'consumer.max.poll.records': '5000',
    'consumer.max.partition.fetch.bytes': String(4 * 1024 * 1024),
    'consumer.receive.buffer.bytes': '-1',
  }
}

export function connectorSettings({ bootstrap, directory, taskCount }: SinkOptions): Record<string, string> {
  return {
    name: CONNECTOR_NAME,
    'connector.class': 'org.apache.iceberg.connect.IcebergSinkConnector',
    'tasks.max': String(taskCount),
    topics: TOPIC,
    transforms: 'position',
    'transforms.position.type': 'org.apache.kafka.connect.transforms.InsertField$Value',
    'transforms.position.partition.field': '_partition_id',
    'transforms.position.offset.field': '_offset',
    'transforms.position.timestamp.field': '_timestamp',
    'iceberg.tables': `${NAMESPACE}.${TOPIC}`,
    'iceberg.catalog.type': 'hadoop',
    'iceberg.catalog.warehouse': directory,
    // Hadoop's default for local files also writes a checksum file for each.
    'iceberg.hadoop.fs.file.impl': 'org.apache.hadoop.fs.RawLocalFileSystem',
    'iceberg.kafka.bootstrap.servers': bootstrap,
    'iceberg.control.topic': CONTROL_TOPIC,
    'iceberg.control.commit.interval-ms': '2000',
    'iceberg.control.commit.timeout-ms': '5000',
  }
}
