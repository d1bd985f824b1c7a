#!/usr/bin/env node
/**
 * Probes the local broker, for environments without an HTTP client, such as a container health check.
 *
 * `node health-check.mjs [livez|readyz] [HOST:PORT]` exits with 0 if the probe succeeds within three seconds, otherwise
 * with 1 and the reason. The default address is the broker's: from the flags of the container's command, else
 * `STRATALOG_LISTEN`, else a client listener of Kafka's variables, else 127.0.0.1:9400.
 * Plain JavaScript with few imports, because it runs every few seconds.
 */
import { readFileSync } from 'node:fs'
import { probe } from './probe.mjs'

const TIMEOUT_MS = 3000

const [
  endpoint = 'livez',
  listen = listenFlag() || process.env.STRATALOG_LISTEN || kafkaListener() || '127.0.0.1:9400',
] = process.argv.slice(2)
// A wildcard listen address is reached through loopback. `[::]` accepts IPv4 too.
const address = listen.replace(/^(0\.0\.0\.0|\[::\])?:/, '127.0.0.1:')

try {
  const { status } = await probe(address, endpoint, TIMEOUT_MS)
  if (status !== 200) fail(`it returned HTTP ${status}`)
} catch (error) {
  fail(error.message || error.code)
}

/** Returns the address that `--listen` or `--set listen=` gives the first process, or the broker that it starts. */
function listenFlag() {
  try {
    const command = readFileSync('/proc/1/cmdline', 'utf8').replaceAll(/[\0'"]/g, ' ')
    const flags = [
      .../\sbroker\s.*/s.exec(command)[0].matchAll(/\s--(?:listen(?:=|\s+)|set(?:=|\s+)listen=)([\w.:%[\]-]+)/g),
    ]
    return flags.at(-1)?.[1]
  } catch {
    return undefined
  }
}

/** Returns the bind address of the main listener, as the broker derives it from the variables of Kafka's image. */
function kafkaListener() {
  const { env } = process
  if (env.STRATALOG_KAFKA__ENVIRONMENT === 'false') return undefined
  const entriesOf = (list = '') => list.toLowerCase().match(/[^\s,]+/g) ?? []
  const controllerNames = entriesOf(env.KAFKA_CONTROLLER_LISTENER_NAMES)
  const listeners = entriesOf(env.KAFKA_LISTENERS || env.KAFKA_ADVERTISED_LISTENERS?.replaceAll(/\/\/[^,]*:/g, '//:'))
    .map((entry) => entry.split('://'))
    .filter(([name]) => !controllerNames.includes(name))
  const [mainName = 'plaintext'] = entriesOf(
    env.KAFKA_INTER_BROKER_LISTENER_NAME || env.KAFKA_SECURITY_INTER_BROKER_PROTOCOL,
  )
  return (listeners.find(([name]) => name === mainName) ?? listeners[0])?.[1]
}

function fail(reason) {
  console.error(`the broker at ${address} is not up: ${reason}`)
  process.exitCode = 1
}
