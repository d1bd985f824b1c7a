/**
 * Traces a simulation run by formatting its events as text. Also computes message digests, which the simulator combines
 * into a hash that identifies the run.
 */
import type { NodeId } from '../../core/ids.ts'
import type { Message } from '../../core/messages.ts'

/** Receives one line per event. */
export interface SimTrace {
  (timeMs: number, node: NodeId | null, text: string): void
  /** Formats a message. */
  describe(message: Message<number>): string
}

/** Creates a trace that formats each event as one line, with its time and node, and passes it to `writeLine`. */
export function traceLines(writeLine: (text: string) => void): SimTrace {
  const trace = (timeMs: number, node: NodeId | null, text: string): void => {
    const nodePrefix = node === null ? '' : `${node} `
    writeLine(`${(timeMs / 1000).toFixed(3).padStart(8)}s ${nodePrefix}${text}`)
  }
  return Object.assign(trace, { describe })
}

function describe(message: Message<number>): string {
  const { from, to, term, group: _, ...rest } = message as Message<number> & Record<string, unknown>
  const fields = Object.entries(rest)
    .filter(([key]) => key !== 'type')
    .map(([key, value]) => `${key}=${describeValue(value)}`)
  return `${message.type} ${from}->${to} term=${term} ${fields.join(' ')}`
}

function describeValue(value: unknown): string {
  if (!Array.isArray(value)) return JSON.stringify(value) ?? 'undefined'
  return value.map((entry) => `[${entry.base},${entry.end})@${entry.term}`).join(' ') || 'none'
}

/** Returns a 32-bit digest of the message's main fields. */
export function messageDigest(message: Message<number>): number {
  const route = (message.from << 8) ^ message.to ^ (message.term << 16) ^ (message.type.length << 24)
  switch (message.type) {
    case 'append':
      return route ^ Math.imul(message.prev, 31) ^ Math.imul(message.commit, 1009) ^ (message.entries.length << 4)
    case 'append-accepted':
      return route ^ Math.imul(message.end, 31)
    case 'append-rejected':
      return route ^ Math.imul(message.prev, 31) ^ Math.imul(message.hint, 1009)
    case 'heartbeat':
      return route ^ Math.imul(message.commit, 31) ^ message.readRound
    case 'heartbeat-response':
      return route ^ message.readRound
    default:
      return route
  }
}
