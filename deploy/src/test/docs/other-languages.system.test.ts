/**
 * The Python and Go programs in examples/: each produces, consumes in a group and commits against three brokers, of
 * which one is killed.
 *
 * What they need comes from the languages' package registries, once for all checkouts of a user. Python's is there in seconds. Go
 * compiles its packages for minutes, so its program runs only if `TEST_DEPTH` is above 1.
 */
import assert from 'node:assert/strict'
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs'
import { homedir } from 'node:os'
import { delimiter, join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { IS_DEEP, missingTool, TemporaryDirectory } from '@stratalog/test-support'
import { ProcessCluster } from '../cluster/process-cluster.ts'
import { ROOT } from './examples.ts'

const EXAMPLES = join(ROOT, 'examples')
const SCHEMA = join(ROOT, 'proto/schema')
const SCHEMA_FILES = ['common', 'fetch', 'groups', 'produce'].map((name) => join(SCHEMA, `stratalog/v1/${name}.proto`))
const CACHE = join(process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache'), 'stratalog-tests')
const GRPC_VERSION = '1.86.0'
const PROTOBUF_VERSION = '1.36.12'
const GO_PLUGIN_VERSION = '1.6.2'
/** For everything that is fetched and built, on a machine that is busy with other tests. */
const PREPARE_MS = 600_000
const DEADLINE_MS = 300_000
const ORDER_COUNT = 100

/** Runs a command and resolves with its output. Rejects with its error output. */
function run(command: string, args: readonly string[], options: { cwd?: string; env?: NodeJS.ProcessEnv } = {}) {
  return new Promise<string>((resolve, reject) => {
    execFile(command, args, { ...options, timeout: PREPARE_MS }, (error, stdout, stderr) => {
      if (error === null) resolve(stdout.trim())
      else reject(new Error(`${command} ${args[0]}: ${error.code ?? error.signal} ${(stderr || stdout).slice(-500)}`))
    })
  })
}

/** Does what needs the language and its registry; without them the test is skipped with the reason. */
async function prepared<T>(t: TestContext, prepare: () => Promise<T>): Promise<T | null> {
  try {
    return await prepare()
  } catch (error) {
    t.skip(missingTool((error as Error).message.replaceAll('\n', ' ')))
    return null
  }
}

/** @returns the environment in which `python3` finds gRPC and the compiler of the .proto files. */
async function installPython(): Promise<NodeJS.ProcessEnv> {
  const version = await run('python3', ['-c', 'import sys; print(sys.implementation.cache_tag)'])
  const directory = join(CACHE, `grpcio-tools-${GRPC_VERSION}-${version}`)
  if (!existsSync(directory)) {
    mkdirSync(CACHE, { recursive: true })
    const fresh = mkdtempSync(`${directory}-`)
    try {
      const options = ['--quiet', '--no-compile', '--disable-pip-version-check', '--target', fresh]
      await run('python3', ['-m', 'pip', 'install', ...options, `grpcio-tools==${GRPC_VERSION}`])
      // Another checkout may have been quicker.
      if (!existsSync(directory)) renameSync(fresh, directory)
    } finally {
      rmSync(fresh, { recursive: true, force: true })
    }
  }
  return { ...process.env, PYTHONPATH: directory }
}

/** @returns the environment in which the compiler of the .proto files writes Go. */
async function installGo(): Promise<NodeJS.ProcessEnv> {
  const environment = await installPython()
  const plugins = join(CACHE, `go-plugins-${PROTOBUF_VERSION}-${GO_PLUGIN_VERSION}`)
  const sources = {
    'protoc-gen-go': `google.golang.org/protobuf/cmd/protoc-gen-go@v${PROTOBUF_VERSION}`,
    'protoc-gen-go-grpc': `google.golang.org/grpc/cmd/protoc-gen-go-grpc@v${GO_PLUGIN_VERSION}`,
  }
  for (const [name, source] of Object.entries(sources)) {
    if (!existsSync(join(plugins, name))) {
      await run('go', ['install', source], { env: { ...process.env, GOBIN: plugins } })
    }
  }
  return { ...environment, PATH: [plugins, process.env['PATH']].join(delimiter) }
}

/** A running example program. */
class Worker {
  readonly lines = new Set<string>()
  readonly #child: ChildProcess
  readonly #ended: Promise<unknown[]>
  #text = ''
  #errors = ''

  constructor(command: string, args: readonly string[], options: { cwd: string; env?: NodeJS.ProcessEnv }) {
    this.#child = spawn(command, args, { ...options, timeout: DEADLINE_MS })
    this.#child.stdout?.on('data', (chunk: Buffer) => {
      const lines = (this.#text + chunk.toString()).split('\n')
      this.#text = lines.pop() ?? ''
      for (const line of lines) this.lines.add(line)
    })
    this.#child.stderr?.on('data', (chunk: Buffer) => {
      this.#errors += chunk.toString()
    })
    this.#ended = once(this.#child, 'close')
  }

  /** Ends it as an operator would. */
  async stop(): Promise<void> {
    this.#child.kill('SIGTERM')
    const [status] = await this.#ended
    assert.equal(status, 0, this.#errors)
  }

  /** The program's error output. */
  get errors(): string {
    return this.#errors
  }
}

/** Checks that the program reads what it wrote, continues when its broker is killed, and leaves its group cleanly. */
async function check(start: (addresses: readonly string[]) => Worker): Promise<void> {
  await using cluster = await ProcessCluster.start()
  await cluster.createTopic('orders', 6)
  await cluster.waitUntilHealthy()
  const { brokers } = cluster
  const worker = start(brokers.map(({ address }) => address))
  const reads = (count: number) =>
    cluster.until(
      async () => worker.lines.size >= count,
      () => `it read ${worker.lines.size} of ${count} records: ${worker.errors}`,
    )
  await reads(ORDER_COUNT)
  assert.ok(worker.lines.has('order-99 99 cents'))
  await brokers[0]!.kill()
  const records = Array.from({ length: 20 }, (_, i) => ({ key: `late-${i}`, value: '1 cent' }))
  for (const record of records) {
    await cluster.until(
      async () =>
        (await cluster.client.admin.produceRecords({ topic: 'orders', records: [record] }))[0]!.error === null,
      'a record was not taken',
    )
  }
  await reads(ORDER_COUNT + records.length)
  await worker.stop()
  const { members, partitions } = await cluster.client.admin.describeGroup('billing')
  assert.equal(members.length, 0)
  assert.deepEqual(new Set(partitions.map(({ lagRecords }) => lagRecords)), new Set([0]))
}

test('the Python program writes, reads in a group and commits', async (t) => {
  using directory = new TemporaryDirectory()
  const env = await prepared(t, async () => {
    const environment = await installPython()
    const out = [`--python_out=${directory.path}`, `--grpc_python_out=${directory.path}`]
    await run('python3', ['-m', 'grpc_tools.protoc', '-I', SCHEMA, ...out, ...SCHEMA_FILES], { env: environment })
    return environment
  })
  if (env === null) return
  copyFileSync(join(EXAMPLES, 'python/worker.py'), directory.join('worker.py'))
  const options = { cwd: directory.path, env }
  await check((addresses) => new Worker('python3', ['worker.py', `ipv4:${addresses.join(',')}`], options))
})

const skipGo = !IS_DEEP && 'compiling its packages takes minutes: npm run test:long -- languages'

test('the Go program writes, reads in a group and commits', { skip: skipGo }, async (t) => {
  using directory = new TemporaryDirectory()
  const options = { cwd: directory.path }
  const isReady = await prepared(t, async () => {
    const env = await installGo()
    const out = [`--go_out=${directory.path}`, `--go-grpc_out=${directory.path}`]
    await run('python3', ['-m', 'grpc_tools.protoc', '-I', SCHEMA, ...out, ...SCHEMA_FILES], { env })
    copyFileSync(join(EXAMPLES, 'go/main.go'), directory.join('main.go'))
    await run('go', ['mod', 'init', 'worker'], options)
    const modules = [`google.golang.org/grpc@v${GRPC_VERSION}`, `google.golang.org/protobuf@v${PROTOBUF_VERSION}`]
    await run('go', ['get', ...modules], options)
    // Builds the dependencies separately, so that an error in the program itself is not mistaken for a missing tool.
    await run('go', ['build', './stratalog/v1', 'google.golang.org/grpc/resolver/manual'], options)
    return true
  })
  if (isReady === null) return
  await run('go', ['build', '-o', 'worker', '.'], options)
  await check((addresses) => new Worker(directory.join('worker'), [addresses.join(',')], options))
})
