/** `stratalog queue run` and `queue put` as processes: programs, pipes and signals. */
import assert from 'node:assert/strict'
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { after, type TestContext, test } from 'node:test'
import { startTestBroker } from '@stratalog/broker/testing'
import { TemporaryDirectory } from '@stratalog/test-support'
import { startCommand } from './command-process.ts'
import { QueueCommands } from './queue-commands.ts'

const LIMITED = { timeout: 120_000 }
const broker = await startTestBroker()
after(() => broker.close())
const cli = new QueueCommands(broker.bootstrap)

function start(t: TestContext, args: readonly string[]): ChildProcess {
  const child = startCommand(['queue', ...args], { bootstrap: broker.bootstrap })
  t.after(() => child.kill('SIGKILL'))
  return child
}

/** Resolves when the process has exited and no process that it started holds its output open. */
async function closed(child: ChildProcess): Promise<number | null> {
  child.stdout!.resume()
  child.stderr!.resume()
  return (await once(child, 'close'))[0] as number | null
}

function stop(child: ChildProcess): Promise<number | null> {
  child.kill('SIGINT')
  return closed(child)
}

test('put follows an open pipe, and reports the last line after Ctrl-C', LIMITED, async (t) => {
  const child = start(t, ['put', 'followed'])
  let stderr = ''
  child.stderr!.on('data', (chunk: Buffer) => {
    stderr += chunk.toString()
  })
  child.stdin!.write('a\nb\nincomp')
  await cli.waitForJobs('followed', 2)
  child.stdin!.write('lete\n')
  assert.equal((await cli.waitForJobs('followed', 3))[2]!.value, 'incomplete')
  assert.equal(await stop(child), 130)
  assert.match(stderr, /stopped after line 3/)
})

test(
  'a program receives the bytes and ids of its job; its exit status and standard error are recorded',
  LIMITED,
  async (t) => {
    await cli.text('put work --id order-7 --attempts 2 --backoff 1ms --encoding binary', Buffer.of(0xff, 0, 0xfe))
    await cli.waitForJobs('work --state ready', 1)
    await cli.text('put work fine --key fine')
    const script = `
    [ "$STRATALOG_JOB_KEY" = fine ] && exit 0
    head -c 100000 /dev/zero | tr '\\0' x >&2
    echo $STRATALOG_JOB_PUT_ID $STRATALOG_JOB_ID $STRATALOG_JOB_ATTEMPT $(od -An -tx1) >&2
    exit 3`
    const worker = start(t, ['run', 'work', '--', 'sh', '-c', script])
    worker.stderr!.resume()
    const failed = (await cli.waitForJobs('work --state dead', 1))[0]!
    assert.deepEqual([failed.putId, failed.attempts, failed.error!.name], ['order-7', 2, 'ProgramError'])
    assert.match(failed.error!.message, /^sh exited with status 3: x{2000,3000}order-7 0@0 2 ff 00 fe$/)
    await cli.waitForJobs('work', 0)
    assert.equal(await stop(worker), 0)
  },
)

test('--job-timeout terminates a program and the processes that it started', LIMITED, async (t) => {
  await cli.text('put hanging job --attempts 1')
  const worker = start(t, ['run', 'hanging', '--job-timeout', '200ms', '--', 'sh', '-c', 'sleep 1000; true'])
  const [letter] = await cli.waitForJobs('hanging --state dead', 1)
  assert.match(letter!.error!.message, /^sh timed out after 200 ms/)
  assert.equal(await stop(worker), 0)
})

test('a stopped worker lets programs finish, and kills those that exceed --stop-timeout', LIMITED, async (t) => {
  await cli.text('put stopping quick stubborn --attempts 1')
  // The quick program stops its own worker, and exits afterwards.
  const script = `
    trap '' TERM
    [ $(cat) = quick ] && { until [ -e "$0" ]; do sleep 0.02; done; kill -INT $PPID; exec sleep 0.1; }
    touch "$0"
    sleep 1000`
  using directory = new TemporaryDirectory()
  const options = ['--concurrency', '2', '--stop-timeout', '2s']
  const worker = start(t, ['run', 'stopping', ...options, '--', 'sh', '-c', script, directory.join('started')])
  assert.equal(await closed(worker), 0)
  await cli.waitForJobs('stopping', 0)
  const [letter] = await cli.waitForJobs('stopping --state dead', 1)
  assert.equal(letter!.value, 'stubborn')
  assert.match(letter!.error!.message, /still running 2 s after its worker was stopped/)
})

test('a program that cannot be started stops the worker and keeps the jobs', LIMITED, async () => {
  await cli.text('put unstarted a b c --attempts 1')
  const { status, stderr } = await cli.run('run unstarted -- ./no-such-program')
  assert.equal(status, 2)
  assert.match(stderr, /no-such-program cannot be started \(ENOENT\)/)
  assert.equal((await cli.json('jobs unstarted')).length, 3)
})
