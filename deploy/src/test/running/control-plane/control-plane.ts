/** Runs etcd, the API server and the controller manager of a Kubernetes release. It needs its own network namespace. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { request } from 'node:https'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { until } from '@stratalog/test-support'
import { runTool } from '../chart.ts'
import { START_MS } from '../sandbox.ts'
import { CACHE } from './images.ts'

/** The address of the API server and of every node, on the bridge of the pods. */
export const HOST_ADDRESS = '10.77.0.1'
export const BRIDGE = 'pods'
export const API_PORT = 6443
const TOKEN = 'administrator'
const CONTROLLERS = 'statefulset,disruption,serviceaccount,root-ca-cert-publisher,pvc-protection,garbagecollector,job'

/** Returns the directory of the programs. */
export function installKubernetes(version: string): string {
  const prefix = join(CACHE, version)
  const packages = [`kubernetes-server=${version}`, `kubernetes-client=${version}`, 'etcd']
  if (!existsSync(join(prefix, 'bin/kubectl')))
    runTool('micromamba', ['create', '--quiet', '--yes', '--prefix', prefix, '--channel', 'conda-forge', ...packages])
  return join(prefix, 'bin')
}

export class ControlPlane implements Disposable {
  readonly kubeconfig: string
  /** The self-signed certificate of the API server and the kubelet. */
  readonly tls: { readonly cert: string; readonly key: string }
  readonly #directory: string
  readonly #processes: ChildProcess[] = []

  private constructor(directory: string) {
    this.#directory = directory
    this.kubeconfig = join(directory, 'kubeconfig')
    const [cert, key] = [join(directory, 'cert.pem'), join(directory, 'key.pem')]
    const subject = ['-subj', '/CN=api', '-addext', `subjectAltName=IP:${HOST_ADDRESS},IP:127.0.0.1`]
    runTool('openssl', ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-keyout', key, '-out', cert, ...subject])
    this.tls = { cert: readFileSync(cert, 'utf8'), key: readFileSync(key, 'utf8') }
    writeFileSync(join(directory, 'tokens.csv'), `${TOKEN},admin,admin,system:masters\n`)
    const config = {
      'current-context': 'test',
      contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
      clusters: [
        { name: 'test', cluster: { server: `https://${HOST_ADDRESS}:${API_PORT}`, 'certificate-authority': cert } },
      ],
      users: [{ name: 'test', user: { token: TOKEN } }],
    }
    writeFileSync(this.kubeconfig, JSON.stringify({ apiVersion: 'v1', kind: 'Config', ...config }), { mode: 0o600 })
  }

  /** The programs must be on `PATH`. Their logs are written to the directory. */
  static async start(directory: string): Promise<ControlPlane> {
    mkdirSync(directory, { recursive: true })
    const bridge = `link add ${BRIDGE} address 02:00:00:00:00:01 up type bridge`
    runTool('ip', ['-batch', '-'], `link set lo up\n${bridge}\naddress add ${HOST_ADDRESS}/16 dev ${BRIDGE}`)
    const plane = new ControlPlane(directory)
    plane.#run('etcd', '--unsafe-no-fsync')
    plane.#run(
      'kube-apiserver',
      `--etcd-servers=http://127.0.0.1:2379 --advertise-address=${HOST_ADDRESS} --secure-port=${API_PORT}`,
      '--endpoint-reconciler-type=none --service-cluster-ip-range=10.78.0.0/24 --kubelet-preferred-address-types=InternalIP',
      '--tls-cert-file=cert.pem --tls-private-key-file=key.pem --token-auth-file=tokens.csv --authorization-mode=RBAC',
      '--service-account-issuer=test --service-account-key-file=key.pem --service-account-signing-key-file=key.pem',
    )
    await until(
      async () => (await plane.call('GET', 'namespaces/default').catch(() => null)) !== null,
      'the API server',
      START_MS,
    )
    const options = '--kubeconfig=kubeconfig --leader-elect=false --secure-port=0 --root-ca-file=cert.pem'
    plane.#run('kube-controller-manager', options, `--controllers=${CONTROLLERS}`)
    return plane
  }

  /** Calls the core API. Returns null if the request is refused. */
  async call<Result>(method: string, path: string, body?: object): Promise<Result | null> {
    const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json'
    const headers = { authorization: `Bearer ${TOKEN}`, 'content-type': type }
    const sent = request({
      host: HOST_ADDRESS,
      port: API_PORT,
      path: `/api/v1/${path}`,
      method,
      headers,
      ca: this.tls.cert,
    })
    // Without a length, Node sends the body of a DELETE unframed.
    const content = body === undefined ? '' : JSON.stringify(body)
    sent.setHeader('content-length', Buffer.byteLength(content))
    const [response] = (await once(sent.end(content), 'response')) as [IncomingMessage]
    const result = await text(response)
    return response.statusCode! < 300 ? JSON.parse(result) : null
  }

  [Symbol.dispose](): void {
    for (const each of this.#processes) each.kill('SIGKILL')
  }

  #run(program: string, ...options: string[]): void {
    const log = openSync(join(this.#directory, `${program}.log`), 'w')
    this.#processes.push(
      spawn(program, options.join(' ').split(' '), { cwd: this.#directory, stdio: ['ignore', log, log] }),
    )
  }
}
