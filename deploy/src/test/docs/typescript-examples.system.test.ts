/** The TypeScript examples of the pages compile as a user would compile them, and run against a broker. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { startTestBroker } from '@stratalog/broker/testing'
import { createClient } from '@stratalog/client'
import { TemporaryDirectory } from '@stratalog/test-support'
import { ExampleProgram, typeErrorsIn } from './example-program.ts'
import { type Example, examplesOf, installInto } from './examples.ts'

const PAGES: readonly string[] = [
  'README.md',
  'producer/README.md',
  'consumer/README.md',
  'proto/client/README.md',
  'broker/README.md',
  'docs/embedding.md',
  'docs/keys.md',
  'docs/queues.md',
  'docs/replay.md',
  'docs/security.md',
  'docs/serializers.md',
  'docs/transactions.md',
]

/**
 * Declarations that the examples assume: the reader's own functions, and names that the surrounding text introduces.
 */
const GIVEN_TYPES = `
import type { Client } from '@stratalog/client'
import type { ConsumerRecord, Subscription } from '@stratalog/consumer'
import type { Producer } from '@stratalog/producer'
declare global {
  function charge(order: { id: string; cents: number }, signal?: AbortSignal): Promise<void>
  function work(records: AsyncIterable<unknown>): Promise<void>
  function isEnough(): boolean
  function fetchToken(): Promise<string>
  function store(record: ConsumerRecord): Promise<void>
  function handle(offset: number, value: Buffer | null): void
  const somewhere: NodeJS.WritableStream
  const client: Client
  const producer: Producer
  const lines: AsyncIterable<string>
  const subscription: Subscription
}
`
/** The same for those that run. */
const GIVEN = `
globalThis.charge = async ({ id, cents }) => console.log('charged', id, cents)
`

/** The README's first program is JavaScript, so that it runs on the oldest supported Node. */
function programsOf(page: string): Example[] {
  return [...(page === 'README.md' ? examplesOf(page, 'js') : []), ...examplesOf(page, 'ts')]
}

test('they compile under strict', async () => {
  using directory = new TemporaryDirectory()
  const files = ['given.d.ts']
  writeFileSync(directory.join('given.d.ts'), GIVEN_TYPES)
  writeFileSync(directory.join('package.json'), '{ "type": "module" }\n')
  const examples = PAGES.flatMap(programsOf)
  assert.ok(examples.length > 0)
  for (const [i, { page, text }] of examples.entries()) {
    const name = `${page.replaceAll('/', '-')}-${i}.ts`
    writeFileSync(directory.join(name), `${text}\nexport {}\n`)
    files.push(name)
  }
  assert.equal(await typeErrorsIn(directory.path, files), '')
})

test('they run against a broker', async () => {
  await using broker = await startTestBroker()
  await using client = createClient({ bootstrap: broker.bootstrap })
  for (const name of ['flights', 'orders', 'orders-failed']) await client.admin.createTopic({ name })
  const order = JSON.stringify({ id: 'order-7', cents: 900 })
  await client.admin.produceRecords({ topic: 'orders', records: [{ key: 'a', value: order }] })
  /**
   * Expected output by page and example index. The client example creates its topic; the group member runs until it is
   * stopped.
   */
  const runs: readonly [page: string, place: number, says: string][] = [
    ['README.md', 0, 'ABQ on time'],
    ['README.md', 1, 'to do: 1'],
    ['README.md', 2, 'connected to 127.0.0.1:'],
    ['docs/embedding.md', 0, 'mail to ann@example.org'],
    ['docs/embedding.md', 1, 'first offset 0'],
    ['docs/embedding.md', 2, 'both are stored'],
    ['docs/keys.md', 0, '0 5'],
    ['docs/queues.md', 1, 'a1,b1,a2'],
    ['docs/queues.md', 2, 'a book'],
    ['docs/serializers.md', 0, 'p-1 900n'],
    ['docs/serializers.md', 1, 'Welcome'],
    ['docs/state.md', 0, 'shop-1 has 900'],
    ['producer/README.md', 0, 'fsynced'],
    ['consumer/README.md', 0, 'charged order-7 900'],
    ['consumer/README.md', 1, 'departed'],
    ['proto/client/README.md', 0, 'clusterId'],
    ['broker/README.md', 0, '127.0.0.1'],
  ]
  for (const [page, place, says] of runs) {
    using directory = new TemporaryDirectory()
    installInto(directory.path)
    if (page === 'proto/client/README.md') await client.admin.deleteTopic('flights')
    const program = new ExampleProgram(directory.path, programsOf(page)[place]!.text, broker.bootstrap, GIVEN)
    await program.waitForOutput(says)
    if (['consumer/README.md', 'docs/state.md'].includes(page) && place === 0) program.stop()
    await program.waitForSuccess()
  }
})
