/** The container image and its recipes, run as a container engine would run them. */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { test } from 'node:test'
import { APPLICATION, type ComposeService, type ComposeServices, composeNetwork, composeUp } from './compose.ts'
import { CONTAINER_DIRECTORY, IMAGE, sandboxSkipReason } from './sandbox.ts'
import { HOST, type SandboxNetwork } from './sandbox-network.ts'
import { readYaml } from './yaml.ts'

const skip = sandboxSkipReason() ?? false

function servicesOf(file: string): ComposeServices {
  return (readYaml(new URL(file, CONTAINER_DIRECTORY))[0] as { services: ComposeServices }).services
}

async function assertServes(network: SandboxNetwork, node: string, address: string): Promise<void> {
  assert.deepEqual(await network.kcat(node, address), [address])
  const script = `console.log(await (await fetch('http://${address}/subjects')).text())`
  assert.equal((await network.run(node, { command: ['node', '-e', script] })).trim(), '[]')
}

test('the container recipe takes its base image as an argument, and its last stage runs as non-root', () => {
  const stages = IMAGE.instructions.filter(([name]) => name === 'FROM')
  for (const [, base] of stages) assert.match(base, /^\$\{BASE\}/)
  assert.equal(IMAGE.instructions[0]?.[0], 'ARG')
  assert.match(IMAGE.user, /^[1-9]\d+:[1-9]\d+$/)
})

test('without settings, the image serves the host and containers from a read-only file system', { skip }, async () => {
  await using network = await composeNetwork(['kafka'])
  const container = (await composeUp(network, { kafka: { ports: ['9092:9092'] } }))[0]!
  assert.deepEqual(await network.kcat(HOST, 'localhost:9092'), ['localhost:9092'])
  assert.deepEqual(await network.kcat(APPLICATION, 'kafka:9400'), [`${network.addressOf('kafka')}:9400`])
  assert.match(container.run(['stratalog', 'broker', 'list']).text, /running/)
  assert.match(container.run(['id', '--user']).text, /^10001$/m)
  for (const path of ['/tmp/file', '/file', '/opt/stratalog/file']) {
    assert.match(container.run(['touch', path]).text, /Read-only file system/)
  }
  assert.match(container.run(['kafka-topics.sh', '--list', '--bootstrap-server', 'localhost:9092']).text, /from-host/)
  assert.equal(container.run(['kafka-topics.sh', '--create', '--topic', 'orders']).status, 2)
  assert.equal(await container.stop(), 0, container.output)
})

test('the image accepts IPv6, and its health check follows --listen', { skip }, async () => {
  await using network = await composeNetwork(['stratalog'])
  const volumes = { '/data': network.volume('data') }
  for (const flags of [[], ['--listen', '127.0.0.1:7001'], ['--set=listen=[::]:7002']]) {
    const container = network.start('stratalog', { command: [...IMAGE.command, ...flags], volumes })
    await container.waitForOutput('serves at')
    assert.deepEqual(container.run(IMAGE.healthCheck), { status: 0, text: '' })
    if (flags.length === 0 && existsSync('/proc/net/if_inet6'))
      assert.equal(container.run([...IMAGE.healthCheck, 'readyz', '[::1]:9400']).status, 0)
    assert.equal(await container.stop(), 0)
  }
})

test('the Compose file for one broker serves Kafka and the registry on both networks', { skip }, async () => {
  await using network = await composeNetwork(['stratalog'])
  await composeUp(network, servicesOf('compose.single.yaml'))
  await assertServes(network, HOST, 'localhost:9092')
  await assertServes(network, APPLICATION, 'stratalog:9400')
})

test('the Compose file for three brokers forms a cluster that both networks reach', { skip }, async () => {
  const services = servicesOf('compose.yaml')
  await using network = await composeNetwork(Object.keys(services))
  await composeUp(network, services)
  assert.deepEqual(
    await network.kcat(HOST, 'localhost:9400'),
    [0, 1, 2].map((each) => `localhost:940${each}`),
  )
  assert.deepEqual(
    await network.kcat(APPLICATION, 'broker-1:9400'),
    [1, 2, 3].map((id) => `broker-${id}:9400`),
  )
})

test('a deferred start advertises a port that is published later, also after a restart', { skip }, async () => {
  await using network = await composeNetwork(['stratalog'])
  const volumes = { '/data': network.volume('data'), '/tmp': network.volume('tmp') }
  for (const port of [32_001, 32_002]) {
    const container = network.start('stratalog', { command: ['stratalog-deferred', 'broker'], volumes })
    await container.waitForOutput('waiting for the published address')
    await network.publish(port, 'stratalog', 9092)
    const advertise = ['stratalog-deferred', 'advertise', `localhost:${port}`]
    assert.deepEqual(container.run(advertise), { status: 0, text: '' })
    assert.match(container.run(advertise).text, /was not waiting/)
    await assertServes(network, HOST, `localhost:${port}`)
    await network.kcat(APPLICATION, 'stratalog:9400')
    assert.equal(await container.stop(), 0)
  }
})

function kafkaService(id: number, environment: Readonly<Record<string, string>> = {}): ComposeService {
  return {
    environment: {
      KAFKA_NODE_ID: String(id),
      KAFKA_PROCESS_ROLES: id === 1 ? 'broker,controller' : 'broker',
      KAFKA_LISTENERS: `OUT://:9092,IN://kafka-${id}:7000${id === 1 ? ',QUORUM://:7100' : ''}`,
      KAFKA_ADVERTISED_LISTENERS: `OUT://localhost:${id}9092,IN://kafka-${id}:7000`,
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'OUT:SASL_PLAINTEXT,IN:PLAINTEXT,QUORUM:PLAINTEXT',
      KAFKA_INTER_BROKER_LISTENER_NAME: 'IN',
      KAFKA_CONTROLLER_LISTENER_NAMES: 'QUORUM',
      KAFKA_CONTROLLER_QUORUM_VOTERS: '1@kafka-1:7100',
      KAFKA_LOG_DIRS: '/var/lib/kafka/data',
      KAFKA_HEAP_OPTS: '-Xmx1g',
      ...environment,
    },
    ports: [`${id}9092:9092`, `${id}9093:9093`],
    volumes: [`logs-${id}:/var/lib/kafka/data`],
  }
}

test("Kafka's variables form a cluster with SASL outside, also with several processes", { skip }, async () => {
  await using network = await composeNetwork(['kafka-1', 'kafka-2'])
  const check = '/opt/kafka/bin/kafka-broker-api-versions.sh --bootstrap-server kafka-1:7000'
  const containers = await composeUp(network, {
    'kafka-1': { ...kafkaService(1), healthcheck: { test: ['CMD-SHELL', check] } },
    'kafka-2': kafkaService(2, { STRATALOG_BROKER__PROCESSES: '2' }),
  })
  for (const id of [2, 1002]) await containers[1]!.waitForOutput(`broker ${id} serves at`)
  for (const { output } of containers) assert.match(output, /these variables have no effect: KAFKA_HEAP_OPTS"/)
  assert.ok(existsSync(`${network.volume('logs-2')}/meta.properties`))
  await network.run(APPLICATION, {
    command: ['sh', '-c', 'echo a-password | stratalog user add app --bootstrap kafka-1:7000'],
  })
  assert.deepEqual(await network.kcat(APPLICATION, 'kafka-2:7000'), ['kafka-1:7000', 'kafka-2:7000', 'kafka-2:7001'])
  const sasl =
    '-X security.protocol=SASL_PLAINTEXT -X sasl.mechanism=SCRAM-SHA-512 -X sasl.username=app -X sasl.password=a-password'
  assert.deepEqual(await network.kcat(HOST, 'localhost:19092', sasl), [
    'localhost:19092',
    'localhost:29092',
    'localhost:29093',
  ])
  const anonymous = ['stratalog', 'topic', 'list', '--bootstrap', 'localhost:29093']
  await assert.rejects(network.run(HOST, { command: anonymous }), /SASL_AUTHENTICATION_FAILED/)
})

test("a mounted configuration file of Kafka's image is an error", { skip }, async () => {
  await using network = await composeNetwork([])
  const files = { '/mnt/shared/config/server.properties': 'listeners=SSL://:9093\n' }
  await assert.rejects(network.run(APPLICATION, { command: IMAGE.command, files }), /server\.properties is not read/)
})
