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

/** Kafka client libraries for other languages, which run as separate programs. */
export type ClientProgram = 'java' | 'librdkafka'

export interface ProgramCommand {
  readonly command: readonly string[]
  readonly env: Readonly<Record<string, string>>
}

const SOURCES_DIRECTORY = join(import.meta.dirname, '../../../../drivers')

/**
 * Returns the command line without the program's own arguments.
 *
 * @param name the program's name: `pipe` selects KafkaPipe.java or kafka_pipe.py
 */
export async function programCommand(program: ClientProgram, name: string): Promise<ProgramCommand> {
  if (program === 'librdkafka') {
    const env = { PYTHONPATH: PYTHON_PACKAGES_DIRECTORY, PYTHONDONTWRITEBYTECODE: '1' }
    return { command: ['python3', join(SOURCES_DIRECTORY, `kafka_${name}.py`)], env }
  }
  const classes = await ensureCompiled()
  const mainClass = `Kafka${name[0]!.toUpperCase()}${name.slice(1)}`
  return { command: ['java', ...javaArgs(classes, CLIENT_FLAGS, mainClass, [], classes)], env: {} }
}

/** Compiles the Java sources unless they are cached. Returns the directory of the classes and the log configuration. */
async function ensureCompiled(): Promise<string> {
  const names = (await readdir(SOURCES_DIRECTORY)).filter((name) => name.endsWith('.java')).sort()
  const hash = createHash('sha256').update(KAFKA_CLASS_PATH)
  for (const name of names) hash.update(await readFile(join(SOURCES_DIRECTORY, name)))
  const directory = join(COMPETITORS_DIRECTORY, 'kafka/drivers', hash.digest('hex').slice(0, 16))
  if (existsSync(directory)) return directory
  const temporaryDirectory = `${directory}.${process.pid}`
  await mkdir(temporaryDirectory, { recursive: true })
  const sources = names.map((name) => join(SOURCES_DIRECTORY, name))
  await promisify(execFile)('javac', ['-proc:none', '-cp', KAFKA_CLASS_PATH, '-d', temporaryDirectory, ...sources])
  await writeLogConfiguration(temporaryDirectory)
  // The rename fails if another process has compiled the same sources first.
  await rename(temporaryDirectory, directory).catch(() => rm(temporaryDirectory, { recursive: true }))
  return directory
}
