/** Packs the packages as `npm publish` would, installs them outside the checkout and runs services there. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join, posix } from 'node:path'
import { after, before, test } from 'node:test'
import { startTestBroker } from '@stratalog/broker/testing'
import { ROOT } from '../tidy/source-tree.ts'
import { fileSizes, Installation, OLDEST_NODE, run, type SkipReason } from './installation.ts'

const PACKAGE_BYTES_MAX = 25_000_000
const PACKAGE_FILES_MAX = 2000
/** The oldest and the newest supported major version of `@types/node`. */
const NODE_TYPES_VERSIONS = ['20.19.43', '26.6.12']
const GUIDE = readFileSync(join(ROOT, 'docs', 'client-packages.md'), 'utf8')
const CLIENT_PACKAGES = /^npm pack (\.\/proto .*)$/m.exec(GUIDE)![1]!.split(' ')
/** The packages that are also installed by themselves. The last two have no dependencies. */
const LIBRARIES = [...CLIENT_PACKAGES, './proto/kafka', './broker/raft-ts']

const installation = new Installation()
/** An application that has only the {@link LIBRARIES}. */
const clients = new Installation()
const { app } = installation
let skip: SkipReason = false
/** The sizes of the files of the package `stratalog`, without its dependencies. */
let files: Map<string, number>

before(async () => {
  const reasons = await Promise.all([installation.installPackages(), clients.installPackages(LIBRARIES)])
  skip = reasons.find(Boolean) ?? false
  if (!skip) files = new Map([...fileSizes(installation.package)].filter(([path]) => !path.startsWith('node_modules/')))
})

after(() => Promise.all([installation.remove(), clients.remove()]))

function readInstalled(path: string): string {
  return readFileSync(join(installation.package, path), 'utf8')
}

/** The bundled modules, each of which follows a comment with the path of its source. */
function bundledModules(): { source: string; code: string }[] {
  return [...files.keys()]
    .filter((path) => /^dist\/[^/]+\.js$/.test(path))
    .flatMap((path) => readInstalled(path).split(/^\/\/ (?=\S+\.[jt]s$)/m))
    .map((code) => ({ source: code.slice(0, code.indexOf('\n')), code }))
}

/** @param nodeTypes the directory of `@types/node`. */
async function typeCheck(directory: string, sources: readonly string[], nodeTypes: string): Promise<void> {
  const compilerOptions = {
    strict: true,
    exactOptionalPropertyTypes: true,
    skipLibCheck: false,
    noEmit: true,
    target: 'es2022',
    lib: ['esnext'],
    module: 'nodenext',
    types: ['node'],
    typeRoots: [join(nodeTypes, '..')],
  }
  await writeFile(join(directory, 'tsconfig.json'), JSON.stringify({ files: sources, compilerOptions }))
  const compiler = join(ROOT, 'node_modules', 'typescript', 'bin', 'tsc')
  await run(process.execPath, [compiler, '-p', directory], directory).catch((error: Error & { stdout: string }) =>
    assert.fail(error.stdout + error.message),
  )
}

test('the package is small, and its size is the documented one', (t) => {
  if (skip) return t.skip(skip)
  const bytes = [...files.values()].reduce((sum, size) => sum + size, 0)
  const measured = `the package has ${bytes} bytes in ${files.size} files`
  assert.ok(bytes <= PACKAGE_BYTES_MAX && files.size <= PACKAGE_FILES_MAX, measured)
  const [, megabytes, fileCount] = /^\| `stratalog` alone \| ([\d.]+) MB \| ([\d,]+) \|/m.exec(GUIDE)!
  for (const ratio of [bytes / 1e6 / Number(megabytes), files.size / Number(fileCount!.replace(',', ''))]) {
    assert.ok(Math.abs(ratio - 1) <= 0.1, `update docs/client-packages.md: ${measured}`)
  }
})

test('a service outside the checkout compiles and runs with the installed package', async (t) => {
  if (skip) return t.skip(skip)
  await typeCheck(app, ['service.ts'], join(ROOT, 'node_modules', '@types', 'node'))
  assert.match((await run(process.execPath, ['service.ts'], app)).stdout, /the service ran/)
})

for (const version of NODE_TYPES_VERSIONS) {
  test(`the declarations of every entry point are valid with @types/node ${version}`, async (t) => {
    if (skip) return t.skip(skip)
    const { exports } = JSON.parse(readInstalled('package.json')) as { exports: Record<string, unknown> }
    const entries = Object.keys(exports).filter((entry) => typeof exports[entry] === 'object')
    await writeFile(join(app, 'entries.ts'), entries.map((entry) => `import 'stratalog${entry.slice(1)}'\n`).join(''))
    await typeCheck(app, ['entries.ts', 'service.ts'], await installation.installTool('@types/node', version))
  })
}

test('the installed CLI runs the demo and serves the console', async (t) => {
  if (skip) return t.skip(skip)
  assert.match((await run(process.execPath, ['demo.mjs'], app)).stdout, /the demo ran/)
})

test('DuckDB is not installed with the package, and the sql command names it', async (t) => {
  if (skip) return t.skip(skip)
  const running = run(process.execPath, [installation.cli, 'sql', 'select 1'], app)
  await assert.rejects(running, /PACKAGE_MISSING.*@duckdb\/node-api@/)
})

test('the libraries work on the oldest supported Node', async (t) => {
  if (skip) return t.skip(skip)
  const node = await installation.installNode(OLDEST_NODE)
  const { stdout } = await installation.runWithBucket(node, ['features.mjs'])
  assert.ok(stdout.includes(`the libraries ran on v${OLDEST_NODE}`), stdout)
})

test('a service produces and consumes without installing the broker or the AWS SDK', async (t) => {
  if (skip) return t.skip(skip)
  const installed = [...fileSizes(join(clients.app, 'node_modules')).keys()]
  const unwanted = /(^|node_modules\/)(@aws-sdk|@opentelemetry|@smithy|stratalog|@stratalog\/broker|fastify|level)\//
  assert.equal(
    installed.find((path) => unwanted.test(path)),
    undefined,
  )
  const manifests = CLIENT_PACKAGES.map((path) => JSON.parse(readFileSync(join(ROOT, path, 'package.json'), 'utf8')))
  for (const dependency of manifests.flatMap(({ dependencies }) => Object.keys(dependencies))) {
    const isPacked = manifests.some(({ name }) => name === dependency)
    assert.ok(isPacked || !/^(@stratalog\/|raft-ts$)/.test(dependency), `the guide does not pack ${dependency}`)
  }
  await typeCheck(clients.app, ['client-service.ts'], join(ROOT, 'node_modules', '@types', 'node'))
  const { stdout } = await run(
    process.execPath,
    ['with-broker.mjs', process.execPath, join(clients.app, 'client-service.ts')],
    app,
  )
  assert.match(stdout, /the service ran/)
})

test('the first program of the README runs on the Node version that the README names', async (t) => {
  if (skip) return t.skip(skip)
  const readme = readFileSync(join(ROOT, 'README.md'), 'utf8')
  const [, version, program] = /You need Node (\d+) .*?^```js\n(.*?)^```/ms.exec(readme) ?? []
  assert.equal(`${version}.0.0`, OLDEST_NODE)
  await using broker = await startTestBroker({ topics: ['flights'] })
  await writeFile(join(app, 'readme.js'), program!.replaceAll('127.0.0.1:9400', broker.bootstrap))
  const { stdout } = await run(await installation.installNode(OLDEST_NODE), ['readme.js'], app)
  assert.equal(stdout, 'ABQ on time\n')
})

test('the libraries load as packages of their own', async (t) => {
  if (skip) return t.skip(skip)
  const names = [
    '@stratalog/producer',
    '@stratalog/consumer',
    '@stratalog/bucket',
    '@stratalog/client',
    '@stratalog/proto/records',
    '@stratalog/kafka/records',
    'raft-ts',
    'raft-ts/testing',
  ]
  const script = names.map((name) => `await import('${name}')`).join('\n')
  await run(process.execPath, ['--input-type=module', '--eval', script], clients.app)
})

test('the files that the installed code references exist', (t) => {
  if (skip) return t.skip(skip)
  for (const file of files.keys()) {
    assert.ok(!/\.map$|\.test\.|tsbuildinfo/.test(file), `${file} should not be in the installed package`)
    if (!/\.(c?js|d\.ts)$/.test(file)) continue
    const reference = /(from |import\(|require\(|resolve\()['"](@stratalog\/|raft-ts)|^\/\/# sourceMappingURL/m
    assert.equal(reference.exec(readInstalled(file))?.[0], undefined, file)
  }
  const threads: string[] = []
  for (const { source, code } of bundledModules().filter((each) => each.code.includes('$url'))) {
    for (const match of code.matchAll(/`\.\/([\w-]+)\$\{|\$url\d*, "([\w-]+)"/g)) {
      const thread = match[1] ?? match[2]!
      assert.ok(files.has(posix.join('dist', source, '..', `${thread}.js`)), `${source} starts ${thread}`)
      threads.push(thread)
    }
  }
  assert.ok(threads.includes('file-worker'), `the table writer's thread is not among ${threads}`)
})

test('every page that a hint, a help text or an alert cites is in the package', (t) => {
  if (skip) return t.skip(skip)
  const citing = [...files.keys()].filter((path) => /\.(js|json|proto|yml)$/.test(path))
  const pages = new Set(citing.flatMap((path) => readInstalled(path).match(/(?<![\w/])docs\/[\w-]+\.md/g) ?? []))
  assert.ok(pages.has('docs/recovery.md'), [...pages].join(' '))
  const missing = [...pages].filter((page) => !files.has(page))
  assert.deepEqual(missing, [])
})

test('the package has the test brokers, and no other test fixture', (t) => {
  if (skip) return t.skip(skip)
  const sources = new Set(bundledModules().map(({ source }) => source))
  const fixtures = [...sources].filter((source) => /\/(test|testing|test-support|fuzzing)\//.test(source))
  assert.deepEqual(fixtures.map((source) => posix.basename(source)).sort(), [
    'cuttable-peer-network.ts',
    'shifted-clock.ts',
    'test-broker.ts',
    'test-cluster.ts',
  ])
})

test('errors and stack traces have the names of the sources', async (t) => {
  if (skip) return t.skip(skip)
  const script = "(await import('stratalog/producer')).createProducer({ bootstrap: 'localhost:1' }, { lingerMs: -1 })"
  const running = run(process.execPath, ['--input-type=module', '--eval', script], app)
  await assert.rejects(running, /^StratalogError: .*\n(.*\n)* +at new Producer \(.*\n +at (\w+\.)?createProducer \(/m)
  const printName = ['--no-experimental-require-module', '--print', "require('stratalog/client').StratalogError.name"]
  assert.equal((await run(process.execPath, printName, app)).stdout.trim(), 'StratalogError')
})

test('only its own entry point loads OpenTelemetry', (t) => {
  if (skip) return t.skip(skip)
  const importing = [...files.keys()].filter(
    (path) => path.endsWith('.js') && readInstalled(path).includes('"@opentelemetry/'),
  )
  assert.deepEqual(importing, ['dist/opentelemetry.js'])
})

test('the instrumentation works in both module formats, with the oldest supported Node and OpenTelemetry API', async (t) => {
  if (skip) return t.skip(skip)
  const packages = ['api@1.7.0', 'instrumentation@0.202.0', 'sdk-trace-node@2.0.1'].map(
    (name) => `@opentelemetry/${name}`,
  )
  await Promise.all([installation.install(packages), clients.install(packages)])
  const node = await installation.installNode(OLDEST_NODE)
  await using broker = await startTestBroker()
  for (const [directory, ...args] of [
    [app, 'import', 'stratalog/queue', 'stratalog/opentelemetry'],
    [app, 'require', 'stratalog/queue', 'stratalog/opentelemetry'],
    [clients.app, 'import', '@stratalog/consumer', '@stratalog/client/opentelemetry'],
  ] as const) {
    assert.match((await run(node, ['tracing.mjs', ...args, broker.bootstrap], directory)).stdout, /the job was traced/)
  }
})
