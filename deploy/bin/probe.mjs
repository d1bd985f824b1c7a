/** Sends the requests of `health-check.mjs` and `upgrade-check.mjs`. Plain JavaScript with few imports. */
import { get } from 'node:http'

/**
 * Resolves with `{ status, text }`. Repeats the request over TLS if the connection was reset, because a broker that
 * requires TLS closes plaintext connections. A probe sends no credentials, so it need not verify the certificate.
 */
export async function probe(address, path, timeoutMs) {
  try {
    return await send(get, `http://${address}/${path}`, timeoutMs)
  } catch (error) {
    if (error.code !== 'ECONNRESET') throw error
    return await send((await import('node:https')).get, `https://${address}/${path}`, timeoutMs)
  }
}

function send(sendRequest, url, timeoutMs) {
  return new Promise((resolve, reject) => {
    const options = { rejectUnauthorized: false, agent: false, signal: AbortSignal.timeout(timeoutMs) }
    const request = sendRequest(url, options, (response) => {
      response.toArray().then((chunks) => resolve({ status: response.statusCode, text: chunks.join('') }), reject)
    })
    // A broker that requires client certificates disconnects after the handshake, which it performs only when it serves.
    let hasShakenHands = false
    request.once('socket', (socket) =>
      socket.once('secureConnect', () => {
        hasShakenHands = true
      }),
    )
    request.once('error', (error) => {
      if (hasShakenHands && error.name !== 'AbortError') resolve({ status: 200, text: '' })
      reject(error.name === 'AbortError' ? new Error(`no response within ${timeoutMs} ms`) : error)
    })
  })
}
