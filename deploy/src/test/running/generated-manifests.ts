/** Derives the kustomize manifests from the chart, and the chart's alert rules from deploy/monitoring. */
import { readFileSync } from 'node:fs'
import { isDeepStrictEqual } from 'node:util'
import { KUBERNETES_DIRECTORY, type Resource, renderChart, resourceOf, settingsFileOf } from './chart.ts'
import { formatYaml } from './yaml.ts'

/** The values that keep the behaviour of the manifests of release 0.3.0. */
const KUSTOMIZE_VALUES: object = {
  image: { tag: 'latest' },
  rack: { source: 'node' },
  serviceAccount: { create: false },
}

type Fields = Readonly<Record<string, unknown>>

/** Returns the contents by path within deploy/kubernetes. */
export function generatedFiles(): Record<string, string> {
  const resources = renderForKustomize({
    tableWriter: { enabled: true, envFrom: [{ secretRef: { name: 'stratalog-tables', optional: true } }] },
    monitoring: { serviceMonitor: true, job: 'stratalog-brokers' },
  })
  const header = (source: string): string => `# Generated from ${source}: UPDATE=1 npm test -- running/chart\n`
  const fileOf = (documents: readonly unknown[]): string => header('the chart') + formatYaml(documents)
  const ofKind = (kind: string): string => fileOf(resources.filter((resource) => resource.kind === kind))
  const { apiVersion, kind, metadata, spec } = resourceOf(resources, 'StatefulSet')
  const secured = resourceOf(renderForKustomize({ security: { enabled: true } }), 'StatefulSet')
  return {
    // Users append to this file, so it has the dotted keys of the documentation.
    'brokers/broker.toml':
      header('the chart') + settingsFileOf(renderChart(KUSTOMIZE_VALUES)).replaceAll(/^"(.*?)"/gm, '$1'),
    'brokers/disruption-budget.yaml': ofKind('PodDisruptionBudget'),
    'brokers/services.yaml': ofKind('Service'),
    'brokers/statefulset.yaml': ofKind('StatefulSet'),
    'monitored/service-monitor.yaml': ofKind('ServiceMonitor'),
    'secured/security.yaml': fileOf([
      { apiVersion, kind, metadata: { name: metadata.name }, spec: additions(spec, secured.spec) },
    ]),
    'tables/writers.yaml': ofKind('Deployment'),
    'chart/files/alerts.yml':
      header('deploy/monitoring') + readFileSync(`${KUBERNETES_DIRECTORY}../monitoring/alerts.yml`),
  }
}

/** Omits the namespace, and takes the settings from a ConfigMap, because kustomize takes care of both. */
function renderForKustomize(values: object): Resource[] {
  const text = JSON.stringify(renderChart({ ...KUSTOMIZE_VALUES, ...values }))
  return JSON.parse(text, (key, value) => {
    if (value?.downwardAPI !== undefined) return { name: value.name, configMap: { name: 'stratalog' } }
    return key === 'namespace' || key === 'annotations' ? undefined : value
  })
}

/** Returns the strategic merge patch that extends `base` to `wanted`. List items are matched by their names. */
function additions(base: unknown, wanted: unknown): unknown {
  if (typeof base !== 'object') return wanted
  if (Array.isArray(base)) {
    return (wanted as Fields[]).flatMap((item) => {
      const before = base.find(({ name }) => name === item['name'])
      return isDeepStrictEqual(before, item) ? [] : [{ name: item['name'], ...(additions(before, item) as Fields) }]
    })
  }
  const changed = Object.entries(wanted as Fields).filter(
    ([key, value]) => !isDeepStrictEqual((base as Fields)[key], value),
  )
  return Object.fromEntries(changed.map(([key, value]) => [key, additions((base as Fields)[key], value)]))
}
