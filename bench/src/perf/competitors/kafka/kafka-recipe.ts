/** Installs Apache Kafka and other Kafka client libraries, and checks whether they are installed. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Installation } from '../../systems/system.ts'
import type { Recipe } from '../install.ts'
import { COMPETITORS_DIRECTORY, installedPackageVersion } from '../install-directory.ts'
import { type KafkaNode, nodeProperties, renderProperties } from './node-properties.ts'

const KAFKA_VERSION = '4.4.0'
const LOG4J_VERSION = '2.25.1'
const CLIENT_PACKAGES = { kafkajs: '2.2.4', '@platformatic/kafka': '2.12.1' }
/** The package bundles librdkafka of the same version. */
const PYTHON_PACKAGE = 'confluent-kafka==2.16.0'

/** Kafka's jars and all that they need; for `java -cp`. */
export const KAFKA_CLASS_PATH = join(COMPETITORS_DIRECTORY, 'kafka/libs/*')

/** For PYTHONPATH. */
export const PYTHON_PACKAGES_DIRECTORY = join(COMPETITORS_DIRECTORY, 'python')

/** Archive of Kafka's classes for the JVM: with it a node starts with 4 s of CPU time instead of 6.5. */
export const KAFKA_CLASS_ARCHIVE = join(COMPETITORS_DIRECTORY, 'kafka/classes.jsa')

/** A node that runs only to have the JVM write the archive when it ends. */
const ARCHIVED_NODE: KafkaNode = {
  id: 1,
  brokerPort: 39091,
  controllerPort: 39092,
  dataDirectory: join(COMPETITORS_DIRECTORY, 'kafka/archive-data'),
}
const ARCHIVE_SECONDS = 30
const JAVA = `java -cp '${KAFKA_CLASS_PATH}'`
const CONFIGURATION = 'kafka/archive.properties'

/** Kafka's published artifacts lack the logging that its distribution adds. */
const POM = `<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>peers</groupId>
  <artifactId>kafka</artifactId>
  <version>1</version>
  <dependencies>${[
    dependency('org.apache.kafka', 'kafka_2.13', KAFKA_VERSION),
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

/** Needs a JDK from version 17 on, Maven, npm, and Python with pip. */
export const kafkaRecipe: Recipe = {
  files: {
    'kafka/pom.xml': POM,
    [CONFIGURATION]: renderProperties(nodeProperties(ARCHIVED_NODE, [ARCHIVED_NODE])),
  },
  commands: [
    'mvn -q -B -f kafka/pom.xml dependency:copy-dependencies -DincludeScope=runtime -DoutputDirectory=libs',
    `npm install --prefix . --ignore-scripts --no-audit --no-fund ${packages.join(' ')}`,
    `${JAVA} kafka.tools.StorageTool format --ignore-formatted --cluster-id=stratalog-class-archiv --config=${CONFIGURATION}`,
    `timeout ${ARCHIVE_SECONDS} ${JAVA} -XX:ArchiveClassesAtExit=${KAFKA_CLASS_ARCHIVE} kafka.Kafka ${CONFIGURATION}; test -f ${KAFKA_CLASS_ARCHIVE}`,
    `rm -r ${ARCHIVED_NODE.dataDirectory}`,
    `python3 -m pip install --quiet --upgrade --target ${PYTHON_PACKAGES_DIRECTORY} ${PYTHON_PACKAGE}`,
  ],
}

/** Whether the broker, Kafka's own client, those for Node, and librdkafka are there. */
export async function kafkaInstallation(): Promise<Installation> {
  const hasBroker = existsSync(join(COMPETITORS_DIRECTORY, `kafka/libs/kafka_2.13-${KAFKA_VERSION}.jar`))
  const hasClients = Object.keys(CLIENT_PACKAGES).every((name) => installedPackageVersion(name) !== null)
  const hasPython = existsSync(join(PYTHON_PACKAGES_DIRECTORY, 'confluent_kafka'))
  if (hasBroker && hasClients && hasPython) return { kind: 'installed', version: KAFKA_VERSION }
  return { kind: 'missing', installWith: 'npm run bench -- peers install kafka' }
}
