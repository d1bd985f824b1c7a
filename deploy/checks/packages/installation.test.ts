/** Packs the packages as `npm publish` would, installs them in a folder elsewhere and runs a service there. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { cp, mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { promisify } from 'node:util'
import { missingTool } from '@stratalog/test-support'
import { ROOT } from '../tidy/source-tree.ts'

/** Packages that are also installed by themselves. */
const LIBRARIES = ['proto', 'proto/client', 'proto/kafka', 'producer', 'consumer']
/** What npm says when it cannot ask its registry for the packages of others. */
const UNREACHABLE =
  /\b(ENOTFOUND|ECONNREFUSED|ECONNRESET|ETIMEDOUT|EAI_AGAIN|ENETUNREACH|ERR_SOCKET_TIMEOUT|ENOTCACHED)\b/
const INSTALL = ['install', '--prefer-offline', '--no-audit', '--no-fund']
const PROGRAM_TIMEOUT_MS = 300_000

let folder: string
let app: string
let skip: string | false = false

async function run(command: string, args: readonly string[], cwd: string): Promise<string> {
  const shell = process.platform === 'win32' && command === 'npm'
  const { stdout } = await promisify(execFile)(command, args, { cwd, shell, maxBuffer: 2 ** 26 })
  return stdout
}

/** Installs a release of Node from the npm registry, and returns the path of its executable. */
async function installNode(version: string): Promise<string> {
  const isWindows = process.platform === 'win32'
  const platform = `${isWindows ? 'win' : process.platform}-${process.arch}`
  const name = platform === 'darwin-arm64' ? `node-bin-${platform}` : `node-${platform}`
  const prefix = join(folder, 'node')
  await mkdir(prefix)
  await run('npm', [...INSTALL, '--prefix', prefix, `${name}@${version}`], prefix)
  return join(prefix, 'node_modules', name, 'bin', isWindows ? 'node.exe' : 'node')
}

before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'stratalog-installation-'))
  app = join(folder, 'app')
  await mkdir(app)
  await writeFile(join(app, 'package.json'), JSON.stringify({ name: 'app', type: 'module' }))
  const folders = ['.', ...LIBRARIES.map((each) => `./${each}`)]
  await run('npm', ['pack', '--silent', '--pack-destination', folder, ...folders], ROOT)
  const packed = (await readdir(folder)).filter((name) => name.endsWith('.tgz')).map((name) => join(folder, name))
  try {
    await run('npm', [...INSTALL, ...packed], app)
  } catch (error) {
    const code = UNREACHABLE.exec(String(error))?.[0]
    if (code === undefined) throw error
    skip = missingTool(`the npm registry (${code})`)
  }
})

after(() => rm(folder, { recursive: true, force: true }))

test('a service elsewhere compiles and runs with the installed package', async (t) => {
  if (skip) return t.skip(skip)
  await cp(join(import.meta.dirname, 'testdata', 'service.ts'), join(app, 'service.ts'))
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
  assert.match(await run(process.execPath, ['service.ts'], app), /the service ran/)
})

test('the libraries work on the oldest supported Node', async (t) => {
  if (skip) return t.skip(skip)
  const { engines } = JSON.parse(await readFile(join(ROOT, 'package.json'), 'utf8')) as { engines: { node: string } }
  const version = `${engines.node.replace('>=', '')}.0`
  const node = await installNode(version)
  await cp(join(import.meta.dirname, 'testdata', 'oldest-node.mjs'), join(app, 'oldest-node.mjs'))
  const env = { ...process.env, NODE_OPTIONS: '' }
  const { stdout } = await promisify(execFile)(node, ['oldest-node.mjs'], {
    cwd: app,
    env,
    timeout: PROGRAM_TIMEOUT_MS,
  })
  assert.ok(stdout.includes(`the libraries ran on v${version}`), stdout)
})

test('the libraries load as packages of their own', async (t) => {
  if (skip) return t.skip(skip)
  const names = [
    '@stratalog/producer',
    '@stratalog/consumer',
    '@stratalog/client',
    '@stratalog/proto/records',
    '@stratalog/kafka/records',
  ]
  const script = names.map((name) => `await import('${name}')`).join('\n')
  await run(process.execPath, ['--input-type=module', '--eval', script], app)
})

test('files that the installed code names are there', async (t) => {
  if (skip) return t.skip(skip)
  const installed = join(app, 'node_modules', 'stratalog', 'dist')
  const files = new Set(await readdir(installed, { recursive: true }))
  let threads = 0
  for (const file of files) {
    assert.ok(!/\.d\.ts\.map$|\.test\.|tsbuildinfo/.test(file), `${file} is of no use to who installs it`)
    if (!/\.js(\.map)?$/.test(file)) continue
    const text = await readFile(join(installed, file), 'utf8')
    if (file.endsWith('.map')) {
      const { sources, sourcesContent } = JSON.parse(text) as { sources: string[]; sourcesContent?: string[] }
      assert.equal(sourcesContent?.length, sources.length, `${file} names sources that are not there`)
      continue
    }
    assert.doesNotMatch(text, /(from |import\(|resolve\()'(@stratalog\/|raft-ts)/, file)
    // The joined command takes files from beside the modules that it was joined from.
    if (file.includes('joined')) continue
    for (const [, thread] of text.matchAll(/`\.\/([\w-]+)\$\{extension\}`/gi)) {
      assert.ok(files.has(join(file, '..', `${thread}.js`)), `${file} starts ${thread}`)
      threads++
    }
  }
  assert.ok(threads > 0, 'no worker thread was looked for')
})
