/**
 * A separate process to be killed: `broker FOLDER PORT`, or `worker BOOTSTRAP`, which doubles each job of `in` and
 * writes it to `out`.
 */
import { startTestBroker } from '@stratalog/broker/testing'
import { createClient, createProducer } from '@stratalog/producer'
import { createQueue } from '../../index.ts'

process.once('disconnect', () => process.exit())
const [role, place = '', port = ''] = process.argv.slice(2)
if (role === 'broker') {
  const { bootstrap } = await startTestBroker({ dataDir: place, settings: { listen: `127.0.0.1:${port}` } })
  process.send?.(bootstrap)
} else {
  const client = createClient({ bootstrap: place })
  await createQueue<number>(client, 'in').run({
    concurrency: 8,
    transactions: createProducer(client),
    handler: async ({ value }, { tx }) => {
      await tx.send({ topic: 'out', value: String(2 * value) })
    },
  })
}
