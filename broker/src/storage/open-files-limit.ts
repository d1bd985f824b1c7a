/** Determines how many files this process may have open. */

/** The limit of the C runtime, used on Windows, which reports none. */
const UNREPORTED_LIMIT = 8192

/** The soft limit on open files; infinite if there is none. Takes milliseconds. */
export function openFilesLimit(): number {
  const { userLimits } = process.report.getReport() as { userLimits?: { open_files?: { soft: number | string } } }
  const soft = userLimits?.open_files?.soft ?? UNREPORTED_LIMIT
  return typeof soft === 'number' ? soft : Number.POSITIVE_INFINITY
}
