/** Runs the containers of one pod from a built image, in Linux namespaces. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Container, type PodTemplate, runTool, type Strings } from '../chart.ts'
import { expand } from '../pods.ts'
import { API_PORT, BRIDGE, HOST_ADDRESS } from './control-plane.ts'
import type { Image } from './images.ts'

export interface Pod extends PodTemplate {
  readonly metadata: PodTemplate['metadata'] & {
    readonly name: string
    readonly namespace: string
    readonly uid: string
    readonly deletionTimestamp?: string
  }
  readonly spec: PodTemplate['spec'] & { readonly restartPolicy: string; readonly serviceAccountName: string }
  readonly status: { readonly conditions?: readonly { readonly type: string; readonly status: string }[] }
}

let addressCount = 1

export class PodProcess implements Disposable {
  readonly address: string
  readonly #pod: Pod
  readonly #node: string
  /** Keeps the network namespace alive. */
  readonly #holder: ChildProcess
  #container: ChildProcess | null = null

  private constructor(pod: Pod, node: string) {
    this.#pod = pod
    this.#node = node
    this.address = `10.77.0.${++addressCount}`
    this.#holder = spawn('unshare', ['--net', 'sh', '-c', 'echo; exec cat'])
  }

  static async create(pod: Pod, node: string): Promise<PodProcess> {
    const created = new PodProcess(pod, node)
    const { pid, stdout } = created.#holder
    await once(stdout!, 'data')
    runTool('ip', [
      'link',
      'add',
      `veth${pid}`,
      'up',
      'master',
      BRIDGE,
      'type',
      'veth',
      'peer',
      'name',
      'eth0',
      'netns',
      `${pid}`,
    ])
    const commands = `address add ${created.address}/16 dev eth0\nlink set eth0 up\nlink set lo up`
    runTool('nsenter', [`--net=/proc/${pid}/ns/net`, 'ip', '-batch', '-'], commands)
    return created
  }

  /**
   * Runs a container with a read-only root and no capabilities. Resolves with its exit status.
   * @param directories the directory of each volume.
   */
  async run(container: Container, { root, config }: Image, directories: Strings, logFile: string): Promise<number> {
    const environment = this.#environmentOf(container, config.Env)
    const command = [...(container.command ?? config.Entrypoint), ...(container.args ?? [])]
    const mounts = container.volumeMounts.map(({ name, mountPath }) => {
      const target = join(root, mountPath.replace(/^\/var\/run/, '/run'))
      mkdirSync(target, { recursive: true })
      return `mount --bind ${directories[name]} ${target}`
    })
    const files = ['/etc/hosts', '/etc/resolv.conf']
    for (const file of files) appendFileSync(join(root, file), '')
    const { runAsUser, runAsGroup } = this.#pod.spec.securityContext
    const user = `--reuid ${runAsUser} --regid ${runAsGroup} --clear-groups --no-new-privs --bounding-set=-all`
    const script = [
      `hostname ${this.#pod.metadata.name}`,
      `mount --bind -o ro ${root} ${root}`,
      `mount -t proc proc ${root}/proc`,
      ...['/dev', ...files].map((path) => `mount --bind ${path} ${root}${path}`),
      ...mounts,
      `exec chroot ${root} setpriv ${user} env -i -C ${config.WorkingDir} "$@"`,
    ].join(' && ')
    const words = [
      ...Object.entries(environment).map((pair) => pair.join('=')),
      ...command.map((word) => expand(word, environment)),
    ]
    const namespaces = [`--net=/proc/${this.#holder.pid}/ns/net`, 'unshare', '--mount', '--uts', '--pid', '--fork']
    const child = spawn('nsenter', [...namespaces, 'sh', '-c', script, 'sh', ...words])
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => appendFileSync(logFile, chunk))
    this.#container = child
    const [status] = await once(child, 'close')
    this.#container = null
    return status ?? 137
  }

  /** Signals the first process of the container that is running, if any. */
  signal(signal: NodeJS.Signals): void {
    const pid = this.#container?.pid
    try {
      if (pid !== undefined)
        process.kill(Number(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8')) || pid, signal)
    } catch {
      // It has just exited.
    }
  }

  [Symbol.dispose](): void {
    this.signal('SIGKILL')
    this.#holder.kill()
  }

  #environmentOf({ env }: Container, imageVariables: readonly string[]): Strings {
    const { name, namespace, labels } = this.#pod.metadata
    const fields: Strings = { 'metadata.name': name, 'metadata.namespace': namespace, 'spec.nodeName': this.#node }
    const environment: Record<string, string> = {
      ...Object.fromEntries(imageVariables.map((variable) => variable.split(/=(.*)/))),
      KUBERNETES_SERVICE_HOST: HOST_ADDRESS,
      KUBERNETES_SERVICE_PORT: String(API_PORT),
    }
    for (const { name: variable, value, valueFrom } of env) {
      const path = valueFrom?.fieldRef?.fieldPath ?? ''
      environment[variable] =
        value === undefined ? (fields[path] ?? labels[path.split("'")[1]!] ?? '') : expand(value, environment)
    }
    return environment
  }
}
