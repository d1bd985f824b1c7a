/** The worker thread of task-thread.test.ts. */
import { StratalogError } from '../../stratalog-error.ts'
import { withAbort } from '../../waiting/abort.ts'
import { serveTasks } from '../serve-tasks.ts'

export interface SampleTask {
  readonly kind: 'count' | 'fail' | 'wait' | 'exit' | 'throw'
}

let count = 0

serveTasks<SampleTask, number, string>(({ kind }, { signal, report }) => {
  if (kind === 'count') return ++count
  if (kind === 'fail') throw new StratalogError('INVALID_REQUEST', 'no', { hint: 'h', topic: 't', partition: 0 })
  if (kind === 'exit') process.exit(1)
  if (kind === 'throw') {
    setImmediate(() => {
      throw new Error('uncaught')
    })
  }
  report('waiting')
  return withAbort(new Promise<number>(() => {}), signal)
})
