/**
 * HTTP handlers that list queues and change the controls of a queue's group: whether it is paused, its rate limit, and
 * its bindings (filters on job keys and headers).
 */
import type {
  Binding,
  ControlsOperations,
  QueueControls,
  QueueControlsChange,
  QueueGroupSummary,
  QueueSummary,
} from '@stratalog/proto/http-api'
import type { ControlsChange, GroupControls } from '../../../service/queues/controls-messages.ts'
import type { ListedGroup, ListedQueue } from '../../../service/queues/queue-list.ts'
import { apiErrorOf } from '../error-response.ts'
import type { HandlerOptions, Handlers } from '../handlers.ts'

export function queueControlHandlers({ services }: HandlerOptions): Handlers<ControlsOperations> {
  const { controls, list } = services.queueAdmin
  return {
    listQueues: async (call) => {
      const { queues, errors } = await list.list(call)
      return { queues: queues.map(queueAsJson), errors: errors.map(apiErrorOf) }
    },
    alterQueue: async (call, { queue, group = '' }, change) => {
      return controlsAsJson(await controls.alter(call, queue, group, changeOf(change)))
    },
  }
}

/** Converts a group's controls to JSON. Header values are decoded as UTF-8. */
export function controlsAsJson({ isPaused, rateLimit, bindings }: GroupControls): QueueControls {
  return {
    paused: isPaused,
    rateLimit,
    bindings: bindings.map(({ keyPattern, headers }) => ({
      ...(keyPattern !== '' && { key: keyPattern }),
      ...(headers.length > 0 && {
        headers: Object.fromEntries(headers.map(({ key, value }) => [key, value?.toString() ?? null])),
      }),
    })),
  }
}

function changeOf({ paused, rateLimit, bindings }: QueueControlsChange): ControlsChange {
  return {
    ...(paused !== undefined && { isPaused: paused }),
    ...(rateLimit !== undefined && { rateLimit }),
    ...(bindings !== undefined && { bindings: bindings.map(bindingOf) }),
  }
}

function bindingOf({ key: keyPattern = '', headers = {} }: Binding): GroupControls['bindings'][number] {
  return {
    keyPattern,
    headers: Object.entries(headers).map(([key, value]) => ({
      key,
      value: value === null ? null : Buffer.from(value),
    })),
  }
}

function queueAsJson({ scheduled, dead, groups, ...queue }: ListedQueue): QueueSummary {
  return { ...queue, scheduledCount: scheduled, deadCount: dead, groups: groups.map(groupAsJson) }
}

function groupAsJson({ groupId, isPaused, counts, waitingWorkerCount }: ListedGroup): QueueGroupSummary {
  return {
    group: groupId,
    readyCount: counts?.ready ?? null,
    takenCount: counts?.taken ?? null,
    delayedCount: counts?.delayed ?? null,
    oldestAtMs: counts?.oldestAtMs ?? null,
    waitingWorkerCount,
    paused: isPaused,
  }
}
