/**
 * Pinned versions of Kafka clients, each wrapped by a program in `bench/programs/kafka`.
 *
 * Non-Node clients are installed once from their registries, into the directory that also holds the competing systems
 * of the benchmarks. A client is skipped if its toolchain, such as Go, is missing.
 */
import { createHash } from 'node:crypto'
import { cp, readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { COMPETITORS_DIRECTORY } from '../../perf/competitors/install-directory.ts'
import { installOnce } from './install-once.ts'
import { installJars } from './kafka-jars.ts'
import { installPythonPackage } from './python-packages.ts'
import { outputOf } from './run-process.ts'

export interface ClientProgram {
  /** Such as `sarama 1.62.0`. */
  readonly name: string
  readonly command: readonly string[]
  readonly env?: Readonly<Record<string, string>>
}

interface KnownClient {
  readonly name: string
  readonly version: string
  /** Installs the client. Rejects if the machine lacks the required toolchain. */
  readonly prepare: (version: string) => Promise<Omit<ClientProgram, 'name'>>
}

const PROGRAMS_DIRECTORY = fileURLToPath(new URL('../../../programs/kafka', import.meta.url))
const INSTALL_DIRECTORY = join(COMPETITORS_DIRECTORY, 'kafka-clients')
const INSTALL_TIMEOUT_MS = 900_000
export const GO_MODULES: Readonly<Record<string, string>> = {
  'franz-go': 'github.com/twmb/franz-go@v1.22.4',
  sarama: 'github.com/IBM/sarama@v1.62.0',
  'kafka-go': 'github.com/segmentio/kafka-go@v0.4.51',
}

const CLIENTS: readonly KnownClient[] = [
  { name: 'kafkajs', version: '2.2.4', prepare: async () => nodeProgram('kafkajs.mjs') },
  { name: '@platformatic/kafka', version: '2.20.0', prepare: async () => nodeProgram('platformatic.mjs') },
  { name: 'kcat', version: '1.7', prepare: prepareKcat },
  {
    name: 'confluent-kafka',
    version: '2.16.2',
    prepare: (version) => preparePythonProgram('confluent.py', `confluent-kafka==${version}`),
  },
  { name: 'aiokafka', version: '0.14.0', prepare: (version) => preparePythonProgram('aio.py', `aiokafka==${version}`) },
  {
    name: 'kafka-python',
    version: '3.0.13',
    prepare: (version) => preparePythonProgram('kafka_python.py', `kafka-python==${version}`),
  },
  ...Object.entries(GO_MODULES).map(([name, module]) => ({
    name,
    version: module.slice(module.indexOf('@v') + 2),
    prepare: async () => ({
      command: [await buildGoProgram(join(PROGRAMS_DIRECTORY, 'go'), Object.values(GO_MODULES)), name],
    }),
  })),
  ...['2.8.2', '3.9.2', '4.4.0'].map((version) => ({ name: 'kafka-clients', version, prepare: prepareJavaProgram })),
]

export function clientNames(): string[] {
  return CLIENTS.map(nameOf)
}

/** Installs the client if needed. Throws if it is unavailable on this machine. */
export async function prepareClient(name: string): Promise<ClientProgram> {
  const client = CLIENTS.find((each) => nameOf(each) === name)
  if (client === undefined) throw new RangeError(`unknown client ${name}`)
  return { name, ...(await client.prepare(client.version)) }
}

/** Stratalog's own client, with the same command line as the others. */
export function stratalogProgram(): ClientProgram {
  return { name: 'stratalog', ...nodeProgram('stratalog.mjs') }
}

function nameOf({ name, version }: KnownClient): string {
  return `${name} ${version}`
}

function nodeProgram(program: string) {
  return { command: [process.execPath, join(PROGRAMS_DIRECTORY, program)] }
}

async function prepareKcat() {
  await outputOf(['kcat', '-V'])
  return { command: ['sh', join(PROGRAMS_DIRECTORY, 'kcat.sh')] }
}

async function preparePythonProgram(program: string, requirement: string) {
  const env = { PYTHONPATH: await installPythonPackage(requirement), PYTHONDONTWRITEBYTECODE: '1' }
  return { command: ['python3', join(PROGRAMS_DIRECTORY, program)], env }
}

/** Builds the Go files of a directory with these `MODULE@VERSION`s, and returns the program. The first build takes minutes. */
export async function buildGoProgram(sources: string, modules: readonly string[]): Promise<string> {
  const files = (await readdir(sources)).sort().map((name) => join(sources, name))
  const directory = join(INSTALL_DIRECTORY, `go-${await hashOf(files, modules.join())}`)
  await installOnce(directory, async (buildDirectory) => {
    await cp(sources, buildDirectory, { recursive: true })
    const options = { cwd: buildDirectory, timeoutMs: INSTALL_TIMEOUT_MS }
    await outputOf(['go', 'mod', 'init', 'kafka'], options)
    await outputOf(['go', 'get', ...modules], options)
    await outputOf(['go', 'get', '.'], options)
    await outputOf(['go', 'build', '-o', 'program', '.'], options)
  })
  return join(directory, 'program')
}

async function prepareJavaProgram(version: string) {
  const jars = await installJars(`clients-${version}`, [`org.apache.kafka:kafka-clients:${version}`])
  const source = join(PROGRAMS_DIRECTORY, 'KafkaClient.java')
  const classes = join(INSTALL_DIRECTORY, `java-${version}-${await hashOf([source])}`)
  await installOnce(classes, async (buildDirectory) => {
    await outputOf(['javac', '-d', buildDirectory, '-cp', jars, source])
  })
  return {
    command: ['java', '-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-cp', `${classes}:${jars}`, 'KafkaClient'],
  }
}

/** A hash that identifies the build of these files. */
async function hashOf(files: readonly string[], extraInput = ''): Promise<string> {
  const hash = createHash('sha256').update(extraInput)
  for (const file of files) hash.update(await readFile(file))
  return hash.digest('hex').slice(0, 16)
}
