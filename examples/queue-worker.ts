/** Runs a worker for a queue. A job whose handler throws is retried with backoff, and finally dead-lettered. */
import { createQueue } from 'stratalog/queue'

interface Email {
  readonly to: string
}

const bootstrap = process.env['STRATALOG_BOOTSTRAP'] ?? '127.0.0.1:9400'

await using emails = createQueue<Email>({ bootstrap }, 'emails')
await emails.put({ to: 'sales@example.org' })

const shutdown = new AbortController()
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => shutdown.abort())
await emails.run({
  concurrency: 8,
  signal: shutdown.signal,
  handler: async ({ value, attempt }) => {
    if (attempt === 1) throw new Error('the mail server is unavailable')
    console.log(`sent to ${value.to} on attempt ${attempt}`)
  },
})
