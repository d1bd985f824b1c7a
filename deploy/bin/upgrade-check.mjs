#!/usr/bin/env node
/**
 * The Helm chart's check before an upgrade or a rollback. It exits with 1 and the reason if that would cost partitions
 * their majority, or if this release does not support the cluster's feature level. It has no credentials.
 *
 * `node upgrade-check.mjs PLAN`, where PLAN is JSON:
 * - `name`, `namespace`: those of the StatefulSet
 * - `newCount`: its replicas afterwards
 * - `clientOptions`: what `stratalog` needs within a pod
 * - `imageFiles`: by setting, the files that no volume provides
 * - `waitMs`: how long brokers may take to catch up; default one minute
 *
 * Only for an upgrade:
 * - `oldCount`: its replicas now, or before they were set to 0
 * - `readyCount`: its ready pods
 * - `restarts`: whether its pods are replaced
 * - `wasInMaintenance`: whether its pods may be waiting without a broker
 * - `claimedIds`: the new pods that have a volume claim already
 * - `before`, `after`: the `securityStep`, `hasBucket` and `site`
 * - `oldName`: the name of the release's StatefulSet, if that changes
 */
import { existsSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { probe } from './probe.mjs'

/** The feature levels at which the brokers of this release serve. */
const FEATURE_LEVELS = { min: 6, max: 7 }
const PROBE_TIMEOUT_MS = 10_000
const RETRY_DELAY_MS = 2000
/** The search for pods beyond `newCount` ends when this many in a row do not serve. */
const SEARCHED_POD_COUNT = 4
/** Internal topics keep this many replicas once they have them. */
const INTERNAL_REPLICA_COUNT = 3
/** A pod that does not exist has no name, and one without a broker refuses connections. */
const NO_BROKER_CODES = ['ENOTFOUND', 'EAI_AGAIN', 'ECONNREFUSED']
const AFTERMATH = {
  upgrade: 'nothing has changed, so there is nothing to roll back',
  rollback:
    'nothing has changed, but Helm allows no upgrade until you roll back to the revision that `helm history` shows as deployed',
}

const plan = JSON.parse(process.argv[2])
const { name, namespace, oldCount, newCount, readyCount, restarts, claimedIds, clientOptions, waitMs = 60_000 } = plan
const deadlineMs = performance.now() + waitMs
const operation = oldCount === undefined ? 'rollback' : 'upgrade'

for (;;) {
  const refusal = checkFiles() ?? (await (operation === 'rollback' ? checkRollback() : checkUpgrade()))
  if (refusal === null) break
  if (refusal.isWarning && (!refusal.mayPass || performance.now() > deadlineMs)) {
    console.error(`warning: ${refusal.reason}`)
    process.exit(0)
  }
  if (!refusal.mayPass || performance.now() > deadlineMs) {
    console.error(`error: the ${operation} is refused: ${refusal.reason}`)
    console.error(`hint: ${refusal.hint}`)
    console.error(`hint: ${AFTERMATH[operation]}`)
    console.error(`hint: \`helm ${operation} --no-hooks\` skips this check`)
    process.exit(1)
  }
  await sleep(RETRY_DELAY_MS)
}
console.log(`the ${operation} is safe`)

function checkFiles() {
  const missing = Object.entries(plan.imageFiles).find(([, path]) => !existsSync(path))
  if (missing === undefined) return null
  return {
    reason: `${missing[0]} is ${missing[1]}, which is neither in the image nor on a volume`,
    hint: 'correct the path, or add the volume to extraVolumes and extraVolumeMounts',
  }
}

async function checkUpgrade() {
  const pods = await inspectAll(0, oldCount)
  const members = pods.find(({ brokerIds }) => brokerIds !== undefined)?.brokerIds
  return (
    checkValues() ??
    checkAccess(pods) ??
    checkAgreement(pods) ??
    checkRemovals(pods, members) ??
    checkClaims(members) ??
    (restarts ? await checkFeatureLevel(pods) : null) ??
    checkRestarts(pods, members)
  )
}

/** A rollback repairs a failed upgrade, so it is refused only if it would remove brokers, or none could start. */
async function checkRollback() {
  const ids = []
  for (let first = newCount; ; first += SEARCHED_POD_COUNT) {
    const serving = (await inspectAll(first, SEARCHED_POD_COUNT)).filter(({ serves }) => serves)
    if (serving.length === 0) break
    ids.push(...serving.map(({ id }) => id))
  }
  const pods = await inspectAll(0, newCount)
  return refuseRemoval(ids) ?? (await checkFeatureLevel(pods)) ?? warnOfRollback(pods)
}

function warnOfRollback(pods) {
  const members = pods.find(({ brokerIds }) => brokerIds !== undefined)?.brokerIds ?? []
  const removed = members.filter((id) => id >= newCount)
  if (removed.length > 0)
    return { reason: `decommission the brokers that it removes: ${podNames(removed)}`, isWarning: true }
  const behind = pods.slice(0, -1).filter(({ serves, problem }) => serves && problem !== null)
  if (behind.length === 0 || !pods.at(-1).serves) return null
  const reason = `writes may pause, because these pods are still catching up: ${podNames(behind.map(({ id }) => id))}`
  return { reason, isWarning: true, mayPass: true }
}

function checkValues() {
  const { before = {}, after = {}, oldName } = plan
  if (oldName !== undefined) {
    return {
      reason: `it would replace the brokers of ${oldName} with an empty cluster`,
      hint: `set fullnameOverride=${oldName}`,
    }
  }
  if (before.hasBucket && !after.hasBucket) {
    return { reason: 'the brokers would lose access to the records in their bucket', hint: 'keep tieredStorage.url' }
  }
  if (before.site && before.site !== after.site) {
    return { reason: 'a broker cannot change its site', hint: `keep broker.site at ${before.site}` }
  }
  if (readyCount === 0 || !restarts || !(Math.abs(after.securityStep - before.securityStep) > 1)) return null
  return {
    reason: 'restarted brokers could not connect to the others, because their security differs',
    hint: 'keep security.enabled, or pass through each security.migrationStep (docs/kubernetes.md)',
  }
}

/** Pods that disagree for long belong to different clusters. */
function checkAgreement(pods) {
  const lists = new Set(pods.flatMap(({ brokerIds }) => brokerIds?.toSorted().join(', ') ?? []))
  if (lists.size <= 1) return null
  return {
    reason: `the pods report different members of the cluster: ${[...lists].join('; ')}`,
    hint: 'run `stratalog doctor`; a pod that has lost its volume may have created a second cluster',
    mayPass: true,
  }
}

/**
 * A cluster that requires authentication does not reveal its level. There the first restarted broker exits instead,
 * which stops the rolling update.
 */
async function checkFeatureLevel(pods) {
  const pod = pods.find(({ serves }) => serves)
  if (pod === undefined) return null
  const level = await probe(addressOf(pod.id), 'v1/cluster', PROBE_TIMEOUT_MS)
    .then(({ text }) => JSON.parse(text).featureLevel)
    .catch(() => undefined)
  if (level === undefined) {
    console.error(`warning: the feature level was not checked, because ${podNames([pod.id])} does not report it`)
    return null
  }
  if (level < FEATURE_LEVELS.min) {
    const command = `stratalog cluster upgrade ${clientOptions}`.trim()
    return {
      reason: `the cluster is at feature level ${level}, and this release needs level ${FEATURE_LEVELS.min}`,
      hint: `with release 0.6.0 on all pods, first run: kubectl exec --namespace ${namespace} ${name}-0 -- ${command}`,
    }
  }
  if (level <= FEATURE_LEVELS.max) return null
  return {
    reason: `the cluster is at feature level ${level}, and this release supports only up to ${FEATURE_LEVELS.max}`,
    hint: 'keep the current image: a feature level cannot be lowered',
  }
}

function addressOf(id) {
  return `${name}-${id}.${name}-brokers.${namespace}.svc:9400`
}

function inspectAll(firstId, count) {
  return Promise.all(Array.from({ length: count }, (_, index) => inspect(firstId + index)))
}

/** Returns why the pod is unavailable as `problem`, or null, and whether its broker serves clients. */
async function inspect(id) {
  const address = addressOf(id)
  try {
    const ready = await probe(address, 'readyz', PROBE_TIMEOUT_MS)
    if (ready.status !== 200) return { id, problem: 'is not ready', serves: false }
    const { status, text } = await probe(address, 'readyz/replicas?recheck=true', PROBE_TIMEOUT_MS)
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
  if (removed.length === 0) return null
  if (members === undefined) {
    const reason = 'no broker can confirm that the pods to remove have left the cluster'
    const hint = `keep replicas at ${oldCount} until the cluster is available`
    return { reason, hint, mayPass: readyCount > 0 }
  }
  return refuseRemoval(removed.map(({ id }) => id).filter((id) => members.includes(id)))
}

function refuseRemoval(ids) {
  if (ids.length === 0) return null
  if (newCount < INTERNAL_REPLICA_COUNT && newCount + ids.length >= INTERNAL_REPLICA_COUNT) {
    return {
      reason: `a cluster cannot shrink below ${INTERNAL_REPLICA_COUNT} brokers, because its internal topics keep their replicas`,
      hint: `keep replicas at ${INTERNAL_REPLICA_COUNT} or more, or restore a backup into a smaller release`,
    }
  }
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
function checkRestarts(pods, members) {
  if (!restarts || !pods.some(({ serves }) => serves)) return null
  const lastId = Math.min(oldCount, newCount) - 1
  const unavailable = pods.filter(({ id, problem }) => id < lastId && problem !== null)
  if (unavailable.length === 0) return null
  const problems = unavailable.map(({ id, problem }) => `${name}-${id} ${problem}`).join(', and ')
  return {
    reason: `it would stop ${name}-${lastId} while ${problems}`,
    hint: adviceFor(unavailable, members),
    mayPass: true,
  }
}

function adviceFor(unavailable, members) {
  if (plan.wasInMaintenance) return 'first end the maintenance with the values from before it'
  const left = unavailable.find(({ id }) => members !== undefined && !members.includes(id))
  if (left === undefined) return 'retry the upgrade when all pods are ready'
  const pod = `${name}-${left.id}`
  const command = `kubectl delete --namespace ${namespace} pvc/data-${pod} pod/${pod}`
  return `broker ${left.id} is not in the cluster; if it was decommissioned, give it an empty volume: ${command}`
}

function podNames(ids) {
  return ids.map((id) => `${name}-${id}`).join(', ')
}
