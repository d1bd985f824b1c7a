import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, constants, mkdtempSync, openSync, readSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { createLogger } from './logger.ts'

const skip = process.platform !== 'linux' && 'needs /dev/full and named pipes that open for both sides'
const DEADLINE_MS = 30_000

interface Line {
  readonly n?: number
  readonly lostCount?: number
  readonly reason?: string
  readonly level: string
}

/** A non-blocking pipe that rejects writes when it is full, like standard error. */
function openPipe(t: TestContext): number {
  const directory = mkdtempSync(join(tmpdir(), 'stratalog-pipe-'))
  const path = join(directory, 'pipe')
  execFileSync('mkfifo', [path])
  const pipe = openSync(path, constants.O_RDWR | constants.O_NONBLOCK)
  t.after(() => {
    closeSync(pipe)
    rmSync(directory, { recursive: true })
  })
  return pipe
}

function readAll(pipe: number): string {
  const chunk = Buffer.alloc(1024 * 1024)
  let text = ''
  try {
    for (;;) text += chunk.toString('utf8', 0, readSync(pipe, chunk))
  } catch (error) {
    assert.equal((error as NodeJS.ErrnoException).code, 'EAGAIN')
    return text
  }
}

/** A line that was torn by a full pipe is not JSON; there is at most one for each time that it was full. */
function parse(text: string): { lines: Line[]; tornCount: number } {
  const lines: Line[] = []
  let tornCount = 0
  for (const line of text.split('\n').filter((each) => each !== '')) {
    try {
      lines.push(JSON.parse(line))
    } catch {
      tornCount++
    }
  }
  return { lines, tornCount }
}

test('logging to a full disk does not throw', { skip }, () => {
  const logger = createLogger({ level: 'info', brokerId: 1, destination: '/dev/full' })
  for (let n = 0; n < 100; n++) logger.warn({ n }, 'no room for this')
  logger.fatal('nor for this')
})

test('lines that cannot be written are counted, and the loss is reported once writing succeeds', {
  skip,
}, async (t) => {
  const pipe = openPipe(t)
  const logger = createLogger({ level: 'info', brokerId: 1, destination: pipe })
  const padding = 'x'.repeat(5000)
  for (let n = 0; n < 100; n++) logger.info({ n, padding }, 'a line')
  const before = parse(readAll(pipe))
  const kept = before.lines.length
  assert.ok(kept > 0 && kept < 100)
  assert.ok(before.tornCount <= 1)
  // The loss is reported even though nothing more is logged.
  const deadlineMs = performance.now() + DEADLINE_MS
  let text = ''
  while (!text.endsWith('}\n')) {
    assert.ok(performance.now() < deadlineMs)
    await sleep(50)
    text += readAll(pipe)
  }
  const { lines } = parse(text)
  assert.deepEqual(
    lines.map(({ level, lostCount, reason }) => ({ level, lostCount, reason })),
    [{ level: 'warn', lostCount: 100 - kept, reason: 'EAGAIN' }],
  )
  logger.info({ n: 100 }, 'room again')
  assert.deepEqual(
    parse(readAll(pipe)).lines.map(({ n }) => n),
    [100],
  )
})

test('a process whose log is not read keeps running, and its last line waits for a reader', { skip }, async () => {
  const script = `
    import { createLogger } from '${new URL('./logger.ts', import.meta.url)}'
    const logger = createLogger({ level: 'info', brokerId: 1 })
    for (let n = 0; n < 2000; n++) logger.info({ n, padding: 'x'.repeat(200) }, 'a line')
    process.stdout.write('goes on')
    logger.fatal('the end')
    process.exit(70)`
  const args = ['--conditions=typescript-source', '--input-type=module', '-e', script]
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'pipe'] })
  await once(child.stdout, 'data')
  let text = ''
  child.stderr.on('data', (chunk) => {
    text += chunk
  })
  const [status] = await once(child, 'close')
  assert.equal(status, 70)
  const { lines } = parse(text)
  const keptCount = lines.filter(({ n }) => n !== undefined).length
  const lostCount = lines.reduce((sum, line) => sum + (line.lostCount ?? 0), 0)
  assert.ok(keptCount < 2000)
  assert.equal(lostCount, 2000 - keptCount)
  assert.equal(lines.filter(({ level }) => level === 'fatal').length, 1)
})
