/** The Helm chart and the manifests that are generated from it, checked without running them. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { VERSION } from '@stratalog/proto'
import { temporaryDirectory } from '@stratalog/test-support'
import {
  CHART,
  KUBERNETES_DIRECTORY,
  type Resource,
  renderChart,
  resourceOf,
  runTool,
  settingsFileOf,
  toolSkipReason,
} from './chart.ts'
import { generatedFiles } from './generated-manifests.ts'
import { IMAGE } from './sandbox.ts'
import { formatYaml, parseYaml } from './yaml.ts'

const skip = toolSkipReason('helm', 'kustomize', 'kubernetes-validate')

const EVERYTHING = {
  fullnameOverride: 'kafka',
  image: { pullPolicy: 'Always' },
  imagePullSecrets: [{ name: 'registry' }],
  storage: { className: 'fast' },
  settings: { shutdown: { grace: { ms: 60_000 } }, 'topic.defaults.retention.bytes': 50_000_000_000 },
  security: { enabled: true },
  external: {
    enabled: true,
    host: 'b{id}.example',
    annotations: { hostname: 'b{id}.example' },
    loadBalancerSourceRanges: ['192.0.2.0/24'],
  },
  tieredStorage: { url: 's3://history/main' },
  serviceAccount: { annotations: { role: 'history' } },
  tableWriter: { enabled: true, userSecret: 'writer' },
  backup: { enabled: true, url: 's3://vault/main?credentials=aws&region=eu-west-1', args: ['--prune'] },
  monitoring: { serviceMonitor: true, rules: true, userSecret: 'prometheus', labels: { release: 'monitoring' } },
  podLabels: { team: 'data' },
  nodeSelector: { pool: 'logs' },
  tolerations: [{ key: 'logs', operator: 'Exists' }],
  extraEnv: [{ name: 'AWS_REGION', value: 'eu-west-1' }],
  extraVolumes: [{ name: 'keys', configMap: { name: 'keys' } }],
  extraVolumeMounts: [{ name: 'keys', mountPath: '/keys' }],
}

function kustomize(name: string): Resource[] {
  return parseYaml(runTool('kustomize', ['build', KUBERNETES_DIRECTORY + name])) as Resource[]
}

test('the generated files are current', { skip }, () => {
  for (const [path, text] of Object.entries(generatedFiles())) {
    if (process.env['UPDATE'] === '1') writeFileSync(KUBERNETES_DIRECTORY + path, text)
    assert.equal(
      readFileSync(KUBERNETES_DIRECTORY + path, 'utf8'),
      text,
      `${path} is outdated: run this test with UPDATE=1`,
    )
  }
  assert.ok(readFileSync(`${CHART}/Chart.yaml`, 'utf8').includes(`version: ${VERSION}\nappVersion: ${VERSION}\n`))
})

test("the chart passes Helm's linter, and its output and kustomize's match the schemas of Kubernetes", {
  skip,
}, (t) => {
  runTool('helm', ['lint', '--strict', CHART, '--values', '-'], JSON.stringify(EVERYTHING))
  const security = { enabled: true, sharedCertificateSecret: 'tls', adminPasswordSecret: 'admin' }
  const resources = [
    ...renderChart(EVERYTHING, '1.28.0', ['--is-upgrade']),
    ...renderChart({
      security,
      external: { enabled: true, type: 'NodePort' },
      backup: { enabled: true, claimName: 'b' },
    }),
    ...renderChart({ maintenance: true, tieredStorage: { url: 's3://history', credentialsSecret: 'keys' } }),
    ...['brokers', 'monitored', 'secured', 'tables'].flatMap(kustomize),
  ]
  const file = `${temporaryDirectory(t)}/all.yaml`
  writeFileSync(file, [...new Set(resources.map((resource) => formatYaml([resource])))].join('---\n'))
  runTool('kubernetes-validate', ['--strict', file])
})

test('the fields that Kubernetes cannot change are those of the released manifests', { skip }, () => {
  for (const resources of [kustomize('secured'), renderChart({})]) {
    const { metadata, spec } = resourceOf(resources, 'StatefulSet')
    assert.deepEqual(
      [metadata.name, spec['serviceName'], spec['podManagementPolicy']],
      ['stratalog', 'stratalog-brokers', 'Parallel'],
    )
    assert.deepEqual(spec.selector, { matchLabels: { 'app.kubernetes.io/name': 'stratalog' } })
    const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '100Gi' } } }
    assert.deepEqual(spec['volumeClaimTemplates'], [{ metadata: { name: 'data' }, spec: claim }])
  }
})

test("kustomize's secured pods have the variables, files and probes of the chart's", { skip }, () => {
  const partsOf = (resources: Resource[]): unknown[] => {
    const [{ env, volumeMounts, readinessProbe }] = resourceOf(resources, 'StatefulSet').spec.template.spec.containers
    return [new Set(env), new Set(volumeMounts), readinessProbe]
  }
  assert.deepEqual(
    partsOf(kustomize('secured')),
    partsOf(renderChart({ security: { enabled: true }, rack: { source: 'node' } })),
  )
})

test('services select only brokers, pods have few privileges, and settings keep their values', { skip }, () => {
  const resources = renderChart(EVERYTHING)
  const brokers = resourceOf(resources, 'StatefulSet').spec.template
  const pods = [
    brokers,
    resourceOf(resources, 'Deployment').spec.template,
    resourceOf(resources, 'CronJob').spec.jobTemplate.spec.template,
  ]
  const label = 'app.kubernetes.io/name'
  for (const { spec } of resources.filter(({ kind }) => kind === 'Service')) {
    assert.deepEqual(
      pods.filter(({ metadata }) => metadata.labels[label] === spec.selector[label]),
      [brokers],
    )
    for (const { targetPort } of spec.ports)
      assert.ok(brokers.spec.containers[0].ports.some(({ name }) => name === targetPort))
    if (spec['clusterIP'] === 'None') assert.equal(spec['publishNotReadyAddresses'], true)
  }
  for (const { spec } of pods) {
    const { runAsUser, runAsGroup, fsGroup, runAsNonRoot } = spec.securityContext
    assert.deepEqual([`${runAsUser}:${runAsGroup}`, fsGroup, runAsNonRoot], [IMAGE.user, runAsGroup, true])
    assert.equal(spec.enableServiceLinks, false)
    assert.equal(spec.containers[0].securityContext['readOnlyRootFilesystem'], true)
  }
  assert.equal(brokers.spec.terminationGracePeriodSeconds, 80)
  assert.match(settingsFileOf(resources), /^"topic.defaults.retention.bytes" = 50000000000$/m)
})

test('a change of the settings restarts the brokers, and another number of replicas does not', { skip }, () => {
  const podOf = (values: object): unknown =>
    resourceOf(renderChart({ ...EVERYTHING, ...values }), 'StatefulSet').spec.template
  assert.deepEqual(podOf({ replicas: 5 }), podOf({}))
  assert.notDeepEqual(podOf({ settings: { ...EVERYTHING.settings, 'log.level': 'debug' } }), podOf({}))
})

test('invalid values are errors that name them', { skip }, () => {
  const cases: [object, RegExp][] = [
    [{ replicaCount: 5 }, /replicaCount/],
    [{ podLabels: { 'app.kubernetes.io/name': 'x' } }, /podLabels/],
    [{ settings: { 'tls.client.certificates': 'required' } }, /probes/],
    [{ image: { tag: '0.5.0' } }, /image\.tag must be release 0\.6\.0 or later/],
    [{ replicas: 1 }, /set controllers=1/],
    [{ controllers: 2 }, /controllers/],
    [{ controllers: 1 }, /need controllers=3/],
    [{ settings: { 'topic.defaults.max.compaction.lag.ms': 2 ** 63 } }, /quote it/],
    [{ fullnameOverride: 'a.b' }, /fullnameOverride/],
    [{ settings: { broker: { rack: 'a' } } }, /must not contain broker\.rack/],
    [{ settings: { auth: 'off' }, security: { enabled: true } }, /must not contain auth/],
    [{ security: { sharedCertificateSecret: 'tls' } }, /needs security\.enabled/],
    [{ external: { enabled: true, type: 'NodePort' } }, /external\.allowUnsecured/],
    [{ external: { enabled: true, allowUnsecured: true, host: 'one.example' } }, /external\.host/],
    [{ backup: { enabled: true } }, /backup\.url/],
    [{ monitoring: { serviceMonitor: true }, security: { enabled: true } }, /monitoring\.userSecret/],
  ]
  for (const [values, message] of cases) assert.throws(() => renderChart(values), message)
})

test('the check refuses a file that is neither in the image nor on a volume', { skip }, () => {
  const check = (path: string): string => {
    const resources = renderChart({ ...EVERYTHING, settings: { 'peer.tls.ca.file': path } })
    const { metadata, spec } = resourceOf(resources, 'Job').spec.template
    assert.equal(metadata.annotations!['sidecar.istio.io/nativeSidecar'], 'true')
    return spec.containers[0]!.command!.at(-1)!
  }
  assert.deepEqual(JSON.parse(check('/keys/ca.pem')).imageFiles, {})
  const script = `${KUBERNETES_DIRECTORY}../bin/upgrade-check.mjs`
  const { status, stderr } = spawnSync(process.execPath, [script, check('/keystore/ca.pem')], { encoding: 'utf8' })
  assert.equal(status, 1)
  assert.match(stderr, /peer.tls.ca.file is .keystore.ca.pem, which is neither in the image nor on a volume/)
})
