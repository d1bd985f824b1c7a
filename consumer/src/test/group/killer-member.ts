/**
 * A group member in its own process, for poison record tests. Arguments: `bootstrap concurrency maxDeliveries`. The
 * process kills itself on a record with the value `kill`. For other records it prints `handled PARTITION OFFSET`.
 */
import { createConsumer } from '../../index.ts'

const [bootstrap = '', concurrency, maxDeliveries] = process.argv.slice(2)
const consumer = createConsumer({ bootstrap })
const subscription = await consumer.subscribe({
  group: 'g',
  topics: ['t'],
  from: 'earliest',
  sessionTimeoutMs: 1_000,
  autoCommitIntervalMs: 100,
})
await subscription.run({
  concurrency: Number(concurrency),
  maxDeliveries: Number(maxDeliveries),
  onError: { deadLetter: 'dead' },
  handler: async (record) => {
    await new Promise((resolve) => setTimeout(resolve, 1))
    if (String(record.value) === 'kill') process.kill(process.pid, 'SIGKILL')
    process.stdout.write(`handled ${record.partition} ${record.offset}\n`)
  },
})
