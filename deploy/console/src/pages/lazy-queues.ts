/** The pages of queues. They are built into a script that is loaded on first use. */
export { QueuePage } from './queues/queue.tsx'
export { Queues } from './queues/queues.tsx'
