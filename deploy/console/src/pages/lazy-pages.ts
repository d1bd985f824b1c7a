/** The pages that are built into a separate script, which is loaded on first use. */
export { AccessPage } from './access.tsx'
export { PartitionPage } from './partition.tsx'
export { Transactions } from './transactions.tsx'
