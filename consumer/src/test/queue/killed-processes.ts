/**
 * A child process for tests to kill. With the arguments `broker DIRECTORY PORT`, it runs a broker. With
 * `worker BOOTSTRAP`, it doubles each job of the queue `in` and writes the result to the topic `out`.
 */
import { startTestBroker } from '@stratalog/broker/testing'
import { createClient, createProducer } from '@stratalog/producer'
import { createQueue } from '../../index.ts'

process.once('disconnect', () => process.exit())
const [role, dataDirOrBootstrap = '', port = ''] = process.argv.slice(2)
if (role === 'broker') {
  const { bootstrap } = await startTestBroker({
    dataDir: dataDirOrBootstrap,
    settings: { listen: `127.0.0.1:${port}` },
  })
  process.send?.(bootstrap)
} else {
  const client = createClient({ bootstrap: dataDirOrBootstrap })
  await createQueue<number>(client, 'in').run({
    concurrency: 8,
    transactions: createProducer(client),
    handler: async ({ value }, { tx }) => {
      await tx.send({ topic: 'out', value: String(2 * value) })
    },
  })
}
