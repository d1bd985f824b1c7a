/** The manifests for Kubernetes: checked by its schemas, and run with the variables that its pods would have. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { get as getHttp } from 'node:http'
import { get as getHttps } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { missingTool, testRandom } from '@stratalog/test-support'
import { runCommand } from '../run-command.ts'
import {
  type EnvironmentVariable,
  environmentOf,
  KUBERNETES_DIRECTORY,
  mergedVariables,
  readStatefulSet,
} from './pods.ts'
import { readDockerfile } from './read-dockerfile.ts'
import { readYaml } from './read-yaml.ts'
import { BASE_ENVIRONMENT, Sandbox, sandboxSkipReason } from './sandbox.ts'

const random = testRandom('kubernetes')

const START_MS = 180_000
/** The default of `shutdown.grace.ms`. */
const SHUTDOWN_GRACE_MS = 10_000
const NAMESPACE = 'default'

const recipe = readDockerfile(new URL('../container/Dockerfile', KUBERNETES_DIRECTORY), BASE_ENVIRONMENT)
const brokers = readStatefulSet('brokers/statefulset.yaml')
const secured = readStatefulSet('secured/security.yaml')
const [container] = brokers.spec.template.spec.containers

const folder = fileURLToPath(KUBERNETES_DIRECTORY)

test('the manifests are valid for Kubernetes, both as written and as built by kustomize', (t) => {
  if (spawnSync('kubernetes-validate', ['--version']).status !== 0) return t.skip(missingTool('kubernetes-validate'))
  const work = mkdtempSync(join(tmpdir(), 'stratalog-kustomize-'))
  const files = ['services', 'disruption-budget', 'statefulset'].map((name) => join(folder, 'brokers', `${name}.yaml`))
  files.push(join(folder, 'tables', 'writers.yaml'))
  try {
    const hasKustomize = spawnSync('kubectl', ['kustomize', '--help']).status === 0
    for (const name of hasKustomize ? readdirSync(folder) : []) {
      const { status, stdout, stderr } = spawnSync('kubectl', ['kustomize', join(folder, name)], { encoding: 'utf8' })
      assert.equal(status, 0, stderr)
      files.push(join(work, `${name}.yaml`))
      writeFileSync(files.at(-1)!, stdout)
    }
    const { status, stdout, stderr } = spawnSync('kubernetes-validate', ['--strict', ...files], { encoding: 'utf8' })
    assert.equal(status, 0, stdout + stderr)
  } finally {
    rmSync(work, { recursive: true, force: true })
  }
})

test('services, disruption budget and pods match each other, and pods have few privileges', () => {
  const { serviceName, template, podManagementPolicy } = brokers.spec
  const services = readYaml(new URL('brokers/services.yaml', KUBERNETES_DIRECTORY)) as {
    metadata: { name: string }
    spec: { clusterIP?: string; publishNotReadyAddresses?: boolean; selector: object; ports: { targetPort: string }[] }
  }[]
  const headless = services.find(({ metadata }) => metadata.name === serviceName)!
  assert.deepEqual([headless.spec.clusterIP, headless.spec.publishNotReadyAddresses], ['None', true])
  assert.equal(podManagementPolicy, 'Parallel')
  const ports = new Set(container.ports.map(({ name }) => name))
  for (const { spec } of services) {
    assert.deepEqual(spec.selector, template.metadata.labels)
    for (const { targetPort } of spec.ports) assert.ok(ports.has(targetPort))
  }
  for (const probe of [container.startupProbe, container.livenessProbe, container.readinessProbe]) {
    assert.ok(ports.has(probe.httpGet.port))
  }
  // Else variables such as STRATALOG_PORT come from the service.
  assert.equal(template.spec.enableServiceLinks, false)
  const [uid, gid] = recipe.user.split(':').map(Number)
  const { runAsUser, runAsGroup, fsGroup, runAsNonRoot } = template.spec.securityContext
  assert.deepEqual([runAsUser, runAsGroup, fsGroup, runAsNonRoot], [uid, gid, gid, true])
  assert.equal(container.securityContext['readOnlyRootFilesystem'], true)
  assert.ok(container.volumeMounts.some(({ mountPath }) => mountPath === recipe.volume))
})

interface Pod {
  readonly sandbox: Sandbox
  readonly address: string
}

/** Each pod has an address of its own, all of them on the loopback interface. */
function addressesOf(count: number): readonly string[] {
  const [second, third] = [random.integer(1, 251), random.integer(1, 251)]
  return Array.from({ length: count }, (_, i) => `127.${second}.${third}.${i + 1}`)
}

function startPod(
  index: number,
  addresses: readonly string[],
  variables: readonly EnvironmentVariable[],
  files: Readonly<Record<string, string | Uint8Array>>,
): Pod {
  const { name } = brokers.metadata
  const hosts = addresses.map((address, i) => `${address} ${name}-${i}.${brokers.spec.serviceName}.${NAMESPACE}.svc`)
  const given = environmentOf(variables, {
    name: `${name}-${index}`,
    index,
    namespace: NAMESPACE,
    node: `node-${index}`,
  })
  const address = addresses[index]!
  // Pods listen on all of their own addresses, which these share.
  const listen = { STRATALOG_LISTEN: `${address}:9400`, STRATALOG_PEER__LISTEN: `${address}:9500` }
  const sandbox = new Sandbox({
    user: recipe.user,
    volume: recipe.volume,
    environment: { ...recipe.environment, ...given, ...listen },
    command: [recipe.command[0]!, ...container.args],
    files: {
      '/etc/hosts': `127.0.0.1 localhost\n${hosts.join('\n')}\n`,
      '/etc/stratalog/broker.toml': readFileSync(new URL('brokers/broker.toml', KUBERNETES_DIRECTORY)),
      ...files,
    },
    hasHostNetwork: true,
  })
  return { sandbox, address }
}

/** Asks as the kubelet does, which does not check certificates. */
function probe(address: string, isSecured: boolean): Promise<number> {
  const { path } = container.readinessProbe.httpGet
  const options = { host: address, port: 9400, path, agent: false, rejectUnauthorized: false, timeout: 5000 }
  return new Promise((resolve) => {
    const request = (isSecured ? getHttps : getHttp)(options, (response) => {
      response.resume()
      resolve(response.statusCode ?? 0)
    })
    request.once('timeout', () => request.destroy())
    request.once('error', () => resolve(0))
  })
}

async function untilReady(pods: readonly Pod[], isSecured = false): Promise<void> {
  const deadlineMs = performance.now() + START_MS
  for (const { sandbox, address } of pods) {
    while ((await probe(address, isSecured)) !== 200) {
      assert.ok(sandbox.process.exitCode === null && performance.now() < deadlineMs, sandbox.output)
      await pause(200)
    }
  }
}

test('three pods form a cluster, and a fourth joins it', async (t) => {
  const obstacle = sandboxSkipReason()
  if (obstacle !== null) return t.skip(obstacle)
  const addresses = addressesOf(4)
  const pods = [0, 1, 2].map((index) => startPod(index, addresses, container.env, {}))
  try {
    await untilReady(pods)
    pods.push(startPod(3, addresses, container.env, {}))
    await untilReady(pods)
    const { status, text } = pods[0]!.sandbox.run([
      'stratalog',
      'broker',
      'list',
      '--bootstrap',
      `${addresses[1]}:9400`,
    ])
    assert.equal(status, 0, text)
    for (const index of [0, 1, 2, 3]) {
      assert.match(
        text,
        new RegExp(`${index}  stratalog-${index}\\.stratalog-brokers\\.default\\.svc:9400  node-${index} .*running`),
      )
    }
    assert.equal(await pods[2]!.sandbox.stop('SIGTERM'), 0)
    assert.ok(SHUTDOWN_GRACE_MS < brokers.spec.template.spec.terminationGracePeriodSeconds * 1000)
  } finally {
    for (const { sandbox } of pods) sandbox[Symbol.dispose]()
  }
})

/** The files that the kubelet mounts into a pod from the Secret of a security directory. */
async function mountedFiles(dir: string, index: number): Promise<Record<string, Buffer>> {
  const { stdout, stderr, status } = await runCommand(['security', 'kubernetes-secret', '--dir', dir])
  assert.equal(status, 0, stderr)
  const { metadata, data } = JSON.parse(stdout.toString())
  const { containers, volumes } = secured.spec.template.spec
  const files = containers[0].volumeMounts.map(({ name, mountPath, subPathExpr }) => {
    assert.equal(volumes.find((volume) => volume.name === name)?.secret?.secretName, metadata.name)
    const key = subPathExpr?.replace('$(STRATALOG_BROKER__ID)', String(index)) ?? ''
    assert.ok(key.startsWith(`broker-${index}.`) && key in data, `${mountPath} must be one of this broker's own files`)
    return [mountPath, Buffer.from(data[key], 'base64')]
  })
  return Object.fromEntries(files)
}

test('secured pods mount only their own key, require authentication, and accept a fourth pod', async (t) => {
  const obstacle = sandboxSkipReason()
  if (obstacle !== null) return t.skip(obstacle)
  const variables = mergedVariables(container.env, secured.spec.template.spec.containers[0].env)
  const work = mkdtempSync(join(tmpdir(), 'stratalog-security-'))
  const host = (index: number): string => `stratalog-${index}.stratalog-brokers.default.svc`
  const named = (index: number): string[] => ['--broker', `${index}=${host(index)}:9400,stratalog`]
  const addresses = addressesOf(4)
  const pods: Pod[] = []
  try {
    const init = ['security', 'init', '--dir', work, '--cluster-id', 'stratalog']
    const made = await runCommand([...init, ...[0, 1, 2].flatMap(named)])
    assert.equal(made.status, 0, made.stderr)
    for (const index of [0, 1, 2]) pods.push(startPod(index, addresses, variables, await mountedFiles(work, index)))
    await untilReady(pods, true)
    await runCommand(['security', 'issue', '--dir', work, ...named(3)])
    pods.push(startPod(3, addresses, variables, await mountedFiles(work, 3)))
    await untilReady(pods, true)
    const list = ['stratalog', 'broker', 'list', '--bootstrap', `${host(1)}:9400`]
    const { sandbox } = pods[0]!
    assert.notEqual(sandbox.run(list).status, 0)
    const directory = '/etc/stratalog-security'
    const login = [
      '--login',
      'admin',
      '--password-file',
      `${directory}/admin.password`,
      '--tls-ca',
      `${directory}/ca.pem`,
    ]
    const { status, text } = sandbox.run([...list, ...login])
    assert.equal(status, 0, text)
    assert.equal(text.match(/running/g)?.length, 4, text)
    assert.equal(sandbox.run(recipe.healthCheck).status, 0)
  } finally {
    for (const { sandbox } of pods) sandbox[Symbol.dispose]()
    rmSync(work, { recursive: true, force: true })
  }
})
