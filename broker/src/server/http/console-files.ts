/**
 * Serves the web console: one HTML page and the files under `assets/`.
 *
 * A proxy may mount the console below a path prefix, so the page references its files by relative URLs, with one `../`
 * per level of its own path.
 */
import { existsSync, readFileSync } from 'node:fs'
import { extname, join } from 'node:path'
import type { HttpCall } from './http-call.ts'

const CONTENT_TYPES: Readonly<Record<string, string>> = {
  '.css': 'text/css; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
}
const CONTENT_SECURITY_POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self' data:",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
  "require-trusted-types-for 'script'",
].join('; ')
const PAGE_HEADERS: Readonly<Record<string, string>> = {
  'content-type': 'text/html; charset=utf-8',
  'content-security-policy': CONTENT_SECURITY_POLICY,
  'cross-origin-opener-policy': 'same-origin',
}
/** Placeholder in the page for the relative path to the console's root. */
const ROOT_PLACEHOLDER = '{{root}}'
const ACCEPTS_GZIP = /\bgzip\b(?!\s*;\s*q=0(?:\.0*)?\s*(?:,|$))/i
const ASSETS_PREFIX = '/assets/'
const ASSET_NAME = /^[\w-]+\.\w+$/
/**
 * Matches the paths that serve the console's page. Their first segment has no dot, which distinguishes them from file
 * names. Later segments may have dots, because they hold topic and group names.
 */
const PAGE_PATH = /^\/(?:$|(?!(?:v1|livez|readyz|metrics)(?:\/|$))[\w-]+(?:\/|$))/
/** Matches `//`, a `.` or `..` segment, or a backslash. Such paths are not served, as a proxy may normalize them. */
const UNNORMALIZED = /\/\/|\/\.\.?(?:\/|$)|\\/

export class ConsoleFiles {
  readonly #directory: string | null

  /**
   * @param directory contains index.html and the assets, including their compressed variants; null if there is no
   * console.
   */
  constructor(directory: string | null) {
    this.#directory = directory !== null && existsSync(join(directory, 'index.html')) ? directory : null
  }

  /** Whether the URL path is that of the console's page or of an existing asset. */
  has(path: string): boolean {
    if (this.#directory === null) return false
    if (!path.startsWith(ASSETS_PREFIX)) return PAGE_PATH.test(path) && !UNNORMALIZED.test(path)
    const name = path.slice(ASSETS_PREFIX.length)
    // The file is checked on each request, because another release may have been installed since the broker started.
    return ASSET_NAME.test(name) && extname(name) in CONTENT_TYPES && existsSync(join(this.#directory, path))
  }

  /** @param path a path for which {@link has} is true. */
  send(call: HttpCall, path: string): void {
    const directory = this.#directory!
    if (path.startsWith(ASSETS_PREFIX)) {
      this.#sendAsset(call, join(directory, path))
      return
    }
    const root = '../'.repeat(path.split('/').length - 2) || './'
    const page = readFileSync(join(directory, 'index.html'), 'utf8')
    call.send(200, { ...PAGE_HEADERS, 'cache-control': 'no-cache' }, page.replaceAll(ROOT_PLACEHOLDER, root))
  }

  #sendAsset(call: HttpCall, path: string): void {
    const isZipped = ACCEPTS_GZIP.test(call.request.headers['accept-encoding'] ?? '') && existsSync(`${path}.gz`)
    const headers = {
      'content-type': CONTENT_TYPES[extname(path)]!,
      'cache-control': 'public, max-age=31536000, immutable',
      vary: 'accept-encoding',
      ...(isZipped ? { 'content-encoding': 'gzip' } : {}),
    }
    call.send(200, headers, readFileSync(isZipped ? `${path}.gz` : path))
  }
}
