/** Runs a job once a burst of changes has ended: a delayed put replaces the waiting job with its id. */
import { createQueue } from 'stratalog/queue'

const bootstrap = process.env['STRATALOG_BOOTSTRAP'] ?? '127.0.0.1:9400'
const QUIET_MS = 2000

await using reindexing = createQueue<{ document: string; revision: number }>({ bootstrap }, 'reindexing')
for (let revision = 1; revision <= 5; revision++) {
  await reindexing.put({ document: 'terms', revision }, { id: 'terms', delayMs: QUIET_MS })
}

const job = await reindexing.take()
await job.done()
const { ready, scheduled } = await reindexing.stats()
console.log(`indexed revision ${job.value.revision}; ${ready + scheduled} more jobs`)
