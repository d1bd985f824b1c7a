/** Describes the conditions of a benchmark run: the machine, and the versions and settings of the compared systems. */
import type { FigureTable } from './figure-tables.ts'
import type { ContenderInfo, StoredRun } from './workload-run.ts'

const GIBIBYTE = 1024 ** 3

export function machineText({ at, machine, versions }: StoredRun): string {
  const { cpuCount, cpu, memoryBytes, kernel } = machine
  const memory = `${Math.round(memoryBytes / GIBIBYTE)} GiB`
  const version = `Stratalog ${versions.stratalog}${versions.commit === null ? '' : ` (${versions.commit})`}`
  return `${at.slice(0, 10)}, ${version}, Node ${versions.node}. ${cpuCount} cores of ${cpu}, ${memory}, Linux ${kernel}.`
}

/** Returns a note if the run used only a fraction of the workload's data, and null otherwise. */
export function scaledDownWarning({ scale, samples }: StoredRun): string | null {
  const rounds = Math.max(0, ...samples.map(({ round }) => round))
  if (scale >= 1) return null
  return `Reduced run: ${scale} of the workload's data, ${rounds} round${rounds === 1 ? '' : 's'}.`
}

export function settingsTable(contenders: readonly ContenderInfo[]): FigureTable {
  const rows = contenders.map(({ name, durabilityClass, title, version, settings }) => {
    const settingTexts = Object.entries(settings).map(([setting, value]) => `${setting}=${value}`)
    return [`${name} ${durabilityClass}`, `${title} ${version}`, settingTexts.join(', ')]
  })
  return { title: '', head: ['contender', 'version', 'settings'], rows }
}
