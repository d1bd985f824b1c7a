/** JVM flags and logging for Kafka's programs. They follow Kafka's start scripts, but the log level is `warn`. */
import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { KAFKA_CLASS_ARCHIVE, KAFKA_CLASS_PATH } from './kafka-recipe.ts'

/** Kafka's own defaults, from kafka-run-class.sh. */
export const BROKER_FLAGS = [
  '-Xms1G',
  '-Xmx1G',
  '-server',
  '-XX:+UseG1GC',
  '-XX:MaxGCPauseMillis=20',
  '-XX:InitiatingHeapOccupancyPercent=35',
  '-XX:+ExplicitGCInvokesConcurrent',
  '-XX:MaxInlineLevel=15',
  '-Djava.awt.headless=true',
]

/**
 * Flags for the load clients. With small records, the 512 MB heap and short pause target of Kafka's own tools make a
 * client spend a third of its time in GC pauses, which would dominate the measurement.
 */
export const CLIENT_FLAGS = ['-Xms2G', '-Xmx2G', '-Xmn1G', '-XX:+UseParallelGC']

/** Flags for short-lived programs, which gain nothing from the optimizing compiler. */
const SHORT_RUN_FLAGS = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC']

/**
 * The Log4j configuration. The producer's sender logs only errors, because it warns about each retry, and back-to-back
 * transactions cause thousands of retries.
 */
const LOG_CONFIGURATION = `rootLogger.level=warn
rootLogger.appenderRef.console.ref=console
appender.console.type=Console
appender.console.name=console
appender.console.target=SYSTEM_ERR
appender.console.layout.type=PatternLayout
appender.console.layout.pattern=[%d] %p %m (%c)%n
logger.sender.name=org.apache.kafka.clients.producer.internals.Sender
logger.sender.level=error
`

/**
 * Returns the `java` arguments that run a main class with Kafka's jars on the class path.
 *
 * @param directory the directory that was passed to {@link writeLogConfiguration}
 * @param extraClassDirectory an additional directory for the class path
 */
export function javaArgs(
  directory: string,
  flags: readonly string[],
  mainClass: string,
  args: readonly string[],
  extraClassDirectory?: string,
): string[] {
  return [...flags, ...commonArgs(directory, extraClassDirectory), mainClass, ...args]
}

function commonArgs(directory: string, extraClassDirectory?: string): string[] {
  const archive = existsSync(KAFKA_CLASS_ARCHIVE) ? [`-XX:SharedArchiveFile=${KAFKA_CLASS_ARCHIVE}`] : []
  // The JVM uses the class data sharing archive only if the class path begins with the archive's own class path.
  const classPath = extraClassDirectory === undefined ? KAFKA_CLASS_PATH : `${KAFKA_CLASS_PATH}:${extraClassDirectory}`
  return [...archive, logConfigurationFlag(directory), '-cp', classPath]
}

const LOG_CONFIGURATION_FILE = 'log4j2.properties'

/** @param directory the directory that was passed to {@link writeLogConfiguration} */
function logConfigurationFlag(directory: string): string {
  return `-Dlog4j2.configurationFile=${join(directory, LOG_CONFIGURATION_FILE)}`
}

export async function writeLogConfiguration(directory: string): Promise<void> {
  await writeFile(join(directory, LOG_CONFIGURATION_FILE), LOG_CONFIGURATION)
}

/** Runs a short-lived Java class. Rejects with its error output. */
export async function runKafkaClass(directory: string, mainClass: string, args: readonly string[]): Promise<void> {
  await promisify(execFile)('java', [...SHORT_RUN_FLAGS, ...commonArgs(directory), mainClass, ...args])
}
