/** Renders the Helm chart, and describes the parts of its resources that tests read. */
import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { missingTool } from '@stratalog/test-support'
import { parseYaml } from './yaml.ts'

export type Strings = Readonly<Record<string, string>>

export interface Container {
  readonly image: string
  readonly command?: readonly string[]
  readonly args?: readonly string[]
  readonly env: readonly {
    readonly name: string
    readonly value?: string
    readonly valueFrom?: {
      readonly fieldRef?: { readonly fieldPath: string }
      readonly secretKeyRef?: { readonly name: string; readonly key: string }
    }
  }[]
  readonly ports: readonly { readonly name: string; readonly containerPort: number }[]
  readonly readinessProbe: {
    readonly httpGet: { readonly path: string; readonly port: string; readonly scheme?: string }
  }
  readonly securityContext: Readonly<Record<string, unknown>>
  readonly volumeMounts: readonly { readonly name: string; readonly mountPath: string; readonly subPathExpr?: string }[]
}

export interface Volume {
  readonly name: string
  readonly configMap?: { readonly name: string }
  readonly secret?: {
    readonly secretName: string
    readonly items?: readonly { readonly key: string; readonly path: string }[]
  }
  readonly projected?: object
  readonly downwardAPI?: {
    readonly items: readonly { readonly path: string; readonly fieldRef: { readonly fieldPath: string } }[]
  }
  readonly persistentVolumeClaim?: { readonly claimName: string }
}

export interface PodTemplate {
  readonly metadata: { readonly labels: Strings; readonly annotations?: Strings }
  readonly spec: {
    readonly enableServiceLinks: boolean
    readonly terminationGracePeriodSeconds: number
    readonly securityContext: Readonly<Record<string, unknown>>
    readonly initContainers?: readonly Container[]
    readonly containers: readonly [Container]
    readonly volumes: readonly Volume[]
  }
}

/** The fields of all kinds together. */
export interface Resource {
  readonly apiVersion: string
  readonly kind: string
  readonly metadata: { readonly name: string }
  readonly data: Strings
  readonly spec: {
    readonly template: PodTemplate
    readonly jobTemplate: { readonly spec: { readonly template: PodTemplate } }
    readonly selector: Strings
    readonly ports: readonly { readonly targetPort: string; readonly nodePort?: number }[]
    readonly [field: string]: unknown
  }
}

export const KUBERNETES_DIRECTORY: string = fileURLToPath(new URL('../../../kubernetes/', import.meta.url))
export const CHART: string = `${KUBERNETES_DIRECTORY}chart`

export function toolSkipReason(...tools: string[]): string | false {
  const missing = tools.find((tool) => spawnSync('sh', ['-c', `command -v ${tool}`]).status !== 0)
  return missing !== undefined && missingTool(missing)
}

/** Returns the standard output. Throws with all output if the tool fails. */
export function runTool(tool: string, args: readonly string[], input = ''): string {
  const { status, stdout, stderr } = spawnSync(tool, args, { input, encoding: 'utf8' })
  if (status !== 0) throw new Error(stdout + stderr)
  return stdout
}

/** Renders the release `stratalog` in the namespace `default`, without a cluster. */
export function renderChart(values: object, kubeVersion = '1.35.0', flags: readonly string[] = []): Resource[] {
  const args = [
    'template',
    'stratalog',
    CHART,
    '--namespace',
    'default',
    '--kube-version',
    kubeVersion,
    '--values',
    '-',
    ...flags,
  ]
  return parseYaml(runTool('helm', args, JSON.stringify(values))).filter(Boolean) as Resource[]
}

export function resourceOf(resources: readonly Resource[], kind: string): Resource {
  return resources.find((resource) => resource.kind === kind)!
}

/** Returns the content of the brokers' `broker.toml`. */
export function settingsFileOf(resources: readonly Resource[]): string {
  return resourceOf(resources, 'StatefulSet').spec.template.metadata.annotations!['stratalog/broker.toml']!
}
