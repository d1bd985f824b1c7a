/** Steps of docs/kubernetes.md that several tests of pods share. */
import assert from 'node:assert/strict'
import { runCommand } from '../run-command.ts'
import { type Strings, toolSkipReason } from './chart.ts'
import { brokerHost, type Pods } from './pods.ts'
import { sandboxSkipReason } from './sandbox.ts'
import { HOST } from './sandbox-network.ts'

export const skip: string | false = sandboxSkipReason() ?? toolSkipReason('helm', 'openssl')

export const BASE: { readonly backup: object } = { backup: { enabled: true, claimName: 'backups' } }
export const READY = 'stratalog cluster ready --wait 3m'

/** Writes 100 records before each restart, and checks that the backup job saves them all. */
export async function restartAndBackUp(pods: Pods): Promise<void> {
  await pods.runJob('stratalog topic create orders')
  for (const id of [2, 1, 0]) {
    await pods.runJob(`${READY}; seq 100 | stratalog produce orders`)
    assert.equal(await pods.brokers[id]!.stop(), 0)
    await pods.startBrokers(id)
  }
  await pods.runJob(READY)
  await pods.runJob()
  assert.match(
    await pods.runJob('stratalog cluster health; stratalog backup verify /backup/stratalog'),
    /orders +3 +300 .* intact/,
  )
}

export async function secretOf(dir: string, args: readonly string[], ids: readonly number[]): Promise<Strings> {
  const brokers = ids.flatMap((id) => ['--broker', `${id}=${brokerHost(id)}:9400,stratalog,${HOST}`])
  const issued = await runCommand(['security', ...args, '--dir', dir, ...brokers])
  assert.equal(issued.status, 0, issued.stderr)
  const { stdout } = await runCommand(['security', 'kubernetes-secret', '--dir', dir, '--name', 'keys'])
  const { metadata, data } = JSON.parse(String(stdout))
  assert.equal(metadata.name, 'keys')
  return Object.fromEntries(Object.entries(data as Strings).map(([key, value]) => [key, atob(value)]))
}
