/** Determines how many files this process may have open. */

/** The limit to assume on Windows, which reports none. It is the limit of the C runtime. */
const UNREPORTED_LIMIT = 8192

let limit: number | undefined

/** Returns the soft limit on open files; infinite if there is none. The first call takes several milliseconds. */
export function openFilesLimit(): number {
  limit ??= readLimit()
  return limit
}

function readLimit(): number {
  // Otherwise the report looks up the host names of all open sockets, on the main thread.
  const report = process.report as NodeJS.ProcessReport & { excludeNetwork?: boolean }
  const { excludeNetwork = false } = report
  report.excludeNetwork = true
  const { userLimits } = report.getReport() as { userLimits?: { open_files?: { soft: number | string } } }
  report.excludeNetwork = excludeNetwork
  const soft = userLimits?.open_files?.soft ?? UNREPORTED_LIMIT
  return typeof soft === 'number' ? soft : Number.POSITIVE_INFINITY
}
