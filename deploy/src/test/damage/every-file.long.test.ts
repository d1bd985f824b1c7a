/**
 * Corrupts, truncates, deletes and rolls back every kind of file in a data directory, one at a time. Three brokers lose
 * nothing and keep serving. A sole broker is correct, or reports the damage.
 */
import assert from 'node:assert/strict'
import { cpSync, existsSync, rmSync } from 'node:fs'
import { type TestContext, test } from 'node:test'
import { isDeepStrictEqual } from 'node:util'
import { TemporaryDirectory, testRandom, until } from '@stratalog/test-support'
import { InProcessCluster } from '../cluster/in-process-cluster.ts'
import { Cli } from '../compat/cli.ts'
import {
  assertAllKindsKnown,
  DAMAGES,
  type Damage,
  FILE_KINDS,
  fileOfKind,
  inflict,
  isApplicable,
} from './file-kinds.ts'
import { clientOf, readState, type StoredState, writeFirstState, writeMoreState } from './stored-state.ts'

const TRIAL_TIMEOUT_MS = 240_000
const SETTINGS = {
  'retention.check.ms': 100,
  'log.scrub.interval.ms': 1000,
  'offsets.topic.partitions': 1,
  'shutdown.grace.ms': 200,
}
/** The kinds of files that hold the only copy of something on a sole broker. It recovers from damage to any other. */
const IRREPLACEABLE = /^identity|segment|topic id|^(?!store).*directory/

interface Trial {
  readonly kind: string
  readonly damage: Damage
  readonly cluster: InProcessCluster
  readonly expected: StoredState
  /** The errors of the brokers that refused to start. */
  readonly refusals: readonly unknown[]
  /** The errors with which a broker process would have exited. */
  readonly fatalErrors: readonly unknown[]
}

/** Copies the data directories and the bucket. The brokers run in this thread, so they start no write meanwhile. */
function save({ directory }: InProcessCluster, copy: string): void {
  cpSync(directory.path, copy, { recursive: true, filter: (path) => !path.endsWith('.tmp') && existsSync(path) })
}

function restore({ directory }: InProcessCluster, copy: string): void {
  rmSync(directory.path, { recursive: true })
  cpSync(copy, directory.path, { recursive: true })
}

/** Leaves the copies `older`, of running brokers, and `newer`, of stopped ones. Returns the state of `newer`. */
async function prepare(cluster: InProcessCluster, copies: TemporaryDirectory, brokerId: number): Promise<StoredState> {
  assert.deepEqual(await cluster.open(), [])
  await writeFirstState(cluster.bootstrap)
  await cluster.close()
  assert.deepEqual(await cluster.open(), [])
  await writeMoreState(cluster.bootstrap, 'second')
  save(cluster, copies.join('older'))
  await writeMoreState(cluster.bootstrap, 'third')
  await new Cli(cluster.bootstrap).awaitHealthy()
  await cluster.close()
  save(cluster, copies.join('newer'))
  // As after a crash.
  const name = `broker-${brokerId}`
  cpSync(copies.join('older', name, 'broker.pid'), copies.join('newer', name, 'broker.pid'))
  for (const copy of ['older', 'newer']) assertAllKindsKnown(copies.join(copy, name))
  assert.deepEqual(await cluster.open(), [])
  const expected = await readState(cluster.bootstrap)
  await cluster.close()
  return expected
}

async function runTrials(t: TestContext, brokerCount: number, check: (trial: Trial) => Promise<string>): Promise<void> {
  const fatalErrors: unknown[] = []
  const onFatal = (error: unknown): void => void fatalErrors.push(error)
  using copies = new TemporaryDirectory()
  await using cluster = await InProcessCluster.plan({
    brokerCount,
    hasBucket: true,
    settingsOf: () => SETTINGS,
    dependenciesOf: () => ({ onFatal, failStop: onFatal }),
  })
  const expected = await prepare(cluster, copies, brokerCount)
  const name = `broker-${brokerCount}`
  const [live, newer, older] = [cluster.directory.join(name), copies.join('newer', name), copies.join('older', name)]
  for (const kind of Object.keys(FILE_KINDS)) {
    const path = fileOfKind(kind, newer, older)
    for (const damage of DAMAGES.filter((each) => isApplicable(each, path, newer, older))) {
      const fraction = testRandom(`${kind} ${damage}`).fraction()
      await t.test(`${kind} ${damage}`, { timeout: TRIAL_TIMEOUT_MS }, async (trial) => {
        await cluster.close()
        restore(cluster, copies.join('newer'))
        fatalErrors.length = 0
        inflict(damage, path, live, older, fraction)
        const outcome = await check({ kind, damage, cluster, expected, refusals: await cluster.open(), fatalErrors })
        trial.diagnostic(`${path} at ${fraction.toFixed(3)}: ${outcome}`)
        await cluster.close()
        assertAllKindsKnown(live)
      })
    }
  }
}

/** Asserts that an error tells the operator what happened and what to do, and returns that. */
function reportOf(error: unknown): string {
  const { code, message, hint } = error as Record<string, unknown>
  assert.ok(typeof code === 'string' && typeof hint === 'string' && hint !== '', error as Error)
  return `${code}: ${message}`
}

async function checkSoleBroker({ kind, cluster, expected, refusals, fatalErrors }: Trial): Promise<string> {
  const reports = [...refusals, ...fatalErrors].map(reportOf)
  if (reports.length === 0) {
    await using client = clientOf(cluster.bootstrap)
    const problems = async (): Promise<string[]> => [...(await client.admin.describeCluster()).problems]
    if (IRREPLACEABLE.test(kind))
      reports.push(...(await problems()).filter((each) => /DAMAGED|STORAGE_ERROR/.test(each)))
    if (reports.length === 0) {
      const state = await readState(cluster.bootstrap).catch((error: Error) => error)
      if (isDeepStrictEqual(state, expected)) return 'correct'
      // A read may fail, but never return something else.
      if (!(state instanceof Error)) assert.deepEqual(state, expected)
      reports.push(...(await problems()))
      assert.ok(reports.length > 0, state as Error)
    }
  }
  assert.match(kind, IRREPLACEABLE, reports.join('; '))
  return reports.join('; ')
}

async function checkCluster({ kind, damage, cluster, expected, refusals, fatalErrors }: Trial): Promise<string> {
  const { bootstrap } = cluster
  // A broker does not touch a directory that claims to be another's.
  const mayNeedOperator = kind === 'identity' || (kind.endsWith('topic id') && damage === 'corrupted')
  if (!mayNeedOperator) assert.deepEqual(refusals, [])
  assert.deepEqual(fatalErrors, [])
  if (!mayNeedOperator) await leadEverything(bootstrap, 3)
  assert.deepEqual(await readState(bootstrap), expected)
  await new Cli(bootstrap).run(['produce', 'orders'], 'still serving\n')
  assert.deepEqual(fatalErrors, [])
  return refusals.map(reportOf)[0] ?? 'correct'
}

/** Makes a broker the controller and the leader of every partition, so that what clients read is its copy. */
async function leadEverything(bootstrap: string, brokerId: number): Promise<void> {
  await new Cli(bootstrap).awaitHealthy()
  await using client = clientOf(bootstrap)
  for (const other of [1, 2]) await client.admin.drainBroker(other, { force: true })
  await until(async () => {
    const partitions = await client.admin.describePartitions({ includeInternal: true })
    const { controllerId } = await client.admin.describeCluster()
    return controllerId === brokerId && partitions.every(({ leaderId }) => leaderId === brokerId)
  }, `broker ${brokerId} to lead everything`)
}

test('a sole broker is correct, or reports the damage', (t) => runTrials(t, 1, checkSoleBroker))

test('three brokers lose nothing and keep serving', (t) => runTrials(t, 3, checkCluster))
