/** Runs the pods of rendered resources in sandboxes, with the commands, variables and files that a kubelet gives them. */
import assert from 'node:assert/strict'
import {
  type Container,
  type PodTemplate,
  type Resource,
  renderChart,
  resourceOf,
  type Strings,
  type Volume,
} from './chart.ts'
import { IMAGE, type Sandbox, START_MS } from './sandbox.ts'
import { HOST, SandboxNetwork, type StartOptions } from './sandbox-network.ts'

/** The node of every pod that is not a broker. */
export const CLIENT_POD = 'client'
export const API_SERVER_PORT = 6443

export function brokerHost(id: number): string {
  return `stratalog-${id}.stratalog-brokers.default.svc`
}

/** Has room for four brokers. The bootstrap service resolves to the first. */
export function podNetwork(): Promise<SandboxNetwork> {
  const brokers = [0, 1, 2, 3].map((id) => [`stratalog-${id}`, [brokerHost(id), ...(id === 0 ? ['stratalog'] : [])]])
  return SandboxNetwork.create({ ...Object.fromEntries(brokers), [CLIENT_POD]: [] })
}

export class Pods {
  resources: readonly Resource[]
  /** The decoded data of each Secret, and of each projected volume, by name. */
  readonly secrets: Record<string, Strings> = {}
  readonly brokers: Sandbox[] = []
  readonly #network: SandboxNetwork

  constructor(network: SandboxNetwork, resources: readonly Resource[]) {
    this.#network = network
    this.resources = resources
  }

  /** Creates a broker's pod, in place of its present one. */
  async createBroker(id: number): Promise<Sandbox> {
    await this.brokers[id]?.stop()
    const { template } = resourceOf(this.resources, 'StatefulSet').spec
    const name = `stratalog-${id}`
    for (const container of template.spec.initContainers ?? []) {
      await this.#network.run(name, this.optionsOf(template, name, container))
    }
    this.brokers[id] = this.#network.start(name, this.optionsOf(template, name))
    return this.brokers[id]
  }

  /** Resolves when the readiness probes succeed. Like a kubelet, it does not verify certificates. */
  async startBrokers(...ids: number[]): Promise<void> {
    for (const id of ids) await this.createBroker(id)
    for (const id of ids) await this.brokers[id]!.waitForOutput('serves at')
    const { path, port, scheme = 'HTTP' } = this.#brokerContainer.readinessProbe.httpGet
    const urls = ids.map(
      (id) => `${scheme}://${this.#network.addressOf(`stratalog-${id}`)}:${this.#portOf(port)}${path}`,
    )
    const script = `const deadlineMs = Date.now() + ${START_MS}
      for (const url of process.argv.slice(1))
        while (!(await fetch(url)).ok) await timers.promises.setTimeout(200, assert.ok(Date.now() < deadlineMs, url))`
    await this.#network.run(HOST, {
      command: ['node', '-e', script, ...urls],
      environment: { NODE_TLS_REJECT_UNAUTHORIZED: '0' },
    })
  }

  async publishNodePorts(): Promise<void> {
    for (const { spec } of this.resources.filter((resource) => resource.spec?.['type'] === 'NodePort')) {
      const { nodePort, targetPort } = spec.ports[0]!
      const pod = spec.selector['statefulset.kubernetes.io/pod-name'] ?? 'stratalog-0'
      await this.#network.publish(nodePort!, pod, this.#portOf(targetPort))
    }
  }

  /** Runs the chart's check for an upgrade to these values, with a plan in place of what Helm would look up. */
  checkUpgrade(values: object, plan: object): Promise<string> {
    const job = renderChart(values, undefined, ['--is-upgrade']).findLast(({ kind }) => kind === 'Job')!
    const options = this.optionsOf(job.spec.template)
    const text = JSON.stringify({ ...JSON.parse(options.command.at(-1)!), waitMs: 0, ...plan })
    return this.#network.run(CLIENT_POD, { ...options, command: options.command.with(-1, text) })
  }

  /** Runs the pod of the backup job, or a shell script in such a pod. Returns its output. */
  runJob(script?: string): Promise<string> {
    const options = this.optionsOf(resourceOf(this.resources, 'CronJob').spec.jobTemplate.spec.template)
    return this.#network.run(
      CLIENT_POD,
      script === undefined ? options : { ...options, command: ['sh', '-ec', script] },
    )
  }

  optionsOf(
    template: PodTemplate,
    pod: string = CLIENT_POD,
    container: Container = template.spec.containers[0],
  ): StartOptions {
    const { spec } = template
    const environment = this.#environmentOf(container, pod)
    const files: Record<string, string> = {}
    const volumes: Record<string, string> = {}
    for (const { name, mountPath, subPathExpr } of container.volumeMounts) {
      const volume = spec.volumes.find((each) => each.name === name)
      assert.ok(volume !== undefined || name === 'data', `the volume ${name} is missing`)
      const contents = volume && (downwardFiles(volume, template) ?? this.#filesOf(volume))
      if (contents === undefined)
        volumes[mountPath] = this.#network.volume(volume?.persistentVolumeClaim?.claimName ?? `${name}-${pod}`)
      else if (subPathExpr !== undefined) files[mountPath] = contents[expand(subPathExpr, environment)]!
      else for (const [key, text] of Object.entries(contents)) files[`${mountPath}/${key}`] = text
    }
    const words = [...(container.command ?? IMAGE.command.slice(0, 1)), ...(container.args ?? [])]
    return { command: words.map((word) => expand(word, environment)), environment, files, volumes }
  }

  get #brokerContainer(): Container {
    return resourceOf(this.resources, 'StatefulSet').spec.template.spec.containers[0]
  }

  #portOf(name: string): number {
    return this.#brokerContainer.ports.find((port) => port.name === name)!.containerPort
  }

  /** Returns undefined for a writable volume. */
  #filesOf({ name, configMap, secret, projected }: Volume): Strings | undefined {
    if (configMap)
      return this.resources.find(({ kind, metadata }) => kind === 'ConfigMap' && metadata.name === configMap.name)!.data
    if (!secret && !projected) return undefined
    const data = this.secrets[secret?.secretName ?? name] ?? assert.fail(`the volume ${name} has no source`)
    return secret?.items ? Object.fromEntries(secret.items.map(({ key, path }) => [path, data[key]!])) : data
  }

  #environmentOf({ env }: Container, pod: string): Strings {
    const id = pod.slice(-1)
    const hostAddress = this.#network.addressOf(HOST)
    const fields: Strings = {
      'metadata.name': pod,
      'metadata.namespace': 'default',
      "metadata.labels['apps.kubernetes.io/pod-index']": id,
      "metadata.labels['topology.kubernetes.io/zone']": `zone-${id}`,
      'spec.nodeName': `node-${id}`,
      'status.hostIP': hostAddress,
    }
    const environment: Record<string, string> = {
      KUBERNETES_SERVICE_HOST: hostAddress,
      KUBERNETES_SERVICE_PORT: String(API_SERVER_PORT),
    }
    for (const { name, value, valueFrom: { fieldRef, secretKeyRef } = {} } of env) {
      const referenced = secretKeyRef
        ? this.secrets[secretKeyRef.name]?.[secretKeyRef.key]
        : fields[fieldRef?.fieldPath ?? '']
      environment[name] =
        value === undefined ? (referenced ?? assert.fail(`${name} has no source`)) : expand(value, environment)
    }
    return environment
  }
}

/** Returns undefined unless the volume holds annotations of its pod. */
export function downwardFiles({ downwardAPI }: Volume, { metadata }: PodTemplate): Strings | undefined {
  const textOf = (fieldPath: string): string => metadata.annotations![fieldPath.split("'")[1]!]!
  return (
    downwardAPI && Object.fromEntries(downwardAPI.items.map(({ path, fieldRef }) => [path, textOf(fieldRef.fieldPath)]))
  )
}

/** `$(NAME)` is expanded only if that variable is already defined, and `$$` is one dollar sign. */
export function expand(text: string, environment: Strings): string {
  return text.replaceAll(/\$\$|\$\((\w+)\)/g, (all, name?: string) =>
    name === undefined ? '$' : (environment[name] ?? all),
  )
}
