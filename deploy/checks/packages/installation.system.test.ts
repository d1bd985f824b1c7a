/** Packs the packages as `npm publish` would, installs them outside the checkout and runs a service there. */
import assert from 'node:assert/strict'
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { ROOT } from '../tidy/source-tree.ts'
import { Installation, OLDEST_NODE, run } from './installation.ts'

/** Packages that are also installed by themselves. */
const LIBRARIES = [
  'proto',
  'proto/bucket',
  'proto/client',
  'proto/iceberg',
  'proto/kafka',
  'proto/registry',
  'producer',
  'consumer',
]

const installation = new Installation()
const { app } = installation
let skip: string | false = false

before(async () => {
  skip = await installation.installPackages(LIBRARIES)
})

after(() => installation.remove())

test('a service outside the checkout compiles and runs with the installed package', async (t) => {
  if (skip) return t.skip(skip)
  const compilerOptions = {
    strict: true,
    exactOptionalPropertyTypes: true,
    skipLibCheck: false,
    noEmit: true,
    target: 'es2023',
    lib: ['es2023', 'esnext.disposable'],
    module: 'nodenext',
    types: ['node'],
    typeRoots: [join(ROOT, 'node_modules', '@types')],
  }
  await writeFile(join(app, 'tsconfig.json'), JSON.stringify({ files: ['service.ts'], compilerOptions }))
  await run(process.execPath, [join(ROOT, 'node_modules', 'typescript', 'bin', 'tsc'), '-p', app], app)
  assert.match((await run(process.execPath, ['service.ts'], app)).stdout, /the service ran/)
})

test('DuckDB is not installed with the package, and the sql command names it', async (t) => {
  if (skip) return t.skip(skip)
  const command = join(app, 'node_modules', 'stratalog', 'deploy', 'bin', 'stratalog.mjs')
  await assert.rejects(run(process.execPath, [command, 'sql', 'select 1'], app), /PACKAGE_MISSING.*@duckdb\/node-api@/)
})

test('the libraries work on the oldest supported Node', async (t) => {
  if (skip) return t.skip(skip)
  const node = await installation.installNode(OLDEST_NODE)
  const { stdout } = await installation.runWithBucket(node, ['features.mjs'])
  assert.ok(stdout.includes(`the libraries ran on v${OLDEST_NODE}`), stdout)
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
  ]
  const script = names.map((name) => `await import('${name}')`).join('\n')
  await run(process.execPath, ['--input-type=module', '--eval', script], app)
})

test('the files that the installed code references exist', async (t) => {
  if (skip) return t.skip(skip)
  const installed = join(app, 'node_modules', 'stratalog', 'dist')
  const files = new Set(await readdir(installed, { recursive: true }))
  const threads: string[] = []
  for (const file of files) {
    assert.ok(!/\.d\.ts\.map$|\.test\.|tsbuildinfo/.test(file), `${file} should not be in the installed package`)
    if (!/\.js(\.map)?$/.test(file)) continue
    const text = await readFile(join(installed, file), 'utf8')
    if (file.endsWith('.map')) {
      const { sources, sourcesContent } = JSON.parse(text) as { sources: string[]; sourcesContent?: string[] }
      assert.equal(sourcesContent?.length, sources.length, `${file} references sources that it does not embed`)
      continue
    }
    assert.doesNotMatch(text, /(from |import\(|resolve\()'(@stratalog\/|raft-ts)/, file)
    // The bundled CLI loads files relative to its original modules.
    if (file.includes('joined')) continue
    for (const match of text.matchAll(/`\.\/([\w-]+)\$\{extension\}`|workerEntry\([\w.]+, '([\w-]+)'\)/gi)) {
      const thread = match[1] ?? match[2]!
      assert.ok(files.has(join(file, '..', `${thread}.js`)), `${file} starts ${thread}`)
      threads.push(thread)
    }
  }
  assert.ok(threads.includes('file-worker'), `the table writer's thread is not among ${threads}`)
})
