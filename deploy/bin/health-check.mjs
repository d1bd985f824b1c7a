#!/usr/bin/env node
/**
 * Asks the broker on this host whether it is up, for what has no HTTP client of its own, such as the health check of a container.
 *
 * `node health-check.mjs [livez|readyz] [HOST:PORT]`: exit status 0 if the broker says so within three seconds, else 1 and the reason.
 * The address is that of `STRATALOG_LISTEN`, else 127.0.0.1:9400. Plain JavaScript that loads little, as it runs every few seconds.
 */
import { get } from 'node:http'

const TIMEOUT_MS = 3000

const [what = 'livez', listen = process.env.STRATALOG_LISTEN || '127.0.0.1:9400'] = process.argv.slice(2)
// An address to listen on may stand for all of the host.
const address = listen.replace(/^0\.0\.0\.0:/, '127.0.0.1:').replace(/^\[::\]:/, '[::1]:')

try {
  const status = await ask(get, `http://${address}/${what}`).catch(askByTls)
  if (status !== 200) fail(`it returned HTTP ${status}`)
} catch (error) {
  fail(error.message || error.code)
}

/** Where TLS is required, the broker closes a connection without. Who asks on the host itself need not check the certificate. */
async function askByTls(refusal) {
  if (refusal.code !== 'ECONNRESET') throw refusal
  const https = await import('node:https')
  return await ask(https.get, `https://${address}/${what}`, { rejectUnauthorized: false })
}

/** Resolves with the status of the answer. */
function ask(send, url, options = {}) {
  return new Promise((resolve, reject) => {
    const request = send(url, { ...options, agent: false, signal: AbortSignal.timeout(TIMEOUT_MS) }, (response) => {
      response.resume()
      resolve(response.statusCode)
    })
    request.once('error', (error) => {
      reject(error.name === 'AbortError' ? new Error(`no response within ${TIMEOUT_MS} ms`) : error)
    })
  })
}

function fail(reason) {
  console.error(`the broker at ${address} is not up: ${reason}`)
  process.exitCode = 1
}
