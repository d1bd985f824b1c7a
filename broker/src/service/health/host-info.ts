/** Information about this broker's process and host. Values that the operating system does not provide are 0. */
import { readdir, readFile } from 'node:fs/promises'
import { availableParallelism, totalmem } from 'node:os'
import type { DescribedSetting } from '../../config/described-setting.ts'
import { withoutUrlSecrets } from '../../config/url-secrets.ts'
import type { CertificateExpiry } from '../../runtime/certificate-files.ts'
import { threadPoolSize } from '../../runtime/thread-pool.ts'

export interface HostInfo {
  /** ms since 1970. */
  readonly nowMs: number
  readonly openFiles: number
  /** The process's limit on open files. */
  readonly openFilesMax: number
  readonly threadPoolSize: number
  readonly nodeVersion: string
  readonly platform: string
  readonly cpuCount: number
  readonly processMemoryBytes: number
  readonly hostMemoryBytes: number
  readonly certificates: readonly CertificateExpiry[]
  /** The settings that are set, with secrets redacted. */
  readonly settings: Readonly<Record<string, string>>
}

/** Stands for an unlimited number of open files. */
const UNLIMITED = 2 ** 32 - 1
const HIDDEN = '(hidden)'

export async function readHostInfo(
  nowMs: () => number,
  certificates: readonly CertificateExpiry[],
  settings: readonly DescribedSetting[],
): Promise<HostInfo> {
  const openFiles = await readdir('/proc/self/fd').then(({ length }) => length, zeroForUnknown)
  const limits = await readFile('/proc/self/limits', 'utf8').catch(() => '')
  const [, limit = '0'] = /^Max open files\s+(\S+)/m.exec(limits) ?? []
  return {
    openFiles,
    openFilesMax: limit === 'unlimited' ? UNLIMITED : Math.min(UNLIMITED, Number(limit)),
    threadPoolSize: threadPoolSize(),
    nodeVersion: process.version,
    platform: `${process.platform} ${process.arch}`,
    cpuCount: availableParallelism(),
    processMemoryBytes: process.memoryUsage.rss(),
    hostMemoryBytes: totalmem(),
    certificates: certificates.map(({ setting, expiresAtMs }) => ({ setting, expiresAtMs })),
    settings: shownSettings(settings),
    nowMs: nowMs(),
  }
}

/** Returns the non-default settings. Secrets are redacted, including credentials inside URLs. */
export function shownSettings(settings: readonly DescribedSetting[]): Record<string, string> {
  const nonDefault = settings.filter(({ source }) => source !== 'default')
  return Object.fromEntries(nonDefault.map(({ name, value }) => [name, withoutUrlSecrets(value ?? HIDDEN)]))
}

function zeroForUnknown(): number {
  return 0
}
