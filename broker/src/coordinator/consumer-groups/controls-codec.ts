/**
 * Converts a queue group's controls (pause, rate limit and bindings) to and from their protobuf message. That message
 * is used in records, backups, and client and peer requests.
 */
import type { stratalog } from '@stratalog/proto'
import { type GroupControls, NO_CONTROLS } from '../queues/queue-types.ts'

type ControlsMessage = stratalog.v1.QueueControls.$Properties

export function controlsMessage({ isPaused, rateLimit, bindings, formerBindings }: GroupControls): ControlsMessage {
  return {
    paused: isPaused,
    rateLimit,
    bindings: bindingMessages(bindings),
    formerBindings: (formerBindings ?? []).map((former) => ({
      bindings: bindingMessages(former.bindings),
      startOffsets: [...former.startOffsets],
      endOffsets: [...former.endOffsets],
    })),
  }
}

/** Decodes the controls without checking limits. Header values are copied, because they outlive the message. */
export function controlsOf(message: stratalog.v1.QueueControls | null): GroupControls {
  if (message === null) return NO_CONTROLS
  const { paused, rateLimit, bindings } = message
  const formerBindings = message.formerBindings.map((former) => ({ ...former, bindings: bindingsOf(former.bindings) }))
  return {
    isPaused: paused,
    rateLimit: rateLimit?.max ? rateLimit : null,
    bindings: bindingsOf(bindings),
    ...(formerBindings.length > 0 && { formerBindings }),
  }
}

function bindingMessages(bindings: GroupControls['bindings']): stratalog.v1.Binding.$Properties[] {
  return bindings.map(({ keyPattern, headers }) => ({ keyPattern, headers: [...headers] }))
}

function bindingsOf(messages: readonly stratalog.v1.Binding[]): GroupControls['bindings'] {
  return messages.map(({ keyPattern, headers }) => ({
    keyPattern,
    headers: headers.map(({ key, value }) => ({ key, value: value ? Buffer.from(value) : null })),
  }))
}
