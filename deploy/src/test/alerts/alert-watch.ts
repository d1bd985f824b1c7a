/** Checks that a fault raises its alert and no other, and that the alert resolves when the fault ends. */
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import type { PrometheusProcess } from './prometheus-process.ts'

export interface Fault {
  readonly name: string
  /** The only alert that may fire; null for none. */
  readonly alert: string | null
  readonly begin: () => Promise<void>
  readonly end: () => Promise<void>
  /** Duration of the fault; long enough for other alerts to fire. */
  readonly durationMs: number
}

const DEADLINE_MS = 180_000
const POLL_MS = 500

/** Injects the fault, watches the alerts, and removes the fault. Throws an AssertionError if the wrong alerts fire. */
export async function watchFault(prometheus: PrometheusProcess, fault: Fault): Promise<void> {
  const { name, alert, begin, end, durationMs } = fault
  const expected = alert === null ? [] : [alert]
  const startMs = performance.now()
  const elapsed = (): string => `${((performance.now() - startMs) / 1000).toFixed(1)} s`
  await begin()
  const seen = new Set<string>()
  while (performance.now() - startMs < durationMs || (alert !== null && !seen.has(alert))) {
    for (const each of await prometheus.firingAlerts()) {
      if (!seen.has(each)) console.log(`  ${each} fires after ${elapsed()}`)
      seen.add(each)
    }
    assert.deepEqual(
      [...seen].filter((each) => !expected.includes(each)),
      [],
      `${name}: unexpected alerts`,
    )
    assert.ok(performance.now() - startMs < durationMs + DEADLINE_MS, `${name}: ${alert} does not fire`)
    await sleep(POLL_MS)
  }
  await end()
  const endedMs = performance.now()
  for (let firing = await prometheus.firingAlerts(); firing.length > 0; firing = await prometheus.firingAlerts()) {
    assert.deepEqual(
      firing.filter((each) => !expected.includes(each)),
      [],
      `${name}: alerts fire after the fault has ended`,
    )
    assert.ok(performance.now() - endedMs < DEADLINE_MS, `${name}: ${firing} still fires after the fault`)
    await sleep(POLL_MS)
  }
  console.log(`${name}: ${alert ?? 'no alert'}, as it should be (${elapsed()})`)
}
