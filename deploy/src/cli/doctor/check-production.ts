/** The checks of `stratalog doctor` that a development cluster fails on purpose: fault tolerance and security. */
import type { BrokerHost, ClusterDescription } from '@stratalog/client'
import { type Finding, finding } from './finding.ts'

const SECURED: readonly (readonly [setting: string, value: string])[] = [
  ['tls', 'required'],
  ['auth', 'required'],
  ['authorization', 'on'],
]

export function checkTolerance({ tolerance }: ClusterDescription): Finding[] {
  if (tolerance === undefined || tolerance.hosts > 0) return []
  const unit = tolerance.brokers === 0 ? 'broker' : 'host'
  const text = `the failure of one ${unit} can cause an outage. Production needs three controllers and three replicas of each topic, on separate hosts`
  return [finding('note', 'cluster', text, 'stratalog cluster health')]
}

export function checkSecurity(hosts: readonly BrokerHost[]): Finding[] {
  const described = hosts.filter(({ error }) => error === null)
  if (described.length === 0) return []
  const unmet = SECURED.flatMap(([name, value]) => {
    const ids = described.filter(({ settings }) => settings[name] !== value).map(({ brokerId }) => brokerId)
    return ids.length === 0 ? [] : `${name}=${value} (not on ${ids.join(', ')})`
  })
  if (unmet.length === 0) return [finding('ok', 'security', 'every broker requires TLS, authentication and ACLs')]
  return [finding('note', 'security', `a secured cluster has ${unmet.join(', ')}`, 'stratalog security check')]
}
