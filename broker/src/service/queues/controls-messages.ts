/**
 * The protobuf messages of AlterQueue and ListQueues, and the peer requests that implement them. AlterQueue changes a
 * group's controls: pause, rate limit and bindings.
 */

import * as v from '@badrap/valita'
import { stratalog } from '@stratalog/proto'
import { controlsMessage, controlsOf } from '../../coordinator/consumer-groups/controls-codec.ts'
import type { ControlsChange } from '../../coordinator/consumer-groups/group-controls.ts'
import { type GroupControls, NO_CONTROLS } from '../../coordinator/queues/queue-types.ts'
import { EMPTY_BODY, jsonBody, type PeerRequestType } from '../../peer/peer-requests.ts'
import { protobufCodec } from '../protobuf-codec.ts'
import type { Backlog } from './backlog.ts'
import type { QueueName } from './queue-messages.ts'

export { controlsMessage } from '../../coordinator/consumer-groups/controls-codec.ts'
export type { ControlsChange } from '../../coordinator/consumer-groups/group-controls.ts'
export type { GroupControls } from '../../coordinator/queues/queue-types.ts'

const v1 = stratalog.v1

const ALTER_TIMEOUT_MS = 10_000
const BACKLOGS_TIMEOUT_MS = 8000
const TOPICS_TIMEOUT_MS = 2000

export function controlsChangeOf({ paused, rateLimit, bindings }: stratalog.v1.AlterQueueRequest): ControlsChange {
  const controls = controlsOf({ paused: false, rateLimit, bindings: bindings?.bindings ?? [], formerBindings: [] })
  return {
    ...(paused !== null && { isPaused: paused }),
    ...(rateLimit && { rateLimit: controls.rateLimit }),
    ...(bindings && { bindings: controls.bindings }),
  }
}

export const ALTER_QUEUE: PeerRequestType<QueueName & { readonly change: ControlsChange }, GroupControls> = {
  kind: 'alter-queue',
  timeoutMs: ALTER_TIMEOUT_MS,
  request: protobufCodec(
    v1.AlterQueueRequest,
    ({ queue, groupId, change }) => {
      const { rateLimit, bindings } = controlsMessage({ ...NO_CONTROLS, ...change })
      return {
        queue,
        group: groupId,
        paused: change.isPaused ?? null,
        rateLimit: change.rateLimit === undefined ? null : (rateLimit ?? {}),
        bindings: change.bindings === undefined ? null : { bindings: bindings ?? [] },
      }
    },
    (request) => ({ queue: request.queue, groupId: request.group, change: controlsChangeOf(request) }),
  ),
  response: protobufCodec(v1.QueueControls, controlsMessage, controlsOf),
}

const count = v.number()

export const QUEUE_BACKLOGS: PeerRequestType<null, readonly Backlog[]> = {
  kind: 'queue-backlogs',
  timeoutMs: BACKLOGS_TIMEOUT_MS,
  request: EMPTY_BODY,
  response: jsonBody(
    v.array(
      v.object({
        queue: v.string(),
        groupId: v.string(),
        isPaused: v.boolean(),
        workerCount: count,
        waitingWorkerCount: count,
        counts: v.object({ ready: count, taken: count, delayed: count, oldestAtMs: count.nullable() }).nullable(),
      }),
    ),
  ),
}

/** Returns the names of the topics that a coordinator's queue groups have started consuming. */
export const CONSUMED_TOPICS: PeerRequestType<null, readonly string[]> = {
  kind: 'worked-topics',
  timeoutMs: TOPICS_TIMEOUT_MS,
  request: EMPTY_BODY,
  response: jsonBody(v.array(v.string())),
}
