/**
 * Timers that tolerate process pauses, for the timeouts of calls, connections and brokers.
 *
 * Node runs due timers before it reads sockets. After a pause (a long garbage collection, a blocked event loop, a
 * suspended laptop), plain timers would fail calls whose responses have already arrived. These timers let the sockets
 * be read first, and if they fire late, they allow a little more time for data in flight.
 */
import { startTimer } from '@stratalog/proto/waiting'

/** The number of event loop iterations needed to read and decode a response from a socket. */
const READING_TURNS = 3
/** A timer that fires this late indicates a process pause. */
const PAUSE_THRESHOLD_MS = 100
/** A deadline that fires late is extended once, by at most this long. */
const GRACE_MS_MAX = 1_000

/** Calls back after the data waiting in sockets has been read and processed. Returns a function that cancels it. */
export function afterPendingIo(callback: () => void): () => void {
  let turns = 0
  const turn = (): void => {
    turns++
    if (turns > READING_TURNS) callback()
    else immediate = setImmediate(turn)
  }
  let immediate = setImmediate(turn)
  return () => clearImmediate(immediate)
}

/**
 * Calls back once, after `ms` have elapsed and the data that arrived by then has been read. Returns a function that
 * cancels it.
 */
export function startDeadline(ms: number, onExpired: () => void): () => void {
  let cancelReading = (): void => {}
  const expireAfterReading = (): void => {
    cancelReading = afterPendingIo(onExpired)
  }
  const dueMs = performance.now() + ms
  let cancelTimer = startTimer(Math.max(0, ms), () => {
    const lateMs = performance.now() - dueMs
    if (lateMs < PAUSE_THRESHOLD_MS) expireAfterReading()
    else cancelTimer = startTimer(Math.min(lateMs, GRACE_MS_MAX), expireAfterReading)
  })
  return () => {
    cancelTimer()
    cancelReading()
  }
}
