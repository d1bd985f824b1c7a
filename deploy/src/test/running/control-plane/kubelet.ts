/**
 * Stands in for the scheduler, the kubelets and DNS: runs the pods of a real API server, probes them, and reports their
 * state. Pod N runs on node N. It overwrites /etc/hosts, so it needs its own mount namespace.
 */
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer, type Server } from 'node:https'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Container, runTool, type Strings, type Volume } from '../chart.ts'
import { downwardFiles } from '../pods.ts'
import { type ControlPlane, HOST_ADDRESS } from './control-plane.ts'
import type { Image } from './images.ts'
import { type Pod, PodProcess } from './pod-process.ts'

const NODE_COUNT = 5
const LOG_PORT = 10_250
/** Shorter than the periods of the chart, so that a pod is ready as early as it can be. */
const POLL_MS = 500
const RESTART_DELAY_MS = 5000
/** The file of names keeps this size, so that no reader finds it truncated. */
const HOSTS_BYTES = 4096

interface Running {
  readonly pod: Pod
  process: PodProcess | null
  isDeleted: boolean
  isReady: boolean
}

export class Kubelet implements Disposable {
  /** The names of pods that stay pending. */
  readonly pending: Set<string> = new Set()
  /** Runs before a deleted pod is stopped. */
  beforeStop: (pod: Pod) => Promise<void> = async () => {}
  readonly #plane: ControlPlane
  readonly #images: Readonly<Record<string, Image>>
  readonly #directory: string
  readonly #pods = new Map<string, Running>()
  readonly #logServer: Server
  #isStopped = false

  /** @param images by name. */
  constructor(plane: ControlPlane, images: Readonly<Record<string, Image>>, directory: string) {
    this.#plane = plane
    this.#images = images
    this.#directory = directory
    for (const [name, content] of Object.entries({ hosts: '', 'resolv.conf': 'nameserver 127.0.0.1\n' })) {
      writeFileSync(join(directory, name), content)
      runTool('mount', ['--bind', join(directory, name), `/etc/${name}`])
    }
    this.#logServer = createServer(plane.tls, ({ url = '' }, response) => {
      const [, , namespace = '', name = ''] = url.split('/')
      response.end(readFileSync(this.#logFile({ namespace, name })))
    }).listen(LOG_PORT, HOST_ADDRESS)
  }

  /** Runs until it is disposed of. */
  async run(): Promise<void> {
    const status = {
      addresses: [{ type: 'InternalIP', address: HOST_ADDRESS }],
      daemonEndpoints: { kubeletEndpoint: { Port: LOG_PORT } },
    }
    for (let id = 0; id < NODE_COUNT; id++) {
      const metadata = { name: `node-${id}`, labels: { 'topology.kubernetes.io/zone': `zone-${id % 3}` } }
      await this.#plane.call('POST', 'nodes', { metadata, status })
    }
    for (; !this.#isStopped; await sleep(POLL_MS)) {
      const { items } = (await this.#plane.call<{ items: Pod[] }>('GET', 'pods'))!
      for (const pod of items) if (!this.#pods.has(pod.metadata.uid)) void this.#manage(pod)
      for (const [uid, running] of this.#pods) {
        const isKept = items.some(({ metadata }) => metadata.uid === uid && metadata.deletionTimestamp === undefined)
        if (!isKept && !running.isDeleted) void this.#stop(running)
      }
    }
  }

  /** The names of the pods in a namespace whose containers may be serving. */
  runningNames(namespace: string): string[] {
    const running = [...this.#pods.values()].filter(({ process, isDeleted }) => process !== null && !isDeleted)
    return running.filter(({ pod }) => pod.metadata.namespace === namespace).map(({ pod }) => pod.metadata.name)
  }

  [Symbol.dispose](): void {
    this.#isStopped = true
    this.#logServer.close()
    for (const { process } of this.#pods.values()) process?.[Symbol.dispose]()
  }

  async #stop(running: Running): Promise<void> {
    running.isDeleted = true
    if (running.process !== null) await this.beforeStop(running.pod)
    const killAtMs = performance.now() + 1000 * running.pod.spec.terminationGracePeriodSeconds
    running.process?.signal('SIGTERM')
    while (running.process !== null && performance.now() < killAtMs) await sleep(POLL_MS)
    running.process?.signal('SIGKILL')
  }

  async #manage(pod: Pod): Promise<void> {
    const { name, uid, labels } = pod.metadata
    const running: Running = { pod, process: null, isDeleted: false, isReady: false }
    this.#pods.set(uid, running)
    let directories: Strings | null = null
    while (!running.isDeleted && directories === null) {
      directories = this.pending.has(name) ? null : await this.#volumesOf(pod)
      if (directories === null) await sleep(POLL_MS)
    }
    if (directories !== null) {
      const node = `node-${labels['apps.kubernetes.io/pod-index'] ?? 0}`
      await this.#plane.call('POST', `${pathOf(pod)}/binding`, { metadata: { name, uid }, target: { name: node } })
      using process = await PodProcess.create(pod, node)
      running.process = process
      this.#publishNames()
      await this.#runContainers(running, directories)
      running.process = null
      this.#publishNames()
    }
    while (!running.isDeleted) await sleep(POLL_MS)
    await this.#plane.call('DELETE', pathOf(pod), { gracePeriodSeconds: 0, preconditions: { uid } })
  }

  async #runContainers(running: Running, directories: Strings): Promise<void> {
    const { spec, metadata } = running.pod
    const run = (container: Container): Promise<number> =>
      running.process!.run(container, this.#images[container.image]!, directories, this.#logFile(metadata))
    const delayRestart = async (): Promise<void> => {
      for (let ms = 0; ms < RESTART_DELAY_MS && !running.isDeleted; ms += POLL_MS) await sleep(POLL_MS)
    }
    await this.#report(running, false)
    for (const container of spec.initContainers ?? [])
      while (!running.isDeleted && (await run(container)) !== 0) await delayRestart()
    for (const [container] = spec.containers; !running.isDeleted; await delayRestart()) {
      const exited = run(container)
      let status: number | null = null
      for (; status === null; status = await Promise.race([exited, sleep(POLL_MS, null)])) {
        const isReady = await probe(running, container)
        if (isReady !== running.isReady) await this.#report(running, isReady)
      }
      if (spec.restartPolicy === 'Never')
        return await this.#report(running, false, status === 0 ? 'Succeeded' : 'Failed')
      await this.#report(running, false)
    }
  }

  async #report(running: Running, isReady: boolean, phase = 'Running'): Promise<void> {
    running.isReady = isReady
    const conditions = [{ type: 'Ready', status: isReady ? 'True' : 'False', lastTransitionTime: new Date() }]
    const { uid } = running.pod.metadata
    await this.#plane.call('PATCH', `${pathOf(running.pod)}/status`, {
      metadata: { uid },
      status: { phase, conditions },
    })
  }

  /** Returns the directory of each volume, or null while a source is missing. */
  async #volumesOf(pod: Pod): Promise<Strings | null> {
    const directories: Record<string, string> = {}
    for (const volume of pod.spec.volumes) {
      const source = await this.#sourceOf(pod, volume)
      if (source === null) return null
      const directory = join(this.#directory, 'volumes', source.id)
      mkdirSync(directory, { recursive: true })
      chmodSync(directory, 0o777)
      for (const [path, text] of Object.entries(source.files)) writeFileSync(join(directory, path), text)
      directories[volume.name] = directory
    }
    return directories
  }

  async #sourceOf(pod: Pod, volume: Volume): Promise<{ id: string; files: Strings } | null> {
    const namespace = `namespaces/${pod.metadata.namespace}`
    const id = `${pod.metadata.uid}-${volume.name}`
    if (volume.persistentVolumeClaim) {
      const path = `${namespace}/persistentvolumeclaims/${volume.persistentVolumeClaim.claimName}`
      const claim = await this.#plane.call<Pick<Pod, 'metadata'>>('GET', path)
      return claim === null || claim.metadata.deletionTimestamp ? null : { id: claim.metadata.uid, files: {} }
    }
    if (volume.configMap) {
      const map = await this.#plane.call<{ data: Strings }>('GET', `${namespace}/configmaps/${volume.configMap.name}`)
      return map && { id, files: map.data }
    }
    if (!volume.projected) return { id, files: downwardFiles(volume, pod) ?? {} }
    const path = `${namespace}/serviceaccounts/${pod.spec.serviceAccountName}/token`
    const issued = await this.#plane.call<{ status: { token: string } }>('POST', path, { spec: {} })
    return issued && { id, files: { token: issued.status.token, 'ca.crt': this.#plane.tls.cert } }
  }

  #publishNames(): void {
    const lines = [...this.#pods.values()].flatMap(({ process, pod: { metadata } }) =>
      process === null ? [] : `${process.address} ${metadata.name}.stratalog-brokers.${metadata.namespace}.svc\n`,
    )
    writeFileSync('/etc/hosts', `127.0.0.1 localhost\n${lines.join('')}`.padEnd(HOSTS_BYTES, '\n'), { flag: 'r+' })
  }

  #logFile({ namespace, name }: Pick<Pod['metadata'], 'namespace' | 'name'>): string {
    return join(this.#directory, `${namespace}-${name}.log`)
  }
}

function pathOf({ metadata: { namespace, name } }: Pod): string {
  return `namespaces/${namespace}/pods/${name}`
}

async function probe({ process }: Running, { readinessProbe }: Partial<Container>): Promise<boolean> {
  if (readinessProbe === undefined) return true
  const url = `http://${process!.address}:9400${readinessProbe.httpGet.path}`
  const response = await fetch(url, { signal: AbortSignal.timeout(5000) }).catch(() => null)
  await response?.body?.cancel()
  return response?.ok ?? false
}
