/**
 * Byte for byte through the command and a real broker process, before and after it is killed.
 */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { verifySegment } from '@stratalog/broker'
import { TemporaryDirectory } from '@stratalog/test-support'
import { BrokerProcess } from '../cli/cluster/broker-process.ts'
import { runProcess, startCommand, waitForOutput } from './command-process.ts'
import { runCommand } from './run-command.ts'

/** Directory with the 16 sample logs of the loghub collection; see CONTRIBUTING.md. */
const LOGHUB = process.env['LOGHUB_DIR'] ?? ''
const HOST = '127.0.0.1'

function startBroker(directory: TemporaryDirectory, port = 0): Promise<BrokerProcess> {
  const logPath = directory.join('broker.log')
  return BrokerProcess.start({ brokerId: 1, dataDir: directory.join('data'), host: HOST, port, logPath })
}

/** Standard output of a command that must succeed. */
type Output = (bootstrap: string, args: readonly string[], input?: string) => Promise<Buffer>

function outputBy(run: typeof runCommand): Output {
  return async (bootstrap, args, input = '') => {
    const { status, stdout, stderr } = await run(args, { bootstrap, input })
    assert.equal(status, 0, stderr)
    return stdout
  }
}

const output = outputBy(runCommand)
/** Through the real pipe of a process of its own. */
const pipedOutput = outputBy(runProcess)

/** The file as `consume --format raw` gives it back: with a newline at its end. */
function closedByNewline(content: Buffer): Buffer {
  return content.length === 0 || content.at(-1) === 0x0a ? content : Buffer.concat([content, Buffer.from('\n')])
}

/** Sends every file into a topic of its own, and compares before and after a kill. */
async function sendKillAndCompare(
  folder: TemporaryDirectory,
  files: ReadonlyMap<string, string>,
  consume: Output,
): Promise<void> {
  let broker = await startBroker(folder)
  const compare = async (topic: string, path: string, when: string): Promise<void> => {
    const read = await consume(broker.address, ['consume', topic, '--quiet'])
    assert.ok(read.equals(closedByNewline(readFileSync(path))), `${topic} is read back unchanged ${when}`)
  }
  try {
    await twoAtATime(files, async (topic, path) => {
      await output(broker.address, ['topic', 'create', topic, '--partitions', '1'])
      await output(broker.address, ['produce', topic, '--encoding', 'binary', '--file', path])
      await compare(topic, path, 'before the kill')
    })
    await broker.kill()
    broker = await startBroker(folder, broker.port)
    await twoAtATime(files, async (topic, path) => {
      await compare(topic, path, 'after the kill')
      const directory = folder.join('data', 'topics', `${topic}-0`)
      // The first record makes it.
      assert.equal(existsSync(directory), statSync(path).size > 0)
      if (existsSync(directory)) assert.deepEqual((await verifySegment(directory)).problems, [])
    })
  } finally {
    await broker.stop()
  }
}

async function twoAtATime(
  files: ReadonlyMap<string, string>,
  action: (topic: string, path: string) => Promise<void>,
): Promise<void> {
  const waiting = files.entries()
  const work = async (): Promise<void> => {
    for (const [topic, path] of waiting) await action(topic, path)
  }
  await Promise.all([work(), work()])
}

function awkwardBytes(): Buffer {
  const everyByte = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte))
  return Buffer.concat([
    Buffer.from('plain\r\n\r\n\n\n\0\0\n'),
    Buffer.from([0xff, 0xfe, 0xc3, 0x28, 0x0a, 0xe2, 0x80, 0xa8, 0x0a]),
    ...Array.from({ length: 50 }, () => everyByte),
    Buffer.alloc(1_000_000, 0x41),
    Buffer.from('\nno newline at the end'),
  ])
}

test('unusual bytes are read back unchanged, before and after kill -9', async () => {
  using directory = new TemporaryDirectory()
  const files = { awkward: awkwardBytes(), empty: Buffer.alloc(0), newline: Buffer.from('\n'), one: Buffer.from('x') }
  for (const [name, content] of Object.entries(files)) writeFileSync(directory.join(name), content)
  await sendKillAndCompare(
    directory,
    new Map(Object.keys(files).map((name) => [name, directory.join(name)])),
    pipedOutput,
  )
})

test('produce survives kill -9 of the broker mid-load, and every record is acknowledged and stored once', async () => {
  using directory = new TemporaryDirectory()
  let broker = await startBroker(directory)
  try {
    await output(broker.address, ['topic', 'create', 'load', '--partitions', '1'])
    const input = Array.from({ length: 200_000 }, (_, index) => `record ${index}\n`).join('')
    const producing = runProcess(['produce', 'load'], { bootstrap: broker.address, input })
    await waitUntilNotEmpty(broker.address)
    await broker.kill()
    broker = await startBroker(directory, broker.port)
    const { status, stderr } = await producing
    assert.equal(status, 0, stderr)
    assert.match(stderr, /acknowledged 200,000 records/)
    const read = String(await pipedOutput(broker.address, ['consume', 'load', '--quiet']))
    assert.ok(read === input, 'no record is lost, duplicated or out of order')
  } finally {
    await broker.stop()
  }
})

test('consume --follow reports a lost broker, and resumes when it is back', async () => {
  using directory = new TemporaryDirectory()
  let broker = await startBroker(directory)
  try {
    await output(broker.address, ['topic', 'create', 'news', '--partitions', '1'])
    await output(broker.address, ['produce', 'news', '--key-separator', '='], 'a=first\n')
    const follower = startCommand(['consume', 'news', '--follow', '--count', '2'], { bootstrap: broker.address })
    const read = waitForOutput(follower, /second\n/)
    // From the start: it may have ended before the last command below has.
    const closed = once(follower, 'close')
    let stderr = ''
    follower.stderr?.on('data', (chunk: Buffer) => {
      stderr += chunk.toString()
    })
    await waitForOutput(follower, /first\n/)
    await broker.kill()
    broker = await startBroker(directory, broker.port)
    await output(broker.address, ['produce', 'news', '--key-separator', '='], 'a=second\n')
    assert.equal(await read, 'first\nsecond\n')
    await closed
    // This warning also appears if the broker takes seconds to start.
    const news = stderr.replace(/^warning: BROKERS_UNREACHABLE: .*\nhint: .*\n/m, '')
    assert.match(news, /^lost 127\.0\.0\.1:\d+.*; trying again\nreading from 127\.0\.0\.1:\d+ again\nread 2 records/m)
  } finally {
    await broker.stop()
  }
})

async function waitUntilNotEmpty(bootstrap: string): Promise<void> {
  const deadlineMs = performance.now() + 60_000
  while (performance.now() < deadlineMs) {
    const [topic] = JSON.parse(String(await output(bootstrap, ['topic', 'describe', 'load', '--output', 'json'])))
    if (topic.partitions[0].visibleEnd > 0) return
  }
  assert.fail('no record became visible')
}

test('real logs are read back unchanged, before and after kill -9', {
  skip: LOGHUB === '' && 'LOGHUB_DIR is not set',
}, async () => {
  using directory = new TemporaryDirectory()
  const names = readdirSync(LOGHUB).filter((name) => name.endsWith('.log'))
  assert.equal(names.length, 16)
  await sendKillAndCompare(
    directory,
    new Map(names.map((name) => [name.replace('_2k.log', ''), join(LOGHUB, name)])),
    output,
  )
})
