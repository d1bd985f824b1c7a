/** The TypeScript programs in examples/ compile and run in a project of their own. */
import assert from 'node:assert/strict'
import { cpSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { startTestBroker } from '@stratalog/broker/testing'
import { TemporaryDirectory } from '@stratalog/test-support'
import { ExampleProgram, typeErrorsIn } from './example-program.ts'
import { installInto, ROOT } from './examples.ts'

const DIRECTORY = join(ROOT, 'examples')

const PROGRAMS: Readonly<Record<string, { readonly output: string; readonly runsUntilStopped: boolean }>> = {
  'avro-records.ts': { output: 'p-1: 900 cents in EUR', runsUntilStopped: false },
  'embedded-test.ts': { output: 'a reminder is delivered', runsUntilStopped: false },
  'event-sourced-account.ts': { output: '3 of 10 withdrawals succeeded; 100 cents remain', runsUntilStopped: false },
  'exactly-once.ts': { output: 'invoiced order-1', runsUntilStopped: true },
  'offsets-in-database.ts': { output: 'ann has 900 cents', runsUntilStopped: true },
  'outbox-relay.ts': { output: 'relayed row 1', runsUntilStopped: true },
  'produce-consume.ts': { output: 'read hello, Edsger', runsUntilStopped: false },
  'queue-children.ts': { output: 'bound a book of 3 pages', runsUntilStopped: false },
  'queue-debounce.ts': { output: 'indexed revision 5; 0 more jobs', runsUntilStopped: false },
  'queue-worker.ts': { output: 'sent to sales@example.org on attempt 2', runsUntilStopped: true },
  'revenue-per-minute.ts': { output: 'shop-1 took 900 euro cents', runsUntilStopped: true },
}

test('every example is listed here, and compiles under strict', async () => {
  const names = readdirSync(DIRECTORY).filter((name) => name.endsWith('.ts'))
  assert.deepEqual(names.sort(), Object.keys(PROGRAMS))
  using project = new TemporaryDirectory()
  cpSync(DIRECTORY, project.path, { recursive: true })
  installInto(project.path)
  assert.equal(await typeErrorsIn(project.path, names), '')
})

for (const [name, { output, runsUntilStopped }] of Object.entries(PROGRAMS)) {
  test(`${name} runs`, async () => {
    await using broker = await startTestBroker()
    using project = new TemporaryDirectory()
    installInto(project.path)
    const setup = `process.env.STRATALOG_BOOTSTRAP = '${broker.bootstrap}'`
    const program = new ExampleProgram(
      project.path,
      readFileSync(join(DIRECTORY, name), 'utf8'),
      broker.bootstrap,
      setup,
    )
    await program.waitForOutput(output)
    if (runsUntilStopped) program.stop()
    await program.waitForSuccess()
  })
}
