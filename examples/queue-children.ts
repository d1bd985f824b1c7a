/** A job that waits for its children: it postpones itself while any of them is unfinished, and fails if one has. */
import { randomUUID } from 'node:crypto'
import { createQueue } from 'stratalog/queue'

const bootstrap = process.env['STRATALOG_BOOTSTRAP'] ?? '127.0.0.1:9400'

await using pages = createQueue<number>({ bootstrap }, 'pages')
await using books = createQueue<string[]>({ bootstrap }, 'books')

// The children come first, so a child that is not found has ended. Their ids make the puts safe to repeat.
const book = randomUUID()
const children = await Promise.all([1, 2, 3].map((page) => pages.put(page, { id: `${book}/${page}` })))
await books.put(children)

const shutdown = new AbortController()
const rendered: number[] = []
await Promise.all([
  pages.run({ signal: shutdown.signal, handler: ({ value }) => void rendered.push(value) }),
  books.run({
    signal: shutdown.signal,
    handler: async (job) => {
      for (const id of job.value) {
        // Postponing uses no attempt, and frees the worker.
        if ((await pages.getJob(id)) !== null) return await job.postpone(200)
        if ((await pages.dead.getJob(id)) !== null) return await job.fail(new Error(`page ${id} has failed`))
        // It may have been redriven between the two lookups.
        if ((await pages.getJob(id)) !== null) return await job.postpone(200)
      }
      console.log(`bound a book of ${rendered.length} pages`)
      shutdown.abort()
    },
  }),
])
