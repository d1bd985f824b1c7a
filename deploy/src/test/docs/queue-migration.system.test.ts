/** Every example of docs/queue-migration.md, each with a queue of its own. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { promisify } from 'node:util'
import { startTestBroker, type TestBroker } from '@stratalog/broker/testing'
import { TemporaryDirectory } from '@stratalog/test-support'
import { ExampleProgram, typeErrorsIn } from './example-program.ts'
import { examplesOf, installInto, ROOT } from './examples.ts'

const PAGE = 'docs/queue-migration.md'
const GIVEN_TYPES = 'declare global { function send(email: { to: string }): Promise<void> }\nexport {}\n'
const GIVEN = "globalThis.send = async ({ to }) => console.log('sent to', to)\n"
const ENDED = 'the example has ended'

/** The final output of each program, by its heading. Programs without a worker run to completion. */
const PRINTED: Readonly<Record<string, string>> = {
  RabbitMQ: 'sent to bob',
  'Redis lists': ENDED,
  'Redis streams': 'sent to ann',
  SQS: ENDED,
  Beanstalkd: ENDED,
  ActiveMQ: 'sent to bob',
  ZeroMQ: 'sent to ann',
  BullMQ: 'sent to ann',
  snakeMQ: 'got hello',
  "Python's queue.Queue": ENDED,
}

let broker: TestBroker
before(async () => {
  broker = await startTestBroker()
})
after(() => broker[Symbol.asyncDispose]())

const [setup, ...examples] = examplesOf(PAGE, 'ts')
const headings = readFileSync(join(ROOT, PAGE), 'utf8')
  .split(/^## /m)
  .filter((section) => section.includes('```ts'))
  .map((section) => section.slice(0, section.indexOf('\n')))
  .slice(1)

/** With the lines that the page begins with. */
function programOf(place: number): string {
  const text = `${setup!.text}\n${examples[place]!.text}\nconsole.log('${ENDED}')\n`
  return text.replaceAll("'emails", `'emails-${place}`)
}

test('they compile under strict', async () => {
  assert.deepEqual(headings, Object.keys(PRINTED))
  using directory = new TemporaryDirectory()
  writeFileSync(directory.join('package.json'), '{ "type": "module" }\n')
  writeFileSync(directory.join('given.d.ts'), GIVEN_TYPES)
  const files = examples.map((_, place) => `example-${place}.ts`)
  for (const [place, name] of files.entries()) writeFileSync(directory.join(name), programOf(place))
  assert.equal(await typeErrorsIn(directory.path, ['given.d.ts', ...files]), '')
})

for (const [place, [heading, printed]] of Object.entries(PRINTED).entries()) {
  test(`${heading}: the example behaves as documented`, async () => {
    using directory = new TemporaryDirectory()
    installInto(directory.path)
    const program = new ExampleProgram(directory.path, programOf(place), broker.bootstrap, GIVEN)
    try {
      await program.waitForOutput(printed)
    } finally {
      program.stop()
    }
  })
}

async function run(command: string, args: readonly string[], cwd: string): Promise<string> {
  const { stdout } = await promisify(execFile)(command, args, { cwd, timeout: 60_000 })
  return stdout
}

test('the commands and the Python program receive the jobs that they put', async () => {
  using directory = new TemporaryDirectory()
  const [commands] = examplesOf(PAGE, 'sh')
  const [program] = examplesOf(PAGE, 'python')
  const local = (text: string): string => text.replaceAll('127.0.0.1:9400', broker.bootstrap)
  assert.match(await run('bash', ['-ec', local(commands!.text)], directory.path), /"value":"hello"/)
  assert.equal(await run('python3', ['-c', local(program!.text)], directory.path), '1\nhello\n')
})
