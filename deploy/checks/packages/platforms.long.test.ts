/**
 * The installed package on every supported Node version, in Deno and Bun, in Jest, in a bundle, from a git URL, and
 * without its optional dependencies.
 */
import assert from 'node:assert/strict'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { V8_FLAGS, v8Arguments } from '@stratalog/proto/v8-flags'
import { missingTool } from '@stratalog/test-support'
import { build } from 'esbuild'
import { ROOT } from '../tidy/source-tree.ts'
import { Installation, OLDEST_NODE, run } from './installation.ts'

/** A major version stands for its latest release. */
const NODE_VERSIONS = [OLDEST_NODE, '26']
const JEST_VERSION = '30.5.2'
/** The packages with the programs for Linux x64, and the arguments that run a file. */
const OTHER_RUNTIMES = [
  { name: '@deno/linux-x64-glibc', version: '2.9.6', path: 'deno', args: ['run', '--allow-all'] },
  { name: '@oven/bun-linux-x64', version: '1.5.0', path: 'bin/bun', args: [] },
]

const installation = new Installation()
const { app } = installation
let skip: string | false = false
let jest: string

before(async () => {
  skip = await installation.installPackages()
  if (!skip) jest = join(await installation.installTool('jest', JEST_VERSION), 'bin', 'jest.js')
})

after(() => installation.remove())

async function assertRuns(node: string, args: readonly string[]): Promise<void> {
  const { stdout, stderr } = await installation.runWithBucket(node, args)
  assert.equal(stderr, '')
  assert.match(stdout, /ran on v/)
}

async function assertKnowsFlags(node: string): Promise<void> {
  const version = (await run(node, ['--print', 'process.versions.v8'], app)).stdout
  const options = (await run(node, ['--v8-options'], app)).stdout
  const known = V8_FLAGS.filter((name) => options.includes(`  --${name} `))
  const all = Object.fromEntries(V8_FLAGS.map((name) => [name, true]))
  const expected = known.map((name) => `--${name}`)
  assert.deepEqual(v8Arguments(all, version), expected, `V8_FLAGS for V8 ${version}`)
}

for (const version of NODE_VERSIONS) {
  test(`Node ${version}`, async (t) => {
    if (skip) return t.skip(skip)
    const node = await installation.installNode(version)
    await t.test('the libraries work as ES modules', () => assertRuns(node, ['features.mjs']))
    await t.test('the libraries work in Jest', async () => {
      const { stderr } = await installation.runWithBucket(node, [
        jest,
        '--no-cache',
        '--testMatch',
        '**/features.jest.cjs',
      ])
      assert.match(stderr, /Tests: +3 passed, 3 total/)
      assert.doesNotMatch(stderr, /did not exit|torn down/)
    })
    await t.test('require() loads every entry, and the ES module where Node can', () =>
      assertRuns(node, ['require.cjs']),
    )
    await t.test('only V8 flags that this Node version supports are set', () => assertKnowsFlags(node))
    await t.test('the CLI works and prints no stray errors', () => assertRuns(node, ['cli.mjs']))
  })
}

for (const version of ['20', '22', '24']) {
  test(`on Node ${version}, loading the package fails with the required version`, async (t) => {
    if (skip) return t.skip(skip)
    const node = await installation.installNode(version)
    const loads = ["import('stratalog')", "import('stratalog/queue')", "require('stratalog/producer')"]
    const separate = ['producer', 'consumer'].map((name) => `import('${pathToFileURL(ROOT)}/${name}/dist/index.js')`)
    for (const code of [...loads, ...separate])
      await assert.rejects(run(node, ['--eval', code], app), /Error: .*needs.Node.26.or.later/, code)
  })
}

for (const { name, version, path, args } of OTHER_RUNTIMES) {
  const options = { skip: process.platform !== 'linux' || process.arch !== 'x64' ? 'needs Linux x64' : false }
  test(`the client libraries work in ${name} ${version}`, options, async (t) => {
    if (skip) return t.skip(skip)
    const program = join(await installation.installTool(name, version), path)
    const { stdout } = await run(process.execPath, ['with-broker.mjs', program, ...args, 'other-runtime.mjs'], app)
    assert.match(stdout, /the clients ran/)
  })
}

for (const [format, outfile] of [
  ['esm', 'bundle.mjs'],
  ['cjs', 'bundle.cjs'],
] as const) {
  test(`an application with the installed package can be bundled in the format ${format}`, async (t) => {
    if (skip) return t.skip(skip)
    const banner = /--banner:js="([^"]*)"/.exec(readFileSync(join(ROOT, 'docs', 'client-packages.md'), 'utf8'))![1]!
    await build({
      absWorkingDir: app,
      entryPoints: ['bundled.mjs'],
      outfile,
      bundle: true,
      platform: 'node',
      format,
      banner: { js: format === 'esm' ? banner : '' },
      logLevel: 'silent',
    })
    await assertRuns(process.execPath, [outfile])
    await assert.rejects(run(process.execPath, [outfile, join(app, 'data')], app), /--external:level/)
  })
}

test('installed from a git URL, the last commit runs the demo', async (t) => {
  if (skip) return t.skip(skip)
  if (!existsSync(join(ROOT, '.git'))) return t.skip(missingTool('a git repository'))
  const fromGit = new Installation()
  t.after(() => fromGit.remove())
  assert.equal(await fromGit.install([`git+${pathToFileURL(ROOT).href}`]), false)
  assert.match((await run(process.execPath, ['demo.mjs'], fromGit.app)).stdout, /the demo ran/)
})

test('the libraries and the CLI work without optional dependencies', async (t) => {
  if (skip) return t.skip(skip)
  await installation.omitOptionalDependencies()
  assert.equal(existsSync(join(app, 'node_modules', 'koffi')), false)
  await assertRuns(process.execPath, ['features.mjs', '--without-optional'])
  await assertRuns(process.execPath, ['--no-experimental-require-module', 'require.cjs', '--without-optional'])
  await assertRuns(process.execPath, ['cli.mjs', '--without-optional'])
  const stdin = { contents: "export * from 'stratalog/consumer'", resolveDir: app }
  await build({ stdin, bundle: true, platform: 'node', write: false, logLevel: 'error' })
})
