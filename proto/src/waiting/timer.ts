/** A timer for any delay. Node's own fire at once if the delay exceeds 24.8 days. */

const DELAY_MS_MAX = 2 ** 31 - 1

/** Calls back once after `ms`. Returns a function that cancels it. */
export function startTimer(ms: number, callback: () => void, keepsProcessAlive = true): () => void {
  let timer: NodeJS.Timeout
  const wait = (remainingMs: number): void => {
    const isLong = remainingMs > DELAY_MS_MAX
    timer = isLong ? setTimeout(wait, DELAY_MS_MAX, remainingMs - DELAY_MS_MAX) : setTimeout(callback, remainingMs)
    if (!keepsProcessAlive) timer.unref()
  }
  wait(ms)
  return () => clearTimeout(timer)
}
