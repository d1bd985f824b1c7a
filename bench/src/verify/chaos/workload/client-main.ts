/**
 * Entry point of a client process. It runs the job that is passed as its only argument, until the job finishes or the
 * parent sends `stop`. It also exits when the parent process exits.
 */
import { startFeed } from '../groups/feed.ts'
import { kafkaMember } from '../groups/kafka-member.ts'
import { startGroupMember } from '../groups/member.ts'
import { loadLibrary } from '../libraries/load-library.ts'
import { putJobs } from '../queues/put-jobs.ts'
import { workOnJobs } from '../queues/work-on-jobs.ts'
import { serveOrders } from '../services/serve-orders.ts'
import { copyRecords } from '../transactions/copy-records.ts'
import { copyRecordsByJava } from '../transactions/copy-records-by-java.ts'
import { sendTransactions } from '../transactions/send-transactions.ts'
import { consume } from './consume-client.ts'
import { finalRead } from './final-reader.ts'
import type { ClientCommand, ClientJob, ClientMessage, RunningClient } from './job.ts'
import { produce } from './produce-client.ts'

process.once('disconnect', () => process.exit(0))
process.on('uncaughtException', fail)
process.on('unhandledRejection', fail)
run(JSON.parse(process.argv[2] ?? '{}') as ClientJob).catch(fail)

async function run(job: ClientJob): Promise<void> {
  const client = await start(job)
  const stopped = new Promise<void>((resolve) => {
    process.on('message', (command: ClientCommand) => {
      if (command === 'stop') resolve()
      else client.pauseAtCommit?.()
    })
  })
  process.send?.({ kind: 'started' } satisfies ClientMessage)
  await Promise.race([client.ended, stopped])
  const counters = await client.stop()
  process.send?.({ kind: 'done', counters } satisfies ClientMessage, () => process.exit(0))
}

async function start(job: ClientJob): Promise<RunningClient> {
  switch (job.kind) {
    case 'produce':
      return produce(job, await loadLibrary(job.library))
    case 'consume':
      return consume(job, await loadLibrary(job.library))
    case 'final-read':
      return finalRead(job)
    case 'feed':
      return startFeed(job)
    case 'group-member':
      return job.library === 'stratalog' ? startGroupMember(job) : await kafkaMember(job, job.library)
    case 'put-jobs':
      return putJobs(job)
    case 'queue-worker':
      return workOnJobs(job)
    case 'send-transactions':
      return sendTransactions(job)
    case 'copy-records':
      return job.library === 'stratalog' ? copyRecords(job) : await copyRecordsByJava(job)
    case 'serve-orders':
      return serveOrders(job)
  }
}

function fail(error: unknown): void {
  console.error(error)
  const message = error instanceof Error ? (error.stack ?? error.message) : String(error)
  process.send?.({ kind: 'failed', message } satisfies ClientMessage, () => process.exit(1))
}
