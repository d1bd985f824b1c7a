/** Flags and logging of Kafka's programs, as in its own start scripts, but with warnings only. */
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
 * Flags for loads. With the 512 MB heap and short pause target of Kafka's own tools, GC stops the client for a third of
 * its time with small records, which would dominate the measurement.
 */
export const CLIENT_FLAGS = ['-Xms2G', '-Xmx2G', '-Xmn1G', '-XX:+UseParallelGC']

/** Flags for short-lived programs, which gain nothing from the optimizing compiler. */
const SHORT_RUN_FLAGS = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC']

/** Producers log a warning for each retry, and back-to-back transactions cause thousands. */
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
 * Arguments of `java` that run a class of Kafka, or one that uses it.
 *
 * @param directory the directory that was passed to {@link writeLogConfiguration}
 * @param classes an additional directory for the class path
 */
export function javaArgs(
  directory: string,
  flags: readonly string[],
  mainClass: string,
  args: readonly string[],
  classes?: string,
): string[] {
  return [...flags, ...commonArgs(directory, classes), mainClass, ...args]
}

function commonArgs(directory: string, classes?: string): string[] {
  const archive = existsSync(KAFKA_CLASS_ARCHIVE) ? [`-XX:SharedArchiveFile=${KAFKA_CLASS_ARCHIVE}`] : []
  // The archive is used only if the class path begins with the one it was created with.
  const classPath = classes === undefined ? KAFKA_CLASS_PATH : `${KAFKA_CLASS_PATH}:${classes}`
  return [...archive, `-Dlog4j2.configurationFile=${join(directory, LOG_FILE)}`, '-cp', classPath]
}

const LOG_FILE = 'log4j2.properties'

export async function writeLogConfiguration(directory: string): Promise<void> {
  await writeFile(join(directory, LOG_FILE), LOG_CONFIGURATION)
}

/** Runs a short-lived Java class. Rejects with its error output. */
export async function runKafkaClass(directory: string, mainClass: string, args: readonly string[]): Promise<void> {
  await promisify(execFile)('java', [...SHORT_RUN_FLAGS, ...commonArgs(directory), mainClass, ...args])
}
