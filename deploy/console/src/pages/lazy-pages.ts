/** The pages that are built into a separate script, which is loaded on first use. */
export { AccessPage } from './access.tsx'
export { PartitionPage } from './partition.tsx'
export { QueuePage } from './queues/queue.tsx'
export { Queues } from './queues/queues.tsx'
export { Transactions } from './transactions.tsx'
