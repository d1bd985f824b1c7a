/**
 * The client process of the soak workload. Arguments: the brokers, and the pause between bursts in ms.
 * It exits with an error if a call of our clients fails, or if an activity or a reader stalls.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { createClient } from '@stratalog/client'
import { type Activity, READERS, soakActivities } from './activities.ts'

const STALL_MS = 90_000

const [bootstrap = '', burstPause] = process.argv.slice(2)
const progressMs = new Map<string, number>()
const onProgress = (name: string): void => void progressMs.set(name, performance.now())

async function repeat(name: string, { pauseMs, step }: Activity): Promise<never> {
  for (let index = 0; ; index++) {
    try {
      await step(index)
      onProgress(name)
    } catch (error) {
      // KafkaJS does not retry every request that a restart interrupts.
      if (!(error instanceof Error && error.name.startsWith('KafkaJS')))
        throw new Error(`failed: ${name}`, { cause: error })
    }
    await sleep(pauseMs)
  }
}

const activities = soakActivities({ client: createClient({ bootstrap }), bootstrap, onProgress }, Number(burstPause))
for (const name of [...READERS, ...Object.keys(activities)]) onProgress(name)
setInterval(() => {
  for (const [name, atMs] of progressMs)
    if (performance.now() - atMs > STALL_MS + (activities[name]?.pauseMs ?? 0)) throw new Error(`stalled: ${name}`)
}, 1000)
await Promise.all(Object.entries(activities).map(([name, activity]) => repeat(name, activity)))
