/** `npm run bench -- list`: lists the workloads, and the named sets (such as `smoke`) that include each one. */
import Table from 'cli-table3'
import { Command } from 'commander'
import { readWorkloads, setsOf } from './workload/workload.ts'

export function listCommand(): Command {
  return new Command('list').description('list the workloads').action(async () => {
    const table = new Table({ head: ['workload', 'what it measures', 'sets'], style: { head: [], border: [] } })
    for (const workload of await readWorkloads()) {
      table.push([workload.name, workload.title, setsOf(workload).join(', ') || 'by name only'])
    }
    console.log(table.toString())
  })
}
