/** The esbuild commands of docs/client-packages.md produce programs that run. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { TemporaryDirectory } from '@stratalog/test-support'

const ROOT = join(import.meta.dirname, '..', '..', '..')
const PROGRAM_TIMEOUT_MS = 120_000

/** The part of esbuild's API that is used here. */
interface Bundler {
  build(options: object): Promise<unknown>
}

const entry = (name: string): string => JSON.stringify(join(import.meta.dirname, '..', 'exports', `${name}.ts`))
const PROGRAM = `
  import { createConsumer } from ${entry('consumer')}
  import { embed } from ${entry('embed')}
  import { createProducer } from ${entry('producer')}
  import { createQueue } from ${entry('queue')}
  async function main() {
    const broker = await embed({ topics: ['orders'] })
    await createProducer(broker, { compression: 'lz4' }).send({ topic: 'orders', value: 'record' })
    const consumer = createConsumer(broker)
    const orders = await consumer.subscribe({ group: 'billing', topics: ['orders'], from: 'earliest' })
    for await (const { value } of orders) {
      console.log(String(value))
      break
    }
    await consumer.close()
    const queue = createQueue(broker, 'mails')
    await queue.put('job')
    console.log((await queue.take()).value)
    await queue.close()
    await broker.close()
  }
  main()`

const guide = readFileSync(join(ROOT, 'docs', 'client-packages.md'), 'utf8')
const banner = /--banner:js="([^"]*)"/.exec(guide)?.[1]

for (const [format, outfile, js] of [
  ['esm', 'app.mjs', banner],
  ['cjs', 'app.cjs', ''],
] as const) {
  test(`a bundle in the format ${format} runs without installed packages`, async () => {
    using directory = new TemporaryDirectory()
    writeFileSync(directory.join('app.js'), PROGRAM)
    const esbuild = createRequire(join(ROOT, 'package.json'))('esbuild') as Bundler
    await esbuild.build({
      entryPoints: [directory.join('app.js')],
      outfile: directory.join(outfile),
      bundle: true,
      platform: 'node',
      format,
      banner: { js },
      conditions: ['typescript-source'],
      logLevel: 'silent',
    })
    const options = { cwd: directory.path, env: {}, timeout: PROGRAM_TIMEOUT_MS }
    const { stdout } = await promisify(execFile)(process.execPath, [outfile], options)
    assert.equal(stdout, 'record\njob\n')
  })
}
