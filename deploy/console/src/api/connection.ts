/**
 * Tracks whether the broker is reachable. During an outage, polling stops and one probe request at a time checks
 * whether the broker is back.
 *
 * Also tracks the cluster's time, so that ages are correct even if the browser's clock is wrong.
 */
import { type ReadonlySignal, signal } from '@preact/signals'
import { retryDelayMs } from './retry-delay.ts'

export interface Outage {
  readonly sinceMs: number
  readonly nextTryAtMs: number
}

const lost = signal<Outage | null>(null)
const skew = signal(0)
const clock = signal(Date.now())
/** `Date` headers have a resolution of one second, so smaller differences are ignored. */
const SKEW_MIN_MS = 2000

/** The current outage; null while the broker responds. */
export const outage: ReadonlySignal<Outage | null> = lost

let sendProbe: () => Promise<unknown> = () => Promise.resolve()
let timer: ReturnType<typeof setTimeout> | undefined
let tries = 0

/**
 * Sets the probe that is sent during an outage.
 *
 * @param attempt sends any request. The API client reports its outcome to {@link noteResponse} or
 * {@link noteUnreachable}.
 */
export function setProbe(attempt: () => Promise<unknown>): void {
  sendProbe = attempt
}

export function noteResponse(date: string | null): void {
  const serverMs = date === null ? Number.NaN : Date.parse(date) + 500
  const difference = serverMs - Date.now()
  if (!Number.isNaN(difference)) skew.value = Math.abs(difference) < SKEW_MIN_MS ? 0 : difference
  if (lost.peek() === null) return
  clearTimeout(timer)
  tries = 0
  lost.value = null
}

export function noteUnreachable(): void {
  const known = lost.peek()
  const nowMs = currentTime()
  if (known !== null && known.nextTryAtMs > nowMs) return
  const delayMs = retryDelayMs(tries++)
  lost.value = { sinceMs: known?.sinceMs ?? nowMs, nextTryAtMs: nowMs + delayMs }
  clearTimeout(timer)
  timer = setTimeout(retryNow, delayMs)
}

export function retryNow(): void {
  const known = lost.peek()
  if (known !== null) lost.value = { ...known, nextTryAtMs: 0 }
  // The request records its own failure.
  sendProbe().catch(() => undefined)
}

/** Returns the cluster's time. It ticks once per second and re-renders the components that read it. */
export function now(): number {
  return clock.value + skew.value
}

/** Like {@link now}, but does not cause re-rendering. */
export function currentTime(): number {
  return Date.now() + skew.peek()
}

setInterval(() => {
  if (!document.hidden) clock.value = Date.now()
}, 1000)
