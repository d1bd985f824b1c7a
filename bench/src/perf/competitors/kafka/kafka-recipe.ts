/** Installs Apache Kafka and other Kafka client libraries, and checks whether they are installed. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Installation } from '../../systems/system.ts'
import type { Recipe } from '../install.ts'
import { COMPETITORS_DIRECTORY, installedPackageVersion } from '../install-directory.ts'
import { type KafkaNode, nodeProperties, renderProperties } from './node-properties.ts'

const KAFKA_VERSION = '4.4.0'
const LOG4J_VERSION = '2.25.1'
const CLIENT_PACKAGES = { kafkajs: '2.2.4', '@platformatic/kafka': '2.20.0' }
/** The Python client, which bundles librdkafka of the same version. */
const PYTHON_PACKAGE = 'confluent-kafka==2.16.2'

/** The class path of Kafka's jars and their dependencies. */
export const KAFKA_CLASS_PATH = join(COMPETITORS_DIRECTORY, 'kafka/libs/*')

/** The jar with Kafka's plugin for tiered storage in a directory, which is published with its test fixtures. */
export const KAFKA_TIERING_CLASS_PATH = join(COMPETITORS_DIRECTORY, 'kafka/tiering/*')

/** Directory of the Python packages, used as PYTHONPATH. */
export const PYTHON_PACKAGES_DIRECTORY = join(COMPETITORS_DIRECTORY, 'python')

/** The JVM's class data sharing archive for Kafka. It cuts a node's startup from 6.5 s to 4 s of CPU time. */
export const KAFKA_CLASS_ARCHIVE = join(COMPETITORS_DIRECTORY, 'kafka/classes.jsa')

/** A node that runs only so that the JVM writes the class archive on exit. */
const ARCHIVING_NODE: KafkaNode = {
  id: 1,
  brokerPort: 39091,
  controllerPort: 39092,
  dataDirectory: join(COMPETITORS_DIRECTORY, 'kafka/archive-data'),
}
const ARCHIVING_RUN_SECONDS = 30
const JAVA = `java -cp '${KAFKA_CLASS_PATH}'`
const ARCHIVING_CONFIG_PATH = 'kafka/archive.properties'

/** The Maven project that lists Kafka's jars. It adds Log4j, which Kafka's Maven artifacts do not include. */
const POM = `<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>peers</groupId>
  <artifactId>kafka</artifactId>
  <version>1</version>
  <dependencies>${[
    dependency('org.apache.kafka', 'kafka_2.13', KAFKA_VERSION),
    dependency('org.apache.kafka', 'kafka-streams', KAFKA_VERSION),
    dependency('org.apache.kafka', 'kafka-tools', KAFKA_VERSION),
    dependency('org.apache.logging.log4j', 'log4j-slf4j-impl', LOG4J_VERSION),
    dependency('org.apache.logging.log4j', 'log4j-core', LOG4J_VERSION),
  ].join('')}
  </dependencies>
</project>
`

function dependency(group: string, artifact: string, version: string): string {
  return `
    <dependency><groupId>${group}</groupId><artifactId>${artifact}</artifactId><version>${version}</version></dependency>`
}

const packages = Object.entries(CLIENT_PACKAGES).map(([name, version]) => `${name}@${version}`)

/** The installation steps. They need JDK 17 or later, Maven, npm, and Python with pip. */
export const kafkaRecipe: Recipe = {
  files: {
    'kafka/pom.xml': POM,
    [ARCHIVING_CONFIG_PATH]: renderProperties(nodeProperties(ARCHIVING_NODE, [ARCHIVING_NODE])),
  },
  commands: [
    'mvn -q -B -f kafka/pom.xml dependency:copy-dependencies -DincludeScope=runtime -DoutputDirectory=libs',
    `mvn -q -B -f kafka/pom.xml dependency:copy -Dartifact=org.apache.kafka:kafka-storage:${KAFKA_VERSION}:jar:test-fixtures -DoutputDirectory=tiering`,
    `npm install --prefix . --ignore-scripts --no-audit --no-fund ${packages.join(' ')}`,
    `${JAVA} kafka.tools.StorageTool format --ignore-formatted --cluster-id=stratalog-class-archiv --config=${ARCHIVING_CONFIG_PATH}`,
    `timeout ${ARCHIVING_RUN_SECONDS} ${JAVA} -XX:ArchiveClassesAtExit=${KAFKA_CLASS_ARCHIVE} kafka.Kafka ${ARCHIVING_CONFIG_PATH}; test -f ${KAFKA_CLASS_ARCHIVE}`,
    `rm -r ${ARCHIVING_NODE.dataDirectory}`,
    `python3 -m pip install --quiet --upgrade --target ${PYTHON_PACKAGES_DIRECTORY} ${PYTHON_PACKAGE}`,
  ],
}

/** Checks that the broker, the Java client, the Node clients and librdkafka are installed. */
export async function kafkaInstallation(): Promise<Installation> {
  const hasBroker = existsSync(join(COMPETITORS_DIRECTORY, `kafka/libs/kafka-streams-${KAFKA_VERSION}.jar`))
  const hasClients = Object.keys(CLIENT_PACKAGES).every((name) => installedPackageVersion(name) !== null)
  const hasPython = existsSync(join(PYTHON_PACKAGES_DIRECTORY, 'confluent_kafka'))
  if (hasBroker && hasClients && hasPython) return { kind: 'installed', version: KAFKA_VERSION }
  return { kind: 'missing', installWith: 'npm run bench -- peers install kafka' }
}
