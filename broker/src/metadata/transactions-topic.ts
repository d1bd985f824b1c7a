/**
 * The topic that stores transactions: their outcomes, and the participants to notify.
 *
 * The controller creates it when a client first begins a transaction; clients cannot create, change, write or delete
 * it. The partition count never changes, because each producer id must always map to the same partition.
 */
import { OFFSETS_TOPIC_CONFIGS } from './offsets-topic.ts'

export const TRANSACTIONS_TOPIC = '__transaction_state'

export const TRANSACTIONS_PARTITION_COUNT = 6

/**
 * The same configs as the offsets topic. Retention is off, because the coordinators trim the log themselves: they
 * append the records that are still needed again, and then delete the older records.
 */
export const TRANSACTIONS_TOPIC_CONFIGS: Readonly<Record<string, string>> = OFFSETS_TOPIC_CONFIGS
