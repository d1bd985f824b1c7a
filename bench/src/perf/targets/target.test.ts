import { deepEqual } from 'node:assert/strict'
import { test } from 'node:test'
import { z } from 'zod'
import { readWorkloads } from '../workload/workload.ts'
import { readTargets } from './target.ts'

const withCells = z.object({ cells: z.array(z.object({ name: z.string() })) })

test('every target names cases that its workload has', async () => {
  const workloads = new Map((await readWorkloads()).map((workload) => [workload.name, workload]))
  const problems = (await readTargets()).flatMap(({ says, ...target }) => {
    const workload = workloads.get(target.workload)
    if (workload === undefined) return []
    const cases = withCells.safeParse(workload.parameters).data?.cells.map(({ name }) => name)
    const named = [target.case, typeof target.over === 'object' ? target.over.case : undefined]
    const unknown = named.filter((name) => name !== undefined && cases !== undefined && !cases.includes(name))
    return unknown.map((name) => `${says}: ${workload.name} has no case ${name}`)
  })
  deepEqual(problems, [])
})
