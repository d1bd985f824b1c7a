/**
 * Rejects a Node version that is too old, before a missing function causes an obscure error. Loaded before everything
 * else. A missing named import fails even earlier, so the libraries take zstd from the default export of node:zlib.
 */
const NODE_MAJOR_MIN = 26

/** Deno and Bun report the Node version that they imitate, which says little about their features. */
export function checkNodeVersion({ node, deno, bun }: Readonly<Record<string, string | undefined>>): void {
  if (deno !== undefined || bun !== undefined || Number.parseInt(node ?? '', 10) >= NODE_MAJOR_MIN) return
  throw new Error(`Node ${node} is too old for Stratalog: it needs Node ${NODE_MAJOR_MIN} or later`)
}

checkNodeVersion(process.versions)
