/** Runs the kill scenario on a directory and on MinIO, and lets the engines read the tables that it leaves. */
import assert from 'node:assert/strict'
import { assertSameElements } from '../kafka-compat/engines/same-elements.ts'
import { lineOfRecord, lineOfRow } from './kills/check-table.ts'
import { problemsOf, renderKillReport } from './kills/kill-report.ts'
import { runKills } from './kills/run-kills.ts'
import { checkEngines, type Lake, locationOf, STORAGES } from './lake.ts'

export async function checkKills(lake: Lake, killCount: number, seed: number): Promise<void> {
  const locations = Object.fromEntries(STORAGES.map((storage) => [storage, locationOf(lake, 'killed', storage)]))
  const report = await runKills({ seed, brokerCount: 3, writerCount: 2, killCount, awaitsMaintenance: true, locations })
  console.log(renderKillReport(report))
  await lake.report.check(`each committed record is one row after ${killCount} kills`, async () => {
    assert.deepEqual(problemsOf(report), [])
  })
  for (const { topic, records } of report.tables) {
    await checkEngines(lake, `the rows in ${topic} after the kills`, async (engine) => {
      const rows = await engine.read({ path: locations[topic]!.replace(/\?.*/, '') })
      assertSameElements(rows.map(lineOfRow), records.map(lineOfRecord), 'rows')
    })
  }
}
