/**
 * The topic that stores transactions: their outcomes, and the participants to notify.
 *
 * The controller creates it when a client first begins a transaction; clients cannot create, change, write or delete
 * it. A producer id determines its partition, so the partition count never changes.
 */
import { OFFSETS_TOPIC_CONFIGS } from './offsets-topic.ts'

export const TRANSACTIONS_TOPIC = '__transaction_state'

export const TRANSACTIONS_PARTITION_COUNT = 6

/**
 * The same configs as the offsets topic: retention is off, because the coordinators delete old records after appending
 * the live ones again.
 */
export const TRANSACTIONS_TOPIC_CONFIGS: Readonly<Record<string, string>> = OFFSETS_TOPIC_CONFIGS
