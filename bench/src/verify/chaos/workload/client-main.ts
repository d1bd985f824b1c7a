/**
 * Entry point of a client process. It runs the workload that is passed as its only argument, until that finishes or the
 * parent sends `stop`. It also exits when the parent process exits.
 */
import { startGroupProducer } from '../groups/feed.ts'
import { kafkaMember } from '../groups/kafka-member.ts'
import { startGroupMember } from '../groups/member.ts'
import { loadLibrary } from '../libraries/load-library.ts'
import { putJobs } from '../queues/put-jobs.ts'
import { workOnJobs } from '../queues/work-on-jobs.ts'
import { serveOrders } from '../services/serve-orders.ts'
import { copyRecords } from '../transactions/copy-records.ts'
import { copyRecordsWithJavaClient } from '../transactions/copy-records-by-java.ts'
import { sendTransactions } from '../transactions/send-transactions.ts'
import { consume } from './consume-client.ts'
import { finalRead } from './final-reader.ts'
import type { ClientCommand, ClientMessage, ClientWorkload, RunningClient } from './job.ts'
import { produce } from './produce-client.ts'

process.once('disconnect', () => process.exit(0))
process.on('uncaughtException', fail)
process.on('unhandledRejection', fail)
run(JSON.parse(process.argv[2] ?? '{}') as ClientWorkload).catch(fail)

async function run(workload: ClientWorkload): Promise<void> {
  const client = await start(workload)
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

async function start(workload: ClientWorkload): Promise<RunningClient> {
  switch (workload.kind) {
    case 'produce':
      return produce(workload, await loadLibrary(workload.library))
    case 'consume':
      return consume(workload, await loadLibrary(workload.library))
    case 'final-read':
      return finalRead(workload)
    case 'feed':
      return startGroupProducer(workload)
    case 'group-member':
      return workload.library === 'stratalog'
        ? startGroupMember(workload)
        : await kafkaMember(workload, workload.library)
    case 'put-jobs':
      return putJobs(workload)
    case 'queue-worker':
      return workOnJobs(workload)
    case 'send-transactions':
      return sendTransactions(workload)
    case 'copy-records':
      return workload.library === 'stratalog' ? copyRecords(workload) : await copyRecordsWithJavaClient(workload)
    case 'serve-orders':
      return serveOrders(workload)
  }
}

function fail(error: unknown): void {
  console.error(error)
  const message = error instanceof Error ? (error.stack ?? error.message) : String(error)
  process.send?.({ kind: 'failed', message } satisfies ClientMessage, () => process.exit(1))
}
