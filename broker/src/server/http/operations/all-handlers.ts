/** All API handlers, by operation id. */
import type { AnyHandler, HandlerOptions } from '../handlers.ts'
import { accessHandlers } from './access.ts'
import { brokerHandlers } from './broker.ts'
import { bucketHandlers } from './bucket.ts'
import { clusterHandlers } from './cluster.ts'
import { groupHandlers } from './groups.ts'
import { keyHandlers } from './keys.ts'
import { queueHandlers } from './queues.ts'
import { recordHandlers } from './records.ts'
import { settingsHandlers } from './settings.ts'
import { tableHandlers } from './tables.ts'
import { topicHandlers } from './topics.ts'
import { transactionHandlers } from './transactions.ts'

export function allHandlers(options: HandlerOptions): Readonly<Record<string, AnyHandler>> {
  return {
    ...accessHandlers(options),
    ...brokerHandlers(options),
    ...bucketHandlers(options),
    ...tableHandlers(options),
    ...clusterHandlers(options),
    ...groupHandlers(options),
    ...queueHandlers(options),
    ...keyHandlers(options),
    ...recordHandlers(options),
    ...settingsHandlers(options),
    ...topicHandlers(options),
    ...transactionHandlers(options),
  } as Readonly<Record<string, AnyHandler>>
}
