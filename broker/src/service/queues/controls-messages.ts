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
import type { Backlog } from './backlog.ts'
import { finishToBuffer, type QueueName } from './queue-messages.ts'

export { controlsMessage } from '../../coordinator/consumer-groups/controls-codec.ts'
export type { ControlsChange } from '../../coordinator/consumer-groups/group-controls.ts'
export type { GroupControls } from '../../coordinator/queues/queue-types.ts'

const v1 = stratalog.v1

const ALTER_TIMEOUT_MS = 10_000
const BACKLOGS_TIMEOUT_MS = 8000
const TOPICS_TIMEOUT_MS = 2000

export function controlsChangeOf({ paused, rateLimit, bindings }: stratalog.v1.AlterQueueRequest): ControlsChange {
  const controls = controlsOf({ rateLimit: rateLimit ?? null, bindings: bindings?.bindings ?? [] })
  return {
    ...(typeof paused === 'boolean' && { isPaused: paused }),
    ...(rateLimit && { rateLimit: controls.rateLimit }),
    ...(bindings && { bindings: controls.bindings }),
  }
}

export const ALTER_QUEUE: PeerRequestType<QueueName & { readonly change: ControlsChange }, GroupControls> = {
  kind: 'alter-queue',
  timeoutMs: ALTER_TIMEOUT_MS,
  request: {
    encode: ({ queue, groupId, change }) => {
      const { rateLimit, bindings } = controlsMessage({ ...NO_CONTROLS, ...change })
      const message = {
        queue,
        group: groupId,
        paused: change.isPaused ?? null,
        rateLimit: change.rateLimit === undefined ? null : (rateLimit ?? {}),
        bindings: change.bindings === undefined ? null : { bindings: bindings ?? [] },
      }
      return finishToBuffer(v1.AlterQueueRequest.encode(message))
    },
    decode: (bytes) => {
      const request = v1.AlterQueueRequest.decode(bytes)
      return { queue: request.queue, groupId: request.group, change: controlsChangeOf(request) }
    },
  },
  response: {
    encode: (controls) => finishToBuffer(v1.QueueControls.encode(controlsMessage(controls))),
    decode: (bytes) => controlsOf(v1.QueueControls.decode(bytes)),
  },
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
