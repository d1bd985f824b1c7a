/**
 * Converts a queue group's controls (pause, rate limit and bindings) to and from their protobuf message. That message
 * is used in records, backups, and client and peer requests.
 */
import type { stratalog } from '@stratalog/proto'
import type { GroupControls } from '../queues/queue-types.ts'

type ControlsMessage = stratalog.v1.QueueControls.$Properties

export function controlsMessage({ isPaused, rateLimit, bindings }: GroupControls): ControlsMessage {
  return {
    paused: isPaused,
    rateLimit,
    bindings: bindings.map(({ keyPattern, headers }) => ({ keyPattern, headers: [...headers] })),
  }
}

/** Decodes the controls without checking limits. Header values are copied, because they outlive the message. */
export function controlsOf(message: ControlsMessage | null | undefined): GroupControls {
  const { paused, rateLimit, bindings } = message ?? {}
  return {
    isPaused: paused ?? false,
    rateLimit: rateLimit?.max ? { max: rateLimit.max, periodMs: rateLimit.periodMs ?? 0 } : null,
    bindings: (bindings ?? []).map(({ keyPattern, headers }) => ({
      keyPattern: keyPattern ?? '',
      headers: (headers ?? []).map(({ key, value }) => ({ key: key ?? '', value: value ? Buffer.from(value) : null })),
    })),
  }
}
