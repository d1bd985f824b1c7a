/** Builds the command lines of the programs in bench/drivers. The Java programs are compiled on first use. */
import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, readdir, readFile, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { COMPETITORS_DIRECTORY } from '../install-directory.ts'
import { CLIENT_FLAGS, javaArgs, writeLogConfiguration } from './jvm.ts'
import { KAFKA_CLASS_PATH, PYTHON_PACKAGES_DIRECTORY } from './kafka-recipe.ts'

/** Client libraries of Kafka's protocol that are not for Node. */
export type ClientProgram = 'java' | 'librdkafka'

export interface ProgramCommand {
  readonly command: readonly string[]
  readonly env: Readonly<Record<string, string>>
}

const SOURCES_DIRECTORY = join(import.meta.dirname, '../../../../drivers')

/**
 * Returns the command line without the program's own arguments.
 *
 * @param name the program's name: `load` selects KafkaLoad.java or kafka_load.py
 */
export async function programCommand(program: ClientProgram, name: string): Promise<ProgramCommand> {
  if (program === 'librdkafka') {
    const env = { PYTHONPATH: PYTHON_PACKAGES_DIRECTORY, PYTHONDONTWRITEBYTECODE: '1' }
    return { command: ['python3', join(SOURCES_DIRECTORY, `kafka_${name}.py`)], env }
  }
  const classes = await compiledClasses()
  const mainClass = `Kafka${name[0]!.toUpperCase()}${name.slice(1)}`
  return { command: ['java', ...javaArgs(classes, CLIENT_FLAGS, mainClass, [], classes)], env: {} }
}

/** @returns the class directory for this version of the sources, with their logging configuration */
async function compiledClasses(): Promise<string> {
  const names = (await readdir(SOURCES_DIRECTORY)).filter((name) => name.endsWith('.java')).sort()
  const hash = createHash('sha256').update(KAFKA_CLASS_PATH)
  for (const name of names) hash.update(await readFile(join(SOURCES_DIRECTORY, name)))
  const directory = join(COMPETITORS_DIRECTORY, 'kafka/drivers', hash.digest('hex').slice(0, 16))
  if (existsSync(directory)) return directory
  const unfinished = `${directory}.${process.pid}`
  await mkdir(unfinished, { recursive: true })
  const sources = names.map((name) => join(SOURCES_DIRECTORY, name))
  await promisify(execFile)('javac', ['-proc:none', '-cp', KAFKA_CLASS_PATH, '-d', unfinished, ...sources])
  await writeLogConfiguration(unfinished)
  // The rename fails if another process has compiled the same sources first.
  await rename(unfinished, directory).catch(() => rm(unfinished, { recursive: true }))
  return directory
}
