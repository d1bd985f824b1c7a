/** Waits for a condition on the cluster state. */
import type { Clock } from '../runtime/clock.ts'
import type { PartitionLeaders } from './cluster-types.ts'

/**
 * Resolves with true once `condition` returns true, or with false on timeout. The condition is checked immediately and
 * after each change.
 */
export function waitForCluster(
  cluster: Pick<PartitionLeaders, 'onChange'>,
  clock: Pick<Clock, 'schedule'>,
  condition: () => boolean,
  timeoutMs: number,
): Promise<boolean> {
  if (condition()) return Promise.resolve(true)
  return new Promise((resolve) => {
    const finish = (outcome: boolean): void => {
      cancel()
      stopListening()
      resolve(outcome)
    }
    const cancel = clock.schedule(timeoutMs, () => finish(condition()))
    const stopListening = cluster.onChange(() => {
      if (condition()) finish(true)
    })
  })
}
