/**
 * Reads the JWKS for access tokens from the file or https URL in the broker's settings.
 *
 * Invariant: only the configured URL is contacted; redirects are errors.
 */
import { readFile } from 'node:fs/promises'
import { get } from 'node:https'
import { fileURLToPath } from 'node:url'

const TIMEOUT_MS = 10_000
const BYTES_MAX = 1024 * 1024

/** @param ca the server's CA in PEM. Default: the CAs that Node trusts. */
export function readTokenKeySource(location: string, ca?: string): Promise<string> {
  if (location.startsWith('https:')) return fetchText(new URL(location), ca)
  return readFile(location.startsWith('file:') ? fileURLToPath(location) : location, 'utf8')
}

function fetchText(url: URL, ca: string | undefined): Promise<string> {
  return new Promise((resolve, reject) => {
    const signal = AbortSignal.timeout(TIMEOUT_MS)
    const request = get(url, { signal, agent: false, ...(ca === undefined ? {} : { ca }) }, (response) => {
      const { statusCode } = response
      const fail = (reason: string): void => {
        request.destroy()
        reject(new Error(`${url.origin} ${reason}`))
      }
      if (statusCode !== 200) return fail(`responded with status ${statusCode}; redirects are not followed`)
      const chunks: Buffer[] = []
      let bytes = 0
      response.on('data', (chunk: Buffer) => {
        chunks.push(chunk)
        bytes += chunk.length
        if (bytes > BYTES_MAX) fail(`sent more than ${BYTES_MAX} bytes`)
      })
      response.on('end', () => resolve(Buffer.concat(chunks).toString()))
      response.on('error', reject)
    })
    request.on('error', reject)
  })
}
