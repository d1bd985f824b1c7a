/**
 * Rejects a Node version that is too old, before a missing function causes an obscure error. Loaded before everything
 * else.
 */
const LOWEST = [20, 12] as const

export function checkNodeVersion(version: string): void {
  const [major = 0, minor = 0] = version.split('.').map(Number)
  if (major > LOWEST[0] || (major === LOWEST[0] && minor >= LOWEST[1])) return
  throw new Error(
    `Node ${version} is too old for Stratalog: it needs Node ${LOWEST.join('.')} or later (22.18 or 24 recommended)`,
  )
}

checkNodeVersion(process.versions.node)
