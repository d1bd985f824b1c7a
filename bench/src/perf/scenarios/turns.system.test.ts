import { deepEqual } from 'node:assert/strict'
import { test } from 'node:test'
import { parseContender } from '../systems/contender.ts'
import type { ScenarioContext } from './scenario.ts'
import { measureEachTurn } from './turns.ts'

/** Returns the numbers of the turns that are kept, given the CPU steal of each turn in percent. */
async function keptTurns(rounds: number, repeats: number, steals: readonly number[]): Promise<unknown[]> {
  const times = { total: 0, steal: 0, ioWait: 0 }
  const ignore = (): void => {}
  const context: ScenarioContext = {
    contenders: ['bare@single-fsync', 'stratalog@single-fsync'].map(parseContender),
    rounds,
    repeats,
    scale: 1,
    outDirectory: '',
    brokerSettings: {},
    nodeFlags: [],
    onPlanned: ignore,
    onTurnStart: ignore,
    onTurnEnd: ignore,
    onRoundRepeated: ignore,
    onRoundEnd: ignore,
    onProgress: ignore,
    onSettings: ignore,
    readCpuTimes: () => ({ ...times }),
  }
  const samples = await measureEachTurn(context, async () => {
    const turn = times.total / 100
    times.total += 100
    times.steal += steals[turn]!
    return [{ cell: 'case', figures: { writeRecordsPerSecond: turn } }]
  })
  return samples.map(({ figures }) => figures.writeRecordsPerSecond)
}

test('a disturbed round is repeated as a whole', async () => {
  deepEqual(await keptTurns(2, 2, [0, 9, 1, 1, 2, 2]), [2, 3, 4, 5])
})

test('without a quiet attempt, the least disturbed one is kept', async () => {
  deepEqual(await keptTurns(2, 2, [20, 0, 0, 9, 30, 0, 40, 40]), [2, 3, 6, 7])
})
