/**
 * Converts a queue group's controls (pause, rate limit and bindings) to and from their protobuf message. That message
 * is used in records, backups, and client and peer requests.
 */
import type { stratalog } from '@stratalog/proto'
import type { GroupControls } from '../queues/queue-types.ts'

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
export function controlsOf(message: ControlsMessage | null | undefined): GroupControls {
  const { paused, rateLimit, bindings } = message ?? {}
  const formerBindings = (message?.formerBindings ?? []).map((former) => ({
    bindings: bindingsOf(former.bindings),
    startOffsets: former.startOffsets ?? [],
    endOffsets: former.endOffsets ?? [],
  }))
  return {
    isPaused: paused ?? false,
    rateLimit: rateLimit?.max ? { max: rateLimit.max, periodMs: rateLimit.periodMs ?? 0 } : null,
    bindings: bindingsOf(bindings),
    ...(formerBindings.length > 0 && { formerBindings }),
  }
}

function bindingMessages(bindings: GroupControls['bindings']): stratalog.v1.Binding.$Properties[] {
  return bindings.map(({ keyPattern, headers }) => ({ keyPattern, headers: [...headers] }))
}

function bindingsOf(messages: ControlsMessage['bindings']): GroupControls['bindings'] {
  return (messages ?? []).map(({ keyPattern, headers }) => ({
    keyPattern: keyPattern ?? '',
    headers: (headers ?? []).map(({ key, value }) => ({ key: key ?? '', value: value ? Buffer.from(value) : null })),
  }))
}
