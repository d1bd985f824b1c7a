/** Builds the Python and Go examples of docs/other-languages.md, with that page's additions for a secured cluster. */
import { createHash } from 'node:crypto'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { delimiter, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { COMPETITORS_DIRECTORY } from '../../perf/competitors/install-directory.ts'
import type { ClientProgram } from './client-programs.ts'
import { installOnce } from './install-once.ts'
import { installPythonPackage } from './python-packages.ts'
import { outputOf } from './run-process.ts'

const ROOT = fileURLToPath(new URL('../../../../', import.meta.url))
const SCHEMA = join(ROOT, 'proto/schema')
const SCHEMA_FILES = ['common', 'fetch', 'groups', 'produce'].map((name) => join(SCHEMA, `stratalog/v1/${name}.proto`))
const GRPC_VERSION = '1.86.0'
const GO_PLUGINS = [
  'google.golang.org/protobuf/cmd/protoc-gen-go@v1.36.12',
  'google.golang.org/grpc/cmd/protoc-gen-go-grpc@v1.6.2',
]
/** Compiling Go's packages takes minutes. */
const INSTALL_TIMEOUT_MS = 1_800_000

export async function pythonGrpcProgram(): Promise<ClientProgram> {
  const [program = '', securedConnect = ''] = await sourcesOf('python', 'worker.py')
  const text = program.replace(/^def connect\(.*\n(?: .*\n)+/m, () => securedConnect)
  const packages = await installPythonPackage(`grpcio-tools==${GRPC_VERSION}`)
  const directory = await cachedDirectory('python', text, async (buildDirectory) => {
    await writeFile(join(buildDirectory, 'worker.py'), text)
    await compileSchema([`--python_out=${buildDirectory}`, `--grpc_python_out=${buildDirectory}`], {
      PYTHONPATH: packages,
    })
  })
  const env = { PYTHONPATH: packages, PYTHONDONTWRITEBYTECODE: '1' }
  return { name: `grpcio ${GRPC_VERSION}`, command: ['python3', join(directory, 'worker.py')], env }
}

export async function goGrpcProgram(): Promise<ClientProgram> {
  const blocks = await sourcesOf('go', 'main.go')
  const packages = await installPythonPackage(`grpcio-tools==${GRPC_VERSION}`)
  const directory = await cachedDirectory('go', blocks.join(), async (buildDirectory) => {
    const options = { cwd: buildDirectory, timeoutMs: INSTALL_TIMEOUT_MS }
    const plugins = join(buildDirectory, 'plugins')
    await mkdir(plugins)
    for (const plugin of GO_PLUGINS) await outputOf(['go', 'install', plugin], { ...options, env: { GOBIN: plugins } })
    const env = { PYTHONPATH: packages, PATH: [plugins, process.env['PATH']].join(delimiter) }
    await compileSchema([`--go_out=${buildDirectory}`, `--go-grpc_out=${buildDirectory}`], env)
    for (const [index, text] of blocks.entries()) await writeFile(join(buildDirectory, `file${index}.go`), text)
    await outputOf(['go', 'mod', 'init', 'worker'], options)
    await outputOf(['go', 'get', `google.golang.org/grpc@v${GRPC_VERSION}`], options)
    await outputOf(['go', 'mod', 'tidy'], options)
    await outputOf(['go', 'build', '-o', 'program', '.'], options)
  })
  return { name: `grpc-go ${GRPC_VERSION}`, command: [join(directory, 'program')] }
}

/** Returns the example program, followed by the page's code blocks in the same language. */
async function sourcesOf(language: string, fileName: string): Promise<string[]> {
  const page = await readFile(join(ROOT, 'docs/other-languages.md'), 'utf8')
  const blocks = page.matchAll(new RegExp(`^\`\`\`${language}\n(.*?)^\`\`\``, 'gms'))
  const program = await readFile(join(ROOT, 'examples', language, fileName), 'utf8')
  return [program, ...[...blocks].map(([, text = '']) => text)]
}

/** Returns a directory that is cached by a hash of `text` and the schema. Calls `build` if it does not exist yet. */
async function cachedDirectory(
  language: string,
  text: string,
  build: (buildDirectory: string) => Promise<void>,
): Promise<string> {
  const hash = createHash('sha256').update(text)
  for (const file of SCHEMA_FILES) hash.update(await readFile(file))
  const directory = join(COMPETITORS_DIRECTORY, 'grpc-clients', `${language}-${hash.digest('hex').slice(0, 16)}`)
  await installOnce(directory, build)
  return directory
}

async function compileSchema(outputs: readonly string[], env: Readonly<Record<string, string>>): Promise<void> {
  await outputOf(['python3', '-m', 'grpc_tools.protoc', '-I', SCHEMA, ...outputs, ...SCHEMA_FILES], { env })
}
