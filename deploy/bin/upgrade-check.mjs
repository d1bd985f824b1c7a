#!/usr/bin/env node
/**
 * The Helm chart's check before an upgrade. It exits with 1 and the reason if the upgrade would cost partitions their
 * majority. It uses only the probes, so it needs no credentials.
 *
 * `node upgrade-check.mjs PLAN`, where PLAN is JSON:
 * - `name`, `namespace`: those of the StatefulSet
 * - `oldCount`, `newCount`: its replicas before and after
 * - `readyCount`: its ready pods
 * - `restarts`: whether its pods are replaced
 * - `claimedIds`: the new pods that have a volume claim already
 * - `clientOptions`: what `stratalog` needs within a pod
 * - `waitMs`: how long brokers may take to catch up; default one minute
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { probe } from './probe.mjs'

const PROBE_TIMEOUT_MS = 10_000
const RETRY_DELAY_MS = 2000
/** A pod that does not exist has no name, and one without a broker refuses connections. */
const NO_BROKER_CODES = ['ENOTFOUND', 'EAI_AGAIN', 'ECONNREFUSED']

const plan = JSON.parse(process.argv[2])
const { name, namespace, oldCount, newCount, readyCount, restarts, claimedIds, clientOptions, waitMs = 60_000 } = plan
const deadlineMs = performance.now() + waitMs

for (;;) {
  const pods = await Promise.all(Array.from({ length: oldCount }, (_, id) => inspect(id)))
  const members = pods.find(({ brokerIds }) => brokerIds !== undefined)?.brokerIds
  const refusal = checkAccess(pods) ?? checkRemovals(pods, members) ?? checkClaims(members) ?? checkRestarts(pods)
  if (refusal === null) break
  if (!refusal.mayPass || performance.now() > deadlineMs) {
    console.error(`error: the upgrade is refused, and nothing has changed: ${refusal.reason}`)
    console.error(`hint: ${refusal.hint}`)
    console.error('hint: `helm upgrade --no-hooks` skips this check')
    process.exit(1)
  }
  await sleep(RETRY_DELAY_MS)
}
console.log('the upgrade is safe')

/** Returns why the pod is unavailable as `problem`, or null, and whether its broker serves clients. */
async function inspect(id) {
  const address = `${name}-${id}.${name}-brokers.${namespace}.svc:9400`
  try {
    const ready = await probe(address, 'readyz', PROBE_TIMEOUT_MS)
    if (ready.status !== 200) return { id, problem: 'is not ready', serves: false }
    const { status, text } = await probe(address, 'readyz/replicas?recheck=true', PROBE_TIMEOUT_MS)
    // Releases before 0.5.0 lack this probe.
    if (status === 404 || status === 401) return { id, problem: null, serves: true }
    if (status !== 200) return { id, problem: 'is catching up', serves: true }
    return { id, problem: null, serves: true, brokerIds: JSON.parse(text).brokerIds }
  } catch (error) {
    const problem = NO_BROKER_CODES.includes(error.code) ? 'runs no broker' : `cannot be reached (${error.message})`
    return { id, problem, serves: false }
  }
}

/** Without it, a blocked network would look like a cluster that is down. */
function checkAccess(pods) {
  if (readyCount === 0 || pods.some(({ serves }) => serves)) return null
  return {
    reason: 'Kubernetes reports ready pods, but this check reaches none',
    hint: `allow pods with the label app.kubernetes.io/name=${name}-upgrade-check to use DNS and the brokers' port 9400`,
    mayPass: true,
  }
}

function checkRemovals(pods, members) {
  const removed = pods.slice(newCount)
  if (newCount === 0 || removed.length === 0) return null
  if (members === undefined) {
    const reason = 'no broker can confirm that the pods to remove have left the cluster'
    return { reason, hint: 'lower `replicas` once the cluster is available and runs 0.5.0 or later', mayPass: true }
  }
  const ids = removed.map(({ id }) => id).filter((id) => members.includes(id))
  if (ids.length === 0) return null
  const command = `stratalog broker decommission ${ids.join(' ')} --wait --yes ${clientOptions}`.trim()
  return {
    reason: `these pods would be removed with their replicas: ${podNames(ids)}`,
    hint: `first run: kubectl exec --namespace ${namespace} ${name}-0 -- ${command}`,
  }
}

/** A decommissioned broker never starts again with its volume. */
function checkClaims(members) {
  const ids = claimedIds.filter((id) => members !== undefined && !members.includes(id))
  if (ids.length === 0) return null
  return {
    reason: `these pods would get the volumes of brokers that have left the cluster: ${podNames(ids)}`,
    hint: `first run: kubectl delete pvc --namespace ${namespace} ${ids.map((id) => `data-${name}-${id}`).join(' ')}`,
  }
}

/**
 * A rolling update stops the highest pod whatever the state of the others. That pod itself may be down, as it is after a
 * failed upgrade. A cluster in which no broker serves has nothing to lose.
 */
function checkRestarts(pods) {
  if (!restarts || !pods.some(({ serves }) => serves)) return null
  const lastId = Math.min(oldCount, newCount) - 1
  const unavailable = pods.filter(({ id, problem }) => id < lastId && problem !== null)
  if (unavailable.length === 0) return null
  const problems = unavailable.map(({ id, problem }) => `${name}-${id} ${problem}`).join(', and ')
  return {
    reason: `it would stop ${name}-${lastId} while ${problems}`,
    hint: `repeat it when all pods are ready: kubectl get pods --namespace ${namespace} --selector app.kubernetes.io/name=${name}`,
    mayPass: true,
  }
}

function podNames(ids) {
  return ids.map((id) => `${name}-${id}`).join(', ')
}
