/** Tests `stratalog doctor` with synthetic cluster and host descriptions, and with a real broker. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { gunzipSync } from 'node:zlib'
import { startTestBroker } from '@stratalog/broker/testing'
import { type BrokerHost, type ClusterDescription, StratalogError } from '@stratalog/client'
import { createQueue } from '@stratalog/consumer'
import { eventually, TemporaryDirectory } from '@stratalog/test-support'
import { runCommand } from '../../test/run-command.ts'
import { checkCluster, checkSecurity, checkTolerance } from './check-cluster.ts'
import { checkHosts } from './check-hosts.ts'
import { FINDING_AREAS, type Finding, finding } from './finding.ts'

const NOW_MS = 1_800_000_000_000
const DAY_MS = 86_400_000

function hostOf(brokerId: number, more: Partial<BrokerHost> = {}): BrokerHost {
  return {
    brokerId,
    error: null,
    clockAheadMs: 0,
    roundTripMs: 2,
    openFiles: 100,
    openFilesMax: 65_536,
    threadPoolSize: 24,
    nodeVersion: 'v24',
    platform: 'linux x64',
    cpuCount: 2,
    processMemoryBytes: 1,
    hostMemoryBytes: 2,
    certificates: [],
    settings: {},
    ...more,
  }
}

function clusterOf(versions: readonly string[], more: Partial<ClusterDescription> = {}): ClusterDescription {
  const brokers = versions.map((version, i) => ({
    brokerId: i + 1,
    address: null,
    rack: '',
    state: 'running' as const,
    drained: false,
    decommissioning: false,
    pid: 1,
    leaderCount: 0,
    replicaCount: 0,
    logBytes: 0,
    startedAtMs: 0,
    version,
    problems: [],
    diskFreeBytes: 50,
    diskBytes: 100,
    featureLevelMax: 5,
    unreachableSinceAtMs: null,
  }))
  return {
    clusterId: 'c',
    controllerId: 1,
    brokerId: 1,
    version: versions[0]!,
    brokers,
    causes: [],
    incidents: [],
    problems: [],
    untoldProblemCount: 0,
    notices: [],
    metadataOffset: 1,
    featureLevel: 5,
    partitions: { total: 4, leaderless: 0, underReplicated: 0, moving: 0, fragile: 0 },
    ...more,
  }
}

function hostFindings(hosts: readonly BrokerHost[], clockAheadMs = 0): Finding[] {
  return checkHosts({ hosts, clockAheadMs, roundTripMs: 10 }, clusterOf(['0.6.0', '0.5.0']), NOW_MS)
}

const statesOf = (findings: readonly Finding[]) => findings.map(({ state, area }) => `${area} ${state}`)

test('clock skew is reported between brokers, and between this host and the brokers', () => {
  assert.deepEqual(statesOf(hostFindings([hostOf(1), hostOf(2, { clockAheadMs: 400 })])), [
    'clocks ok',
    'limits ok',
    'certificates ok',
  ])
  const [apart] = hostFindings([hostOf(1), hostOf(2, { clockAheadMs: 12_300 })])
  assert.deepEqual([apart!.state, apart!.command], ['problem', 'timedatectl set-ntp true'])
  assert.match(apart!.text, /^the clock of broker 2 is 12\.3 s ahead of broker 1/)
  const [slow] = hostFindings([hostOf(1), hostOf(2, { clockAheadMs: 1500, roundTripMs: 1900 })])
  assert.equal(slow!.state, 'ok', 'the skew is within the round-trip time')
  const [here] = hostFindings([hostOf(1)], 5000)
  assert.match(here!.text, /^the clock of this host is 5 s behind/)
})

test('limit and certificate findings include a fix', () => {
  const few = hostFindings([hostOf(1, { openFiles: 900, openFilesMax: 1024 }), hostOf(2, { openFilesMax: 1024 })])
  assert.deepEqual(statesOf(few), ['clocks ok', 'limits problem', 'limits warning', 'certificates ok'])
  assert.deepEqual(statesOf(hostFindings([hostOf(1, { threadPoolSize: 4 })])).slice(1, 2), ['limits warning'])
  const certificates = [{ setting: 'tls.cert.file', expiresAtMs: NOW_MS + 90 * DAY_MS }]
  assert.match(hostFindings([hostOf(1, { certificates })]).at(-1)!.text, /^the earliest expiry is on 2027-/)
})

test('the checks of a broker that did not respond are unknown, and give the reason', () => {
  const error = new StratalogError('REQUEST_TIMED_OUT', 'no response')
  const [unknown] = hostFindings([hostOf(1), hostOf(2, { error })])
  assert.deepEqual(
    [unknown!.state, unknown!.text],
    ['unknown', 'clock, limits and certificates: broker 2: no response'],
  )
})

test('mixed releases and a feature level that can be raised are reported', () => {
  const versionsOf = (cluster: ClusterDescription) => checkCluster(cluster).find(({ area }) => area === 'versions')!
  assert.equal(versionsOf(clusterOf(['0.6.0', '0.6.0'])).state, 'ok')
  assert.match(versionsOf(clusterOf(['0.6.0', '0.5.0'])).text, /0\.6\.0 on 1; 0\.5\.0 on 2/)
  const raise = versionsOf(clusterOf(['0.5.0', '0.5.0'], { featureLevel: 4 }))
  assert.deepEqual([raise.state, raise.command], ['note', 'stratalog cluster upgrade'])
})

test('a broker is checked, and its support archive has no secrets and no records', async () => {
  using directory = new TemporaryDirectory()
  const secrets = { admin: 'correct-horse', user: 'battery-staple', record: 'in-a-record', header: 'in-a-header' }
  const passwordFile = directory.join('password')
  writeFileSync(passwordFile, secrets.admin)
  const settings = { auth: 'required', 'super.users': 'User:admin', 'super.password.file': passwordFile }
  await using broker = await startTestBroker({ settings })
  const login = ['--login', 'admin', '--password-file', passwordFile]
  const run = (args: readonly string[], input = '') =>
    runCommand([...args, ...login], { bootstrap: broker.bootstrap, input })
  assert.equal((await run(['user', 'add', 'alice'], secrets.user)).status, 0)
  assert.equal((await run(['topic', 'create', 'letters'])).status, 0)
  assert.equal((await run(['produce', 'letters'], `${secrets.record}\n`)).status, 0)
  const bundle = directory.join('support.tar.gz')
  const checked = await run(['doctor', '--output', 'json', '--bundle', bundle])
  const findings = JSON.parse(String(checked.stdout)) as Finding[]
  const areas = new Set(findings.map(({ area }) => area))
  for (const area of ['cluster', 'disks', 'clocks', 'versions', 'certificates', 'ports'] as const) {
    assert.ok(areas.has(area), `${area}: ${checked.stderr}`)
  }
  assert.equal(checked.status, findings.some(({ state }) => state === 'problem') ? 6 : 0)
  const text = gunzipSync(readFileSync(bundle)).toString('latin1')
  assert.match(text, /"super\.users": "User:admin"/)
  for (const secret of Object.values(secrets)) {
    assert.ok(!text.includes(secret), `the archive contains ${secret}`)
    assert.ok(!text.includes(Buffer.from(secret).toString('base64')), `the archive contains ${secret} as base64`)
  }
  const names = execFileSync('tar', ['-tzf', bundle]).toString().trim().split('\n')
  assert.deepEqual(
    names.map((name) => name.split('/')[1]),
    ['findings', 'cluster', 'hosts', 'quorum', 'partitions', 'groups', 'command'].map((name) => `${name}.json`),
  )
  const again = await run(['doctor', '--bundle', bundle])
  assert.match(again.stderr, /^error: OUTPUT_EXISTS/)
  assert.equal(again.status, 4)
  const forPeople = String((await run(['doctor'])).stdout)
  assert.match(forPeople, /^note +security +a secured cluster has tls=required \(not on 1\), authorization=on/m)
  assert.match(forPeople, /^note +cluster +the failure of one broker/m)
  assert.match(forPeople, /^ok {7}versions .*every broker runs/m)
})

test("warns of the cluster's notices, each with the command that repairs it", () => {
  const notices = [
    'the brokers run on only two hosts',
    'topic a has two replicas. Run `stratalog topic alter a --replication-factor 3`',
  ]
  const findings = checkCluster({ ...clusterOf(['0.5.0', '0.5.0', '0.5.0']), notices })
  assert.deepEqual(findings.slice(-2), [
    finding('warning', 'cluster', notices[0]!),
    finding('warning', 'cluster', 'topic a has two replicas', 'stratalog topic alter a --replication-factor 3'),
  ])
})

test('names a broker whose writes wait for its disk', () => {
  const notice = 'writes wait for the disk: a sync takes 60 ms on average (broker 2)'
  const findings = checkCluster({ ...clusterOf(['0.5.0', '0.5.0', '0.5.0']), notices: [notice] })
  assert.deepEqual(findings.at(-1), finding('warning', 'disks', notice, 'iostat -x 5'))
})

test('warns of a standby site that would not survive the failure of a host', () => {
  const warnsOf = (hostNames: string): boolean => {
    const cluster = clusterOf([...hostNames].map(() => '0.4.0'))
    const brokers = cluster.brokers.map((each, index) => ({
      ...each,
      hostName: hostNames[index]!,
      standby: index >= 3,
    }))
    return checkCluster({ ...cluster, brokers }).some(({ text }) => text.includes('fewer than three hosts'))
  }
  assert.deepEqual(['abcxyz', 'abcxxy', 'abcxxx', 'abcx', 'aaaxxx'].filter(warnsOf), ['abcxxy', 'abcxxx'])
})

test('a job that matches no binding is a warning', async () => {
  await using broker = await startTestBroker()
  const { bootstrap } = broker
  await using europe = createQueue<string>({ bootstrap }, 'orders', { group: 'europe' })
  await europe.setBindings([{ key: 'eu' }])
  await europe.put('hat', { key: 'us' })
  await eventually(async () => {
    const { stdout } = await runCommand(['doctor'], { bootstrap })
    assert.match(String(stdout), /^warning +consumers +queue orders keeps 1 job for its own group/m)
  })
})

test('the production checklist has the areas that doctor checks', () => {
  const page = readFileSync(new URL('../../../../docs/production.md', import.meta.url), 'utf8')
  const firstCells = page.match(/^\| `[^|]*/gm)!.join('')
  assert.deepEqual(firstCells.match(/\w+/g), FINDING_AREAS)
})

test('a cluster on one host, a missing authorization and a short-lived certificate are not ok', () => {
  const tolerating = (hosts: number) => clusterOf(['0.5.0'], { tolerance: { brokers: 1, hosts, zones: null } })
  assert.match(checkTolerance(tolerating(0))[0]!.text, /the failure of one host/)
  assert.deepEqual(checkTolerance(tolerating(1)), [])
  const secured = { tls: 'required', auth: 'required' }
  const guarded = hostOf(1, { settings: { ...secured, authorization: 'on' } })
  assert.deepEqual(statesOf(checkSecurity([guarded])), ['security ok'])
  const open = hostOf(2, { settings: { ...secured, authorization: 'off' } })
  assert.match(checkSecurity([guarded, open])[0]!.text, /has authorization=on \(not on 2\)$/)
  const certificates = [{ setting: 'tls.cert.file', expiresAtMs: NOW_MS + 5 * DAY_MS }]
  assert.equal(statesOf(hostFindings([hostOf(1, { certificates })])).at(-1), 'certificates note')
})
