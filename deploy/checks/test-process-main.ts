/** Runs each test file whose path the parent process sends, and reports on it; see test-process.ts. */
import { readFileSync } from 'node:fs'
import { Socket } from 'node:net'
import { createInterface } from 'node:readline'
import { run } from 'node:test'
import type { TestEvent } from 'node:test/reporters'
import { inspect, isDeepStrictEqual } from 'node:util'
import { cachedDataVersionTag } from 'node:v8'
import { setV8Flags, type V8Flags } from '@stratalog/proto/v8-flags'
import type { TestMessage } from './test-process.ts'
import { isIsolated } from './test-tiers.ts'

/** The message of `node:test` for an error that no running test has caused. */
const LATE_ERROR = /created the error "(.*)" .*triggered an (?:uncaughtException|unhandledRejection) event/s
/** The unit of the times in /proc. */
const MS_PER_CLOCK_TICK = 10
/**
 * Without these flags, buffers trigger full garbage collections, which take an eighth of the CPU time and discard
 * bytecode that later files need. Isolated files keep V8's defaults, because some of them measure memory.
 */
const SHARED_PROCESS_FLAGS: V8Flags = {
  'external-memory-accounted-in-global-limit': true,
  'flush-bytecode': false,
  'heap-growing-percent': 200,
  'parallel-scavenge': false,
}

const parent = new Socket({ fd: 3 })
let reportedCpuMs = 0

async function runFile(path: string): Promise<void> {
  // The run ends when the event loop is empty.
  parent.unref()
  if (!isIsolated(path)) setV8Flags(SHARED_PROCESS_FLAGS)
  const stateBefore = processState()
  let passed = 0
  for await (const event of run({ files: [path], isolation: 'none' }) as AsyncIterable<TestEvent>) {
    if (event.type === 'test:summary') passed = event.data.counts.passed
    const message = messageOf(event)
    if (message !== null) send(message)
  }
  parent.ref()
  if (!isIsolated(path) && !isDeepStrictEqual(processState(), stateBefore)) {
    const text =
      'it has changed the environment, directory, clocks or V8 flags of a shared process. Name it *.isolated.test.ts'
    send({ kind: 'failed', text: `FAILED the file as a whole: ${text}` })
  }
  const cpuMs = totalCpuMs() - reportedCpuMs
  reportedCpuMs += cpuMs
  send({ kind: 'ended', passed, cpuMs, residentBytes: process.memoryUsage.rss() })
}

function send(message: TestMessage): void {
  // The parent's readline also ends lines at these separators, which JSON.stringify does not escape.
  const line = JSON.stringify(message).replaceAll('\u2028', '\\u2028').replaceAll('\u2029', '\\u2029')
  parent.write(`${line}\n`)
}

function processState(): object {
  // The tag includes a hash of V8's flags. `node:test` sets the worker id itself.
  const settings = {
    directory: process.cwd(),
    flags: cachedDataVersionTag(),
    ...process.env,
    NODE_TEST_WORKER_ID: null,
  }
  // A method that a test mocks twice is restored to the first mock.
  return { settings, clocks: [Date.now, performance.now] }
}

function messageOf({ type, data }: TestEvent): TestMessage | null {
  if (type === 'test:dequeue') return { kind: 'started', name: data.name }
  if (type === 'test:fail' && (data.details.type !== 'suite' || !hasFailedSubtests(data.details.error))) {
    const { error } = data.details
    const details = describeError(error.cause ?? error)
    return { kind: 'failed', text: `FAILED ${data.name}\n${details.replace(/^/gm, '    ')}` }
  }
  if (type === 'test:diagnostic') {
    const [, error] = LATE_ERROR.exec(data.message) ?? []
    return error === undefined ? null : { kind: 'failed', text: `FAILED with an uncaught error: ${error}` }
  }
  if (type !== 'test:pass') return null
  const reason = data.skip || data.todo
  return reason ? { kind: 'skipped', name: data.name, reason } : null
}

/** `inspect` omits the two errors in a SuppressedError. */
function describeError(error: unknown): string {
  if (!(error instanceof Error && 'suppressed' in error && 'error' in error)) return inspect(error, { depth: 4 })
  return `${describeError(error.suppressed)}\nThen the disposal failed: ${describeError(error.error)}`
}

function hasFailedSubtests(error: Error): boolean {
  return 'failureType' in error && error.failureType === 'subtestsFailed'
}

/** The CPU time of this process and, on Linux, of its children that have exited. */
function totalCpuMs(): number {
  const { user, system } = process.cpuUsage()
  const ownMs = (user + system) / 1000
  if (process.platform !== 'linux') return ownMs
  // The fields `cutime` and `cstime`, counted from the end of the command's name.
  const [userTicks, systemTicks] = readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1)!.split(' ').slice(13, 15)
  return ownMs + (Number(userTicks) + Number(systemTicks)) * MS_PER_CLOCK_TICK
}

createInterface({ input: parent })
  .on('line', (path) => void runFile(path))
  .on('close', () => process.exit())
