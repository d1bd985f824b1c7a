/** A Helm release in its own namespace, with a producer that verifies its records and a check of every majority. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { type Client, createClient } from '@stratalog/client'
import { createConsumer } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'
import { eventually, until } from '@stratalog/test-support'
import { CHART } from '../chart.ts'
import type { ControlPlane } from './control-plane.ts'
import type { Kubelet } from './kubelet.ts'
import type { Pod } from './pod-process.ts'

const TOPIC = 'orders'
const PARTITIONS = [0, 1, 2, 3, 4, 5]
const WAIT_MS = 300_000
/** With these, a broker needs about as long to catch up as it was away, and only readiness delays the next restart. */
const VALUES = [
  'minReadySeconds=0',
  'settings.replication.catch.up.bytes.per.second=120000',
  'settings.offsets.topic.partitions=3',
]
const RECORD = { valueBytes: 2000, pauseMs: 200 }

export class Release {
  readonly namespace: string
  /** The longest wait for an acknowledgement. */
  longestWriteMs = 0
  /** The number of pods that were stopped while a check of the majorities was possible. */
  checkedStopCount = 0
  /** Set while a scenario deliberately stops a second pod. */
  expectsOutage = false
  readonly #plane: ControlPlane
  readonly #kubelet: Kubelet
  readonly #client: Client
  /** The value at each acknowledged position. */
  readonly #acknowledged = new Map<string, string>()
  readonly #faults: string[] = []
  #writing: Promise<void> | null = null

  constructor(plane: ControlPlane, kubelet: Kubelet, namespace: string) {
    this.namespace = namespace
    this.#plane = plane
    this.#kubelet = kubelet
    this.#client = createClient({ bootstrap: this.bootstrap })
    kubelet.beforeStop = (pod) => this.#checkMajorities(pod)
  }

  get bootstrap(): string {
    return [0, 1, 2].map((id) => `stratalog-${id}.stratalog-brokers.${this.namespace}.svc:9400`).join()
  }

  /** Runs `helm` or `kubectl`. Rejects with its output. */
  async run(command: string): Promise<string> {
    const [tool = '', ...args] = command.split(' ')
    const options = ['--kubeconfig', this.#plane.kubeconfig, '--namespace', this.namespace]
    return (await promisify(execFile)(tool, [...args, ...options])).stdout
  }

  async install(values: readonly string[] = [], chart: string = CHART): Promise<void> {
    const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' }
    await this.#plane.call('POST', 'namespaces', { metadata: { name: this.namespace, labels } })
    await this.run(`helm install stratalog ${chart} --set ${[...VALUES, ...values].join()}`)
  }

  async upgrade(values: readonly string[] = [], flags = ''): Promise<void> {
    await this.run(`helm upgrade stratalog ${CHART} --set ${[...VALUES, ...values].join()} ${flags}`.trim())
  }

  /** Waits until exactly this many pods exist, all ready and of the newest revision. */
  async waitForRollout(count: number): Promise<void> {
    const isComplete = async (): Promise<boolean> => {
      const { metadata, status } = JSON.parse(await this.run('kubectl get statefulset stratalog --output json'))
      const counts = [status.replicas, status.readyReplicas, status.updatedReplicas]
      return status.observedGeneration === metadata.generation && counts.every((each) => each === count)
    }
    await until(async () => (await isComplete()) || sleep(1000, false), `a rollout of ${count} pods`, WAIT_MS)
  }

  pod(id: number): Promise<Pod | null> {
    return this.#plane.call('GET', `namespaces/${this.namespace}/pods/stratalog-${id}`)
  }

  /** @param formerUid a pod that must have been replaced. */
  async waitForPod(id: number, formerUid = ''): Promise<void> {
    const isReady = (pod: Pod | null): boolean =>
      pod?.metadata.uid !== formerUid &&
      (pod?.status.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') ?? false)
    await until(async () => isReady(await this.pod(id)) || sleep(200, false), `pod ${id}`, WAIT_MS)
  }

  /** Evicts a pod as soon as the disruption budget allows it, as a drain does. Returns its uid. */
  async evict(id: number): Promise<string> {
    const { name, uid } = (await this.pod(id))!.metadata
    const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } }
    const path = `namespaces/${this.namespace}/pods/${name}/eviction`
    await until(
      async () => (await this.#plane.call('POST', path, eviction)) !== null || sleep(200, false),
      name,
      WAIT_MS,
    )
    return uid
  }

  async startWriting(): Promise<void> {
    await eventually(() => this.#client.admin.createTopic({ name: TOPIC, partitionCount: PARTITIONS.length }))
    this.#writing = this.#write().catch((error: unknown) => void this.#faults.push(`a write has failed: ${error}`))
    await until(() => this.#acknowledged.size >= PARTITIONS.length, 'a record in each partition', WAIT_MS)
  }

  /** Verifies the records and the majorities, and uninstalls the release. Returns the number of records. */
  async finish(): Promise<number> {
    const writing = this.#writing
    this.#writing = null
    await writing
    assert.deepEqual(this.#faults, [])
    const partitions = await this.#client.admin.describePartitions({ topics: [TOPIC] })
    assert.deepEqual(
      partitions.map(({ replicas }) => replicas.length),
      PARTITIONS.map(() => 3),
    )
    const found = new Map<string, string>()
    const consumer = createConsumer(this.#client)
    const subscription = await consumer.assign({ topics: [TOPIC], from: 'earliest', until: 'end' })
    for await (const batch of subscription.batches())
      for (const { partition, offset, value } of batch) found.set(`${partition}@${offset}`, String(value).trim())
    assert.deepEqual(found, this.#acknowledged)
    await this.#client.close()
    await this.run('helm uninstall stratalog')
    return found.size
  }

  async #write(): Promise<void> {
    await using producer = createProducer(this.#client, { compression: 'none', deliveryTimeoutMs: WAIT_MS })
    for (let round = 0; round === 0 || this.#writing !== null; round++) {
      const startedMs = performance.now()
      const send = async (partition: number): Promise<void> => {
        const value = String(round).padEnd(RECORD.valueBytes)
        const { offset } = await producer.send({ topic: TOPIC, partition, value })
        this.#acknowledged.set(`${partition}@${offset}`, String(round))
      }
      await Promise.all(PARTITIONS.map(send))
      this.longestWriteMs = Math.max(this.longestWriteMs, Math.round(performance.now() - startedMs))
      await sleep(RECORD.pauseMs)
    }
  }

  /** Records a fault if a partition with three voters would have fewer than a majority in sync without the pod. */
  async #checkMajorities({ metadata: { name, namespace } }: Pod): Promise<void> {
    if (this.#writing === null || this.expectsOutage || namespace !== this.namespace || !/^stratalog-\d$/.test(name))
      return
    const remaining = this.#kubelet.runningNames(namespace)
    try {
      const partitions = await this.#client.admin.describePartitions({ includeInternal: true })
      for (const { topic, partition, replicas } of partitions) {
        // A leader knows its voters, so a replica that it reports as missing has not been added yet.
        const hasLeader = replicas.some(({ role }) => role === 'leader')
        const voters = replicas.filter(({ role }) => role !== 'learner' && (role !== 'missing' || !hasLeader))
        const inSync = voters.filter(
          ({ brokerId, caughtUp }) => caughtUp && remaining.includes(`stratalog-${brokerId}`),
        )
        if (voters.length >= 3 && 2 * inSync.length <= voters.length)
          this.#faults.push(`without ${name}, ${topic}-${partition} has no majority: ${JSON.stringify(replicas)}`)
      }
      this.checkedStopCount++
    } catch (error) {
      this.#faults.push(`the cluster is unavailable when ${name} stops: ${error}`)
    }
  }
}
