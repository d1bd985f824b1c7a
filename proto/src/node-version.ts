/**
 * Rejects a Node version that is too old, before a missing function causes an obscure error. Loaded before everything
 * else.
 */
const MIN_NODE_VERSION = [20, 12] as const

export function checkNodeVersion(version: string): void {
  const [major = 0, minor = 0] = version.split('.').map(Number)
  if (major > MIN_NODE_VERSION[0] || (major === MIN_NODE_VERSION[0] && minor >= MIN_NODE_VERSION[1])) return
  throw new Error(
    `Node ${version} is too old for Stratalog: it needs Node ${MIN_NODE_VERSION.join('.')} or later (22.18 or 24 recommended)`,
  )
}

checkNodeVersion(process.versions.node)
