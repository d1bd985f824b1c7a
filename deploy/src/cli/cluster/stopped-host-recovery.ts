/** Runs the brokers of a stopped host during `cluster recover`, so that none of them counts as lost. */
import { loadConfig, type StoppedBrokerRecovery, withStoppedBroker } from '@stratalog/broker'
import { delay } from '@stratalog/client'
import { type ConfigOptions, configInputs, oneBrokerInputs } from '../broker/config-inputs.ts'
import { planHost, processOptionsOf } from '../broker/host-plan.ts'
import { BrokerProcess } from './broker-process.ts'

const START_TIMEOUT_MS = 60_000
const RETRY_MS = 500

/** A broker that cannot start is reported on standard error, and then counts as lost. */
export async function withStoppedHost(
  options: ConfigOptions,
  use: (recovery: StoppedBrokerRecovery) => Promise<void>,
): Promise<void> {
  const inputs = configInputs(options)
  const [first, ...others] =
    (await planHost(loadConfig(inputs), true))?.filter((each) => each.hasJoined && !each.isRemoved) ?? []
  if (first === undefined) return await withStoppedBroker(oneBrokerInputs(options), use)
  const stopping = new AbortController()
  const awaitedIds = new Set(others.map(({ brokerId }) => brokerId))
  const starts = others.map((each) => {
    const quiet = { ...options, set: { ...options.set, 'log.level': 'error' } }
    return BrokerProcess.start(processOptionsOf(each, quiet), stopping.signal).catch((error: Error) => {
      awaitedIds.delete(each.brokerId)
      if (!stopping.signal.aborted) process.emitWarning(`broker ${each.brokerId} cannot start: ${error.message}`)
      return null
    })
  })
  const flags = { ...inputs.flags, ...first.settings, 'data.dir': first.dataDir }
  const deadlineMs = performance.now() + START_TIMEOUT_MS
  try {
    await withStoppedBroker({ ...inputs, flags }, (recovery) =>
      use({
        ...recovery,
        async plan(choice) {
          for (;;) {
            const plan = await recovery.plan(choice)
            if (!plan.lostBrokerIds.some((id) => awaitedIds.has(id)) || performance.now() > deadlineMs) return plan
            await delay(RETRY_MS)
          }
        },
      }),
    )
  } finally {
    stopping.abort()
    await Promise.all(starts.map(async (start) => (await start)?.stop()))
  }
}
