/**
 * Tracks whether the broker is reachable. During an outage, polling stops and one probe request at a time checks
 * whether the broker is back.
 *
 * Also tracks the cluster's time, so that ages are correct even if the browser's clock is wrong.
 */
import { type ReadonlySignal, signal } from '@preact/signals'
import { retryDelayMs } from './retry-delay.ts'

export interface Outage {
  /** The time of the last response. */
  readonly sinceMs: number
  readonly nextTryAtMs: number
}

const outageSignal = signal<Outage | null>(null)
const skewMs = signal(0)
const browserTimeMs = signal(Date.now())
/** `Date` headers have a resolution of one second, so smaller differences are ignored. */
const SKEW_MIN_MS = 2000

/** The current outage; null while the broker responds. */
export const outage: ReadonlySignal<Outage | null> = outageSignal

let sendProbe: () => Promise<unknown> = () => Promise.resolve()
let timer: ReturnType<typeof setTimeout> | undefined
let failedProbeCount = 0
let lastResponseAtMs = Date.now()

/**
 * Sets the probe that is sent during an outage.
 *
 * @param probe sends any request. The API client reports its outcome to {@link recordResponse} or
 * {@link recordUnreachable}.
 */
export function setProbe(probe: () => Promise<unknown>): void {
  sendProbe = probe
}

/** Ends any outage, and updates the clock skew from the response's `Date` header. */
export function recordResponse(date: string | null): void {
  // The header is truncated to whole seconds, so add half a second.
  const serverMs = date === null ? Number.NaN : Date.parse(date) + 500
  const difference = serverMs - Date.now()
  if (!Number.isNaN(difference)) skewMs.value = Math.abs(difference) < SKEW_MIN_MS ? 0 : difference
  lastResponseAtMs = currentTime()
  if (outageSignal.peek() === null) return
  clearTimeout(timer)
  failedProbeCount = 0
  outageSignal.value = null
}

export function recordUnreachable(): void {
  const currentOutage = outageSignal.peek()
  const nowMs = currentTime()
  if (currentOutage !== null && currentOutage.nextTryAtMs > nowMs) return
  const delayMs = retryDelayMs(failedProbeCount++)
  outageSignal.value = { sinceMs: lastResponseAtMs, nextTryAtMs: nowMs + delayMs }
  clearTimeout(timer)
  timer = setTimeout(retryNow, delayMs)
}

export function retryNow(): void {
  const currentOutage = outageSignal.peek()
  if (currentOutage !== null) outageSignal.value = { ...currentOutage, nextTryAtMs: 0 }
  // The request records its own failure.
  sendProbe().catch(() => undefined)
}

/** Returns the cluster's time. It ticks once per second and re-renders the components that read it. */
export function now(): number {
  return browserTimeMs.value + skewMs.value
}

/** Like {@link now}, but does not cause re-rendering. */
export function currentTime(): number {
  return Date.now() + skewMs.peek()
}

setInterval(() => {
  if (!document.hidden) browserTimeMs.value = Date.now()
}, 1000)
