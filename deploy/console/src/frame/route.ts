/** Parses and builds the URLs of console pages, relative to the console's root. */

export interface Route {
  /** The decoded path segments below the root, such as `['topics', 'orders', 'records']`; empty for the overview. */
  readonly path: readonly string[]
  readonly query: URLSearchParams
}

export type Query = Readonly<Record<string, string | number | null | undefined>>

/** Never throws: a malformed URL matches no page. */
export function parseRoute(url: URL, root: URL): Route {
  const path = url.pathname.slice(root.pathname.length).split('/')
  try {
    return { path: path.filter((part) => part !== '').map(decodeURIComponent), query: url.searchParams }
  } catch {
    return { path: ['?'], query: url.searchParams }
  }
}

/** Builds the URL of a page. Empty values of `query` are omitted. */
export function buildPageUrl(root: URL, path: readonly (string | number)[], query: Query = {}): string {
  const search = new URLSearchParams()
  for (const [name, value] of Object.entries(query)) {
    if (value !== null && value !== undefined && value !== '') search.set(name, String(value))
  }
  const relativePath = path.map((part) => encodeURIComponent(part).replaceAll('%40', '@')).join('/')
  return `${root.pathname}${relativePath}${search.size === 0 ? '' : `?${search}`}`
}
