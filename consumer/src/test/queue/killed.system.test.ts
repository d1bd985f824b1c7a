/** Jobs whose outputs are committed with them, while the broker and the workers are killed. */
import assert from 'node:assert/strict'
import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { createClient } from '@stratalog/client'
import { scaled, testRandom } from '@stratalog/test-support'
import { createQueue } from '../../index.ts'
import { numbersIn, range } from '../group/group-world.ts'

const random = testRandom('killed')

const KILLS = scaled(4)
const JOBS_EACH = 300

function start(...args: readonly string[]): ChildProcess {
  return fork(new URL('./killed-processes.ts', import.meta.url), args, { execArgv: ['--conditions=typescript-source'] })
}

async function kill(child: ChildProcess): Promise<void> {
  const exited = once(child, 'exit')
  child.kill('SIGKILL')
  await exited
}

test('each job has its output exactly once, whichever process is killed with -9', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'stratalog-killed-jobs-'))
  let bootstrap = '127.0.0.1:0'
  const startBroker = async (): Promise<ChildProcess> => {
    const child = start('broker', directory, bootstrap.split(':')[1]!)
    bootstrap = String((await once(child, 'message'))[0])
    return child
  }
  let broker = await startBroker()
  const client = createClient({ bootstrap })
  await client.admin.createTopic({ name: 'out', partitionCount: 3 })
  const jobs = createQueue<number>(client, 'in', { partitionCount: 2 })
  const workers = [start('worker', bootstrap), start('worker', bootstrap)]
  let count = 0
  for (let number = 0; number < KILLS; number++) {
    await jobs.putMany(range(count, count + JOBS_EACH))
    count += JOBS_EACH
    await sleep(random.fraction() * 100)
    if (number % 2 === 0) {
      await kill(broker)
      broker = await startBroker()
    } else {
      await kill(workers.shift()!)
      workers.push(start('worker', bootstrap))
    }
  }
  await jobs.join()
  assert.deepEqual(
    await numbersIn(client, 'out'),
    range(0, count).map((value) => 2 * value),
  )
  for (const worker of workers) await kill(worker)
  await jobs.close()
  await client.close()
  await kill(broker)
  await rm(directory, { recursive: true, force: true })
})
