/** Commands, settings, exports, routes, metrics and programs of the previous release still work, and the gRPC schema is wire-compatible. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { ProcessCluster } from '../cluster/process-cluster.ts'
import { ROOT } from '../docs/examples.ts'
import { Cli, linesOf } from './cli.ts'
import { commandNames, exportNames, httpNames, settingNames } from './surface.ts'

const API = join(import.meta.dirname, 'testdata', 'api')
const PROGRAMS = join(import.meta.dirname, 'testdata', 'programs')
const BUF = '@bufbuild/buf@1.76.0'
const PROGRAM_TIMEOUT_MS = 300_000

let cluster: ProcessCluster
let address: string
before(async () => {
  cluster = await ProcessCluster.start()
  await cluster.waitUntilHealthy()
  address = cluster.broker(1).address
})
after(() => cluster[Symbol.asyncDispose]())

/** Rejects with the output unless the exit status is 0. */
function run(command: string, args: readonly string[], cwd: string): Promise<void> {
  return new Promise((resolve, reject) => {
    execFile(command, args, { cwd, timeout: PROGRAM_TIMEOUT_MS }, (error, stdout) =>
      error === null ? resolve() : reject(new Error(`${error.message}\n${stdout}`)),
    )
  })
}

/** Asks every broker, because only the active controller reports some metrics. */
async function httpNamesOfCluster(): Promise<string[]> {
  return (await Promise.all(cluster.brokers.map((broker) => httpNames(broker.address)))).flat()
}

const SURFACES: readonly (readonly [what: string, file: string, read: () => Promise<string[]>])[] = [
  ['subcommand and flag', 'command.txt', async () => commandNames()],
  ['setting', 'settings.txt', () => settingNames(new Cli(address))],
  ['export', 'library.txt', exportNames],
  ['HTTP route and metric', 'http.txt', httpNamesOfCluster],
]

for (const [what, file, read] of SURFACES) {
  test(`every released ${what} still exists`, async () => {
    const current = new Set(await read())
    const removed = linesOf(readFileSync(join(API, file), 'utf8')).filter((name) => !current.has(name))
    assert.deepEqual(removed, [])
  })
}

test('the gRPC schema is wire-compatible with the released one', async () => {
  const config = JSON.stringify({ version: 'v2', breaking: { use: ['WIRE'] } })
  const args = ['breaking', '--against', join(API, 'schema'), '--config', config]
  await run('npx', ['--yes', BUF, ...args], join(ROOT, 'proto', 'schema'))
})

for (const program of readdirSync(PROGRAMS)) {
  test(`the program ${program} runs unchanged`, () =>
    run(process.execPath, [join(PROGRAMS, program), address], join(ROOT, 'deploy')))
}
