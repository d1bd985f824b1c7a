/** The container recipe, run as a container engine would run it. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout as pause } from 'node:timers/promises'
import { readDockerfile } from './read-dockerfile.ts'
import { readYaml } from './read-yaml.ts'
import { BASE_ENVIRONMENT, Sandbox, sandboxSkipReason } from './sandbox.ts'

const DIRECTORY = new URL('../../../container/', import.meta.url)
const START_MS = 120_000

/** A service in the compose file. */
interface Service {
  readonly environment: Readonly<Record<string, string>>
  readonly ports: readonly string[]
  readonly volumes: readonly string[]
  readonly read_only: boolean
}

const recipe = readDockerfile(new URL('Dockerfile', DIRECTORY), BASE_ENVIRONMENT)

test('the container recipe takes its base image as an argument, and its last stage runs as non-root', () => {
  const stages = recipe.instructions.filter(([name]) => name === 'FROM')
  for (const [, base] of stages) assert.match(base, /^\$\{BASE\}/)
  assert.equal(recipe.instructions[0]?.[0], 'ARG')
  assert.match(recipe.user, /^[1-9]\d+:[1-9]\d+$/)
})

test('the container broker serves from a read-only file system, is healthy, and stops in time', async (t) => {
  const obstacle = sandboxSkipReason()
  if (obstacle !== null) return t.skip(obstacle)
  const { user, volume, environment, command, healthCheck, stopSignal } = recipe
  using container = new Sandbox({ user, volume, environment, command })
  const deadlineMs = performance.now() + START_MS
  while (!container.output.includes('serves at') || container.run(healthCheck).status !== 0) {
    assert.ok(container.process.exitCode === null && performance.now() < deadlineMs, container.output)
    await pause(200)
  }
  const stratalog = (...args: string[]) => container.run(['stratalog', ...args])
  const created = stratalog('topic', 'create', 'orders')
  assert.equal(created.status, 0, created.text)
  assert.match(stratalog('broker', 'list').text, /running/)
  assert.match(container.run(['id', '--user']).text, /^10001$/m)
  for (const path of ['/tmp/file', '/file', '/opt/stratalog/file']) {
    assert.match(container.run(['touch', path]).text, /Read-only file system/)
  }
  const status = await container.stop(stopSignal)
  assert.equal(status, 0, container.output)
})

test('the brokers of the compose file list each other as controllers, and each has its own host port', () => {
  const [{ services }] = readYaml(new URL('compose.yaml', DIRECTORY)) as [{ services: Record<string, Service> }]
  const names = Object.keys(services)
  const controllers = names.map((name, i) => `${i + 1}@${name}:9500`).join(',')
  for (const [i, name] of names.entries()) {
    const { environment, ports, volumes, read_only: isReadOnly } = services[name]!
    assert.ok(isReadOnly)
    assert.equal(environment['STRATALOG_BROKER__ID'], String(i + 1))
    assert.equal(environment['STRATALOG_CONTROLLERS'], controllers)
    assert.equal(environment['STRATALOG_PEER__ADVERTISED'], `${name}:9500`)
    assert.equal(environment['STRATALOG_LISTENERS'], `host=0.0.0.0:9410@localhost:${9400 + i}`)
    assert.deepEqual(ports, [`127.0.0.1:${9400 + i}:9410`])
    assert.deepEqual(volumes, [`data-${i + 1}:/data`])
  }
})
