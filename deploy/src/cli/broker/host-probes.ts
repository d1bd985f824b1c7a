/** Combines the metrics and the readiness of a host's processes. */
import type { HostProbes } from '@stratalog/broker'
import type { SupervisedBroker } from './supervised-broker.ts'

export function hostProbes(brokers: readonly SupervisedBroker[]): HostProbes {
  return {
    async readMetrics(format) {
      const results = await Promise.all(
        brokers.map(async ({ brokerId, process }) => {
          const metrics = await process?.probes.readMetrics(format).catch(() => undefined)
          return metrics === undefined ? [] : { brokerId, ...metrics }
        }),
      )
      const found = results.flat()
      return { contentType: found[0]?.contentType ?? 'text/plain', text: mergeMetrics(found) }
    },
    async notReadyReason() {
      const reasons = await Promise.all(
        brokers.map(async ({ brokerId, process, isRemoved }) => {
          if (isRemoved) return []
          const reason = await (process?.probes.notReadyReason().catch(() => 'it does not respond') ??
            'it is not running')
          return reason === null ? [] : `broker ${brokerId} of this host is not ready: ${reason}`
        }),
      )
      return reasons.flat().join('; ') || null
    },
  }
}

/** Labels each sample with its broker, and keeps the samples of a metric together, as both formats require. */
export function mergeMetrics(expositions: readonly { readonly brokerId: number; readonly text: string }[]): string {
  const families = new Map<string, string[]>()
  let ending = ''
  for (const { brokerId, text } of expositions) {
    let lines: string[] = []
    let isNew = false
    for (const line of text.split('\n')) {
      if (line.startsWith('# HELP ')) {
        const name = line.split(' ', 3)[2]!
        isNew = !families.has(name)
        if (isNew) families.set(name, [])
        lines = families.get(name)!
      }
      if (line === '# EOF') ending = '# EOF\n'
      else if (line.startsWith('#')) lines.push(...(isNew ? [line] : []))
      else if (line !== '') lines.push(withBroker(line, brokerId))
    }
  }
  return `${[...families.values()].flat().join('\n')}\n${ending}`
}

function withBroker(sample: string, brokerId: number): string {
  if (/^\w+\{(?:[^"]*"(?:[^"\\]|\\.)*",)*broker="/.test(sample)) return sample
  return sample.replace(/[{ ]/, (next) => `{broker="${brokerId}"${next === '{' ? ',' : '} '}`)
}
