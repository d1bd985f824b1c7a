/** The StatefulSet of deploy/kubernetes, and the environment that Kubernetes gives each of its pods. */
import { readYaml } from './read-yaml.ts'

export interface EnvironmentVariable {
  readonly name: string
  readonly value?: string
  readonly valueFrom?: { readonly fieldRef: { readonly fieldPath: string } }
}

interface Probe {
  readonly httpGet: { readonly path: string; readonly port: string; readonly scheme?: string }
}

export interface BrokerContainer {
  readonly args: readonly string[]
  readonly env: readonly EnvironmentVariable[]
  readonly ports: readonly { readonly name: string; readonly containerPort: number }[]
  readonly startupProbe: Probe
  readonly livenessProbe: Probe
  readonly readinessProbe: Probe
  readonly securityContext: Readonly<Record<string, unknown>>
  readonly volumeMounts: readonly { readonly name: string; readonly mountPath: string; readonly subPathExpr?: string }[]
}

export interface StatefulSet {
  readonly metadata: { readonly name: string }
  readonly spec: {
    readonly serviceName: string
    readonly replicas: number
    readonly podManagementPolicy: string
    readonly template: {
      readonly metadata: { readonly labels: Readonly<Record<string, string>> }
      readonly spec: {
        readonly enableServiceLinks: boolean
        readonly terminationGracePeriodSeconds: number
        readonly securityContext: Readonly<Record<string, unknown>>
        readonly volumes: readonly { readonly name: string; readonly secret?: { readonly secretName: string } }[]
        readonly containers: readonly [BrokerContainer]
      }
    }
  }
}

export const KUBERNETES_DIRECTORY: URL = new URL('../../../kubernetes/', import.meta.url)

export function readStatefulSet(file: string): StatefulSet {
  return readYaml(new URL(file, KUBERNETES_DIRECTORY))[0] as StatefulSet
}

/** Merges like a strategic merge patch: the patch's entries come first, and each name occurs once. */
export function mergedVariables(
  base: readonly EnvironmentVariable[],
  patch: readonly EnvironmentVariable[],
): readonly EnvironmentVariable[] {
  return [...patch, ...base.filter(({ name }) => patch.every((other) => other.name !== name))]
}

/** Computes a pod's environment. `$(NAME)` is expanded only if that variable is defined earlier in the list. */
export function environmentOf(
  variables: readonly EnvironmentVariable[],
  pod: { readonly name: string; readonly index: number; readonly namespace: string; readonly node: string },
): Readonly<Record<string, string>> {
  const fields: Readonly<Record<string, string>> = {
    'metadata.name': pod.name,
    'metadata.namespace': pod.namespace,
    "metadata.labels['apps.kubernetes.io/pod-index']": String(pod.index),
    'spec.nodeName': pod.node,
  }
  const environment: Record<string, string> = {}
  for (const { name, value = '', valueFrom } of variables) {
    const field = valueFrom?.fieldRef.fieldPath
    if (field !== undefined && fields[field] === undefined) throw new Error(`pods have no field ${field}`)
    environment[name] =
      field === undefined
        ? value.replaceAll(/\$\((\w+)\)/g, (all, other: string) => environment[other] ?? all)
        : fields[field]!
  }
  return environment
}
