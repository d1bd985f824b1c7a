/**
 * IPC messages from a broker process to its parent. A broker stops when the IPC channel closes, so that it does not
 * outlive a killed parent.
 */
import type { Failure } from '../output/failure.ts'

/** Sent once, when the broker is ready or has failed to start. */
export type BrokerMessage =
  | { readonly kind: 'ready'; readonly brokerId: number; readonly host: string; readonly port: number }
  | { readonly kind: 'failed'; readonly failure: Failure }

/** Sends the message to the parent process. Does nothing if there is no IPC channel. */
export function sendToParent(message: BrokerMessage): void {
  process.send?.(message)
}

/** Resolves when the parent process exits. Never resolves if there is no IPC channel. */
export function parentExited(): Promise<void> {
  return new Promise((resolve) => {
    if (process.channel !== undefined) process.once('disconnect', () => resolve())
  })
}
